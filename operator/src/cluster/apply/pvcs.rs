//! Marks, owners and sizes of volume claims. Client required.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::api::{PartialObjectMeta, Patch, PostParams};
use kube::{Api, ResourceExt};
use muster_api::names::{CLAIM_CLUSTER, CLAIM_SIZE, CLUSTER_LABEL, OPERATOR_MANAGER};
use serde_json::{Value, json};

use super::Target;
use crate::cluster::plan::pvc_expansion::SizeRequest;
use crate::cluster::plan::pvcs::PvcUpdate;
use crate::cluster::plan::retain::RetainPlan;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::patch::merging;

impl Target<'_> {
    /// The volume claims of the namespace, by their metadata.
    pub(super) fn pvcs(&self) -> Api<Lenient<PartialObjectMeta<PersistentVolumeClaim>>> {
        Api::namespaced(self.client.clone(), self.namespace)
    }

    /// Writes the marks and owners of claims, unless a claim has changed since it was read.
    ///
    /// # Errors
    /// A request failed; the claims after it were not written.
    pub(crate) async fn mark_pvcs(&self, updates: &[PvcUpdate]) -> Result<(), ReconcileError> {
        let pvcs = self.pvcs();
        for update in updates {
            let patch = Patch::Merge(patch(update));
            let written = pvcs.patch(&update.name, &merging(), &patch).await;
            written.map_err(ReconcileError::writing(format!("mark volume claim {}", update.name)))?;
        }
        Ok(())
    }

    /// Makes the claims of seats to come. What is refused here is left to the StatefulSet, which makes smaller ones.
    ///
    /// # Errors
    /// A request failed, or an answer was that it is to be tried again.
    pub(super) async fn create_pvcs(&self, pvcs: Vec<PersistentVolumeClaim>) -> Result<(), ReconcileError> {
        let api: Api<Lenient<PersistentVolumeClaim>> = Api::namespaced(self.client.clone(), self.namespace);
        let parameters = PostParams {
            field_manager: Some(OPERATOR_MANAGER.into()),
            ..PostParams::default()
        };
        for pvc in pvcs {
            let name = pvc.name_any();
            let made = api.create(&parameters, &Lenient(pvc)).await;
            match made.map_err(ReconcileError::writing(format!("create volume claim {name}"))) {
                Err(error) if error.refused().is_some() => tracing::warn!(cluster = self.cluster.name, "{error}"),
                // Somebody else's, or one that an earlier seat left.
                Err(error) if error.is_already_there() => {}
                done => drop(done?),
            }
        }
        Ok(())
    }

    /// Asks for a larger volume. Returns the words with which the API server refuses that, if it does.
    ///
    /// # Errors
    /// The request failed, or the claim has changed.
    pub(crate) async fn expand_pvc(&self, request: &SizeRequest) -> Result<Option<String>, ReconcileError> {
        let patch = json!({
            "metadata": { "resourceVersion": request.resource_version },
            "spec": { "resources": { "requests": { "storage": request.size } } },
        });
        let written = self.pvcs().patch(&request.pvc, &merging(), &Patch::Merge(patch)).await;
        let what = format!("grow volume claim {}", request.pvc);
        match written.map_err(ReconcileError::writing(what)) {
            Ok(_) => Ok(None),
            Err(error) => error.refused().map(|words| Some(words.to_owned())).ok_or(error),
        }
    }

    /// Gives up what is not to end with the EtcdCluster.
    ///
    /// # Errors
    /// A request failed; what comes after it is still owned.
    pub(crate) async fn release(&self, release: &RetainPlan) -> Result<(), ReconcileError> {
        self.mark_pvcs(&release.pvcs).await?;
        let Some(record) = &release.record else { return Ok(()) };
        // Before the record, whose owner is the sign that this is still to do.
        self.release_secrets().await?;
        let owners = record.owner_references.clone().unwrap_or_default();
        let patch = json!({ "metadata": { "resourceVersion": record.resource_version, "ownerReferences": owners } });
        let name = record.name.clone().unwrap_or_default();
        let what = format!("give up ConfigMap {name}");
        self.patch_record(&name, patch, what).await
    }
}

/// The merge patch of a claim's metadata.
fn patch(update: &PvcUpdate) -> Value {
    let mut metadata = json!({
        "resourceVersion": update.resource_version,
        "ownerReferences": update.owners,
    });
    if let Some(id) = update.used_by {
        metadata["annotations"][CLAIM_CLUSTER] = json!(id);
    }
    if let Some(cluster) = &update.label {
        metadata["labels"][CLUSTER_LABEL] = json!(cluster);
    }
    if let Some(size) = &update.size {
        metadata["annotations"][CLAIM_SIZE] = json!(size);
    }
    json!({ "metadata": metadata })
}

#[cfg(test)]
mod tests {
    use muster_api::id::HexId;

    use super::*;

    #[test]
    fn a_patch_names_the_version_and_all_owners_and_only_what_is_new() {
        let bare = PvcUpdate {
            name: "data-db-0".into(),
            resource_version: Some("5".into()),
            owners: vec![],
            used_by: None,
            size: None,
            label: None,
        };
        let expected = json!({ "metadata": { "resourceVersion": "5", "ownerReferences": [] } });
        assert_eq!(patch(&bare), expected);
        let marked = PvcUpdate {
            used_by: Some(HexId(0xab)),
            size: Some("2Gi".into()),
            ..bare
        };
        let annotations = &patch(&marked)["metadata"]["annotations"];
        let expected = json!({ CLAIM_CLUSTER: "00000000000000ab", CLAIM_SIZE: "2Gi" });
        assert_eq!(annotations, &expected);
    }
}
