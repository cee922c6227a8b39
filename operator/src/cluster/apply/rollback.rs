//! The writes of a rollback to the birth record, the StatefulSet and the status.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::protocol::rollback::order::{ROLLBACK_MANAGER, RollbackStatus};
use muster_api::protocol::rollback::record::{HINT, REQUEST};
use serde_json::json;

use super::Target;
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::apply_status;

impl Target<'_> {
    /// Writes or withdraws the request, unless the record has changed since it was read: the switch may have begun.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn request_rollback(&self, record: &ConfigMap, json: Option<&str>) -> Result<(), ReconcileError> {
        let patch = json!({ "metadata": { "resourceVersion": record.resource_version() }, "data": { REQUEST: json } });
        let what = "update the rollback request in the birth record";
        self.patch_record(&record.name_any(), patch, what).await
    }

    /// Sets or removes the annotation that makes the agents read the birth record.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn hint_rollback(&self, set: &StatefulSet, id: Option<&str>) -> Result<(), ReconcileError> {
        let patch = json!({ "metadata": { "uid": set.uid(), "annotations": { HINT: id } } });
        self.annotate_set(set, patch).await.map(drop)
    }

    /// Writes `status.rollback`. It has a field manager of its own, so that no other write of the status removes it.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn report_rollback(
        &self,
        cluster: &EtcdCluster,
        status: &RollbackStatus,
    ) -> Result<(), ReconcileError> {
        let patch = json!({ "status": { "rollback": status } });
        apply_status(self.client, cluster, ROLLBACK_MANAGER, patch, "update status.rollback").await?;
        Ok(())
    }
}
