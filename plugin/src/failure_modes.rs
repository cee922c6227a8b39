//! Looks up the failure mode for a reason in `docs/troubleshooting/failure-modes.md`. The page is compiled in, so the
//! plugin's advice cannot differ from the manual.
//!
//! A failure mode is a `###` heading followed by a list of `- **Label:** text` items. An item continues on lines that
//! are indented by two spaces. Text after the list is ignored.

mod advice;
#[cfg(test)]
mod tests;

use muster_api::Reason;

pub(crate) use self::advice::Subject;

const DOCUMENT: &str = include_str!("../../docs/troubleshooting/failure-modes.md");
/// The page's path in the repository.
const PAGE: &str = "docs/troubleshooting/failure-modes.md";

/// One section of the page. The texts are Markdown with placeholders: see [`Subject::advice`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FailureMode {
    title: String,
    reasons: Vec<String>,
    /// What Muster or Kubernetes does automatically.
    pub(crate) response: String,
    /// What the user should do.
    pub(crate) action: String,
}

impl FailureMode {
    /// The page with the anchor that GitHub and mdBook derive from the heading.
    pub(crate) fn link(&self) -> String {
        let mut anchor = self.title.to_lowercase().replace(' ', "-");
        anchor.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));
        format!("{PAGE}#{anchor}")
    }
}

/// The reason with this name. Another release may report one that this release does not know.
pub(crate) fn reason(name: &str) -> Option<Reason> {
    Reason::ALL.iter().copied().find(|reason| reason.name() == name)
}

/// The failure mode that lists a reason.
pub(crate) fn about(reason: Reason) -> Option<FailureMode> {
    let mut modes = parse(DOCUMENT).into_iter();
    modes.find(|mode| mode.reasons.iter().any(|name| name == reason.name()))
}

fn parse(page: &str) -> Vec<FailureMode> {
    page.split("\n### ").skip(1).map(section).collect()
}

fn section(text: &str) -> FailureMode {
    let (title, body) = text.split_once('\n').unwrap_or((text, ""));
    let list = body.lines().skip_while(|line| !line.starts_with(['-', '#']));
    let list = list.take_while(|line| line.starts_with("- ") || line.starts_with("  "));
    let list = list.collect::<Vec<_>>().join("\n").replace("\n  ", " ");
    let item = |label: &str| {
        let start = format!("- **{label}:** ");
        let text = list.lines().find_map(|line| line.strip_prefix(&start));
        text.unwrap_or_default().to_owned()
    };
    FailureMode {
        title: title.trim().to_owned(),
        reasons: item("Reasons")
            .split('`')
            .skip(1)
            .step_by(2)
            .map(str::to_owned)
            .collect(),
        response: item("Automatic response"),
        action: item("What to do"),
    }
}
