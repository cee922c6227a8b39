//! Why a request to etcd has failed.

use std::time::Duration;

use tonic::Status;

/// etcd's error message when too few members are connected.
pub const UNHEALTHY: &str = "unhealthy cluster";
/// etcd's error messages for failed authentication or authorization (`rpctypes`).
const LOCKED_OUT: [&str; 5] = [
    "revision of auth store is old",
    "permission denied",
    "user name is empty",
    "user name not found",
    "invalid auth token",
];

/// The messages that prove that a request had no effect (`rpctypes`).
const REFUSALS: [&str; 12] = [
    UNHEALTHY,
    "not enough started members",
    "too many learner",
    "learner in sync",
    "can only promote a learner",
    "Peer URLs already exists",
    "member ID already exist",
    "member not found",
    "not supported for learner",
    "permission denied",
    "user name is empty",
    "invalid auth token",
];

/// Why a request is not known to have succeeded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// etcd rejected the request, and nothing changed.
    #[error("{0}")]
    Refused(String),
    /// There was no response, or an error that leaves the outcome unknown.
    #[error("{0}")]
    Unknown(String),
}

impl Failure {
    /// A failure with an unknown outcome, with the innermost cause of `error`. The outer ones say only "transport error".
    pub fn caused_by(mut error: &(dyn std::error::Error + 'static)) -> Self {
        while let Some(source) = error.source() {
            error = source;
        }
        Self::Unknown(error.to_string())
    }

    /// Whether the message has this phrase.
    pub fn says(&self, phrase: &str) -> bool {
        let (Self::Refused(why) | Self::Unknown(why)) = self;
        why.contains(phrase)
    }

    /// Whether etcd refused a membership change because it considers a member disconnected, or connected too recently.
    pub fn is_unhealthy_cluster(&self) -> bool {
        matches!(self, Self::Refused(why) if why.contains(UNHEALTHY))
    }

    /// Whether this is an authentication or authorization error.
    pub fn is_auth_error(&self) -> bool {
        LOCKED_OUT.iter().any(|phrase| self.says(phrase))
    }
}

impl From<Status> for Failure {
    fn from(status: Status) -> Self {
        let text = status.message();
        if let Some(cause) = std::error::Error::source(&status) {
            Self::caused_by(cause)
        } else if text.is_empty() {
            Self::Unknown(status.to_string())
        } else if REFUSALS.iter().any(|sure| text.contains(sure)) {
            Self::Refused(text.to_owned())
        } else {
            Self::Unknown(text.to_owned())
        }
    }
}

impl From<etcd_client::Error> for Failure {
    fn from(error: etcd_client::Error) -> Self {
        match error {
            etcd_client::Error::GRpcStatus(status) => status.into(),
            other => Self::Unknown(other.to_string()),
        }
    }
}

/// Applies a timeout to a request.
///
/// # Errors
/// The request has failed, or has taken longer.
pub async fn within<T>(limit: Duration, request: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let silent = |_| Failure::Unknown(format!("no response within {} s", limit.as_secs()));
    // The future is large, and each caller's future would otherwise contain it.
    tokio::time::timeout(limit, Box::pin(request)).await.map_err(silent)?
}
