//! Reads the metadata of a cluster's PVCs, and defines the operator's views of a PVC and of its volume.

use futures::future::try_join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference, Time};
use kube::Client;
use kube::api::PartialObjectMeta;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::protocol::names::{CLAIM_CLUSTER, CLAIM_POD, CLAIM_SIZE, Names};
use muster_api::quantity;
use muster_api::values::id::HexId;

use super::PodView;
use crate::cluster::observe::format_v1;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::{self, ClusterIdentity};
use crate::k8s::read::{get, list, namespaced};

/// The annotation that the PersistentVolume controller sets once a PVC is bound.
const BOUND: &str = "pv.kubernetes.io/bind-completed";
/// The annotation with which the scheduler names the node for a new volume.
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";

/// The metadata of a PVC that has the name of a seat's PVC.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct PvcView {
    pub(crate) name: String,
    pub(crate) seat: u32,
    pub(crate) uid: String,
    pub(crate) resource_version: Option<String>,
    pub(crate) created: Option<Time>,
    pub(crate) owners: Vec<OwnerReference>,
    /// Whether the PVC has the labels that the cluster's StatefulSet gives to its PVCs.
    pub(crate) labelled: bool,
    /// Whether the PVC has only the labels of format version 1, and has yet to get the cluster label.
    pub(crate) legacy: bool,
    /// Whether the PVC is bound, after which the scheduler no longer writes to it.
    pub(crate) bound: bool,
    /// The node that the volume was provisioned for.
    pub(crate) node: Option<String>,
    /// Whether the PVC has a deletion timestamp.
    pub(crate) deleted: bool,
    /// The ID of the etcd cluster that last used the PVC, from the operator's annotation.
    pub(crate) used_by: Option<HexId>,
    /// The known minimum size of the volume in bytes, from the operator's annotation.
    pub(crate) noted_size: Option<f64>,
    /// The last pod that was scheduled with the PVC, from the operator's annotation.
    pub(crate) last_pod: Option<Box<LastPod>>,
    /// What the PVC has inherited, if anything.
    pub(crate) inherited: Option<Box<InheritedMetadata>>,
    /// Read only if the volume may be too small.
    pub(crate) volume: Option<Box<VolumeView>>,
}

/// The last pod that was scheduled with a PVC.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct LastPod {
    pub(crate) revision: String,
    pub(crate) node: String,
    /// Whether the Node is known to be deleted. It is not read with the PVC: the cache fills it in.
    pub(crate) node_is_deleted: bool,
}

impl LastPod {
    /// Parses the value of [`CLAIM_POD`].
    pub(crate) fn parse(text: &str) -> Option<Box<Self>> {
        let (revision, node) = text.split_once('@')?;
        Some(Box::new(Self {
            revision: revision.to_owned(),
            node: node.to_owned(),
            node_is_deleted: false,
        }))
    }
}

impl PvcView {
    /// Returns `None` if the name is not that of a seat's PVC.
    pub(crate) fn of(names: &Names, metadata: &ObjectMeta) -> Option<Self> {
        let name = metadata.name.clone()?;
        let annotation = |key: &str| metadata.annotations.as_ref()?.get(key);
        Some(Self {
            seat: names.seat_of_claim(&name)?,
            uid: metadata.uid.clone()?,
            resource_version: metadata.resource_version.clone(),
            created: metadata.creation_timestamp.clone(),
            owners: metadata.owner_references.clone().unwrap_or_default(),
            labelled: ownership::is_labelled(metadata, names.cluster()),
            legacy: false,
            bound: annotation(BOUND).is_some(),
            node: annotation(SELECTED_NODE).cloned(),
            deleted: metadata.deletion_timestamp.is_some(),
            used_by: annotation(CLAIM_CLUSTER).and_then(|text| text.parse().ok()),
            noted_size: annotation(CLAIM_SIZE).and_then(|text| quantity(text)),
            last_pod: annotation(CLAIM_POD).and_then(|text| LastPod::parse(text)),
            inherited: Some(Box::new(InheritedMetadata::of(metadata))).filter(|it| !it.is_empty()),
            volume: None,
            name,
        })
    }

    /// Whether the PVC is being deleted, or will be garbage-collected because its owner is an earlier EtcdCluster or
    /// StatefulSet with the cluster's name. Assumes that no StatefulSet exists now. Any other owner may exist
    /// indefinitely, and the PVC with it.
    pub(crate) fn will_be_deleted(&self, cluster: ClusterIdentity<'_>) -> bool {
        let set = |owner: &OwnerReference| ownership::is_stateful_set(owner, cluster.name);
        let gone = |owner: &OwnerReference| cluster.succeeds(owner) || set(owner);
        self.deleted || self.owners.iter().any(gone)
    }

    /// Whether the PVC has an owner other than the EtcdCluster with this UID.
    pub(crate) fn is_owned_by_others(&self, owner_uid: &str) -> bool {
        self.owners.iter().any(|owner| owner.uid != owner_uid)
    }
}

/// Lists the PVCs with the cluster label, and gets the other PVCs of scheduled pods by name; with `all`, those of every
/// seat. PVCs of format version 1 lack the label.
///
/// # Errors
/// A request failed.
pub(super) async fn read(
    client: &Client,
    namespace: &str,
    names: &Names,
    pods: &[PodView],
    all: bool,
    was_legacy: bool,
) -> Result<Vec<PvcView>, ReconcileError> {
    let api = namespaced::<PartialObjectMeta<PersistentVolumeClaim>>(client, namespace);
    let view = |metadata: &ObjectMeta| {
        let mut view = PvcView::of(names, metadata)?;
        view.legacy = was_legacy && format_v1::is_pvc(metadata, names);
        view.labelled |= view.legacy;
        Some(view)
    };
    let mut pvcs = list(&api, Some(&names.selector_text()), "PVCs", |pvc| view(&pvc.metadata)).await?;
    let unseen = unseen(&pvcs, pods, all);
    let wanted: Vec<String> = unseen.map(|seat| names.claim(seat)).collect();
    let found = try_join_all(wanted.iter().map(|name| get(&api, name, "PVCs"))).await?;
    pvcs.extend(found.iter().flatten().filter_map(|pvc| view(&pvc.metadata)));
    Ok(pvcs)
}

/// The seats whose PVCs have to be read by name.
fn unseen(pvcs: &[PvcView], pods: &[PodView], all: bool) -> impl Iterator<Item = u32> {
    let runs = |seat: &u32| pods.iter().any(|pod| pod.seat == *seat && pod.may_run());
    let seen = |seat: &u32| pvcs.iter().any(|pvc| pvc.seat == *seat);
    (0..MAX_SIZE as u32).filter(move |seat| !seen(seat) && (all || runs(seat)))
}

/// Whether the StatefulSet created the PVC, judged by their creation times: no other StatefulSet with this name can
/// have existed since.
pub(crate) fn was_made_by(set: &StatefulSet, pvc: &PvcView) -> bool {
    let (set, claimed) = (&set.metadata.creation_timestamp, &pvc.created);
    let both = set.as_ref().zip(claimed.as_ref());
    both.is_some_and(|(set, pvc)| set <= pvc)
}

/// The requested and the actual size of a PVC's volume.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct VolumeView {
    /// The storage request, in bytes.
    pub(crate) asked: f64,
    /// The capacity, in bytes.
    pub(crate) has: f64,
    /// The capacity as a Kubernetes quantity.
    pub(crate) size: String,
    /// Whether only the file system has yet to be resized.
    pub(crate) file_system_is_small: bool,
    /// The error message of a failed expansion.
    pub(crate) failure: Option<String>,
}

impl VolumeView {
    pub(super) fn of(pvc: &PersistentVolumeClaim) -> Option<Self> {
        let size =
            |sizes: &std::collections::BTreeMap<String, Quantity>| sizes.get("storage").map(|size| size.0.clone());
        let resources = pvc.spec.as_ref()?.resources.as_ref()?;
        let (asked, status) = (size(resources.requests.as_ref()?)?, pvc.status.as_ref()?);
        let has = size(status.capacity.as_ref()?)?;
        let conditions = || {
            status
                .conditions
                .iter()
                .flatten()
                .filter(|condition| condition.status == "True")
        };
        let failed = conditions().find(|condition| condition.type_.ends_with("ResizeError"));
        Some(Self {
            asked: quantity(&asked)?,
            has: quantity(&has)?,
            size: has,
            file_system_is_small: conditions().any(|condition| condition.type_ == "FileSystemResizePending"),
            failure: failed.and_then(|condition| condition.message.clone()),
        })
    }

    /// Whether the request exceeds the capacity, so that an expansion is pending.
    pub(crate) fn grows(&self) -> bool {
        self.has < self.asked
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn view(metadata: serde_json::Value) -> Option<PvcView> {
        PvcView::of(&Names::new("db"), &serde_json::from_value(metadata).unwrap())
    }

    #[test]
    fn a_claim_tells_its_seat_its_volume_and_the_cluster_that_used_it() {
        let pvc = view(json!({
            "name": "data-db-2", "uid": "c",
            "labels": { "etcd.etcd.io/cluster": "db" },
            "annotations": { BOUND: "yes", CLAIM_CLUSTER: "00000000000000ab" },
        }));
        let pvc = pvc.unwrap();
        assert_eq!((pvc.seat, pvc.labelled, pvc.bound), (2, true, true));
        assert_eq!(pvc.used_by, Some(HexId(0xab)));
    }

    #[test]
    fn a_claim_of_somebody_else_has_no_label_of_ours_and_no_mark() {
        let labels = json!({ "app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": "db" });
        let pvc = view(json!({ "name": "data-db-2", "uid": "c", "labels": labels })).unwrap();
        assert!(!pvc.labelled && !pvc.bound && pvc.used_by.is_none());
        assert_eq!(view(json!({ "name": "data-other-2", "uid": "c" })), None);
    }

    fn owned_by(version: &str, kind: &str, name: &str, uid: &str) -> PvcView {
        let owner = json!({ "apiVersion": version, "kind": kind, "name": name, "uid": uid });
        view(json!({ "name": "data-db-0", "uid": "c", "ownerReferences": [owner] })).unwrap()
    }

    #[test]
    fn a_claim_goes_with_an_owner_that_is_gone_and_with_no_other() {
        let db = ClusterIdentity {
            name: "db",
            uid: "mine",
        };
        for (version, kind, name, uid, goes) in [
            ("etcd.etcd.io/v1alpha1", "EtcdCluster", "db", "mine", false),
            ("etcd.etcd.io/v1alpha1", "EtcdCluster", "db", "earlier", true),
            ("apps/v1", "StatefulSet", "db", "earlier", true),
            // These owners may exist indefinitely.
            ("etcd.etcd.io/v1alpha1", "EtcdCluster", "other", "1", false),
            ("operator.example.com/v1", "EtcdCluster", "db", "1", false),
            ("backup.example.com/v1", "Backup", "db", "1", false),
        ] {
            let pvc = owned_by(version, kind, name, uid);
            assert_eq!(pvc.will_be_deleted(db), goes, "{version} {kind} {name} {uid}");
        }
        let deleted = json!({ "name": "data-db-0", "uid": "c", "deletionTimestamp": "2026-01-01T00:00:00Z" });
        assert!(view(deleted).unwrap().will_be_deleted(db));
    }

    #[test]
    fn a_claim_that_somebody_else_owns_too_is_not_only_the_clusters() {
        assert!(!owned_by("etcd.etcd.io/v1alpha1", "EtcdCluster", "db", "mine").is_owned_by_others("mine"));
        assert!(owned_by("backup.example.com/v1", "Backup", "db", "1").is_owned_by_others("mine"));
    }

    #[test]
    fn claims_without_labels_are_read_by_name_and_only_those_that_matter() {
        let pvcs = [view(json!({ "name": "data-db-0", "uid": "c" })).unwrap()];
        let pod = |seat, ready| PodView {
            seat,
            ready,
            ..PodView::default()
        };
        let pods = [pod(0, true), pod(1, true), pod(2, false)];
        let unseen = |all| unseen(&pvcs, &pods, all).collect::<Vec<_>>();
        assert_eq!(unseen(false), [1]);
        assert_eq!(unseen(true), [1, 2, 3, 4, 5, 6, 7, 8]);
    }
}
