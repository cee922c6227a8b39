//! The text of `why`: the root cause with advice, then everything else in one line each.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fmt::Write as _;

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;

use super::detail::ClusterDetail;
use super::messages::{Line, Printed, grouped, split};
use super::notices::notices;
use super::rank::{Rank, affected_pod, rank};
use super::wait::{Waiting, is_settled};
use crate::failure_modes::{FailureMode, Subject, about, reason};
use crate::kubectl::Kubectl;
use crate::text::{BAD, HEAD, WARN, age, paint, paragraph};

/// A condition, or the seats that are in the same state, with the lines that no earlier entry has.
struct Entry<'a> {
    wait: &'a Waiting,
    rank: Rank,
    /// Empty for a condition.
    seats: Vec<&'a str>,
    lines: Vec<Line>,
}

/// Explains `waits`, which are conditions of the cluster `shown` and states of its seats.
pub(crate) fn explain(shown: &ClusterDetail, waits: &[Waiting], kubectl: &Kubectl, now: Timestamp) -> String {
    let cluster = shown.cluster.name.as_str();
    let entries = entries(shown, waits);
    let only_warnings = entries.iter().all(|entry| entry.rank == Rank::Warning);
    let mut blocks = vec![];
    if only_warnings {
        let phase = shown.cluster.coloured_phase();
        blocks.push(format!("{cluster} is {phase} and is not waiting for anything.\n"));
    }
    let (mut advised, mut others) = (BTreeSet::new(), String::new());
    for (at, entry) in entries.iter().enumerate() {
        if at > 0 && entry.rank > Rank::Fault && !only_warnings {
            others.push_str(&entry.brief());
            continue;
        }
        let mut block = entry.heading(now) + &entry.message();
        // This reason has the advice for a lost quorum.
        let misleads = entry.wait.reason == Reason::NoMemberAnswers.name() && shown.seats.iter().any(|it| it.serves);
        let mode = entry.mode().filter(|_| !misleads);
        // Reasons that share a failure mode share its advice.
        if mode.as_ref().is_none_or(|mode| advised.insert(mode.link())) && !is_settled(&entry.wait.reason) {
            let pod = entry.pod(shown);
            block.push_str(&entry.advice(mode, &Subject { kubectl, cluster, pod }));
        }
        blocks.push(block);
    }
    for notice in notices(shown, kubectl) {
        blocks.push(paragraph("", &notice.message) + &paragraph("  What to do: ", &notice.advice));
    }
    if !others.is_empty() {
        blocks.push(format!("{}\n{others}", paint(HEAD, "Also reported:")));
    }
    blocks.join("\n")
}

fn entries<'a>(shown: &ClusterDetail, waits: &'a [Waiting]) -> Vec<Entry<'a>> {
    let cluster = shown.cluster.name.as_str();
    let entry = |wait: &'a Waiting| {
        let (seats, mut lines) = if wait.subject == cluster {
            (vec![], split(&wait.sentence, &shown.seats))
        } else {
            (vec![&*wait.subject], vec![Line::about(&wait.subject, &wait.sentence)])
        };
        // A seat's own entry is more recent than the operator's copy of it.
        lines.retain(|line| !line.quoted || waits.iter().all(|wait| Some(&wait.subject) != line.pod.as_ref()));
        let rank = rank(wait, cluster);
        Entry {
            wait,
            rank,
            seats,
            lines,
        }
    };
    let mut ranked: Vec<_> = waits.iter().map(entry).collect();
    ranked.sort_by_key(|entry| entry.rank);
    let conditions = ranked.iter().filter(|entry| entry.seats.is_empty());
    let not_running: Vec<_> = conditions
        .flat_map(|entry| &entry.lines)
        .filter_map(|line| line.pod.clone())
        .collect();
    let (mut printed, mut entries) = (Printed::default(), Vec::<Entry<'a>>::new());
    for mut entry in ranked {
        let wait = entry.wait;
        // A condition already says why the pod is not running, so its unreachable agent adds nothing.
        let is_explained = wait.since.is_none() && entry.rank > Rank::Fault && not_running.contains(&wait.subject);
        entry.lines = printed.add(entry.lines);
        if is_explained || (entry.lines.is_empty() && !wait.sentence.is_empty()) {
            continue;
        }
        let is_alike = |other: &&mut Entry<'a>| {
            !other.seats.is_empty() && (&other.wait.state, &other.wait.reason) == (&wait.state, &wait.reason)
        };
        match entries.iter_mut().find(is_alike) {
            Some(alike) if !entry.seats.is_empty() => {
                alike.seats.append(&mut entry.seats);
                alike.lines.append(&mut entry.lines);
            }
            _ => entries.push(entry),
        }
    }
    entries
}

impl Entry<'_> {
    /// The failure mode of the reason or, if the message ends with a Job's own reason in parentheses, of that one.
    fn mode(&self) -> Option<FailureMode> {
        let quoted = self.wait.sentence.trim_end_matches('.').strip_suffix(')');
        let inner = quoted.and_then(|text| about(reason(text.rsplit_once('(')?.1)?));
        inner.or_else(|| about(reason(&self.wait.reason)?))
    }

    fn pod<'a>(&'a self, shown: &'a ClusterDetail) -> Option<&'a str> {
        let of_condition = || affected_pod(reason(&self.wait.reason)?, &self.lines, &shown.seats);
        match self.seats[..] {
            [] => of_condition(),
            [seat] => Some(seat),
            // Some advice deletes a PVC, and one of these may hold the only data.
            _ => None,
        }
    }

    fn heading(&self, now: Timestamp) -> String {
        let wait = self.wait;
        let subject = if self.seats.is_empty() {
            wait.subject.clone()
        } else {
            self.seats.join(", ")
        };
        let style = if self.rank <= Rank::Transient { BAD } else { WARN };
        let mut text = format!("{}: {}", paint(HEAD, &subject), paint(style, &wait.state));
        if !wait.reason.is_empty() && wait.reason != wait.state {
            let _ = write!(text, ", {}", wait.reason);
        }
        if wait.since.is_some() {
            let _ = write!(text, ", for {}", age(wait.since, now));
        }
        text + "\n"
    }

    fn message(&self) -> String {
        match &grouped(&self.lines)[..] {
            // The heading names the seats.
            [_] if !self.seats.is_empty() => paragraph("  ", &self.lines[0].text),
            lines => lines.iter().map(|line| paragraph("  ", line)).collect(),
        }
    }

    /// The reason and the message, without advice.
    fn brief(&self) -> String {
        let Waiting { state, reason, .. } = self.wait;
        let label = format!("  [{}] ", if reason.is_empty() { state } else { reason });
        let labels = [label.clone()]
            .into_iter()
            .chain(std::iter::repeat(" ".repeat(label.len())));
        let lines = labels.zip(grouped(&self.lines));
        lines.map(|(label, line)| paragraph(&label, &line)).collect()
    }

    fn advice(&self, mode: Option<FailureMode>, subject: &Subject<'_>) -> String {
        let reason = reason(&self.wait.reason);
        let mut items = match (&self.wait.remedy, &mode, reason) {
            (Some(remedy), ..) => vec![("What to do:", remedy.action.clone()), ("Run:", remedy.command.clone())],
            (None, Some(mode), _) if self.rank == Rank::NeedsUser => {
                vec![("What to do:", subject.advice(&mode.action))]
            }
            (None, Some(mode), _) => vec![
                ("Automatic:", subject.advice(&mode.response)),
                ("What to do:", subject.advice(&mode.action)),
            ],
            (None, None, Some(reason)) if self.rank != Rank::Warning => vec![("Meaning:", reason.meaning().to_owned())],
            (None, None, _) => vec![],
        };
        let texts = items.iter().map(|(_, text)| text);
        let mut texts = texts.chain(self.lines.iter().map(|line| &line.text));
        if self.rank != Rank::Warning && !texts.any(|text| text.contains("kubectl ")) {
            items.push(("Run:", self.inspection(subject)));
        }
        items.extend(mode.map(|mode| ("More:", mode.link())));
        let items = items
            .iter()
            .map(|(label, text)| paragraph(&format!("  {label:<12}"), text));
        items.collect()
    }

    /// A read-only command that shows more, for advice that has no command of its own.
    fn inspection(&self, subject: &Subject<'_>) -> String {
        let has_agent = !self.seats.is_empty() && self.wait.since.is_some();
        let exists = self.wait.reason != Reason::FailedCreate.name() && self.seats.is_empty();
        subject.kubectl.command(&match subject.pod {
            Some(pod) if has_agent => format!("logs {pod} -c agent"),
            Some(pod) if exists => format!("describe pod {pod}"),
            _ => format!("muster events {}", subject.cluster),
        })
    }
}
