//! Reads the sizes of volumes that may be smaller than the spec requests.
//!
//! The operator otherwise watches and reads only the metadata of PVCs, so it gets whole PVCs only during an expansion.

use futures::future::try_join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{Client, ResourceExt};
use muster_api::crd::cluster::{EtcdCluster, Storage};
use muster_api::crd::sizes::DEFAULT_VOLUME_SIZE;
use muster_api::quantity;

use super::PvcView;
use crate::cluster::observe::pvcs::{self, VolumeView};
use crate::cluster::observe::stateful_set::template_size;
use crate::k8s::diagnose::event;
use crate::k8s::diagnose::read::Events;
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::read::{get, namespaced};

/// Sets [`PvcView::volume`] for the bound PVCs that may be too small.
///
/// # Errors
/// A request failed.
pub(super) async fn read(
    client: &Client,
    cluster: &EtcdCluster,
    set: Option<&StatefulSet>,
    pvcs: &mut [PvcView],
) -> Result<(), ReconcileError> {
    let Some(wanted) = wanted_bytes(&cluster.spec.storage) else {
        return Ok(());
    };
    let namespace = cluster.namespace().unwrap_or_default();
    let api = namespaced::<PersistentVolumeClaim>(client, &namespace);
    let events = Events::new(client, &namespace, named(cluster));
    let (api, events) = (&api, &events);
    let unsure = pvcs.iter_mut().filter(|pvc| may_be_small(pvc, set, wanted));
    let reads = unsure.map(|pvc| async move {
        let whole = get(api, &pvc.name, "PVCs").await?;
        pvc.volume = whole.as_ref().and_then(VolumeView::of).map(Box::new);
        // Some Kubernetes versions report the failure only in an Event.
        if let Some(volume) = pvc
            .volume
            .as_mut()
            .filter(|volume| volume.grows() && volume.failure.is_none())
        {
            volume.failure = event::not_grown(&events.of(Some(pvc.uid.clone())).await);
        }
        Ok(())
    });
    try_join_all(reads).await.map(drop)
}

/// The desired size of each volume in bytes; `None` if storage is ephemeral.
pub(crate) fn wanted_bytes(storage: &Storage) -> Option<f64> {
    let size = storage.size.as_deref().unwrap_or(DEFAULT_VOLUME_SIZE);
    quantity(size).filter(|_| storage.ephemeral.is_none())
}

/// Whether the volume may have fewer than `wanted` bytes, judging by the PVC's metadata. False without a StatefulSet,
/// and for a PVC that is unbound or being deleted.
pub(crate) fn may_be_small(pvc: &PvcView, set: Option<&StatefulSet>, wanted: f64) -> bool {
    let Some(set) = set.filter(|_| pvc.bound && !pvc.deleted) else {
        return false;
    };
    let enough = |size: Option<f64>| size.is_some_and(|size| size >= wanted);
    let made_so = || pvcs::was_made_by(set, pvc) && enough(template_size(set));
    !(enough(pvc.noted_size) || made_so())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn volume(conditions: Value) -> VolumeView {
        let pvc = json!({
            "spec": { "resources": { "requests": { "storage": "2Gi" } } },
            "status": { "capacity": { "storage": "1Gi" }, "conditions": conditions },
        });
        VolumeView::of(&serde_json::from_value(pvc).unwrap()).unwrap()
    }

    #[test]
    fn a_claim_tells_how_far_its_volume_is() {
        let condition = |kind: &str, message: &str| json!([{ "type": kind, "status": "True", "message": message }]);
        let growing = volume(json!([]));
        assert!(growing.grows() && growing.size == "1Gi");
        assert!(volume(condition("FileSystemResizePending", "")).file_system_is_small);
        let failed = volume(condition("ControllerResizeError", "no space in the pool"));
        assert_eq!(failed.failure.as_deref(), Some("no space in the pool"));
    }
}
