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
        ];
        match self.reason {
            Reason::ProvisioningFailed => true,
            Reason::FailedCreate => self.clause.contains("persistentvolumeclaims \""),
            Reason::Unschedulable => signs.iter().any(|words| self.clause.contains(words)),
            _ => false,
        }
    }

    /// Whether the kubelet does not find the path of a `local` or `hostPath` volume, as on a node that has a new disk.
    pub(crate) fn lacks_volume(&self) -> bool {
        let has = |words: &str| self.clause.contains(words);
        let is_missing = has("NewMounter initialization failed") && has("does not exist");
        self.reason == Reason::FailedMount && (is_missing || has("hostPath type check failed"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pvc_awaits_its_volume_if_it_is_refused_or_unbound() {
        let refused = "persistentvolumeclaims \"data-db-0\" is forbidden: exceeded quota: q";
        assert!(Obstacle::new(Reason::FailedCreate, refused).awaits_volume());
        let unbound = "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims";
        assert!(Obstacle::new(Reason::Unschedulable, unbound).awaits_volume());
        assert!(Obstacle::new(Reason::ProvisioningFailed, "no such storage class").awaits_volume());
    }

    #[test]
    fn another_error_that_names_the_pvc_is_no_reason_to_replace_it() {
        let unread = "failed to fetch PVC from API server: persistentvolumeclaims \"data-db-0\" is forbidden: \
                      no relationship found between node 'a' and this object";
        assert!(!Obstacle::new(Reason::FailedMount, unread).awaits_volume());
        let conflict = "running PreBind plugin \"VolumeBinding\": Operation cannot be fulfilled on \
                        persistentvolumeclaims \"data-db-0\": the object has been modified";
        assert!(!Obstacle::new(Reason::Unschedulable, conflict).awaits_volume());
    }
}
