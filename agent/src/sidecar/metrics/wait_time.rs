//! Measures how long a seat has no vote, by reason.

use muster_api::crd::status::SeatPhase;
use muster_membership::Time;

/// The current wait, and the time up to which it has been counted.
#[derive(Debug, Default)]
pub(super) struct WaitTimes(Option<(&'static str, Time)>);

impl WaitTimes {
    /// Records the seat's state at `now`. If the seat was waiting, returns the reason and the seconds that are not
    /// counted yet.
    pub(super) fn note(&mut self, phase: SeatPhase, reason: &'static str, now: Time) -> Option<(&'static str, f64)> {
        let waits = !matches!(phase, SeatPhase::Voter | SeatPhase::Left);
        let before = std::mem::replace(&mut self.0, waits.then_some((reason, now)));
        before.map(|(reason, since)| (reason, now.since(since).as_secs_f64()))
    }
}
