//! Estimates when the revisions that etcd still has were written, and how much space they take. etcd reports neither, so
//! this follows the revision and the bytes in use. No I/O and no clock.

use std::collections::VecDeque;
use std::time::Duration;

use muster_membership::Time;

use crate::etcd::DatabaseUsage;

/// The number of spans above which the older ones are merged.
const MOST_SPANS: usize = 256;
/// The period over which the write rate is averaged.
const RATE_PERIOD: Duration = Duration::from_secs(10);

/// Consecutive revisions. Any one of them may take all the bytes, so a span counts in full until all of it is compacted.
#[derive(Debug, Clone, Copy)]
struct Span {
    /// The last of them.
    revision: u64,
    /// When it was first seen. All of them are at least that old.
    seen: Time,
    /// By how much they made the database grow. New keys count too, although no compaction frees them.
    bytes: u64,
}

/// The revisions since the last known compaction.
#[derive(Debug, Clone)]
pub(super) struct History {
    compacted: u64,
    /// When that revision was first seen.
    oldest: Time,
    /// Oldest first.
    spans: VecDeque<Span>,
    /// The latest revision.
    revision: u64,
    /// The most bytes in use since the last compaction. The figure fluctuates by a few pages, which is not growth.
    peak: u64,
    bytes_per_revision: u64,
    /// The growth within [`RATE_PERIOD`].
    recent: VecDeque<(Time, u64)>,
    started: Time,
}

impl History {
    /// Starts with a database whose past is unknown: all of it may be history, and may have been written just now.
    pub(super) fn new(usage: DatabaseUsage, now: Time) -> Self {
        let all = Span {
            revision: usage.revision,
            seen: now,
            bytes: usage.used,
        };
        Self {
            compacted: 0,
            oldest: now,
            spans: [all].into(),
            revision: usage.revision,
            peak: usage.used,
            bytes_per_revision: 0,
            recent: VecDeque::new(),
            started: now,
        }
    }

    /// Records the revisions since the last call.
    pub(super) fn record(&mut self, usage: DatabaseUsage, now: Time) {
        self.recent.retain(|(at, _)| now.since(*at) < RATE_PERIOD);
        let revisions = usage.revision.saturating_sub(self.revision);
        if revisions == 0 {
            return;
        }
        let bytes = if usage.used < self.peak - self.peak / 100 {
            // A compaction hides what was written meanwhile. The size of the writes may have changed, so their rate is the limit.
            self.peak = usage.used;
            let largest = self.recent.iter().map(|(_, bytes)| *bytes).max();
            let most = largest.zip(self.recent.back());
            let most = most.map_or(u64::MAX, |(bytes, (at, _))| bytes * now.since(*at).as_secs().max(1));
            (revisions.saturating_mul(self.bytes_per_revision))
                .min(most)
                .min(usage.used)
        } else {
            let grown = usage.used.saturating_sub(self.peak);
            self.peak += grown;
            self.bytes_per_revision = grown / revisions;
            grown
        };
        self.revision = usage.revision;
        self.recent.push_back((now, bytes));
        self.spans.push_back(Span {
            revision: usage.revision,
            seen: now,
            bytes,
        });
        if self.spans.len() > MOST_SPANS {
            self.merge_closest();
        }
    }

    /// Merges the two spans of the older half that are closest in time, so that all of them stay about equally long.
    fn merge_closest(&mut self) {
        let lasts = |at: &usize| self.spans[at + 1].seen.since(self.spans[at - 1].seen);
        let at = (1..MOST_SPANS / 2).min_by_key(lasts).unwrap_or(0);
        self.spans[at + 1].bytes += self.spans[at].bytes;
        self.spans.remove(at);
    }

    /// Records that etcd has compacted up to `revision`, whichever client requested it.
    pub(super) fn compact(&mut self, revision: u64) {
        while let Some(span) = self.spans.front().filter(|_| self.compacted < revision) {
            self.oldest = span.seen;
            self.compacted = span.revision.min(revision);
            self.spans.pop_front_if(|span| span.revision <= revision);
        }
    }

    /// The revision of the last known compaction.
    pub(super) fn compacted(&self) -> u64 {
        self.compacted
    }

    /// The size of the latest revisions.
    pub(super) fn bytes_per_revision(&self) -> u64 {
        self.bytes_per_revision
    }

    /// The latest revision.
    pub(super) fn revision(&self) -> u64 {
        self.revision
    }

    /// The most that a compaction frees if it keeps the revisions of the last `period`.
    pub(super) fn bytes_before(&self, period: Duration, now: Time) -> u64 {
        let older = self.spans.iter().take_while(|span| now.since(span.seen) >= period);
        older.map(|span| span.bytes).sum()
    }

    /// The end of the oldest spans that take `bytes`.
    pub(super) fn revision_after(&self, mut bytes: u64) -> u64 {
        let last = self.spans.iter().find(|span| {
            bytes = bytes.saturating_sub(span.bytes);
            bytes == 0
        });
        last.map_or(self.revision, |span| span.revision)
    }

    /// A lower bound on the age of the oldest revision.
    pub(super) fn age(&self, now: Time) -> Duration {
        now.since(self.oldest)
    }

    /// The bytes that would be written within `period` at the recent rate.
    pub(super) fn growth(&self, period: Duration, now: Time) -> u64 {
        let known = now.since(self.started).clamp(Duration::from_secs(1), RATE_PERIOD);
        let bytes: u64 = self.recent.iter().map(|(_, bytes)| bytes).sum();
        bytes.saturating_mul(period.as_secs()) / known.as_secs()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_writes_during_a_compaction_are_not_taken_for_large_ones() {
        let usage = |revision, used| DatabaseUsage {
            revision,
            used,
            ..DatabaseUsage::default()
        };
        let mut history = History::new(usage(1, 30_000_000), Time(0));
        history.record(usage(6, 31_000_000), Time(1_000));
        history.compact(6);
        history.record(usage(1_006, 25_000_000), Time(2_000));
        assert_eq!(history.bytes_before(Duration::ZERO, Time(2_000)), 1_000_000);
    }
}
