//! Recognizes a starting etcd that hears a leader, but applies nothing.
//!
//! If the volumes were copied at different times, one may have committed entries that the elected leader lacks. The leader takes that
//! member's commit index for a match, and so never sends what would replace them. etcd serves only once it has applied the entry that
//! publishes its name. In a quiet cluster no snapshot ends this, and a restart changes nothing.

use super::Signs;
use crate::busy::Meter;
use crate::timing::{LONGEST_READING_GAP, TIME_TO_STALL_START};
use crate::types::Time;

/// An unbroken series of readings in which a starting etcd knows a leader. One that loads its database has no metrics yet.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct StalledStart {
    /// The times of the first and the last of those readings.
    led: Option<(Time, Time)>,
    meter: Meter,
}

impl StalledStart {
    /// Records the signs. Returns whether etcd has made no progress under a leader for minutes.
    pub(super) fn note(&mut self, signs: &Signs, now: Time) -> bool {
        let is_starting_voter = signs.is_running && !signs.has_started && signs.has_voted;
        let has_gap = self.led.is_some_and(|(_, last)| now.since(last) > LONGEST_READING_GAP);
        let counters = signs.vitals.and_then(|vitals| vitals.counters);
        let lacks_leader = counters.is_some_and(|counters| !counters.has_leader);
        let has_long_work = counters.is_some_and(|counters| counters.long_work.is_some());
        if !is_starting_voter || has_gap || lacks_leader || has_long_work {
            *self = Self::default();
            return false;
        }
        let Some(vitals) = signs.vitals else { return false };
        self.meter.note(vitals);
        if counters.is_some() {
            let first = self.led.map_or(vitals.at, |(first, _)| first);
            self.led = Some((first, vitals.at));
        }
        let Some((first, last)) = self.led else { return false };
        let progress_at = self.meter.progress(now).map_or(first, |(at, _)| at.max(first));
        last.since(progress_at) >= TIME_TO_STALL_START
    }
}
