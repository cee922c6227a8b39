//! Checks whether compactions free what they were expected to. New keys look like history until a compaction fails to
//! free them. No I/O and no clock.

use std::time::Duration;

use muster_membership::Time;

use crate::etcd::DatabaseUsage;

/// The shortest period over which the keys are counted.
const PERIOD: Duration = Duration::from_secs(10);
/// This many consecutive compactions get past any amount of old live data.
const MOST_POOR: u32 = 8;

/// The number of live keys at a revision.
#[derive(Debug, Clone, Copy)]
pub(super) struct Count {
    pub(super) at: Time,
    pub(super) revision: u64,
    pub(super) keys: u64,
}

/// A compaction whose result is not known yet.
#[derive(Debug, Clone, Copy)]
pub(super) struct Attempt {
    pub(super) before: DatabaseUsage,
    /// The bytes that it should free.
    pub(super) expected: u64,
    /// The size of the concurrent writes.
    pub(super) bytes_per_revision: u64,
    /// Whether it leaves no history.
    pub(super) empties: bool,
}

/// What the compactions have gained.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Gain {
    pub(super) attempt: Option<Attempt>,
    /// The number of compactions that freed little since space was last freed, by any client.
    pub(super) poor: u32,
    /// When such a compaction has left no history.
    pub(super) emptied: Option<Time>,
    /// The counts at the start of the previous period and of this one.
    counts: Option<[Count; 2]>,
}

impl Gain {
    /// Records the next Status. `is_settled` if it reflects the last compaction.
    pub(super) fn observe(&mut self, previous: DatabaseUsage, usage: DatabaseUsage, is_settled: bool, now: Time) {
        if usage.used + usage.share(2) < previous.used {
            *self = Self::default();
        }
        let Some(attempt) = self.attempt.take_if(|_| is_settled) else {
            return;
        };
        let revisions = usage.revision.saturating_sub(attempt.before.revision);
        let without = (attempt.before.used).saturating_add(revisions.saturating_mul(attempt.bytes_per_revision));
        let is_poor = without.saturating_sub(usage.used) < attempt.expected / 4;
        self.emptied = attempt.empties.then_some(now).or(self.emptied).filter(|_| is_poor);
        self.poor = if is_poor { self.poor + 1 } else { 0 };
    }

    /// Whether the current writes are a bulk load: a compaction has freed little, and at least a tenth of them add a
    /// key. If they do not, that compaction has only met old live data, and the next ones will reach history.
    pub(super) fn is_loading(&mut self, count: Option<Count>) -> bool {
        let adds_keys = count.is_none_or(|now| {
            let counts = self.counts.get_or_insert([now; 2]);
            if now.at.since(counts[1].at) >= PERIOD {
                *counts = [counts[1], now];
            }
            10 * now.keys.saturating_sub(counts[0].keys) >= now.revision.saturating_sub(counts[0].revision)
        });
        self.poor >= if adds_keys { 1 } else { MOST_POOR }
    }
}
