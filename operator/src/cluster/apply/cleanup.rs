//! Removes the PVCs and status entries that seats leave behind after a scale-down.

use futures::TryFutureExt;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;
use kube::api::DynamicObject;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::status::SeatStatus;
use muster_api::gate::Permit;
use muster_api::protocol::names::agent_manager;
use serde_json::json;

use super::Target;
use crate::cluster::plan::cleanup::CleanupPlan;
use crate::k8s::decode;
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::patch::{apply_status, delete_preconditions, unless_gone};

impl Target<'_> {
    /// Deletes the planned PVCs, unless they have changed since they were read, and removes the planned status entries.
    ///
    /// # Errors
    /// A request failed. The remaining removals were not attempted.
    pub(crate) async fn clean_up(&self, observed: &EtcdCluster, plan: &CleanupPlan) -> Result<(), ReconcileError> {
        for (pvc, permit) in &plan.pvcs {
            self.delete_pvc(permit, pvc.resource_version.as_deref()).await?;
            tracing::info!(
                cluster = named(observed),
                pvc = pvc.name,
                "deleted the PVC of a removed member"
            );
        }
        if plan.seats.is_empty() {
            return Ok(());
        }
        // The status was just written, so the resource version in `observed` is stale.
        let clusters = decode::clusters(self.client, self.namespace);
        let name = observed.name_any();
        let newest = clusters.get(&name);
        let mut cluster = newest.map_err(ReconcileError::reading("EtcdCluster")).await?.0;
        for seat in &plan.seats {
            cluster = self.drop_seat(&cluster, seat).await?;
        }
        Ok(())
    }

    /// Deletes a PVC, with its UID and any resource `version` as preconditions.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn delete_pvc(
        &self,
        pvc: &Permit<PersistentVolumeClaim>,
        version: Option<&str>,
    ) -> Result<(), ReconcileError> {
        let parameters = delete_preconditions(pvc.uid(), version);
        let deleted = self.pvcs().delete(pvc.name(), &parameters).await;
        unless_gone(deleted, &format!("delete PVC {}", pvc.name()))
    }

    /// Removes what the agent of a deleted pod has published, unless the EtcdCluster has changed since it was read.
    async fn drop_seat(&self, cluster: &DynamicObject, seat: &SeatStatus) -> Result<DynamicObject, ReconcileError> {
        let patch = json!({
            "metadata": { "resourceVersion": cluster.resource_version() },
            "status": { "seats": [] },
        });
        let what = format!("remove the status entry of {}", seat.name);
        apply_status(self.client, cluster, &agent_manager(&seat.name), patch, &what).await
    }
}
