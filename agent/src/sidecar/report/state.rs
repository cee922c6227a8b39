//! The seat's published state. No decision depends on it.

use muster_membership::{Decision, Phase, Reason};

/// The state as of the last decision that had a phase. A decision that only requests reads has none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SeatState {
    pub(crate) phase: Phase,
    pub(crate) reason: Option<Reason>,
    /// The message.
    pub(crate) why: String,
    /// The wall-clock time since which the phase and the message have been unchanged.
    pub(crate) since: String,
}

impl SeatState {
    /// The state after `decision`. `None` if the decision has no phase, and so leaves the state unchanged.
    pub(crate) fn after(before: Option<&Self>, decision: &Decision, clock: impl FnOnce() -> String) -> Option<Self> {
        let mut next = Self {
            phase: decision.phase?,
            reason: decision.reason,
            why: decision.why.clone(),
            since: String::new(),
        };
        let same = before.filter(|state| state.reads_like(&next));
        next.since = same.map_or_else(clock, |state| state.since.clone());
        Some(next)
    }

    /// Whether the phase and the message are the same.
    pub(crate) fn reads_like(&self, other: &Self) -> bool {
        self.phase == other.phase && self.why == other.why
    }

    /// The reason's name; empty if there is none.
    pub(crate) fn reason_name(&self) -> String {
        self.reason.map_or(String::new(), |reason| reason.name().to_owned())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use muster_membership::{Memory, Time};

    use super::*;

    fn decision(phase: Option<Phase>, reason: Option<Reason>, why: &str) -> Decision {
        Decision {
            actions: vec![],
            needs: BTreeSet::new(),
            next_check: Time(0),
            phase,
            reason,
            drains: false,
            answer: None,
            why: why.into(),
            memory: Memory::default(),
        }
    }

    #[test]
    fn a_decision_without_a_phase_leaves_the_state_unchanged() {
        let serving = decision(Some(Phase::Voter), Some(Reason::Serving), "serves");
        let state = SeatState::after(None, &serving, || "noon".into()).unwrap();
        assert_eq!(
            (state.reason_name().as_str(), state.since.as_str()),
            ("Serving", "noon")
        );
        assert_eq!(
            SeatState::after(Some(&state), &decision(None, None, ""), String::new),
            None
        );
    }

    #[test]
    fn the_timestamp_changes_with_the_message_and_not_with_the_reason() {
        let silent = decision(Some(Phase::Joining), Some(Reason::ApiServerSilent), "waits");
        let state = SeatState::after(None, &silent, || "noon".into()).unwrap();
        let refused = decision(Some(Phase::Joining), Some(Reason::ApiServerRefused), "waits");
        let same = SeatState::after(Some(&state), &refused, || "one".into()).unwrap();
        assert_eq!(
            (same.reason, same.since.as_str()),
            (Some(Reason::ApiServerRefused), "noon")
        );
        let other = decision(Some(Phase::Joining), Some(Reason::ApiServerRefused), "is refused");
        let next = SeatState::after(Some(&same), &other, || "one".into()).unwrap();
        assert_eq!(next.since, "one");
    }
}
