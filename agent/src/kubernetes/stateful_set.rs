//! The parts of the StatefulSet that agents need: the metadata, the replicas, the first ordinal, the emptyDir size
//! limit, the Secret of the root password and the rollout status.
//!
//! Nothing else is decoded, because the code to decode a pod template would be 20% of the executable.

use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetOrdinals};
use kube::api::ObjectMeta;
use muster_api::protocol::names::{CLAIM_TEMPLATE, PASSWORD_VOLUME};
use muster_api::protocol::workload::Replicated;
use serde::Deserialize;

/// The StatefulSet of the cluster.
#[derive(Debug, Clone, Default, Deserialize, kube::Resource)]
#[resource(inherit = StatefulSet)]
pub(crate) struct SeatSet {
    pub(crate) metadata: ObjectMeta,
    #[serde(default)]
    pub(crate) spec: SeatSetSpec,
    #[serde(default)]
    pub(crate) status: SeatSetStatus,
}

/// The spec fields that determine the seats and their storage limit.
#[derive(Debug, Clone, Default, Deserialize)]
pub(crate) struct SeatSetSpec {
    pub(crate) replicas: Option<i32>,
    pub(crate) ordinals: Option<StatefulSetOrdinals>,
    #[serde(default)]
    template: Template,
    #[serde(default, rename = "updateStrategy")]
    update_strategy: serde_json::Value,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Template {
    spec: PodSpec,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct PodSpec {
    volumes: Vec<serde_json::Value>,
}

/// The status fields that show the progress of a rollout.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SeatSetStatus {
    /// The revision of the newest template.
    update_revision: Option<String>,
    /// The number of pods at that revision; absent if 0.
    updated_replicas: Option<i32>,
}

impl SeatSet {
    /// The size limit of ephemeral storage in bytes, which is `u64::MAX` if none is set. `None` with PVCs.
    pub(crate) fn size_limit(&self) -> Option<u64> {
        let data = self
            .spec
            .template
            .spec
            .volumes
            .iter()
            .find(|it| it["name"] == CLAIM_TEMPLATE)?;
        let limit = data.get("emptyDir")?["sizeLimit"]
            .as_str()
            .and_then(muster_api::quantity);
        Some(
            limit
                .filter(|bytes| *bytes > 0.0)
                .map_or(u64::MAX, |bytes| bytes as u64),
        )
    }

    /// The name and the key of the Secret from which the etcd chart's new pods get root's password.
    pub(super) fn password_source(&self) -> Option<(&str, &str)> {
        let mut volumes = self.spec.template.spec.volumes.iter();
        let secret = &volumes.find(|volume| volume["name"] == PASSWORD_VOLUME)?["projected"]["sources"][0]["secret"];
        secret["name"].as_str().zip(secret["items"][0]["key"].as_str())
    }

    /// Whether Kubernetes itself is to replace the pod of this seat, which has this revision.
    pub(super) fn replaces(&self, seat: u32, revision: &str) -> bool {
        let strategy = &self.spec.update_strategy;
        let partition = strategy["rollingUpdate"]["partition"].as_u64().unwrap_or(0);
        let is_outdated = (self.status.update_revision.as_ref()).is_some_and(|newest| newest != revision);
        is_outdated && strategy["type"] != "OnDelete" && u64::from(seat) >= partition
    }

    /// Whether a rollout is in progress: some pods have an older template or do not exist yet.
    pub(crate) fn rolls(&self) -> bool {
        let updated = self.status.updated_replicas.unwrap_or(0);
        self.status.update_revision.is_some() && Some(updated) < self.spec.replicas
    }
}

impl Replicated for SeatSet {
    fn replicas(&self) -> Option<i32> {
        self.spec.replicas
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn kubernetes_replaces_an_outdated_pod_unless_the_strategy_spares_it() {
        for (strategy, revision, expected) in [
            (json!({ "type": "RollingUpdate" }), "db-1", true),
            (json!({ "type": "RollingUpdate" }), "db-2", false),
            (json!({ "type": "OnDelete" }), "db-1", false),
            (json!({ "rollingUpdate": { "partition": 1 } }), "db-1", true),
            (json!({ "rollingUpdate": { "partition": 2 } }), "db-1", false),
        ] {
            let set = json!({ "metadata": {}, "spec": { "updateStrategy": strategy }, "status": { "updateRevision": "db-2" } });
            let set: SeatSet = serde_json::from_value(set).unwrap();
            assert_eq!(set.replaces(1, revision), expected, "{strategy} {revision}");
        }
    }

    #[test]
    fn a_rollout_lasts_until_all_pods_are_updated() {
        let rolls = |status: Value| {
            let set = json!({ "metadata": {}, "spec": { "replicas": 3 }, "status": status });
            serde_json::from_value::<SeatSet>(set).unwrap().rolls()
        };
        assert!(!rolls(json!({ "updateRevision": "db-2", "updatedReplicas": 3 })));
        assert!(rolls(json!({ "updateRevision": "db-2", "updatedReplicas": 2 })));
        assert!(rolls(json!({ "updateRevision": "db-2" })));
        // The StatefulSet controller has not written a status yet.
        assert!(!rolls(json!({})));
    }
}
