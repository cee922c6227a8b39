//! The writes of healing: the annotations of the StatefulSet.

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use muster_api::crd::healing::{DOWN_SINCE, HEALED};
use muster_api::protocol::orders::replacement::REPLACE;
use serde_json::{Map, Value, json};

use super::Target;
use crate::cluster::plan::healing::{HealingPlan, HealingStep};
use crate::k8s::error::ReconcileError;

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
}
