//! Splits status messages into one line per pod, and prints each line once.
//!
//! Several conditions share a message, and the operator builds it from the messages about single pods. Only pod names
//! and punctuation are recognized here, never wording: a message in another layout stays in one piece.

use super::seat::SeatLine;

/// Stands for a message that has been printed already.
pub(crate) const SEE_ABOVE: &str = "(see above)";

/// A message, or the part of one that is about a single pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Line {
    pub(crate) pod: Option<String>,
    pub(crate) text: String,
    /// Whether the operator copied the text from the pod's agent.
    pub(crate) quoted: bool,
}

impl Line {
    pub(crate) fn about(pod: &str, text: &str) -> Self {
        Self {
            pod: Some(pod.to_owned()),
            text: text.to_owned(),
            quoted: false,
        }
    }

    fn parse(text: &str, seats: &[SeatLine]) -> Self {
        let labelled = seats.iter().find_map(|seat| {
            let rest = text.strip_prefix(&seat.name)?;
            let quote = quote(rest);
            Some(Self {
                quoted: quote.is_some(),
                ..Self::about(&seat.name, quote.or_else(|| rest.strip_prefix(": "))?)
            })
        });
        labelled.unwrap_or_else(|| Self {
            pod: None,
            text: text.to_owned(),
            quoted: false,
        })
    }
}

/// The text after ` (Phase, Reason): `.
fn quote(after_pod: &str) -> Option<&str> {
    let (label, text) = after_pod.strip_prefix(" (")?.split_once("): ")?;
    let is_name = |word: &str| word.starts_with(char::is_uppercase) && word.chars().all(char::is_alphanumeric);
    label.split(", ").all(is_name).then_some(text)
}

/// Splits a message before each statement that starts with the name of a pod.
pub(crate) fn split(message: &str, seats: &[SeatLine]) -> Vec<Line> {
    let starts_statement = |at: &usize| {
        let (before, rest) = (&message[..*at], &message[at + 1..]);
        // An agent's message has no full stop.
        let ends = |seat: &SeatLine| !seat.why.is_empty() && before.ends_with(&seat.why);
        let ended = before.ends_with('.') || seats.iter().any(ends);
        let mut after_pod = seats.iter().filter_map(|seat| rest.strip_prefix(&seat.name));
        after_pod.any(|after| quote(after).is_some() || (ended && after.starts_with([':', ' '])))
    };
    let cuts = message.match_indices(' ').map(|(at, _)| at).filter(starts_statement);
    let cuts: Vec<_> = [0].into_iter().chain(cuts).chain([message.len()]).collect();
    let parts = cuts.windows(2).map(|cut| message[cut[0]..cut[1]].trim());
    let parts = parts.filter(|part| !part.is_empty());
    parts.map(|part| Line::parse(part, seats)).collect()
}

/// Formats lines. Pods with the same text share a line.
pub(crate) fn grouped(lines: &[Line]) -> Vec<String> {
    let mut groups: Vec<(Vec<&str>, &str)> = vec![];
    for line in lines {
        match groups.iter_mut().find(|(_, text)| *text == line.text) {
            Some((pods, _)) => pods.extend(line.pod.as_deref()),
            None => groups.push((line.pod.as_deref().into_iter().collect(), &line.text)),
        }
    }
    let texts = groups.into_iter().map(|(pods, text)| {
        if pods.is_empty() {
            text.to_owned()
        } else {
            format!("{}: {text}", pods.join(", "))
        }
    });
    texts.collect()
}

/// The lines that a command has printed so far.
#[derive(Debug, Default)]
pub(crate) struct Printed(Vec<Line>);

impl Printed {
    /// Returns what `lines` add to the output so far, and records them as printed.
    pub(crate) fn add(&mut self, lines: Vec<Line>) -> Vec<Line> {
        let mut added = vec![];
        for line in lines {
            added.extend(self.remainder(&line));
            self.0.push(line);
        }
        added
    }

    fn remainder(&self, line: &Line) -> Option<Line> {
        let mut text = line.text.clone();
        let related = |old: &&Line| old.pod == line.pod || old.pod.is_none() || line.pod.is_none();
        for old in self.0.iter().filter(related) {
            if around(&old.text, &text).is_some() {
                return None;
            }
            text = match around(&text, &old.text) {
                Some(("", after)) => after.trim_start_matches(['.', ' ']).to_owned(),
                Some((before, after)) => format!("{before}{SEE_ABOVE}{after}"),
                None => continue,
            };
        }
        (!text.is_empty()).then(|| Line { text, ..line.clone() })
    }
}

/// The text before and after `part`, if `text` contains it up to the end of a sentence.
fn around<'a>(text: &'a str, part: &str) -> Option<(&'a str, &'a str)> {
    let part = Some(part.trim_end_matches('.')).filter(|part| !part.is_empty())?;
    let (before, after) = text.split_once(part)?;
    (after.is_empty() || after.starts_with('.')).then_some((before, after))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::{detail_of, healthy};

    /// The output for each message, when they are printed in this order.
    fn shown<const N: usize>(messages: [&str; N]) -> [String; N] {
        let (seats, mut printed) = (detail_of(&healthy()).seats, Printed::default());
        messages.map(|message| grouped(&printed.add(split(message, &seats))).join("|"))
    }

    #[test]
    fn each_pod_starts_a_line_and_equal_lines_are_merged() {
        assert_eq!(
            shown([
                "db-0 (Waiting, A): one db-1 (Waiting, B): two db-2 (Waiting, B): two",
                "No quorum: db-0, db-1 (and more). db-1: no node. db-2: no image.",
                "db-0 (Voter): the member serves db-1 is silent.",
            ]),
            [
                "db-0: one|db-1, db-2: two",
                "No quorum: db-0, db-1 (and more).|db-1: no node.|db-2: no image.",
                "db-0: the member serves|db-1 is silent.",
            ]
        );
    }

    #[test]
    fn a_later_message_shows_only_what_it_adds() {
        assert_eq!(
            shown([
                "db-0: no data",
                "db-0 (Lost): no data.",
                "Decide: no data",
                "db-1: no data at all",
                "It failed.",
                "It failed. Try again.",
                "It failed twice.",
            ]),
            [
                "db-0: no data",
                "",
                "Decide: (see above)",
                "db-1: no data at all",
                "It failed.",
                "Try again.",
                "It failed twice.",
            ]
        );
    }
}
