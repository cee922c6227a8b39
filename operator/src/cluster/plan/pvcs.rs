//! Plans the metadata of the PVCs: annotations with the ID of the etcd cluster that uses them and with their size, and
//! an owner reference to the EtcdCluster while `storage.whenDeleted` is `Delete`.
//!
//! A PVC belongs to the cluster by use, not by name. It is in use when its seat has a pod, and either the pod is ready
//! or the cluster's StatefulSet created the PVC. A leftover PVC with the same name is neither marked nor deleted until
//! a member serves from it. A PVC with neither the cluster's label nor its owner reference was created by hand, and is
//! never written: if the operator could add the label, its token would give access to every PVC.
//!
//! The StatefulSet never owns a PVC. Deleting it would delete the data, and its controller's write of the owner
//! reference conflicts with the scheduler's selection of a node for the volume. The operator writes only to bound PVCs,
//! for which the node is already selected.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use muster_api::crd::cluster::Retention;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::quantity;
use muster_api::values::id::HexId;

use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::pvcs::was_made_by;
use crate::cluster::observe::{ObservedCluster, PvcView};
use crate::k8s::ownership;

/// A change to a PVC's metadata.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct PvcUpdate {
    pub(crate) name: String,
    /// The resource version that the change is based on.
    pub(crate) resource_version: Option<String>,
    /// The complete new list of owner references.
    pub(crate) owners: Vec<OwnerReference>,
    /// The etcd cluster ID to record, if any.
    pub(crate) used_by: Option<HexId>,
    /// The minimum capacity to record, if any.
    pub(crate) size: Option<String>,
    /// The last pod to record, if any.
    pub(crate) last_pod: Option<String>,
    /// The value of the cluster label to add to a PVC of format version 1.
    pub(crate) label: Option<String>,
    /// What the PVC has inherited and what it is to inherit, if they differ.
    pub(crate) inherited: Option<(InheritedMetadata, InheritedMetadata)>,
}

/// Plans the changes to the PVCs' metadata.
pub(crate) fn plan(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> Vec<PvcUpdate> {
    // With ephemeral storage, PVCs with the cluster's names belong to an earlier cluster.
    if cluster.spec.pvc.is_none() {
        return Vec::new();
    }
    let marks = Marks {
        cluster,
        observed,
        cluster_id: published.cluster_id,
        deletion_is_published: published.when_deleted.as_deref() == Some(Retention::Delete.name()),
    };
    let ours = |pvc: &&PvcView| is_known(pvc, cluster) && pvc.bound && !pvc.deleted;
    let pvcs = observed.pvcs.iter().filter(ours);
    pvcs.filter_map(|pvc| marks.update(pvc)).collect()
}

/// Whether the PVC has the cluster's label or owner reference, and so was not created by hand.
pub(super) fn is_known(pvc: &PvcView, cluster: &DesiredCluster) -> bool {
    let owned = |owner: &OwnerReference| owner.uid == cluster.spec.owner_uid();
    pvc.labelled || pvc.owners.iter().any(owned)
}

struct Marks<'a> {
    cluster: &'a DesiredCluster,
    observed: &'a ObservedCluster,
    /// The etcd cluster's ID, once agents have published it.
    cluster_id: Option<HexId>,
    /// Whether `status.whenDeleted` is `Delete`. An admission policy relies on that field.
    deletion_is_published: bool,
}

impl Marks<'_> {
    /// The change that a bound PVC needs, if any.
    fn update(&self, pvc: &PvcView) -> Option<PvcUpdate> {
        let used = self.is_in_use(pvc) || pvc.owners.iter().any(|owner| self.is_set(owner));
        let ours = used
            || pvc.owners.iter().any(|owner| self.is_cluster(owner))
            || (self.cluster_id.is_some() && pvc.used_by == self.cluster_id);
        let owners = self.owners(pvc, ours);
        let mark = self.cluster_id.filter(|id| used && pvc.used_by != Some(*id));
        let size = self.grown(pvc).filter(|_| ours);
        let label = pvc.legacy.then(|| self.cluster.spec.names.to_string());
        let last_pod = self.new_pod(pvc).filter(|_| used && self.cluster_id.is_some());
        let changed = label.is_some() || owners != pvc.owners || mark.is_some() || size.is_some() || last_pod.is_some();
        let before = pvc.inherited.as_deref().cloned().unwrap_or_default();
        let inherited = Some((before, self.cluster.spec.inherited_by_pvcs())).filter(|(had, has)| ours && had != has);
        (changed || inherited.is_some()).then(|| PvcUpdate {
            inherited,
            name: pvc.name.clone(),
            resource_version: pvc.resource_version.clone(),
            owners,
            used_by: mark,
            size,
            last_pod,
            label,
        })
    }

    /// The revision and the node of the seat's pod, if it is scheduled and the PVC records others. Healing compares them.
    fn new_pod(&self, pvc: &PvcView) -> Option<String> {
        let pod = self.observed.pods.iter().find(|pod| pod.seat == pvc.seat)?;
        let (revision, node) = (pod.revision.as_ref()?, pod.node.as_ref()?);
        let recorded = pvc.last_pod.as_ref().map(|last| (&last.revision, &last.node));
        (recorded != Some((revision, node))).then(|| format!("{revision}@{node}"))
    }

    /// The size in the spec, if the PVC's status shows that capacity and its metadata does not yet.
    fn grown(&self, pvc: &PvcView) -> Option<String> {
        let size = &self.cluster.spec.pvc.as_ref()?.size;
        let (bytes, volume) = (quantity(size)?, pvc.volume.as_ref()?);
        (volume.has >= bytes).then(|| size.clone())
    }

    /// Whether a pod of the cluster uses the PVC, as the module documentation defines it.
    fn is_in_use(&self, pvc: &PvcView) -> bool {
        let set = self.observed.set.as_ref();
        let pod = self.observed.pods.iter().find(|pod| pod.seat == pvc.seat);
        pod.is_some_and(|pod| pod.ready || set.is_some_and(|set| was_made_by(set, pvc)))
    }

    /// The owner references that the PVC is to have. Those of third parties are kept.
    fn owners(&self, pvc: &PvcView, ours: bool) -> Vec<OwnerReference> {
        let owned = pvc.owners.iter().any(|owner| self.is_cluster(owner));
        let ends_with_cluster =
            self.cluster.spec.when_deleted == Retention::Delete && ours && (self.deletion_is_published || owned);
        let kept = |owner: &&OwnerReference| !self.is_set(owner) && (ends_with_cluster || !self.is_cluster(owner));
        let mut owners: Vec<OwnerReference> = pvc.owners.iter().filter(kept).cloned().collect();
        if ends_with_cluster && !owned {
            owners.extend(self.cluster.spec.owner.clone().map(|owner| OwnerReference {
                controller: None,
                ..owner
            }));
        }
        owners
    }

    fn is_cluster(&self, owner: &OwnerReference) -> bool {
        owner.uid == self.cluster.spec.owner_uid()
    }

    /// Whether the owner is a StatefulSet with the cluster's name. In format version 1, the StatefulSet could own PVCs.
    fn is_set(&self, owner: &OwnerReference) -> bool {
        ownership::is_stateful_set(owner, self.cluster.spec.names.stateful_set())
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::StatefulSet;
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
    use k8s_openapi::jiff::Timestamp;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};

    use super::*;
    use crate::cluster::desired::tests::desired;
    use crate::cluster::observe::PodView;

    const ID: Option<HexId> = Some(HexId(7));

    fn at(second: i64) -> Option<Time> {
        Some(Time(Timestamp::from_second(second).unwrap()))
    }

    fn reference(kind: &str, uid: &str) -> OwnerReference {
        OwnerReference {
            api_version: "apps/v1".into(),
            kind: kind.into(),
            name: "db".into(),
            uid: uid.into(),
            controller: Some(true),
            block_owner_deletion: Some(true),
        }
    }

    fn valid(retention: Retention) -> DesiredCluster {
        let mut spec = EtcdClusterSpec::of_size(1);
        spec.storage.when_deleted = Some(retention);
        desired("db", &spec)
            .unwrap()
            .owned_by(Some(reference("EtcdCluster", "cluster")))
    }

    /// The bound PVC of seat 0, which the StatefulSet created at second 10.
    fn pvc() -> PvcView {
        PvcView {
            name: "data-db-0".into(),
            resource_version: Some("5".into()),
            created: at(10),
            labelled: true,
            bound: true,
            ..PvcView::default()
        }
    }

    fn pod(ready: bool) -> Vec<PodView> {
        vec![PodView {
            name: "db-0".into(),
            ready,
            ..PodView::default()
        }]
    }

    /// A cluster whose StatefulSet was created at second 10.
    fn observed(pvc: PvcView, pods: Vec<PodView>) -> ObservedCluster {
        let mut set = StatefulSet::default();
        set.metadata.creation_timestamp = at(10);
        ObservedCluster {
            cluster: EtcdCluster::new("db", EtcdClusterSpec::of_size(1)),
            set: Some(set),
            record: None,
            pods,
            pvcs: vec![pvc],
            revision: None,
            obstacles: Default::default(),
            legacy_selector: false,
        }
    }

    /// The status of a cluster whose retention policy is in effect.
    fn published(retention: Retention) -> EtcdClusterStatus {
        EtcdClusterStatus {
            cluster_id: ID,
            when_deleted: Some(retention.name().into()),
            ..EtcdClusterStatus::default()
        }
    }

    fn owners(retention: Retention, observed: &ObservedCluster) -> Option<Vec<String>> {
        let update = plan(&valid(retention), observed, &published(retention)).pop()?;
        Some(update.owners.into_iter().map(|owner| owner.uid).collect())
    }

    #[test]
    fn a_claim_that_a_pod_uses_is_marked_and_with_delete_owned_by_the_etcd_cluster() {
        let running = observed(pvc(), pod(false));
        let update = plan(&valid(Retention::Retain), &running, &published(Retention::Retain))
            .pop()
            .unwrap();
        assert_eq!((update.used_by, update.owners), (ID, vec![]));
        let update = plan(&valid(Retention::Delete), &running, &published(Retention::Delete))
            .pop()
            .unwrap();
        assert_eq!(update.used_by, ID);
        assert_eq!(update.resource_version.as_deref(), Some("5"));
        let [owner] = update.owners.as_slice() else {
            panic!("{:?}", update.owners)
        };
        // A controller reference would conflict with other controllers of the PVC.
        assert_eq!((owner.uid.as_str(), owner.controller), ("cluster", None));
    }

    #[test]
    fn no_claim_ends_with_the_etcd_cluster_before_the_status_says_so() {
        let owned = |pvc: PvcView, deletion_is_published| {
            let update = plan(
                &valid(Retention::Delete),
                &observed(pvc.clone(), pod(true)),
                &published(deletion_is_published),
            );
            !update
                .into_iter()
                .map(|update| update.owners)
                .next()
                .unwrap_or(pvc.owners)
                .is_empty()
        };
        assert!(!owned(pvc(), Retention::Retain));
        assert!(owned(pvc(), Retention::Delete));
        // Format version 1 has no `status.whenDeleted`.
        let before = PvcView {
            owners: vec![reference("EtcdCluster", "cluster")],
            ..pvc()
        };
        assert!(owned(before, Retention::Retain));
    }

    #[test]
    fn a_claim_whose_volume_is_not_there_yet_is_the_schedulers() {
        let unbound = PvcView { bound: false, ..pvc() };
        assert_eq!(owners(Retention::Delete, &observed(unbound.clone(), pod(true))), None);
        let given_away = PvcView {
            owners: vec![reference("StatefulSet", "set")],
            ..unbound
        };
        assert_eq!(owners(Retention::Delete, &observed(given_away, vec![])), None);
        assert_eq!(owners(Retention::Delete, &observed(pvc(), vec![])), None);
    }

    #[test]
    fn a_claim_of_somebody_else_is_nobodys_until_a_member_serves_from_it() {
        let earlier = PvcView {
            created: at(9),
            ..pvc()
        };
        let unlabelled = PvcView {
            labelled: false,
            ..pvc()
        };
        for (pvc, served) in [(earlier, Some(vec!["cluster".into()])), (unlabelled, None)] {
            assert_eq!(owners(Retention::Delete, &observed(pvc.clone(), vec![])), None);
            assert_eq!(owners(Retention::Delete, &observed(pvc.clone(), pod(false))), None);
            assert_eq!(owners(Retention::Delete, &observed(pvc, pod(true))), served);
        }
    }

    #[test]
    fn what_was_written_is_not_written_again() {
        for retention in [Retention::Retain, Retention::Delete] {
            let before = observed(pvc(), pod(true));
            let update = plan(&valid(retention), &before, &published(retention)).pop().unwrap();
            let after = PvcView {
                owners: update.owners,
                used_by: update.used_by,
                ..pvc()
            };
            assert_eq!(owners(retention, &observed(after, pod(true))), None);
        }
    }

    #[test]
    fn a_hibernating_cluster_gets_and_gives_back_its_claims_too() {
        let used = PvcView { used_by: ID, ..pvc() };
        let asleep = observed(used.clone(), vec![]);
        assert_eq!(owners(Retention::Delete, &asleep), Some(vec!["cluster".into()]));
        let owned = PvcView {
            owners: vec![reference("EtcdCluster", "cluster")],
            ..used
        };
        assert_eq!(owners(Retention::Retain, &observed(owned, vec![])), Some(vec![]));
    }

    #[test]
    fn a_claim_of_an_earlier_etcd_cluster_stays_unowned() {
        let older = PvcView {
            used_by: Some(HexId(6)),
            ..pvc()
        };
        assert_eq!(owners(Retention::Delete, &observed(older, vec![])), None);
    }

    #[test]
    fn the_stateful_set_of_an_earlier_release_owns_a_claim_no_more() {
        for set in ["set", "a set that was deleted"] {
            let pvc = PvcView {
                owners: vec![reference("StatefulSet", set), reference("Backup", "other")],
                ..pvc()
            };
            let asleep = observed(pvc, vec![]);
            assert_eq!(owners(Retention::Retain, &asleep), Some(vec!["other".into()]));
            let kept = owners(Retention::Delete, &asleep).unwrap();
            assert_eq!(kept, ["other", "cluster"]);
        }
    }
}
