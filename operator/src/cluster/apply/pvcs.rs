//! Writes to PVCs: their metadata, creation and expansion. Also removes the owner references of retained data.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::api::PartialObjectMeta;
use kube::{Api, ResourceExt};
use muster_api::protocol::names::{CLAIM_CLUSTER, CLAIM_POD, CLAIM_SIZE, CLUSTER_LABEL};
use serde_json::{Value, json};

use super::Target;
use crate::cluster::plan::pvc_expansion::SizeRequest;
use crate::cluster::plan::pvcs::PvcUpdate;
use crate::cluster::plan::retain::RetainPlan;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::patch::{create, merge};

impl Target<'_> {
    /// A metadata-only client for the namespace's PVCs.
    pub(super) fn pvcs(&self) -> Api<Lenient<PartialObjectMeta<PersistentVolumeClaim>>> {
        self.api()
    }

    /// Patches the annotations, labels and owner references of PVCs, unless a PVC has changed since it was read.
    ///
    /// # Errors
    /// A request failed. The remaining PVCs were not patched.
    pub(crate) async fn mark_pvcs(&self, updates: &[PvcUpdate]) -> Result<(), ReconcileError> {
        for update in updates {
            let what = format!("update the metadata of PVC {}", update.name);
            merge(&self.pvcs(), &update.name, &patch(update), &what).await?;
        }
        Ok(())
    }

    /// Creates the PVCs of new seats. A PVC that the API server rejects is left to the StatefulSet controller, which
    /// creates a smaller one.
    ///
    /// # Errors
    /// A request failed for another reason than a rejection or an existing PVC.
    pub(super) async fn create_pvcs(&self, pvcs: Vec<PersistentVolumeClaim>) -> Result<(), ReconcileError> {
        for pvc in pvcs {
            let what = format!("create PVC {}", pvc.name_any());
            match create(&self.api(), pvc, &what).await {
                Err(error) if error.refused().is_some() => tracing::warn!(cluster = self.cluster.name, "{error}"),
                // A foreign PVC, or one that an earlier seat left behind.
                Err(error) if error.is_already_there() => {}
                done => done?,
            }
        }
        Ok(())
    }

    /// Raises a PVC's storage request. Returns the API server's message if it rejects the request.
    ///
    /// # Errors
    /// The request failed, or the PVC has changed since it was read.
    pub(crate) async fn expand_pvc(&self, request: &SizeRequest) -> Result<Option<String>, ReconcileError> {
        let patch = json!({
            "metadata": { "resourceVersion": request.resource_version },
            "spec": { "resources": { "requests": { "storage": request.size } } },
        });
        let what = format!("expand PVC {}", request.pvc);
        match merge(&self.pvcs(), &request.pvc, &patch, &what).await {
            Ok(_) => Ok(None),
            Err(error) => error.refused().map(|words| Some(words.to_owned())).ok_or(error),
        }
    }

    /// Removes the EtcdCluster's owner reference from the PVCs, Secrets and birth record that are to outlive it.
    ///
    /// # Errors
    /// A request failed. The remaining objects keep their owner reference.
    pub(crate) async fn release(&self, release: &RetainPlan) -> Result<(), ReconcileError> {
        self.mark_pvcs(&release.pvcs).await?;
        let Some(record) = &release.record else { return Ok(()) };
        // Before the birth record, whose owner reference shows that the Secrets have yet to be released.
        self.release_secrets().await?;
        let owners = record.owner_references.clone().unwrap_or_default();
        let patch = json!({ "metadata": { "resourceVersion": record.resource_version, "ownerReferences": owners } });
        let name = record.name.clone().unwrap_or_default();
        let what = format!("release ConfigMap {name}");
        self.patch_record(&name, patch, &what).await
    }
}

/// The merge patch for a PVC's metadata.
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
    if let Some(pod) = &update.last_pod {
        metadata["annotations"][CLAIM_POD] = json!(pod);
    }
    if let Some((before, after)) = &update.inherited {
        after.replace(before, &mut metadata);
    }
    json!({ "metadata": metadata })
}

#[cfg(test)]
mod tests {
    use muster_api::values::id::HexId;

    use super::*;

    #[test]
    fn a_patch_names_the_version_and_all_owners_and_only_what_is_new() {
        let bare = PvcUpdate {
            name: "data-db-0".into(),
            resource_version: Some("5".into()),
            owners: vec![],
            used_by: None,
            size: None,
            last_pod: None,
            label: None,
            inherited: None,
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
