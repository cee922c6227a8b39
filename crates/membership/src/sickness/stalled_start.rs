//! The rule for a starting voter that hears a leader, but does not begin to serve.
//!
//! etcd serves only once it has applied the entry that publishes its name. If the volumes were copied at different times, one may have
//! committed entries that the elected leader lacks, and then never gets that entry. It ignores the leader's snapshots, which are older
//! than its own log. If it is ahead of the leader, it even passes `/readyz`. A restart changes nothing.
//!
//! A sound member looks the same if it needs a snapshot, and the leader cannot connect to it.

use super::Signs;
use crate::busy::{Counters, Work};
use crate::timing::{LONGEST_READING_GAP, TIME_TO_STALL_START, TIME_TO_WITHDRAW_START};
use crate::types::Time;

/// A series of readings of such an etcd. One that loads its database has no metrics yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Start {
    first_at: Time,
    last_at: Time,
    /// The last reading with a new applied index, or with work that may lead to one.
    progress_at: Time,
    /// The first reading of the present applied index.
    base: Counters,
}

impl Start {
    /// Continues the `known` series with the signs, or begins one. `None` if etcd is not such a member.
    pub(super) fn after(known: Option<Self>, signs: &Signs, now: Time) -> Option<Self> {
        let is_starting_voter = signs.is_running && !signs.has_started && signs.has_voted;
        if !is_starting_voter {
            return None;
        }
        let known = known.filter(|known| now.since(known.last_at) <= LONGEST_READING_GAP);
        let vitals = signs.vitals?;
        let Some(counters) = vitals.counters.filter(|counters| counters.has_leader) else {
            return known;
        };
        let mut start = known.unwrap_or(Self {
            first_at: vitals.at,
            last_at: vitals.at,
            progress_at: vitals.at,
            base: counters,
        });
        start.last_at = vitals.at;
        if counters.applied != start.base.applied {
            start.base = counters;
            start.progress_at = vitals.at;
        } else if start.has_work(counters) {
            start.progress_at = vitals.at;
        }
        Some(start)
    }

    /// Whether it has taken so long that the pod must get no clients, whatever `/readyz` says.
    pub(super) fn is_slow(self) -> bool {
        self.last_at.since(self.first_at) >= TIME_TO_WITHDRAW_START
    }

    pub(super) fn has_stalled(self) -> bool {
        self.last_at.since(self.progress_at) >= TIME_TO_STALL_START
    }

    /// Each index is 0 until etcd first sets it, and a restarted etcd sets the committed one only when that changes.
    fn has_work(self, counters: Counters) -> bool {
        let has_backlog = counters.applied == 0 || counters.committed > counters.applied;
        let has_ignored_snapshot = counters.snapshots > self.base.snapshots;
        match counters.long_work {
            Some(Work::ReceivingSnapshot) if has_ignored_snapshot => has_backlog,
            Some(_) => true,
            None => has_backlog,
        }
    }
}
