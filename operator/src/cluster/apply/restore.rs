//! The write of a restore to the birth record.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::Patch;
use kube::{Api, ResourceExt};
use muster_api::protocol::birth::key;
use serde_json::json;

use super::Target;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::patch::merging;

impl Target<'_> {
    /// Records the key or the point that a Job has resolved, unless the record has changed since it was read.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn record_resolved(&self, record: &ConfigMap, found: &str) -> Result<(), ReconcileError> {
        let patch =
            json!({ "metadata": { "resourceVersion": record.resource_version() }, "data": { key::RESOLVED: found } });
        let records: Api<Lenient<ConfigMap>> = Api::namespaced(self.client.clone(), self.namespace);
        let written = records
            .patch(&record.name_any(), &merging(), &Patch::Merge(patch))
            .await;
        written
            .map(drop)
            .map_err(ReconcileError::writing("record the snapshot that latestOf resolved to"))
    }
}
