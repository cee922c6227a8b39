//! A model of etcd's Raft log: its WAL files, and the entries in memory. All members have the same log.

use std::collections::VecDeque;
use std::time::Duration;

use super::super::room::budget::{Retention, WAL_FILE};
use crate::volume::wal::Segment;

/// The bytes of an entry without a value, such as an alarm or a deletion.
pub(super) const SMALL: u64 = 100;

pub(super) struct RaftLog {
    pub(super) retention: Retention,
    pub(super) index: u64,
    /// All files, and how many of them are deleted.
    pub(super) segments: Vec<Segment>,
    purged: usize,
    /// The bytes in the last file, and the second in which it was begun.
    pub(super) tail: (u64, u64),
    /// The index of the last Raft snapshot.
    snapshot: u64,
    /// The sizes of the entries in memory, and their sum.
    entries: VecDeque<u64>,
    pub(super) in_memory: u64,
    /// The bytes since the last snapshot, which etcd reads into memory when it starts.
    pub(super) replayed: u64,
}

impl RaftLog {
    pub(super) fn new(retention: Retention) -> Self {
        let (first_index, fill_time) = (0, Duration::MAX);
        Self {
            retention,
            index: 0,
            segments: vec![Segment { first_index, fill_time }],
            purged: 0,
            tail: (0, 0),
            snapshot: 0,
            entries: VecDeque::new(),
            in_memory: 0,
            replayed: 0,
        }
    }

    pub(super) fn append(&mut self, bytes: u64, second: u64) {
        self.index += 1;
        self.entries.push_back(bytes);
        self.in_memory += bytes;
        self.replayed += bytes;
        self.tail.0 += bytes;
        if self.tail.0 >= WAL_FILE {
            self.segments.last_mut().unwrap().fill_time = Duration::from_secs(second - self.tail.1);
            let (first_index, fill_time) = (self.index + 1, Duration::MAX);
            self.segments.push(Segment { first_index, fill_time });
            self.tail = (0, second);
        }
        let snapshots = self.index - self.snapshot > self.retention.snapshot_count;
        if snapshots {
            (self.snapshot, self.replayed) = (self.index, 0);
        }
        if snapshots || (!self.retention.is_3_5 && (self.index - self.snapshot).is_multiple_of(101)) {
            let surplus = self.entries.len().saturating_sub(self.retention.catch_up as usize);
            self.in_memory -= self.entries.drain(..surplus).sum::<u64>();
        }
    }

    /// etcd does this every 30 s.
    pub(super) fn purge(&mut self) {
        while self.files() > self.retention.files && self.segments[self.purged + 1].first_index < self.snapshot {
            self.purged += 1;
        }
    }

    pub(super) fn files(&self) -> u64 {
        (self.segments.len() - self.purged) as u64
    }

    /// etcd preallocates each file in full, and one more in advance.
    pub(super) fn on_disk(&self) -> u64 {
        (self.files() + 1) * WAL_FILE
    }
}
