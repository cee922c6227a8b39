//! Turns a base snapshot and the revisions after it into an ordinary etcd snapshot, without etcd.
//!
//! [`Replay::open`] the base, [`Replay::apply`] each revision up to the target, [`Replay::finish`], then [`Folded::write`].
//! All calls block.

use std::io::{self, Write};
use std::path::Path;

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
    /// The base no longer has the history that the checkpoints cover.
    Compacted,
}

/// Why no snapshot was made.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// A snapshot is not an intact etcd database.
    #[error("the snapshot is corrupt: {0}")]
    Corrupt(String),
    /// A revision is not the one after the last.
    #[error("expected revision {expected}, but found {found}")]
    NotConsecutive {
        /// The next revision.
        expected: i64,
        /// The revision that was given.
        found: i64,
    },
    /// A revision cannot have come from etcd, or does not continue the history before it.
    #[error("revision {revision} is invalid: {cause}")]
    InvalidRevision {
        /// The revision.
        revision: i64,
        /// What is wrong with it.
        cause: &'static str,
    },
    /// The data does not have the hash that etcd computed.
    #[error("the data up to revision {} has the hash {found}, but etcd computed {}", expected.revision, expected.hash)]
    CheckpointDiffers {
        /// What etcd computed.
        expected: Checkpoint,
        /// The hash of the base and the revisions.
        found: u32,
    },
    /// A snapshot or the scratch directory failed.
    #[error("cannot use the scratch files: {0}")]
    Scratch(#[from] io::Error),
    /// The output failed.
    #[error("cannot write the snapshot: {0}")]
    Write(io::Error),
}

/// A base snapshot and the revisions that were applied to it so far.
#[derive(Debug)]
pub struct Replay(i64);

impl Replay {
    /// Opens the unpacked snapshot `base`, whose SHA-256 the caller has checked. Revisions are spooled to an unnamed file in `scratch`.
    pub fn open(_base: &Path, _scratch: &Path) -> Result<Self, ReplayError> {
        Err(io::Error::from(io::ErrorKind::Unsupported).into())
    }

    /// The last revision: at first the base's, as read from the file.
    #[must_use]
    pub fn revision(&self) -> i64 {
        self.0
    }

    /// Applies the revision after [`Self::revision`], with all its events in the order of the watch.
    pub fn apply<'a>(&mut self, _revision: i64, _events: impl IntoIterator<Item = Event<'a>>) -> Result<(), ReplayError> {
        Err(io::Error::from(io::ErrorKind::Unsupported).into())
    }

    /// Notes the granted TTL of a lease, in seconds. The last call for an ID counts.
    pub fn lease(&mut self, _id: i64, _ttl: i64) {}

    /// Notes a checkpoint, at any time. Those after the target are ignored.
    pub fn checkpoint(&mut self, _checkpoint: Checkpoint) {}

    /// Takes users, roles and the authentication switch from the unpacked `snapshot`, and not from the base.
    pub fn users_from(&mut self, _snapshot: &Path) -> Result<(), ReplayError> {
        Err(io::Error::from(io::ErrorKind::Unsupported).into())
    }

    /// Makes the last revision the target: finds the live records, and verifies the newest checkpoint that the base permits.
    pub fn finish(self) -> Result<Folded, ReplayError> {
        Err(io::Error::from(io::ErrorKind::Unsupported).into())
    }
}

/// What a snapshot will hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Summary {
    /// The target revision.
    pub revision: i64,
    /// The number of keys.
    pub keys: u64,
    /// Bytes of the snapshot, with its SHA-256.
    pub size: u64,
    /// What the checkpoints have shown.
    pub verification: Verification,
}

/// A verified snapshot that is ready to be written. It is `Send` and `Sync`.
#[derive(Debug)]
pub struct Folded(Summary);

impl Folded {
    /// What the snapshot will hold.
    #[must_use]
    pub fn summary(&self) -> Summary {
        self.0
    }

    /// Streams the snapshot in large writes, and may be called again for a retry. Returns what `HashKV` answers for it, which
    /// is also the source's answer at the target once the source is compacted there.
    pub fn write(&self, _output: impl Write) -> Result<Checkpoint, ReplayError> {
        Err(io::Error::from(io::ErrorKind::Unsupported).into())
    }
}
