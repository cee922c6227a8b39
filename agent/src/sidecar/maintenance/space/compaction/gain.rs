//! Checks whether compactions free what they were expected to. New keys look like history until one has tried. No I/O and no clock.

use muster_membership::Time;

use crate::etcd::DatabaseUsage;

/// A compaction whose result is not known yet.
#[derive(Debug, Clone, Copy)]
pub(super) struct Attempt {
    pub(super) before: DatabaseUsage,
    /// The bytes that it should free.
    pub(super) expected: u64,
    /// The size of the writes that go on meanwhile.
    pub(super) bytes_per_revision: u64,
    /// Whether it leaves no history.
    pub(super) empties: bool,
}

/// What the compactions have gained.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Gain {
    pub(super) attempt: Option<Attempt>,
    /// Whether the last compaction freed little, and nobody's has freed space since.
    pub(super) is_poor: bool,
    /// When such a compaction has left no history.
    pub(super) emptied: Option<Time>,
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
        self.is_poor = without.saturating_sub(usage.used) < attempt.expected / 4;
        self.emptied = attempt.empties.then_some(now).or(self.emptied).filter(|_| self.is_poor);
    }
}
