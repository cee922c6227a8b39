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
