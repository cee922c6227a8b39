//! Errors of a reconciliation.

use std::time::Duration;

use kube::ResourceExt;

use crate::k8s::decode::Unreadable;
use crate::k8s::ownership::Blocked;

/// A failed step of a reconciliation. The controller retries it, but an undecodable EtcdCluster waits for a change.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReconcileError {
    #[error("cannot read the {what}: {}", error_message(source))]
    Read {
        what: &'static str,
        source: Box<kube::Error>,
    },
    #[error("cannot {what}: {}", error_message(source))]
    Write { what: String, source: Box<kube::Error> },
    #[error(transparent)]
    Blocked(#[from] Blocked),
    #[error("cannot issue a certificate: {0}")]
    Certificate(#[from] rcgen::Error),
    /// The pods cannot start until their external certificates have been issued.
    #[error("the pods are waiting for their certificates: {0}")]
    Uncertified(String),
    /// There is no usable password for etcd's root user. Holds the cause and the remedy.
    #[error("{0}")]
    NoPassword(String),
    #[error(transparent)]
    Unreadable(#[from] Box<Unreadable>),
    #[error("reconciliation timed out after {} seconds: the API server is slow or not responding", .0.as_secs())]
    Deadline(Duration),
}

impl ReconcileError {
    /// Wraps the error of a read; `what` completes "cannot read the …".
    pub(crate) fn reading(what: &'static str) -> impl Fn(kube::Error) -> Self {
        move |source| Self::Read {
            what,
            source: Box::new(source),
        }
    }

    /// Wraps the error of a write; `what` completes "cannot …".
    pub(crate) fn writing(what: impl Into<String>) -> impl FnOnce(kube::Error) -> Self {
        let what = what.into();
        |source| Self::Write {
            what,
            source: Box::new(source),
        }
    }

    /// The value of the label `result` in the metric `reconciliations`: `blocked`, `certificate`, `conflict`,
    /// `deadline`, `refused`, `read`, `unreadable` or `write`. A successful reconciliation has `ok`.
    pub(crate) fn category(&self) -> &'static str {
        match self {
            Self::Blocked(_) | Self::NoPassword(_) => "blocked",
            Self::Certificate(_) | Self::Uncertified(_) => "certificate",
            Self::Unreadable(_) => "unreadable",
            Self::Deadline(_) => "deadline",
            _ if self.is_namespace_terminating() => "blocked",
            _ if self.is_conflict() => "conflict",
            _ if self.refused().is_some() => "refused",
            Self::Read { .. } => "read",
            Self::Write { .. } => "write",
        }
    }

    /// Whether the API server does not know the object or its kind.
    pub(crate) fn is_not_found(&self) -> bool {
        self.api_status().is_some_and(|status| status.code == 404)
    }

    /// Whether a write conflicted with a concurrent change. The controller retries a conflict at once.
    pub(crate) fn is_conflict(&self) -> bool {
        self.api_status().is_some_and(kube::core::Status::is_conflict)
    }

    /// Whether the API server responded with `AlreadyExists`.
    pub(crate) fn is_already_there(&self) -> bool {
        self.api_status().is_some_and(kube::core::Status::is_already_exists)
    }

    /// Whether an object cannot be created because its namespace is being deleted. This is neither a refusal nor a
    /// rejected write: there is nothing to correct or to report, so every stage passes it on to the controller.
    pub(crate) fn is_namespace_terminating(&self) -> bool {
        let details = self.api_status().and_then(|status| status.details.as_ref());
        details.is_some_and(|details| {
            details
                .causes
                .iter()
                .any(|cause| cause.reason == "NamespaceTerminating")
        })
    }

    /// Whether retries will fail until the user changes something.
    pub(crate) fn needs_user(&self) -> bool {
        matches!(self, Self::Blocked(_) | Self::NoPassword(_)) || self.refused().is_some()
    }

    /// The API server's message, if it rejected the request and would do so again.
    pub(crate) fn refused(&self) -> Option<&str> {
        let status = self.verdict().filter(|status| is_rejection(status));
        status.map(|status| status.message.as_str())
    }

    /// Whether the API server responded to a write with an error other than a conflict, transient or not.
    pub(crate) fn is_failed_write(&self) -> bool {
        matches!(self, Self::Write { .. }) && self.verdict().is_some() && !self.is_conflict()
    }

    /// Whether a write failed for another cause than authentication, throttling or an unavailable API server, so that
    /// the status has to say so at once. An admission webhook chooses its own status code, and one that is down gives 500.
    pub(crate) fn is_rejected_write(&self) -> bool {
        let is_transient = |status: &kube::core::Status| matches!(status.code, 401 | 409 | 429 | 502..=504);
        matches!(self, Self::Write { .. }) && self.verdict().is_some_and(|status| !is_transient(status))
    }

    /// The API server's response, unless it is about the namespace and not about the request.
    fn verdict(&self) -> Option<&kube::core::Status> {
        self.api_status().filter(|_| !self.is_namespace_terminating())
    }

    fn api_status(&self) -> Option<&kube::core::Status> {
        match self {
            Self::Read { source, .. } | Self::Write { source, .. } => match source.as_ref() {
                kube::Error::Api(status) => Some(status),
                _ => None,
            },
            _ => None,
        }
    }
}

/// Whether a response is about the request's content or the requester's permissions.
///
/// The code alone does not tell. A webhook chooses its own, and server-side apply responds with 500 to an object that it
/// cannot decode, as does the API server's etcd to one that is too large.
fn is_rejection(status: &kube::core::Status) -> bool {
    const PHRASES: [&str; 5] = [
        "denied the request",
        "failed to create typed patch object",
        "failed to convert new object",
        "request is too large",
        "larger than max",
    ];
    matches!(status.code, 400 | 403 | 405 | 406 | 413 | 415 | 422)
        || status.is_invalid()
        || status.is_forbidden()
        || PHRASES.iter().any(|phrase| status.message.contains(phrase))
}

/// The error's message for the user: the API server's own message if it responded.
pub(crate) fn error_message(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) if status.message.contains("cannot set an ownerRef") => format!(
            "{}. Bind the ClusterRole muster-operator-owners from policy.yaml to the operator's ServiceAccount \
             (docs/integrations/openshift.md)",
            status.message.trim_end_matches(": , <nil>")
        ),
        kube::Error::Api(status) => status.message.clone(),
        other => other.to_string(),
    }
}

/// An object's `namespace/name`, for logs and as a map key.
pub(crate) fn named(cluster: &impl ResourceExt) -> String {
    format!("{}/{}", cluster.namespace().unwrap_or_default(), cluster.name_any())
}
