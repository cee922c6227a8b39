//! Measures the time until a seat's member is a voter.

use std::time::Duration;

use muster_api::crd::status::SeatPhase;
use muster_membership::{Action, Time};

/// How a seat enters the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum JoinKind {
    /// The seat bootstraps the cluster.
    Founding,
    /// The seat is added to the cluster.
    Joining,
}

/// Times a seat's entry, as far as this agent has seen it. A member that restarts from its data is not timed.
#[derive(Debug, Default)]
pub(super) struct JoinTimer {
    began: Option<Time>,
    entry: Option<JoinKind>,
}

impl JoinTimer {
    /// Records a completed action.
    pub(super) fn step_done(&mut self, step: &Action) {
        if matches!(step, Action::AddLearner) {
            self.entry = Some(JoinKind::Joining);
        }
    }

    /// Records the phase at `now`. Once the seat votes, returns how it entered and the time since it first tried to.
    pub(super) fn note(&mut self, phase: SeatPhase, now: Time) -> Option<(JoinKind, Duration)> {
        match phase {
            SeatPhase::Waiting | SeatPhase::Joining => {}
            SeatPhase::Founding => self.entry = Some(JoinKind::Founding),
            SeatPhase::Learner => self.entry = Some(JoinKind::Joining),
            _ => {
                let way = std::mem::take(self);
                let (entry, began) = (way.entry?, way.began?);
                return (phase == SeatPhase::Voter).then(|| (entry, now.since(began)));
            }
        }
        self.began.get_or_insert(now);
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records one phase per second, and returns the measured durations.
    fn played(phases: &[SeatPhase]) -> Vec<(JoinKind, u64)> {
        let mut way = JoinTimer::default();
        let noted = (0..)
            .zip(phases)
            .filter_map(|(second, phase)| way.note(*phase, Time(second * 1_000)));
        noted.map(|(entry, took)| (entry, took.as_secs())).collect()
    }

    #[test]
    fn the_time_counts_from_the_first_wait_to_the_vote() {
        use SeatPhase::{Founding, Joining, Learner, Voter, Waiting};
        assert_eq!(
            played(&[Waiting, Founding, Founding, Voter, Voter]),
            [(JoinKind::Founding, 3)]
        );
        assert_eq!(
            played(&[Joining, Waiting, Joining, Learner, Voter]),
            [(JoinKind::Joining, 4)]
        );
    }

    #[test]
    fn a_member_that_resumes_is_not_timed() {
        use SeatPhase::{Joining, Left, Voter, Waiting};
        assert_eq!(played(&[Waiting, Joining, Voter, Joining, Voter, Left]), []);
    }

    #[test]
    fn a_learner_that_is_promoted_between_two_polls_has_joined() {
        let mut way = JoinTimer::default();
        assert_eq!(way.note(SeatPhase::Joining, Time(0)), None);
        way.step_done(&Action::AddLearner);
        let joined = way.note(SeatPhase::Voter, Time(2_000));
        assert_eq!(joined, Some((JoinKind::Joining, Duration::from_secs(2))));
    }
}
