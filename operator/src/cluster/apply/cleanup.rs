//! Removes the PVCs and status entries that seats leave behind after a scale-down.

use futures::TryFutureExt;
use kube::api::DynamicObject;
use kube::{Resource, ResourceExt};
use muster_api::cluster::EtcdCluster;
use muster_api::names::agent_manager;
use muster_api::status::SeatStatus;
use serde_json::json;

use super::Target;
use crate::cluster::plan::cleanup::CleanupPlan;
use crate::k8s::decode;
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::patch::{apply_status, delete_preconditions};

impl Target<'_> {
    /// Deletes the planned PVCs, unless they have changed since they were read, and removes the planned status entries.
    ///
    /// # Errors
    /// A request failed. The remaining removals were not attempted.
    pub(crate) async fn clean_up(&self, observed: &EtcdCluster, plan: &CleanupPlan) -> Result<(), ReconcileError> {
        let pvcs = self.pvcs();
        for pvc in &plan.pvcs {
            let what = format!("delete PVC {}", pvc.name);
            pvcs.delete(
                &pvc.name,
                &delete_preconditions(&pvc.uid, pvc.resource_version.as_deref()),
            )
            .await
            .map_err(ReconcileError::writing(what))?;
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

    /// Removes what the agent of a deleted pod has published, unless the EtcdCluster has changed since it was read.
    async fn drop_seat(&self, cluster: &DynamicObject, seat: &SeatStatus) -> Result<DynamicObject, ReconcileError> {
        let patch = json!({
            "apiVersion": EtcdCluster::api_version(&()),
            "kind": "EtcdCluster",
            "metadata": { "resourceVersion": cluster.resource_version() },
            "status": { "seats": [] },
        });
        apply_status(self.client, cluster, &agent_manager(&seat.name), &patch)
            .await
            .map_err(ReconcileError::writing(format!(
                "remove the status entry of {}",
                seat.name
            )))
    }
}
