//! The writes of healing: the annotations of the StatefulSet, and the deletion of a removed member's PVC and pod.

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use kube::api::DeleteParams;
use muster_api::healing::{DOWN_SINCE, HEALED};
use muster_api::replacement::REPLACE;
use serde_json::{Map, Value, json};

use super::Target;
use super::evict::Eviction;
use crate::cluster::observe::{PodView, PvcView};
use crate::cluster::plan::healing::{HealingPlan, HealingStep};
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::delete_preconditions;

impl Target<'_> {
    /// Writes the annotations that the plan changes, unless the StatefulSet has changed since it was read. This is no part
    /// of the apply, which could not remove an order that an administrator wrote.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn record_healing(&self, set: &StatefulSet, plan: &HealingPlan) -> Result<(), ReconcileError> {
        let mut annotations = Map::new();
        let mut put = |key: &str, value: Option<String>| annotations.insert(key.to_owned(), Value::from(value));
        if let Some(text) = &plan.down_since {
            put(DOWN_SINCE, (!text.is_empty()).then(|| text.clone()));
        }
        match &plan.step {
            Some(HealingStep::Order { order, .. }) => put(REPLACE, Some(order.to_string())),
            Some(HealingStep::Withdraw(_) | HealingStep::Complete { .. }) => put(REPLACE, None),
            Some(HealingStep::Replace { .. }) | None => None,
        };
        if let Some(HealingStep::Complete { healed: Some(at), .. }) = &plan.step {
            put(HEALED, Some(at.to_string()));
        }
        if annotations.is_empty() {
            return Ok(());
        }
        let patch = json!({ "metadata": { "resourceVersion": set.resource_version(), "annotations": annotations } });
        self.annotate_set(set, patch).await.map(drop)
    }

    /// Deletes a PVC, with its UID as a precondition.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn delete_pvc(&self, pvc: &PvcView) -> Result<(), ReconcileError> {
        let what = format!("delete PVC {}", pvc.name);
        match self
            .pvcs()
            .delete(&pvc.name, &delete_preconditions(&pvc.uid, None))
            .await
        {
            Err(kube::Error::Api(status)) if status.is_not_found() => Ok(()),
            deleted => deleted.map(drop).map_err(ReconcileError::writing(what)),
        }
    }

    /// Evicts a pod without waiting for its node, with its UID as a precondition. The API server does not consult the
    /// PodDisruptionBudget for a pod that is terminating or pending.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn evict_at_once(&self, pod: &PodView) -> Result<Eviction, ReconcileError> {
        let options = DeleteParams {
            grace_period_seconds: Some(0),
            ..delete_preconditions(&pod.uid, None)
        };
        self.evict_with(pod, &options).await
    }
}
