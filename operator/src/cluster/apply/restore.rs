//! The write of a restore to the birth record.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::protocol::birth::key;
use serde_json::json;

use super::Target;
use crate::k8s::error::ReconcileError;

impl Target<'_> {
    /// Records the key or the point that a Job has resolved, unless the record has changed since it was read.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn record_resolved(&self, record: &ConfigMap, found: &str) -> Result<(), ReconcileError> {
        let patch =
            json!({ "metadata": { "resourceVersion": record.resource_version() }, "data": { key::RESOLVED: found } });
        let what = "record the snapshot that latestOf resolved to";
        self.patch_record(&record.name_any(), patch, what).await
    }
}
