//! Recognizes a starting etcd that hears a leader, but gets no entry to apply.
//!
//! If the volumes were copied at different times, one may have committed entries that the elected leader lacks. The leader takes that
//! member's commit index for a match, and so never sends what would replace them. etcd serves only once it has applied the entry that
//! publishes its name. In a quiet cluster no snapshot ends this, and a restart changes nothing.

use super::Signs;
use crate::busy::Counters;
use crate::timing::{LONGEST_READING_GAP, TIME_TO_STALL_START};
use crate::types::Time;

/// A series of readings in which a starting etcd is idle at the same index. One that loads its database has no metrics yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Standstill {
    applied: u64,
    first_at: Time,
    last_at: Time,
}

impl Standstill {
    /// Continues the `known` series with the signs, or begins one. `None` if etcd is not such a member.
    pub(super) fn after(known: Option<Self>, signs: &Signs, now: Time) -> Option<Self> {
        let is_starting_voter = signs.is_running && !signs.has_started && signs.has_voted;
        if !is_starting_voter {
            return None;
        }
        let known = known.filter(|known| now.since(known.last_at) <= LONGEST_READING_GAP);
        let vitals = signs.vitals?;
        let Some(counters) = vitals.counters else { return known };
        if !is_idle(counters) {
            return None;
        }
        let same = known.filter(|known| known.applied == counters.applied);
        Some(Self {
            applied: counters.applied,
            first_at: same.map_or(vitals.at, |known| known.first_at),
            last_at: vitals.at,
        })
    }

    pub(super) fn has_lasted(self) -> bool {
        self.last_at.since(self.first_at) >= TIME_TO_STALL_START
    }
}

/// Whether etcd knows a leader, and has neither a backlog nor a snapshot. Both indexes are 0 until etcd first sets them.
fn is_idle(counters: Counters) -> bool {
    let has_applied_all = counters.applied > 0 && counters.applied == counters.committed;
    counters.has_leader && has_applied_all && counters.long_work.is_none()
}
