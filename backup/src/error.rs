//! The cause for which a run fails: a reason for machines, and a sentence for people.

use muster_api::Reason;
use muster_api::backup_result::BackupFailure;
use muster_api::catalog::Refusal;

/// A failure, with what to do about it where that is not obvious.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub(crate) struct BackupError {
    pub(crate) reason: Reason,
    message: String,
    /// The store did not take the form of a request, and may take a plainer one.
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

    /// A setting that cannot work.
    pub(crate) fn setting(message: impl Into<String>) -> Self {
        Self::new(Reason::InvalidBackup, message)
    }

    /// The form for the operator.
    pub(crate) fn to_failure(&self) -> BackupFailure {
        BackupFailure {
            reason: self.reason.name().to_owned(),
            message: self.message.clone(),
        }
    }
}
