//! The things that a cluster waits for: since when, in whose words, and what would help.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use serde::Serialize;

use super::conditions::{RECONCILING, TROUBLES, holds, is_complaint};
use super::detail::ClusterDetail;
use crate::failure_modes::{about, reason};
use crate::text::{BAD, HEAD, WARN, age, paint, paragraph};

/// Something that is not as it should be, or not yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Waiting {
    /// The cluster, or one of its seats.
    pub(crate) subject: String,
    /// The condition of the cluster, or the phase of the seat.
    pub(crate) state: String,
    pub(crate) reason: String,
    pub(crate) since: Option<Timestamp>,
    pub(crate) sentence: String,
}

impl Waiting {
    /// True for a condition of the cluster that tells of nothing that is out of order or under way.
    pub(crate) fn only_warns(&self, cluster: &str) -> bool {
        let state = self.state.as_str();
        self.subject == cluster && state != RECONCILING && !TROUBLES.contains(&state)
    }
}

/// The conditions of a cluster that tell of something, the worst first.
pub(crate) fn of_cluster(shown: &ClusterDetail) -> Vec<Waiting> {
    let mut told: Vec<_> = shown
        .conditions
        .iter()
        .filter(|it| is_complaint(it) || (it.type_ == RECONCILING && holds(it)))
        .collect();
    told.sort_by_key(|condition| {
        TROUBLES
            .iter()
            .position(|kind| *kind == condition.type_)
            .unwrap_or(TROUBLES.len())
    });
    // Stalled and Degraded often say the same.
    let mut said = BTreeSet::new();
    told.retain(|condition| said.insert((&condition.reason, &condition.message)));
    let waits = told.into_iter().map(|condition| Waiting {
        subject: shown.cluster.name.clone(),
        state: condition.type_.clone(),
        reason: condition.reason.clone(),
        since: Some(condition.last_transition_time.0),
        sentence: condition.message.clone(),
    });
    waits.collect()
}

/// True if a seat in this state waits for nothing.
pub(crate) fn is_settled(reason: &str) -> bool {
    [Reason::Serving, Reason::Left]
        .iter()
        .any(|settled| settled.name() == reason)
}

/// The text for people.
pub(crate) fn waits(waits: &[Waiting], now: Timestamp) -> String {
    let mut text = String::new();
    // The same advice helps all that wait for the same.
    let mut advised = BTreeSet::new();
    for wait in waits {
        let style = if TROUBLES.contains(&wait.state.as_str()) {
            BAD
        } else {
            WARN
        };
        let (subject, state) = (paint(HEAD, &wait.subject), paint(style, &wait.state));
        let _ = write!(text, "{subject}: {state}");
        if !wait.reason.is_empty() {
            let _ = write!(text, ", {}", wait.reason);
        }
        if wait.since.is_some() {
            let _ = write!(text, ", for {}", age(wait.since, now));
        }
        text.push('\n');
        text.push_str(&paragraph("  ", &wait.sentence));
        let Some(reason) = reason(&wait.reason).filter(|reason| advised.insert(*reason)) else {
            text.push('\n');
            continue;
        };
        match about(reason) {
            Some(row) => {
                text.push_str(&paragraph("  What happens by itself: ", &row.by_itself));
                text.push_str(&paragraph("  What to do:             ", &row.what_to_do));
                text.push_str(&paragraph(
                    "  More:                   ",
                    &format!("docs/troubleshooting/failure-modes.md, \"{}\"", row.title),
                ));
            }
            None => text.push_str(&paragraph("  Meaning:                ", reason.meaning())),
        }
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::golden::golden;
    use crate::view::tests::{NOW, detail_of, healthy, troubled};

    #[test]
    fn a_cluster_at_rest_waits_for_nothing() {
        assert_eq!(of_cluster(&detail_of(&healthy())), []);
    }

    #[test]
    fn each_wait_has_its_row_of_the_failure_modes() {
        let mut told = of_cluster(&detail_of(&troubled()));
        told.push(Waiting {
            subject: "db-2".into(),
            state: "Waiting".into(),
            reason: Reason::LearnerSlotTaken.name().into(),
            since: Some("2026-01-01T23:59:00Z".parse().unwrap()),
            sentence: "waiting for the learner slot: seat 1 is joining".into(),
        });
        golden("why", &waits(&told, NOW));
    }

    #[test]
    fn a_word_of_another_release_is_shown_without_advice() {
        let wait = Waiting {
            subject: "db-2".into(),
            state: "Restoring".into(),
            reason: "Thawing".into(),
            since: None,
            sentence: "the volume thaws".into(),
        };
        let shown = anstream::adapter::strip_str(&waits(&[wait], NOW)).to_string();
        assert_eq!(shown, "db-2: Restoring, Thawing\n  the volume thaws\n\n");
    }
}
