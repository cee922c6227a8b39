//! A segment of the continuous backup: complete, consecutive revisions of one timeline, and the other data that a
//! restore needs. docs/design/continuous-backup.md describes the stored form.

mod body;
mod digest;
mod format;
mod name;
#[cfg(test)]
pub(crate) mod samples;
#[cfg(test)]
mod tests;

use k8s_openapi::jiff::Timestamp;

pub(crate) use digest::RevisionDigest;
pub(crate) use format::{EncodedSegment, PackedSegment, newer_format};
pub(crate) use name::{SegmentName, TimelineId, instance_tag};

/// The version of the stored form that this program writes, and the newest that it reads.
pub(crate) const FORMAT: u32 = 1;
/// The most that [`Segment::bytes`] may be. One revision, such as a range delete, can exceed the size at which segments close.
pub(crate) const MAX_BYTES: usize = 1 << 30;

/// A change of one key. Its `mod_revision` is the number of its revision.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Event {
    /// A deletion has only the key; the other fields are not stored.
    pub(crate) deleted: bool,
    pub(crate) key: Vec<u8>,
    pub(crate) value: Vec<u8>,
    pub(crate) create_revision: i64,
    pub(crate) version: i64,
    /// 0 for none.
    pub(crate) lease: i64,
}

/// All events of one revision, in etcd's order. There is at least one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Revision {
    pub(crate) number: i64,
    /// When the archiver received it. Times are stored in milliseconds.
    pub(crate) arrived: Timestamp,
    /// It came from etcd's history, so it may have been committed long before it arrived.
    pub(crate) catch_up: bool,
    pub(crate) events: Vec<Event>,
}

/// A lease that a put names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Lease {
    pub(crate) id: i64,
    /// The granted TTL in seconds; 0 if it is unknown.
    pub(crate) ttl: i64,
}

/// An answer of etcd's `HashKV`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Checkpoint {
    /// The revision up to which the hash reaches.
    pub(crate) revision: i64,
    /// The compact revision of the answer: for the hash of a compaction, that of the compaction before it.
    pub(crate) compact_revision: i64,
    pub(crate) hash: u32,
}

/// Proof that at `time` the cluster had no revision later than `revision`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Mark {
    /// Taken before the linearizable read that returned `revision`.
    pub(crate) time: Timestamp,
    /// At most the segment's last revision: a mark waits until its revision has arrived.
    pub(crate) revision: i64,
}

/// The content of a segment. One without revisions is an idle marker, and needs a mark.
///
/// A gap needs no record: the next segment's `after` is the revision in the name of a new base.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Segment {
    /// The revision before the first one: the last of the previous segment, or the revision in a base's name.
    pub(crate) after: i64,
    /// `after + 1`, `after + 2` and so on.
    pub(crate) revisions: Vec<Revision>,
    /// Every lease that a put of this segment names, also if an earlier segment has it.
    pub(crate) leases: Vec<Lease>,
    pub(crate) checkpoints: Vec<Checkpoint>,
    pub(crate) marks: Vec<Mark>,
    /// Of revision [`Self::last`]. An idle marker repeats it; none if the archiver has never seen that revision.
    pub(crate) digest: Option<RevisionDigest>,
}

impl Event {
    /// The approximate size in memory. It is part of the format, so it must not depend on the platform.
    pub(crate) fn bytes(&self) -> usize {
        96 + self.key.len() + if self.deleted { 0 } else { self.value.len() }
    }
}

impl Revision {
    /// The approximate size in memory.
    pub(crate) fn bytes(&self) -> usize {
        ITEM_BYTES + self.events.iter().map(Event::bytes).sum::<usize>()
    }
}

/// The size that is counted for a revision without its events, a lease, a checkpoint or a mark.
const ITEM_BYTES: usize = 64;

impl Segment {
    /// The last revision; `after` for an idle marker.
    pub(crate) fn last(&self) -> i64 {
        self.revisions.last().map_or(self.after, |revision| revision.number)
    }

    /// The approximate size in memory.
    pub(crate) fn bytes(&self) -> usize {
        let items = self.leases.len() + self.checkpoints.len() + self.marks.len();
        items * ITEM_BYTES + self.revisions.iter().map(Revision::bytes).sum::<usize>()
    }

    /// The revision that was current at `time`, if this segment proves it. Revision `after` must have existed by then.
    pub(crate) fn revision_at(&self, time: Timestamp) -> Option<i64> {
        let next = self.revisions.iter().find(|revision| revision.arrived > time);
        let current = next.map_or(self.last(), |next| next.number - 1);
        let is_marked = self.marks.iter().any(|it| it.time >= time && it.revision == current);
        let has_just_arrived = self
            .revisions
            .last()
            .is_some_and(|it| it.arrived == time && !it.catch_up);
        (is_marked || has_just_arrived || next.is_some_and(|next| !next.catch_up)).then_some(current)
    }
}
