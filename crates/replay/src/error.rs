//! The errors of a replay.

use std::io;

use muster_bolt::BoltError;

use crate::Checkpoint;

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

impl ReplayError {
    pub(crate) fn corrupt(cause: impl Into<String>) -> Self {
        Self::Corrupt(cause.into())
    }
}

impl From<BoltError> for ReplayError {
    fn from(error: BoltError) -> Self {
        match error {
            BoltError::Corrupt(cause) => Self::Corrupt(cause),
            BoltError::Read(error) => Self::Scratch(error),
            BoltError::Write(error) => Self::Write(error),
        }
    }
}

pub(crate) type Result<T, E = ReplayError> = std::result::Result<T, E>;
