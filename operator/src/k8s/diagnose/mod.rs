//! Explains why a pod is not running, with the reasons and messages that Kubernetes gives.
//!
//! The pod's agent cannot report this: it is not running yet, or it sees only that the etcd container is not running.
//!
//! ```text
//!   pod status ─▶ pod       unschedulable, image not pulled, a container that cannot start or crashes
//!              ─▶ silence   the agent is not running, or its node is unreachable
//!              ─▶ absence   its node, or the node of its volume, seems to be gone
//!   Events     ─▶ event     what the status lacks: pod not created, volume not provisioned or not mounted
//! ```
//!
//! `read` fetches the Events and combines `pod` and `event`. `message` keeps their messages stable across retries,
//! because each change of a condition costs a status write.

use muster_api::Reason;

pub(crate) mod absence;
pub(crate) mod event;
mod message;
pub(crate) mod pod;
pub(crate) mod read;
pub(crate) mod silence;

/// The cause that keeps a pod from running.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Obstacle {
    /// The reason, under the name that Kubernetes uses for it.
    pub(crate) reason: Reason,
    /// The message, as a clause that completes "db-0: …".
    pub(crate) clause: String,
}

impl Obstacle {
    pub(crate) fn new(reason: Reason, clause: impl Into<String>) -> Self {
        Self {
            reason,
            clause: clause.into(),
        }
    }

    /// An obstacle whose clause is an introduction and the normalized message `said`, unless that is empty.
    fn quoting(reason: Reason, introduction: &str, said: &str) -> Self {
        match message::clause(said) {
            said if said.is_empty() => Self::new(reason, introduction),
            said => Self::new(reason, format!("{introduction}: {said}")),
        }
    }

    /// Whether a PVC is refused, or gets no volume.
    pub(crate) fn awaits_volume(&self) -> bool {
        let signs = [
            "unbound immediate PersistentVolumeClaims",
            "did not have enough free storage",
            "didn't find available persistent volumes",
            "persistentvolumeclaims \"",
        ];
        self.reason == Reason::ProvisioningFailed || signs.iter().any(|words| self.clause.contains(words))
    }

    /// Whether the kubelet does not find the path of a `local` or `hostPath` volume, as on a node that has a new disk.
    pub(crate) fn lacks_volume(&self) -> bool {
        let has = |words: &str| self.clause.contains(words);
        let is_missing = has("NewMounter initialization failed") && has("does not exist");
        self.reason == Reason::FailedMount && (is_missing || has("hostPath type check failed"))
    }
}
