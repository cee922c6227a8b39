//! Decides when to compact, and up to which revision. No I/O and no clock.
//!
//! The quota applies to the file, which never shrinks, and whose free pages etcd reuses. So the file stays near 60% of the
//! quota if the bytes in use do not exceed 55% for long. The rest is for the time in which a snapshot keeps pages from
//! being reused.
//!
//! A compaction frees the oldest revisions, and no more than a tenth of the quota beyond what is needed. It leaves the
//! last five minutes, unless the writes would soon stop; see [`LEVELS`].

use std::time::Duration;

use muster_membership::Time;

use super::history::History;
use crate::etcd::DatabaseUsage;

/// The history that stays unless writes would stop. The Kubernetes API server keeps as much.
pub(super) const MINIMUM: Duration = Duration::from_secs(300);
/// The percentage of the quota in use from which history is compacted.
const HELD_AT: u64 = 55;
/// By what percentage of the quota a compaction goes below its level.
const STEP: u64 = 10;
/// How long slow watchers can delay a compaction.
const PATIENCE: Duration = Duration::from_secs(30);
/// Nothing delays a compaction if 95% of the quota would be in use within this time.
const LAST_MOMENT: Duration = Duration::from_secs(15);
/// The time between two compactions of a database that stays full. Each causes a defragmentation.
const REST_IF_FULL: Duration = Duration::from_secs(60);
/// The time between two changes of the finding, unless the database is full. Each is written to the status.
const STEADY: Duration = Duration::from_secs(60);
/// How long an early compaction is reported: until the default retention would be reached again.
const REPORTED: Duration = Duration::from_secs(3_600);

/// All history but that of the last `keeps` may go if `percent` of the quota would be in use `within` that time.
struct Level {
    keeps: Duration,
    percent: u64,
    within: Duration,
}

const LEVELS: [Level; 3] = [
    Level {
        keeps: MINIMUM,
        percent: HELD_AT,
        within: Duration::ZERO,
    },
    Level {
        keeps: Duration::from_secs(5),
        percent: 90,
        within: Duration::from_secs(120),
    },
    Level {
        keeps: Duration::ZERO,
        percent: 95,
        within: Duration::from_secs(5),
    },
];

/// What the members' metrics say.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Survey {
    /// The revision of the last compaction, or 0.
    pub(super) compacted: u64,
    /// The leader is compacting or sending a snapshot. Its bytes in use then include pages that are about to be free.
    pub(super) busy: bool,
    /// A member has a watcher that is behind, such as an archiver that is catching up.
    pub(super) slow_watchers: bool,
}

/// What an administrator should know about the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Finding {
    /// History was compacted early.
    Shortened,
    /// Less than the [`MINIMUM`] was left.
    BelowMinimum,
    /// Live data alone exceeds the share at which history is compacted.
    LiveData,
    /// The file is near the quota, but the data is not.
    FreeSpace,
    /// The database is full, and its history has yet to be compacted.
    Full,
    /// The database is full, and its history has been compacted. `long_ago` if a defragmentation would have begun.
    FullWithoutHistory { long_ago: bool },
}

/// A compaction that this agent has asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Compacted {
    pub(super) at: Time,
    /// The age of the oldest revision that was left.
    pub(super) kept: Duration,
}

/// The state from one decision to the next.
#[derive(Debug, Clone)]
pub(super) struct Compactor {
    history: History,
    usage: DatabaseUsage,
    now: Time,
    last: Option<Compacted>,
    /// The number of samples with a write that must follow a compaction. etcd counts the freed pages only when it has
    /// committed the next write, which the first such sample may precede.
    unsettled: u8,
    waiting_since: Option<Time>,
    /// The first and the last compaction since the database became full.
    emptied: Option<(Time, Time)>,
    /// The last finding, and since when.
    reported: Option<(Finding, Time)>,
}

impl Compactor {
    /// `usage` must have its quota.
    pub(super) fn new(usage: DatabaseUsage, now: Time) -> Self {
        Self {
            history: History::new(usage, now),
            usage,
            now,
            last: None,
            unsettled: 0,
            waiting_since: None,
            emptied: None,
            reported: None,
        }
    }

    /// Records the local member's next Status. Returns whether a compaction may be due.
    pub(super) fn observe(&mut self, usage: DatabaseUsage, now: Time) -> bool {
        if usage.revision > self.history.revision() {
            self.unsettled = self.unsettled.saturating_sub(1);
        }
        self.history.record(usage, now);
        (self.usage, self.now) = (usage, now);
        self.emptied = self.emptied.filter(|_| usage.full);
        let is_due = self.target().is_some();
        self.waiting_since = self.waiting_since.filter(|_| is_due);
        is_due
    }

    /// The revision to compact now, if any. `survey` is `None` if the leader's metrics cannot be read.
    pub(super) fn decide(&mut self, survey: Option<Survey>) -> Option<u64> {
        let survey = survey.unwrap_or_default();
        self.history.compact(survey.compacted);
        if self.usage.full && self.history.compacted() == self.history.revision() {
            self.emptied.get_or_insert((self.now, self.now));
        }
        let target = self.target()?;
        let waited = self.now.since(*self.waiting_since.get_or_insert(self.now));
        let spares_watchers = survey.slow_watchers && waited < PATIENCE;
        let waits = if self.usage.full {
            spares_watchers
        } else {
            let soon = self.history.growth(LAST_MOMENT, self.now);
            (spares_watchers || survey.busy) && self.usage.used.saturating_add(soon) < self.usage.share(95)
        };
        (!waits).then_some(target)
    }

    /// Records that etcd has finished the compaction that [`Self::decide`] chose.
    pub(super) fn compacted(&mut self, revision: u64, now: Time) {
        self.history.compact(revision);
        let kept = self.history.age(self.now);
        self.last = Some(Compacted { at: now, kept });
        (self.unsettled, self.waiting_since) = (2, None);
        if self.usage.full {
            self.emptied = Some((self.emptied.map_or(now, |(first, _)| first), now));
        }
    }

    /// The last compaction.
    pub(super) fn last(&self) -> Option<Compacted> {
        self.last
    }

    /// What there is to report.
    pub(super) fn report(&mut self) -> Option<Finding> {
        let current = self.finding();
        let stays = |&(finding, since): &(Finding, Time)| {
            let is_urgent = self.usage.full || matches!(finding, Finding::Full | Finding::FullWithoutHistory { .. });
            let is_early = self.now.since(since) < STEADY || (self.unsettled > 0 && finding == Finding::LiveData);
            Some(finding) == current || (is_early && !is_urgent)
        };
        self.reported = (self.reported.filter(stays)).or(current.map(|finding| (finding, self.now)));
        self.reported.map(|(finding, _)| finding)
    }

    fn finding(&self) -> Option<Finding> {
        let usage = self.usage;
        if usage.full {
            return Some(self.emptied.map_or(Finding::Full, |(first, _)| {
                let long_ago = self.now.since(first) >= REST_IF_FULL;
                Finding::FullWithoutHistory { long_ago }
            }));
        }
        let live = (usage.used).saturating_sub(self.history.bytes_before(Duration::ZERO, self.now));
        if live >= usage.share(HELD_AT) && self.unsettled == 0 {
            return Some(Finding::LiveData);
        }
        if usage.is_nearly_full(false) && usage.used < usage.share(HELD_AT + STEP) {
            return Some(Finding::FreeSpace);
        }
        self.last.filter(|last| self.now.since(last.at) < REPORTED)?;
        Some(match self.history.age(self.now) < MINIMUM {
            true => Finding::BelowMinimum,
            false => Finding::Shortened,
        })
    }

    fn target(&self) -> Option<u64> {
        let revision = if self.usage.full {
            // Watchers have nothing new to catch up with, and the less is left, the sooner the writes resume.
            let has_rested = |(_, last): (Time, Time)| self.now.since(last) >= REST_IF_FULL;
            self.emptied.is_none_or(has_rested).then(|| self.history.revision())?
        } else {
            let excess = Some(self.excess()).filter(|bytes| *bytes > 0 && self.unsettled == 0)?;
            self.history.revision_after(excess)
        };
        (revision > self.history.compacted()).then_some(revision)
    }

    /// The bytes of history to compact.
    fn excess(&self) -> u64 {
        let usage = self.usage;
        // Live data can keep the database above a level for good. That must not cause a compaction for every write.
        let worthwhile = (usage.share(STEP / 2)).min(usage.share(100).saturating_sub(usage.used) / 4);
        let mut excess = 0;
        for level in LEVELS {
            let growth = self.history.growth(level.within, self.now);
            let ceiling = usage.share(level.percent).saturating_sub(growth);
            let ceiling = ceiling.max(usage.share(HELD_AT));
            if usage.used.saturating_sub(excess) < ceiling {
                continue;
            }
            let allowed = self.history.bytes_before(level.keeps, self.now);
            if allowed > excess + worthwhile {
                excess = allowed.min(usage.used - ceiling + usage.share(STEP));
            }
        }
        excess
    }
}
