//! Reads what a terminating voter needs to know: its grace period, since when other pods are unready, and whether any pod can be
//! created. As with the StatefulSet, only these fields are decoded.

use k8s_openapi::api::core::v1::{Pod, PodCondition};
use k8s_openapi::api::events::v1::Event;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::api::{Api, ObjectMeta, PostParams};
use muster_membership::Seat;
use serde::Deserialize;

use super::Kubernetes;

/// A seat's pod.
#[derive(Debug, Clone, Deserialize, kube::Resource)]
#[resource(inherit = Pod)]
pub(crate) struct SeatPod {
    pub(crate) metadata: ObjectMeta,
    #[serde(default)]
    status: Status,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Status {
    conditions: Vec<PodCondition>,
}

impl SeatPod {
    /// When the deletion was requested. The `deletionTimestamp` is the end of the grace period.
    fn deleted_at(&self) -> Option<Timestamp> {
        let grace = SignedDuration::from_secs(self.metadata.deletion_grace_period_seconds?);
        self.metadata.deletion_timestamp.as_ref()?.0.checked_sub(grace).ok()
    }

    /// When etcd must have stopped, if the pod is deleted.
    pub(crate) fn grace_ends(&self) -> Option<Timestamp> {
        self.metadata.deletion_timestamp.as_ref().map(|time| time.0)
    }

    /// When the pod was last ready, created or deleted; `None` while it is ready. A deletion may be its repair.
    pub(crate) fn unready_since(&self) -> Option<Timestamp> {
        let ready = self.status.conditions.iter().find(|it| it.type_ == "Ready");
        let changed = ready.and_then(|it| it.last_transition_time.as_ref());
        let since = changed.or(self.metadata.creation_timestamp.as_ref()).map(|time| time.0);
        since
            .max(self.deleted_at())
            .filter(|_| ready.is_none_or(|it| it.status != "True"))
    }
}

impl Kubernetes {
    /// Reads a seat's pod.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn read_pod(&self, seat: Seat) -> Result<Option<SeatPod>, kube::Error> {
        self.pods.get_opt(&self.config.names().pod(seat.0)).await
    }

    /// Whether the namespace is known to be terminating. Kubernetes then deletes the pods before the StatefulSet. Agents may not read
    /// the Namespace, but admission refuses every creation in it, even a dry run, before the object is validated.
    pub(crate) async fn namespace_terminates(&self) -> bool {
        let events: Api<Event> = Api::namespaced(self.pods.clone().into_client(), &self.config.namespace);
        let dry_run = PostParams {
            dry_run: true,
            ..PostParams::default()
        };
        let Err(kube::Error::Api(refusal)) = events.create(&dry_run, &Event::default()).await else {
            return false;
        };
        let mut causes = refusal.details.iter().flat_map(|details| &details.causes);
        causes.any(|cause| cause.reason == "NamespaceTerminating")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_times_of_a_pod_that_was_created_at_0_changed_at_10_and_deleted_at_20() {
        let at = |second: i64| Timestamp::from_second(second).unwrap();
        for (ready, grace, unready_since, grace_ends) in [
            (None, None, Some(0), None),
            (Some("False"), None, Some(10), None),
            (Some("False"), Some(30), Some(20), Some(50)),
            (Some("True"), Some(600), None, Some(620)),
        ] {
            let condition =
                ready.map(|it| json!({ "type": "Ready", "status": it, "lastTransitionTime": at(10).to_string() }));
            let metadata = json!({
                "creationTimestamp": at(0).to_string(),
                "deletionTimestamp": grace.map(|grace| at(20 + grace).to_string()),
                "deletionGracePeriodSeconds": grace,
            });
            let pod = json!({ "metadata": metadata, "status": { "conditions": condition.as_slice() } });
            let pod: SeatPod = serde_json::from_value(pod).unwrap();
            assert_eq!(
                (pod.unready_since(), pod.grace_ends()),
                (unready_since.map(at), grace_ends.map(at))
            );
        }
    }
}
