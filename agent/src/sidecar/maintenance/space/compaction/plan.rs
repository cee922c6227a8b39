//! Decides when to compact, and up to which revision. No I/O and no clock.
//!
//! The quota applies to the file, which never shrinks, and whose free pages etcd reuses. So the file stays near 60% of the
//! quota if the bytes in use do not exceed 55% for long. The rest is for the time in which a snapshot keeps pages from
//! being reused.
//!
//! A compaction frees the oldest revisions, and about a tenth of the quota beyond what is needed. It leaves the
//! last five minutes, unless the writes would soon stop; see [`LEVELS`]. After one that freed little, compactions are
//! few and large, and during a bulk load those five minutes are compacted only at the last moment.

use std::time::Duration;

use muster_membership::Time;

use super::gain::{Attempt, Count, Gain};
use super::history::History;
use crate::etcd::DatabaseUsage;

/// The history that stays unless writes would stop. The Kubernetes API server keeps as much.
pub(crate) const MINIMUM: Duration = Duration::from_secs(300);
/// The percentage of the quota in use from which history is compacted.
const HELD_AT: u64 = 55;
/// By what percentage of the quota a compaction goes below its level.
const STEP: u64 = 10;
/// How long slow watchers can delay a compaction.
const MAX_WATCHER_DELAY: Duration = Duration::from_secs(30);
/// Nothing delays a compaction if 95% of the quota would be in use within this time.
const LAST_MOMENT: Duration = Duration::from_secs(15);
/// The time between two compactions of a database that stays full. It doubles up to about an hour, unless a tenth of the
/// keys are deleted.
const COOLDOWN_IF_FULL: Duration = Duration::from_secs(60);
/// The time between two changes of the finding, unless the database is full. Each is written to the status.
const STEADY: Duration = Duration::from_secs(60);
/// How long an early compaction is reported: until the default retention would be reached again.
const REPORTED: Duration = Duration::from_secs(3_600);

/// History older than `keeps` may be compacted if `percent` of the quota would be in use `within` that time.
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

/// What the members' metrics and agents report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Survey {
    /// The revision of the last compaction, or 0.
    pub(crate) compacted: u64,
    /// The leader is compacting or sending a snapshot. Its bytes in use then include pages that are about to be free.
    pub(crate) busy: bool,
    /// A member has a watcher that is behind, such as an archiver that is catching up.
    pub(crate) slow_watchers: bool,
    /// The number of live keys.
    pub(crate) keys: Option<u64>,
    /// A member's Raft log cannot take more writes, so the quota has to stop them.
    pub(crate) no_room: bool,
}

/// What an administrator should know about the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Finding {
    /// History was compacted early.
    Shortened,
    /// Less than the [`MINIMUM`] was left.
    BelowMinimum,
    /// A compaction is due, and held by [`Survey::no_room`].
    NoRoom,
    /// What the compactions have left exceeds the share at which history is compacted.
    LiveData,
    /// The database is nearly full, and the last compaction freed little. Only a later one can prove that it is live data.
    LittleFreed,
    /// The file is near the quota, but the data is not.
    FreeSpace,
    /// The database is full, and its history has yet to be compacted.
    Full,
    /// The database is full, and its history has been compacted.
    FullWithoutHistory,
}

/// A compaction that this agent has requested.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Compacted {
    pub(crate) at: Time,
    /// The age of the oldest revision that was left.
    pub(crate) kept: Duration,
}

/// The last compaction of a full database.
#[derive(Debug, Clone, Copy)]
struct Emptied {
    at: Time,
    /// The number of live keys at that time.
    keys: Option<u64>,
    /// The number of such compactions before it.
    before: u32,
}

/// The state from one decision to the next.
#[derive(Debug, Clone)]
pub(crate) struct Compactor {
    history: History,
    usage: DatabaseUsage,
    now: Time,
    last: Option<Compacted>,
    /// The number of samples with a write that must follow a compaction. etcd counts the freed pages only when it has
    /// committed the next write, which the first such sample may precede.
    unsettled: u8,
    waiting_since: Option<Time>,
    /// The last survey for the compaction that is due.
    survey: Survey,
    gain: Gain,
    emptied: Option<Emptied>,
    /// The last finding, and since when.
    reported: Option<(Finding, Time)>,
}

impl Compactor {
    /// `usage` must have its quota.
    pub(crate) fn new(usage: DatabaseUsage, now: Time) -> Self {
        Self {
            history: History::new(usage, now),
            usage,
            now,
            last: None,
            unsettled: 0,
            waiting_since: None,
            survey: Survey::default(),
            gain: Gain::default(),
            emptied: None,
            reported: None,
        }
    }

    /// Records the local member's next Status. Returns whether a compaction may be due.
    pub(crate) fn observe(&mut self, usage: DatabaseUsage, now: Time) -> bool {
        if usage.revision > self.history.revision() {
            self.unsettled = self.unsettled.saturating_sub(1);
        }
        self.history.record(usage, now);
        self.gain.observe(self.usage, usage, self.unsettled == 0, now);
        // The alarm can be cleared and raised again between two samples.
        let has_grown = usage.used > self.usage.used + usage.share(2);
        self.emptied = self.emptied.filter(|_| usage.full && !has_grown);
        (self.usage, self.now) = (usage, now);
        self.note_empty();
        let is_due = self.target(false).is_some();
        self.waiting_since = self.waiting_since.filter(|_| is_due);
        self.survey.no_room &= is_due;
        is_due
    }

    /// Records that a full database has no history left, whichever client compacted it.
    fn note_empty(&mut self) {
        if self.usage.full && self.history.compacted() == self.history.revision() {
            let (at, keys) = (self.now, self.survey.keys);
            self.emptied.get_or_insert(Emptied { at, keys, before: 0 });
        }
    }

    /// The revision to compact now, if any.
    pub(crate) fn decide(&mut self, survey: Survey) -> Option<u64> {
        self.survey = survey;
        if survey.compacted > self.history.compacted() {
            self.unsettled = self.unsettled.max(1);
        }
        self.history.compact(survey.compacted);
        self.note_empty();
        let (at, revision) = (self.now, self.usage.revision);
        let is_loading = self
            .gain
            .is_loading(survey.keys.map(|keys| Count { at, revision, keys }));
        let target = self.target(is_loading)?;
        let is_held = match self.emptied {
            Some(last) => {
                let has_shrunk = survey
                    .keys
                    .zip(last.keys)
                    .is_some_and(|(now, then)| now * 10 < then * 9);
                !has_shrunk && self.now.since(last.at) < COOLDOWN_IF_FULL * (1 << last.before.min(6))
            }
            // Compacting a full database does not shrink its file: only a defragmentation does.
            None => survey.no_room && !self.usage.full,
        };
        if is_held {
            return None;
        }
        let waited = self.now.since(*self.waiting_since.get_or_insert(self.now));
        let spares_watchers = survey.slow_watchers && waited < MAX_WATCHER_DELAY;
        let waits = if self.usage.full {
            spares_watchers
        } else {
            let soon = self.history.growth(LAST_MOMENT, self.now);
            (spares_watchers || survey.busy) && self.usage.used.saturating_add(soon) < self.usage.share(95)
        };
        (!waits).then_some(target)
    }

    /// Records that etcd has finished the compaction that [`Self::decide`] chose.
    pub(crate) fn compacted(&mut self, revision: u64, now: Time) {
        let attempt = Attempt {
            before: self.usage,
            expected: self.excess(false),
            bytes_per_revision: self.history.bytes_per_revision(),
            empties: revision == self.history.revision(),
        };
        let is_hindered = self.usage.full || self.survey.busy;
        self.gain.attempt = if is_hindered { None } else { Some(attempt) };
        self.history.compact(revision);
        let kept = self.history.age(self.now);
        self.last = Some(Compacted { at: now, kept });
        (self.unsettled, self.waiting_since) = (2, None);
        if self.usage.full {
            let (keys, before) = (self.survey.keys, self.emptied.map_or(0, |last| last.before + 1));
            self.emptied = Some(Emptied { at: now, keys, before });
        }
    }

    /// The last compaction.
    pub(crate) fn last(&self) -> Option<Compacted> {
        self.last
    }

    /// The finding to report. Unless the agent `acts`, its results are reset, because another agent may compact
    /// further.
    pub(crate) fn report(&mut self, acts: bool) -> Option<Finding> {
        if !acts {
            (self.last, self.reported, self.survey) = Default::default();
            return None;
        }
        let current = self.finding();
        let stays = |&(finding, since): &(Finding, Time)| {
            let is_urgent = self.usage.full
                || matches!(finding, Finding::Full | Finding::FullWithoutHistory | Finding::NoRoom)
                || (finding == Finding::Shortened && self.history.age(self.now) < MINIMUM);
            let is_early = self.now.since(since) < STEADY || (self.unsettled > 0 && finding == Finding::LiveData);
            Some(finding) == current || (is_early && !is_urgent)
        };
        self.reported = (self.reported.filter(stays)).or(current.map(|finding| (finding, self.now)));
        self.reported.map(|(finding, _)| finding)
    }

    fn finding(&self) -> Option<Finding> {
        let usage = self.usage;
        if usage.full {
            return Some(self.emptied.map_or(Finding::Full, |_| Finding::FullWithoutHistory));
        }
        if self.survey.no_room {
            return Some(Finding::NoRoom);
        }
        let live = (usage.used).saturating_sub(self.history.bytes_before(Duration::ZERO, self.now));
        if live >= usage.share(HELD_AT) && self.unsettled == 0 {
            return Some(Finding::LiveData);
        }
        let recent = self.last.filter(|last| self.now.since(last.at) < REPORTED);
        if recent.is_some() && self.gain.poor > 0 && usage.used >= usage.share(HELD_AT + 2 * STEP) {
            return Some(Finding::LittleFreed);
        }
        if usage.is_nearly_full(false) && usage.used < usage.share(HELD_AT + STEP) {
            return Some(Finding::FreeSpace);
        }
        recent.map(|_| {
            if self.history.age(self.now) < MINIMUM {
                Finding::BelowMinimum
            } else {
                Finding::Shortened
            }
        })
    }

    fn target(&self, is_loading: bool) -> Option<u64> {
        let revision = if self.usage.full {
            // Watchers have nothing new to catch up with, and the less is left, the sooner the writes resume.
            let has_rested = |last: Emptied| self.now.since(last.at) >= COOLDOWN_IF_FULL;
            self.emptied.is_none_or(has_rested).then(|| self.history.revision())?
        } else {
            let excess = Some(self.excess(is_loading)).filter(|bytes| *bytes > 0 && self.unsettled == 0)?;
            self.history.revision_after(excess)
        };
        (revision > self.history.compacted()).then_some(revision)
    }

    /// The bytes of history to compact.
    fn excess(&self, is_loading: bool) -> u64 {
        let usage = self.usage;
        // Live data can keep the database above a level indefinitely. That must not cause a compaction for every write.
        let left = usage.share(100).saturating_sub(usage.used);
        let worthwhile = usage.share(STEP / 2).min(left / 4);
        let may_empty = self.gain.emptied.is_none_or(|at| self.now.since(at) >= MINIMUM);
        let mut excess = 0;
        for level in LEVELS {
            let growth = self.history.growth(level.within, self.now);
            let ceiling = usage.share(level.percent).saturating_sub(growth);
            let ceiling = ceiling.max(usage.share(HELD_AT));
            if usage.used.saturating_sub(excess) < ceiling {
                continue;
            }
            let allowed = self.history.bytes_before(level.keeps, self.now);
            excess = match level.keeps {
                _ if allowed <= excess + worthwhile => excess,
                MINIMUM if self.gain.poor > 0 && allowed > left => allowed,
                MINIMUM if self.gain.poor > 0 => excess,
                _ if !is_loading => allowed.min(usage.used - ceiling + usage.share(STEP)),
                Duration::ZERO if may_empty && allowed > left => allowed,
                _ => excess,
            };
        }
        excess
    }
}
