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
        }
    }

    /// An invalid setting.
    pub(crate) fn setting(message: impl Into<String>) -> Self {
        Self::new(Reason::InvalidBackup, message)
    }

    /// Converts the error for the termination message, which the operator reads.
    pub(crate) fn to_failure(&self) -> BackupFailure {
        BackupFailure {
            reason: self.reason.name().to_owned(),
            message: self.message.clone(),
        }
    }
}
