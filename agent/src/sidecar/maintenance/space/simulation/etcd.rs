//! A model of an etcd cluster's data, files and `NOSPACE` alarm. `real_etcd` checks it against etcd.

use std::collections::VecDeque;

use super::super::room::budget::Retention;
use super::log::{RaftLog, SMALL};
use crate::etcd::DatabaseUsage;

/// Values up to this size share their pages, so removing them from between live ones frees none.
const SHARES_PAGES: u64 = 1_500;

/// One member's database.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Database {
    pub(super) size: u64,
    /// The bytes in use at its last commit.
    counted: u64,
    /// The unused bytes within pages that are in use.
    slack: u64,
    pub(super) is_down: bool,
    /// The revisions that compactions have removed since its etcd started.
    pub(super) removed: u64,
}

/// What one second's writes have made obsolete.
#[derive(Debug, Clone, Copy, Default)]
struct Garbage {
    revision: u64,
    second: u64,
    revisions: u64,
    bytes: u64,
    /// The part of `bytes` that lies between live keys.
    scattered: u64,
}

pub(super) struct Cluster {
    pub(super) second: u64,
    pub(super) quota: u64,
    pub(super) log: RaftLog,
    pub(super) members: Vec<Database>,
    pub(super) alarm: bool,
    pub(super) revision: u64,
    pub(super) compacted: u64,
    /// The second of the revision that was compacted last.
    pub(super) oldest: u64,
    /// The sizes of the live keys.
    pub(super) keys: Vec<u64>,
    pub(super) live: u64,
    /// The bytes of keys that were deleted, and are not compacted yet.
    pub(super) deleted: VecDeque<(u64, u64)>,
    history: VecDeque<Garbage>,
    garbage: u64,
}

impl Cluster {
    pub(super) fn new(size: usize, quota: u64, retention: Retention) -> Self {
        Self {
            second: 0,
            quota,
            log: RaftLog::new(retention),
            members: vec![Database::default(); size],
            alarm: false,
            revision: 1,
            compacted: 0,
            oldest: 0,
            keys: Vec::new(),
            live: 0,
            deleted: VecDeque::new(),
            history: VecDeque::new(),
            garbage: 0,
        }
    }

    /// Writes a new key, or overwrites one of that size. Returns false if the write is refused.
    pub(super) fn put(&mut self, via: usize, bytes: u64, is_new: bool) -> bool {
        // A member whose file is at the quota proposes only the alarm. Another one proposes the write, in spite of an alarm.
        let is_at_quota = self.members[via].size + bytes >= self.quota;
        self.log.append(if is_at_quota { SMALL } else { bytes }, self.second);
        self.alarm |= is_at_quota;
        if self.alarm {
            return false;
        }
        self.alarm = self
            .members
            .iter()
            .any(|it| !it.is_down && it.size + bytes >= self.quota);
        if is_new {
            self.keys.push(bytes);
            self.live += bytes;
        }
        self.revise(if is_new { 0 } else { bytes }, false);
        true
    }

    /// Deletes the newest key, as the expiry of a lease does too. No alarm prevents that.
    pub(super) fn delete(&mut self) {
        let Some(bytes) = self.keys.pop() else { return };
        self.log.append(SMALL, self.second);
        self.live -= bytes;
        self.revise(bytes, bytes <= SHARES_PAGES);
        self.deleted.push_back((self.revision, bytes));
    }

    fn revise(&mut self, obsolete: u64, is_scattered: bool) {
        self.revision += 1;
        self.garbage += obsolete;
        let merges = |it: &mut Garbage| it.second == self.second && it.bytes < self.quota / 200;
        let last = self.history.pop_back_if(merges).unwrap_or_default();
        self.history.push_back(Garbage {
            revision: self.revision,
            second: self.second,
            revisions: last.revisions + u64::from(obsolete > 0),
            bytes: last.bytes + obsolete,
            scattered: last.scattered + if is_scattered { obsolete } else { 0 },
        });
        (0..self.members.len()).for_each(|member| self.commit(member));
    }

    /// Updates the member's count of the bytes in use.
    pub(super) fn commit(&mut self, member: usize) {
        let (data, it) = (self.data(), &mut self.members[member]);
        it.counted = data + it.slack;
        it.size = it.size.max(it.counted);
    }

    /// The bytes of live data and history.
    pub(super) fn data(&self) -> u64 {
        self.live + self.garbage
    }

    /// Returns the number of bytes removed. For a physical compaction, the caller then commits on the member that got
    /// the request.
    pub(super) fn compact(&mut self, revision: u64) -> u64 {
        let before = self.garbage;
        self.log.append(SMALL, self.second);
        self.compacted = self.compacted.max(revision);
        while self.deleted.pop_front_if(|(it, _)| *it <= revision).is_some() {}
        while let Some(gone) = self.history.pop_front_if(|it| it.revision <= revision) {
            (self.garbage, self.oldest) = (self.garbage - gone.bytes, gone.second);
            for member in &mut self.members {
                member.removed += gone.revisions;
                member.slack += gone.scattered;
            }
        }
        before - self.garbage
    }

    pub(super) fn defragment(&mut self, member: usize) {
        (self.members[member].size, self.members[member].slack) = (0, 0);
        self.commit(member);
    }

    /// The bytes of each transaction of a defragmentation, which copies 10,000 consecutive revisions.
    fn batches(&self) -> Vec<u64> {
        let mut sizes = self.keys.clone();
        for it in self.history.iter().filter(|it| it.revisions > 0) {
            sizes.resize(sizes.len() + it.revisions as usize, it.bytes / it.revisions);
        }
        sizes.chunks(10_000).map(|batch| batch.iter().sum()).collect()
    }

    /// The memory of a defragmentation, which holds two copies of a batch.
    pub(super) fn copy_memory(&self) -> u64 {
        2 * self.batches().into_iter().max().unwrap_or(0)
    }

    /// Raises the revision and marks it as compacted, as a restore does.
    pub(super) fn bump(&mut self) {
        self.revision += 1 << 40;
        self.compacted = self.revision;
    }

    /// The bytes of the pages that hold live keys, or deleted ones that are not compacted yet.
    pub(super) fn live_pages(&self, member: usize) -> u64 {
        self.live + self.members[member].slack + self.deleted.iter().map(|(_, bytes)| bytes).sum::<u64>()
    }

    pub(super) fn usage(&self, member: usize) -> DatabaseUsage {
        DatabaseUsage {
            size: self.members[member].size,
            used: self.members[member].counted,
            quota: Some(self.quota),
            full: self.alarm,
            corrupt: false,
            is_at_fault: false,
            revision: self.revision,
            unapplied: 0,
        }
    }
}
