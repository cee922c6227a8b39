//! Turns the page's Markdown into advice for one cluster: plain text, real names, and commands that can be pasted.

use super::PAGE;
use crate::kubectl::Kubectl;

/// Shown if the affected pod is not known. Some advice deletes a PVC, so the pod is never guessed.
const UNKNOWN_POD: &str = "<pod>";

/// The objects that the placeholders `NAME` and `POD` stand for.
pub(crate) struct Subject<'a> {
    pub(crate) kubectl: &'a Kubectl,
    pub(crate) cluster: &'a str,
    pub(crate) pod: Option<&'a str>,
}

impl Subject<'_> {
    /// Renders an item of a failure mode. Only kubectl commands keep their backticks.
    pub(crate) fn advice(&self, markdown: &str) -> String {
        let text = self.with_names(&without_links(markdown).replace("**", ""));
        let spans = text.split('`').enumerate();
        let spans = spans.map(|(at, span)| match span.strip_prefix("kubectl ") {
            Some(arguments) if at % 2 == 1 => format!("`{}`", self.kubectl.command(arguments)),
            _ => span.to_owned(),
        });
        spans.collect()
    }

    fn with_names(&self, text: &str) -> String {
        let separates = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
        let words = text.split_inclusive(separates).map(|piece| {
            let word = piece.trim_end_matches(separates);
            let name = match word {
                "NAME" => self.cluster,
                "POD" => self.pod.unwrap_or(UNKNOWN_POD),
                _ => word,
            };
            format!("{name}{}", &piece[word.len()..])
        });
        words.collect()
    }
}

/// Replaces each link with its text and the path of its target in the repository.
fn without_links(markdown: &str) -> String {
    let mut text = String::new();
    let mut rest = markdown;
    while let Some((before, after)) = rest.split_once("](")
        && let Some((before, label)) = before.rsplit_once('[')
        && let Some((target, after)) = after.split_once(')')
    {
        let path = match target.strip_prefix("../") {
            Some(path) => format!("docs/{path}"),
            None if target.starts_with('#') => format!("{PAGE}{target}"),
            None if target.contains("://") => target.to_owned(),
            None => format!("docs/troubleshooting/{target}"),
        };
        text.push_str(&format!("{before}{label} ({path})"));
        rest = after;
    }
    text + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn advice(pod: Option<&str>, markdown: &str) -> String {
        let (kubectl, cluster) = (&Kubectl::new("apps"), "db");
        Subject { kubectl, cluster, pod }.advice(markdown)
    }

    #[test]
    fn placeholders_become_names_and_commands_get_the_namespace() {
        let markdown = "Check `NAME-birth` and `POD_NAME`, then run `kubectl delete pvc data-POD`.";
        assert_eq!(
            advice(Some("db-2"), markdown),
            "Check db-birth and POD_NAME, then run `kubectl delete pvc data-db-2 -n apps`."
        );
        assert!(advice(None, markdown).contains("data-<pod>"));
    }

    #[test]
    fn links_become_paths_in_the_repository() {
        assert_eq!(
            advice(None, "`a[0]`: [x](../guides/tls.md), [y](README.md), [z](#a)."),
            format!("a[0]: x (docs/guides/tls.md), y (docs/troubleshooting/README.md), z ({PAGE}#a).")
        );
    }
}
