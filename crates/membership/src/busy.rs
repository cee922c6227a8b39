//! Tells a busy etcd from a stuck one, by readings of its progress.
//!
//! A busy etcd may leave the Service. The liveness probe spares it, and so does the rule for a sick member for a minute. Each keeps a [`Meter`].
//! The seat's status names the [`Work`], and the other agents read from its report that the member is busy.

use std::time::Duration;

use crate::types::Time;

/// How long work may show no progress. A defragmentation ends by reading its whole copy, and this allows for 8 GB at 30 MB/s.
pub const LONGEST_STANDSTILL: Duration = Duration::from_secs(300);

/// What keeps a busy etcd from serving.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// It copies its database.
    Defragmenting,
    /// It receives the leader's snapshot.
    ReceivingSnapshot,
    /// It indexes that snapshot.
    LoadingSnapshot,
    /// It applies entries, or commits them to its database.
    Applying,
    /// It reads pages of its database that are not in the page cache.
    ReadingDisk,
}

/// One reading of an etcd that does not serve.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Vitals {
    /// When the reading began.
    pub at: Time,
    /// `None` if etcd did not respond.
    pub counters: Option<Counters>,
    /// `None` if the launcher, which shares etcd's CPU, did not respond.
    pub process: Option<Process>,
    /// The size of the copy that a defragmentation writes, if the volume has one.
    pub copy_bytes: Option<u64>,
}

/// The part of etcd's metrics that shows progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counters {
    /// The applied raft index. etcd updates it only after a whole batch of entries.
    pub applied: u64,
    /// The committed raft index.
    pub committed: u64,
    /// The number of commits to the database, which also grows within a batch.
    pub commits: u64,
    /// The number of the leader's snapshots that have arrived whole, including those that etcd has ignored.
    pub snapshots: u64,
    /// Whether etcd knows a leader.
    pub has_leader: bool,
    /// The defragmentation or the snapshot that etcd reports as being in progress.
    pub long_work: Option<Work>,
}

/// What the kernel reports about etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Process {
    /// Whether a thread runs, or waits for a CPU or for the disk.
    pub is_active: bool,
    /// The number of major page faults, which is how etcd reads its database.
    pub page_reads: u64,
}

/// Compares the readings of one period in which etcd does not serve.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Meter {
    first_at: Option<Time>,
    last: Option<Vitals>,
    /// The last values that were read, because a busy etcd misses some readings.
    counters: Option<Counters>,
    page_reads: Option<u64>,
    /// The last reading that showed progress.
    progress: Option<(Time, Work)>,
    long_work: Option<Work>,
}

impl Meter {
    /// Records a reading. The same one may be passed repeatedly.
    pub fn note(&mut self, vitals: Vitals) {
        if self.last == Some(vitals) {
            return;
        }
        let long_work = match (vitals.counters, vitals.copy_bytes) {
            (Some(counters), _) => counters.long_work,
            (None, Some(_)) => Some(Work::Defragmenting),
            (None, None) => self.long_work,
        };
        let step = self.step(&vitals);
        // The end of long work is progress too.
        let work = long_work.or(self.long_work).or(step);
        if long_work != self.long_work || step.is_some() || self.long_work_advances(&vitals) {
            self.progress = work.map(|work| (vitals.at, work));
        }
        self.long_work = long_work;
        self.counters = vitals.counters.or(self.counters);
        self.page_reads = vitals.process.map(|process| process.page_reads).or(self.page_reads);
        self.first_at.get_or_insert(vitals.at);
        self.last = Some(vitals);
    }

    /// When etcd last made progress, and with what. Long work counts as continuous until it has stood still for too long.
    #[must_use]
    pub fn progress(&self, now: Time) -> Option<(Time, Work)> {
        match self.long_work {
            Some(work) if self.has_long_work(now) => Some((now, work)),
            _ => self.progress,
        }
    }

    /// Whether etcd is in the middle of a defragmentation or of the leader's snapshot, which a restart would throw away.
    #[must_use]
    pub fn has_long_work(&self, now: Time) -> bool {
        self.long_work.is_some() && !self.stands_still(now)
    }

    /// Whether etcd may only be short of CPU or of disk time, according to the last reading.
    #[must_use]
    pub fn is_active(&self, now: Time) -> bool {
        self.last.is_some_and(|vitals| vitals.is_active()) && !self.stands_still(now)
    }

    fn stands_still(&self, now: Time) -> bool {
        let since = self.progress.map(|(at, _)| at).or(self.first_at);
        since.is_some_and(|since| now.since(since) >= LONGEST_STANDSTILL)
    }

    /// The progress since the previous reading. Without a leader, neither a compaction nor a local read brings the member back.
    fn step(&self, vitals: &Vitals) -> Option<Work> {
        let both = self.counters.zip(vitals.counters);
        let has_applied = both.is_some_and(|(before, after)| before.applied != after.applied);
        let has_committed = both.is_some_and(|(before, after)| before.commits != after.commits);
        let has_read = (self.page_reads.zip(vitals.process)).is_some_and(|(before, after)| before != after.page_reads);
        let has_leader = vitals.counters.is_none_or(|counters| counters.has_leader);
        if has_applied || (has_leader && has_committed) {
            Some(Work::Applying)
        } else if has_leader && has_read {
            Some(Work::ReadingDisk)
        } else {
            None
        }
    }

    fn long_work_advances(&self, vitals: &Vitals) -> bool {
        match self.long_work {
            Some(Work::Defragmenting) => self.last.is_some_and(|last| last.copy_bytes != vitals.copy_bytes),
            // etcd itself gives up a transfer that stalls.
            Some(Work::ReceivingSnapshot) => vitals.counters.is_some() || vitals.is_active(),
            Some(Work::LoadingSnapshot) => vitals.is_active(),
            Some(Work::Applying | Work::ReadingDisk) | None => false,
        }
    }
}

impl Vitals {
    fn is_active(&self) -> bool {
        self.process.is_some_and(|process| process.is_active)
    }
}
