//! The error of a run: a machine-readable reason and a message.

use muster_api::Reason;
use muster_api::catalog::Refusal;
use muster_api::protocol::backup_result::BackupFailure;

/// A failure, with what to do about it where that is not obvious.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub(crate) struct BackupError {
    pub(crate) reason: Reason,
    message: String,
    /// The store rejected the form of a request, and may accept a simpler one.
    pub(crate) rejected: bool,
    /// The object is in an offline tier of the store.
    pub(crate) offline: bool,
    /// What is missing, if the stored data may be intact.
    pub(crate) missing: Option<Prerequisite>,
    /// The keys of the snapshots that were found to be unusable.
    pub(crate) unusable: Vec<String>,
}

/// Something besides the stored data that a restore needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Prerequisite {
    /// The right age identity, which other snapshots need too.
    Identity,
    /// A scratch directory with space, which a snapshot does not need.
    Scratch,
}

impl From<Refusal> for BackupError {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal.reason, refusal.message)
    }
}

impl BackupError {
    pub(crate) fn new(reason: Reason, message: impl Into<String>) -> Self {
        Self {
            reason,
            message: message.into(),
            rejected: false,
            offline: false,
            missing: None,
            unusable: Vec::new(),
        }
    }

    /// An invalid setting.
    pub(crate) fn setting(message: impl Into<String>) -> Self {
        Self::new(Reason::InvalidBackup, message)
    }

    /// The same error with a message that is made from its own.
    pub(crate) fn reworded(self, message: impl FnOnce(&str) -> String) -> Self {
        Self {
            message: message(&self.message),
            ..self
        }
    }

    /// Whether an earlier snapshot may still be restored.
    pub(crate) fn spares_other_snapshots(&self) -> bool {
        let of_content = [
            Reason::ArchiveCorrupt,
            Reason::BackupMissing,
            Reason::BackupUnreadable,
            Reason::TargetUnreachable,
        ];
        match self.missing {
            Some(Prerequisite::Identity) => false,
            Some(Prerequisite::Scratch) => true,
            None => of_content.contains(&self.reason),
        }
    }

    /// Converts the error for the termination message, which the operator reads.
    pub(crate) fn to_failure(&self) -> BackupFailure {
        BackupFailure {
            reason: self.reason.name().to_owned(),
            message: self.message.clone(),
        }
    }
}
