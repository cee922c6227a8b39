//! Decides whether a member's Raft log will fit on its volume and in its memory. No I/O and no clock.
//!
//! etcd keeps a number of entries, whatever their size, and no compaction frees them. Only the quota keeps large values
//! from filling the disk or the memory. So the agents free space in the database only if the log fits at its full
//! length, or if it can take another quota of writes. The WAL files show what it holds now. The rest is a forecast.

use std::time::Duration;

use muster_api::values::flags::limits::{MAX_WALS, OLD_CATCH_UP_ENTRIES, SNAPSHOT_COUNT, catch_up_entries};
use muster_api::values::version::MinorVersion;

use crate::etcd::DatabaseUsage;
use crate::volume::wal::Segment;

/// The size of a WAL file.
pub(crate) const WAL_FILE: u64 = 64_000_000;
/// The interval at which etcd deletes the WAL files that it has released.
const PURGE: Duration = Duration::from_secs(30);
/// The time from the first defragmentation of a full database until its alarm is cleared. Refused writes reach the Raft
/// log meanwhile, because etcd refuses them before Raft only if its own file is at the quota.
const RECOVERY: Duration = Duration::from_secs(30);
/// The writes count as continuing for this long after they have filled a WAL file.
const CONTINUING: Duration = Duration::from_secs(600);

/// The part of a memory limit that the Raft log and a defragmentation may take.
pub(crate) fn usable(limit: u64) -> u64 {
    limit / 4 * 3
}

/// How much of its Raft log etcd keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Retention {
    /// The entries from one Raft snapshot to the next. They stay in the WAL, and are read into memory at a start.
    pub(crate) snapshot_count: u64,
    /// The entries that stay in memory for slow followers.
    pub(crate) catch_up: u64,
    /// The WAL files that stay in any case.
    pub(crate) files: u64,
    /// etcd 3.5 frees memory only at a snapshot, and later versions every 100 entries.
    pub(crate) is_3_5: bool,
    /// Whether `catch_up` is set by its experimental flag, which excludes the other one.
    pub(crate) has_old_flag: bool,
}

impl Retention {
    pub(crate) fn of(options: &[String], version: Option<MinorVersion>) -> Self {
        // The bound keeps products within 64 bits. For each of these flags, 0 is the default or no limit.
        let number = |value: u64, if_zero: u64| if value == 0 { if_zero } else { value.min(1 << 30) };
        let is_3_5 = version < Some(MinorVersion(3, 6));
        let catch_up = catch_up_entries(options);
        Self {
            snapshot_count: number(SNAPSHOT_COUNT.of(options), if is_3_5 { 100_000 } else { 10_000 }),
            catch_up: number(catch_up.of(options), catch_up.of(&[])),
            files: number(MAX_WALS.of(options), 1 << 30),
            is_3_5,
            has_old_flag: catch_up == OLD_CATCH_UP_ENTRIES || is_3_5,
        }
    }

    /// The most entries in memory.
    pub(super) fn entries(self) -> u64 {
        if self.is_3_5 {
            self.snapshot_count + self.catch_up
        } else {
            self.snapshot_count.max(self.catch_up + 100)
        }
    }
}

/// What an agent has measured of its own member.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Measured<'a> {
    /// The WAL files, oldest first. Their names and times show the size and the rate of the writes, also to a new agent.
    pub(crate) segments: &'a [Segment],
    /// How many of them are on the volume. etcd may delete the older ones while their entries are still in memory.
    pub(crate) on_disk: u64,
    /// The applied Raft index.
    pub(crate) index: u64,
    /// The time since the newest WAL file was begun.
    pub(crate) quiet: Duration,
    pub(crate) usage: DatabaseUsage,
    /// The free bytes on the volume.
    pub(crate) free: u64,
    /// The memory limit, in bytes.
    pub(crate) memory: u64,
    pub(crate) retention: Retention,
}

/// The additional resources that the Raft log needs at its full length, in bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Shortfall {
    /// By how much the volume has to grow.
    pub(crate) volume: Option<u64>,
    /// The memory limit that is needed.
    pub(crate) memory: Option<u64>,
}

/// The recent writes.
#[derive(Debug, Clone, Copy, Default)]
struct Writes {
    bytes_per_entry: u64,
    bytes_per_second: u64,
    /// The bytes of the files that hold the retained entries.
    held: u64,
}

/// The bytes that clients can still write before the quota stops them.
#[derive(Debug, Clone, Copy)]
struct Writable {
    /// If the agents free space once more.
    after_freeing: u64,
    /// If they do not.
    as_is: u64,
}

impl Measured<'_> {
    /// Whether the agents must stop freeing space.
    pub(super) fn is_short(&self) -> bool {
        let writes = self.writes();
        let writable = self.writable(writes);
        self.would_outgrow_volume(writes, writable) || self.would_outgrow_memory(writes, writable)
    }

    fn writable(&self, writes: Writes) -> Writable {
        let quota = self.usage.share(100);
        if self.usage.full {
            let refused_meanwhile = writes.bytes_per_second * RECOVERY.as_secs();
            Writable {
                after_freeing: quota.saturating_add(refused_meanwhile),
                as_is: 0,
            }
        } else {
            Writable {
                after_freeing: quota,
                as_is: quota.saturating_sub(self.usage.used),
            }
        }
    }

    fn would_outgrow_volume(&self, writes: Writes, writable: Writable) -> bool {
        let growth = self.wal_growth(writes, self.retention);
        let fills_volume = |written: u64| growth.min(written.saturating_add(WAL_FILE)) > self.free_at_quota();
        // On a volume that is too small for the quota, it is compaction that protects the disk.
        let needs_small_file = fills_volume(writable.as_is) && growth <= self.free;
        fills_volume(writable.after_freeing) && !needs_small_file
    }

    fn would_outgrow_memory(&self, writes: Writes, writable: Writable) -> bool {
        let full_log = writes.bytes_per_entry * self.retention.entries();
        let log_if_stopped = writes.held.saturating_sub(2 * WAL_FILE).saturating_add(writable.as_is);
        let log_if_freed = full_log.min(writes.held.saturating_add(writable.after_freeing));
        let allowed = if self.writes_continue() {
            self.memory / 2
        } else {
            usable(self.memory)
        };
        // A burst begins like a flood, so no forecast counts while the log is small.
        let is_large = writes.held > self.memory / 4;
        let stopping_helps = log_if_stopped < full_log;
        let exceeds_memory = log_if_freed > allowed;
        is_large && stopping_helps && exceeds_memory
    }

    fn writes_continue(&self) -> bool {
        self.quiet < CONTINUING
    }

    /// The size of an entry is the highest average from the start of a retained file until now, so small writes dilute a burst.
    fn writes(&self) -> Writes {
        let mut writes = Writes::default();
        let [.., previous, newest] = self.segments else {
            return writes;
        };
        // The newest file's entries are known to be smaller once they outnumber the previous one's. Refused writes are tiny
        // entries, and must not hide the large ones before them.
        let usual = newest.first_index.saturating_sub(previous.first_index);
        let small = self.index.saturating_sub(newest.first_index + usual);
        let end = newest.first_index + if self.usage.full { 0 } else { small };
        writes.held = WAL_FILE;
        for (files, pair) in (1..).zip(self.segments.windows(2).rev()) {
            let file = &pair[0];
            let is_retained = pair[1].first_index + self.retention.entries() > self.index;
            let is_recent = self.writes_continue() && files <= 2;
            if !is_retained && !is_recent {
                continue;
            }
            let entries = end.saturating_sub(file.first_index).max(1);
            writes.bytes_per_entry = writes.bytes_per_entry.max(files * WAL_FILE / entries);
            if self.writes_continue() {
                let rate = WAL_FILE as f64 / file.fill_time.as_secs_f64().max(0.1);
                writes.bytes_per_second = writes.bytes_per_second.max(rate as u64);
            }
            if is_retained {
                writes.held += WAL_FILE;
            }
        }
        writes
    }

    /// The bytes by which the WAL grows until it has its full length.
    fn wal_growth(&self, writes: Writes, retention: Retention) -> u64 {
        let bytes = writes.bytes_per_entry * retention.snapshot_count + writes.bytes_per_second * PURGE.as_secs();
        let files = (bytes.div_ceil(WAL_FILE) + 1).max(retention.files + 1);
        files.saturating_sub(self.on_disk) * WAL_FILE
    }

    /// The free bytes once the database has reached its quota.
    fn free_at_quota(&self) -> u64 {
        let growth = self.usage.share(100).saturating_sub(self.usage.size);
        self.free.saturating_sub(growth)
    }

    pub(super) fn shortfall(&self, retention: Retention) -> Shortfall {
        let writes = self.writes();
        let growth = self.wal_growth(writes, retention);
        let memory_needed = 2 * writes.bytes_per_entry * retention.entries();
        Shortfall {
            volume: (growth > self.free_at_quota()).then(|| growth.saturating_add(self.usage.share(100)) - self.free),
            memory: (memory_needed > self.memory).then_some(memory_needed),
        }
    }

    /// A round number of entries that take two WAL files, or an eighth of the memory.
    pub(super) fn shorter(&self) -> Option<Retention> {
        let bytes = (2 * WAL_FILE).min(self.memory / 8);
        let entries = 10_u64.pow(bytes.checked_div(self.writes().bytes_per_entry)?.checked_ilog10()?);
        Some(Retention {
            snapshot_count: entries.min(self.retention.snapshot_count),
            catch_up: entries.min(self.retention.catch_up),
            ..self.retention
        })
    }
}
