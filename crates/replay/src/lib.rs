//! Turns a base snapshot and the revisions after it into an ordinary etcd snapshot, without etcd.
//!
//! [`Replay::open`] the base, [`Replay::apply`] each revision up to the target, [`Replay::finish`], then [`Folded::write`].
//! All calls block. The result has the keys that etcd keeps when it compacts at the target, each with its own revisions.
//!
//! ```text
//!   base ──────┬─▶ index ─▶ ledger ─▶ checkpoint, leases, layout
//!   revisions ─┴─▶ spool                            │
//!   base, spool ─▶ the live records ────────────────┴─▶ snapshot
//! ```
//!
//! The base is read twice. Memory holds at most 40 bytes for each live key, two bits for each record, and the small buckets,
//! such as leases and users. The spool holds at most twice the records that were live at one time. The ledger has about 12
//! bytes for each record, and forgets those before the last four checkpoints.
//!
//! [`History`] only lists the records of a snapshot.

mod error;
mod folded;
mod hash;
mod history;
mod index;
mod leases;
mod ledger;
mod record;
mod replay;
mod scratch;
mod set;
mod spool;
#[cfg(test)]
mod tests;

pub use self::error::ReplayError;
pub use self::folded::Folded;
pub use self::history::{History, StoredRecord};
pub use self::replay::Replay;

/// One change of a revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event<'a> {
    /// A put: the event's `mvccpb.KeyValue`, encoded as protobuf.
    Put(&'a [u8]),
    /// A deletion: the key itself.
    Delete(&'a [u8]),
}

/// An answer of etcd's `HashKV`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Checkpoint {
    /// The hash.
    pub hash: u32,
    /// The revision up to which etcd has hashed.
    pub revision: i64,
    /// The answer's `compact_revision`: for the hash of a compaction, the compaction before it, or -1.
    pub compact_revision: i64,
}

/// What the checkpoints have shown. A checkpoint that differs is [`ReplayError::CheckpointDiffers`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verification {
    /// The data up to this revision has the hash that etcd computed.
    Verified(i64),
    /// No checkpoint at or before the target was given.
    NoCheckpoint,
    /// No checkpoint can be recomputed, because it depends on history that a compaction has removed.
    Compacted,
}

/// What a snapshot will hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Summary {
    /// The target revision.
    pub revision: i64,
    /// The number of keys.
    pub keys: u64,
    /// The number of leases whose TTL neither the base nor the caller knew. They get 60 seconds.
    pub unknown_leases: u64,
    /// Bytes of the snapshot, with its SHA-256.
    pub size: u64,
    /// What the checkpoints have shown.
    pub verification: Verification,
}
