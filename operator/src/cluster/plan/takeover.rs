//! Decides whether the cluster can use an existing StatefulSet, and whether it has to wait for old PVCs to be deleted.
//!
//! A StatefulSet without an owner was left by `kubectl delete etcdcluster.etcd.etcd.io --cascade=orphan`, or comes from a plain
//! manifest. The operator takes it over as it is if its name, its labels and the birth record show that it belongs to
//! the cluster. Its immutable fields must match the spec, which is checked before anything is written.

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use muster_api::protocol::birth::key;
use muster_api::protocol::workload::CHART_TEMPLATE;

use crate::cluster::observe::stateful_set::pvc_template;
use crate::cluster::observe::{ObservedCluster, format_v1};
use crate::cluster::spec::{PvcPlan, ValidSpec};
use crate::k8s::ownership::{self, Blocked};

/// The annotation with which Helm leaves an object in place.
const HELM_POLICY: &str = "helm.sh/resource-policy";

/// Checks the StatefulSet or, without one, that no PVC of an earlier cluster is about to be deleted.
///
/// # Errors
/// The StatefulSet belongs to something else or does not fit the spec, or an object is still being deleted.
pub(crate) fn check(observed: &ObservedCluster, cluster: &ValidSpec) -> Result<(), Blocked> {
    if let Some(set) = &observed.set {
        ownership::check("StatefulSet", &set.metadata, cluster.identity())?;
        let problem = problem(set, observed, cluster);
        return problem.map_or(Ok(()), |problem| {
            let name = set.name_any();
            Err(Blocked::Unfit { name, problem })
        });
    }
    // An orphaned pod would keep its PVC for ever, and only a StatefulSet can add the members that save its data.
    let mut pvcs = observed.pvcs.iter().filter(|pvc| {
        let mut pods = observed.pods.iter();
        !(pvc.deleted && pods.any(|pod| pod.seat == pvc.seat && pod.orphaned && !pod.terminating))
    });
    match pvcs.find(|pvc| pvc.will_be_deleted(cluster.identity())) {
        Some(pvc) => Err(Blocked::Predecessor {
            kind: "PersistentVolumeClaim",
            name: pvc.name.clone(),
        }),
        None => Ok(()),
    }
}

/// Why the cluster cannot use the StatefulSet, and the remedy.
fn problem(set: &StatefulSet, observed: &ObservedCluster, cluster: &ValidSpec) -> Option<String> {
    let record = observed.record.as_ref();
    let (names, spec) = (&cluster.names, set.spec.as_ref()?);
    let selector = spec.selector.match_labels.clone().unwrap_or_default();
    let remedy = match pvc_template(spec) {
        Some(_) => "Delete the StatefulSet, which stops its pods; the operator recreates it with the same volumes",
        None => {
            "Do not delete it, because its storage is ephemeral: back it up, and restore into an EtcdCluster with a \
             different name"
        }
    };
    if selector != format_v1::selector(names, observed.legacy_selector) {
        return Some(format!(
            "its selector is immutable and differs from {}. {remedy}",
            names.selector_text()
        ));
    }
    if ownership::controller(&set.metadata).is_some() {
        return None;
    }
    let is_kept = set
        .annotations()
        .get(HELM_POLICY)
        .is_some_and(|policy| policy == "keep");
    if set.annotations().contains_key(CHART_TEMPLATE) && !is_kept {
        return Some(
            "it belongs to a release of the etcd chart, whose removal would delete it. Delete this EtcdCluster, which \
             owns nothing yet, and upgrade the release with handOver=true"
                .to_owned(),
        );
    }
    let is_claimed = record.is_some_and(|it| it.data.iter().any(|data| data.contains_key(key::CLUSTER_ID)));
    let service = if is_claimed {
        observed.recorded_names().peer_service()
    } else {
        names.peer_service()
    };
    if spec.service_name.as_ref() != Some(&service) {
        return Some(format!(
            "its serviceName is immutable and differs from {service}. {remedy}"
        ));
    }
    if !record.is_some_and(|record| ownership::is_labelled(&record.metadata, names.cluster())) {
        return Some(format!(
            "it has no owner, and ConfigMap {}, which identifies it as a Muster cluster, is missing. The agents \
             recreate the ConfigMap while the cluster has a leader",
            names.birth_record()
        ));
    }
    let pvc = pvc_template(spec);
    let same = match (&pvc, &cluster.pvc) {
        (Some(there), Some(wanted)) => there.can_become(wanted),
        (there, wanted) => there == wanted,
    };
    (!same).then(|| {
        format!(
            "its storage is immutable and differs from the spec. Delete this EtcdCluster, which owns nothing yet, and \
             recreate it with {}",
            storage(pvc.as_ref())
        )
    })
}

/// The `spec.storage` settings that match `pvc`, for a message.
fn storage(pvc: Option<&PvcPlan>) -> String {
    match pvc {
        None => "spec.storage.ephemeral: {}".to_owned(),
        Some(PvcPlan { size, class: None }) => format!("spec.storage.size: {size}"),
        Some(PvcPlan {
            size,
            class: Some(class),
        }) => format!("spec.storage.size: {size} and spec.storage.storageClassName: {class}"),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
    use kube::Resource;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
    use muster_api::protocol::birth::BirthRecord;
    use muster_api::values::id::HexId;

    use super::*;
    use crate::cluster::build::{self, birth_record};
    use crate::cluster::desired::DesiredCluster;
    use crate::cluster::desired::tests::desired;
    use crate::cluster::observe::PvcView;
    use crate::cluster::plan::size;
    use crate::cluster::plan::size_input::SizeInput;

    fn owner(uid: &str) -> OwnerReference {
        OwnerReference {
            api_version: EtcdCluster::api_version(&()).into_owned(),
            kind: "EtcdCluster".into(),
            name: "db".into(),
            uid: uid.into(),
            controller: Some(true),
            ..OwnerReference::default()
        }
    }

    /// The desired state of the EtcdCluster with the UID `new`.
    fn cluster(change: impl FnOnce(&mut EtcdClusterSpec)) -> DesiredCluster {
        let mut spec = EtcdClusterSpec::of_size(3);
        change(&mut spec);
        desired("db", &spec).unwrap().owned_by(Some(owner("new")))
    }

    /// The objects of a cluster that runs without an EtcdCluster.
    fn left() -> ObservedCluster {
        let plain = desired("db", &EtcdClusterSpec::of_size(3)).unwrap();
        let size = size::plan(&SizeInput::default());
        ObservedCluster {
            cluster: EtcdCluster::new("db", EtcdClusterSpec::of_size(3)),
            set: Some(build::stateful_set(&plain, &size, build::template(&plain, "agent:1"))),
            record: Some(birth_record::build(&plain, &BirthRecord::formed("", HexId(7)))),
            pods: Vec::new(),
            pvcs: Vec::new(),
            revision: None,
            obstacles: Default::default(),
            legacy_selector: false,
        }
    }

    fn refusal(observed: &ObservedCluster, cluster: &DesiredCluster) -> String {
        check(observed, &cluster.spec).unwrap_err().to_string()
    }

    #[test]
    fn a_stateful_set_without_owner_is_taken_over_with_its_birth_record() {
        assert_eq!(check(&left(), &cluster(|_| ()).spec), Ok(()));
        let unrecorded = ObservedCluster { record: None, ..left() };
        let said = refusal(&unrecorded, &cluster(|_| ()));
        assert!(said.contains("db-birth"), "{said}");
    }

    #[test]
    fn a_stateful_set_with_the_labels_of_a_chart_is_somebody_elses() {
        let mut foreign = left();
        let labels = [("app.kubernetes.io/name", "etcd"), ("app.kubernetes.io/instance", "db")];
        let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned()));
        foreign.set.as_mut().unwrap().metadata.labels = Some(labels.into());
        let blocked = check(&foreign, &cluster(|_| ()).spec);
        assert!(matches!(blocked, Err(Blocked::Foreign { .. })), "{blocked:?}");
    }

    #[test]
    fn a_selector_that_cannot_change_is_told_whoever_owns_the_stateful_set() {
        for owners in [None, Some(vec![owner("new")])] {
            let mut other = left();
            let set = other.set.as_mut().unwrap();
            set.metadata.owner_references = owners;
            let labels = BTreeMap::from([("app.kubernetes.io/instance".to_owned(), "db".to_owned())]);
            set.spec.as_mut().unwrap().selector.match_labels = Some(labels);
            let said = refusal(&other, &cluster(|_| ()));
            assert!(said.contains("etcd.etcd.io/cluster=db"), "{said}");
        }
    }

    #[test]
    fn the_peer_service_is_that_of_the_stateful_set_and_outlives_it_in_the_birth_record() {
        let mut observed = left();
        observed.set.as_mut().unwrap().spec.as_mut().unwrap().service_name = Some("db-headless".into());
        let mut wanted = cluster(|_| ());
        wanted.spec.names = observed.names();
        assert_eq!(wanted.spec.names.peer_service(), "db-headless");
        let said = refusal(&observed, &wanted);
        assert!(said.contains("differs from db-peer"), "{said}");

        let record = BirthRecord::formed("", HexId(7)).with_peer_service(&wanted.spec.names);
        observed.record.as_mut().unwrap().data = Some(record.to_data());
        assert_eq!(check(&observed, &wanted.spec), Ok(()));
        observed.set = None;
        assert_eq!(observed.names(), wanted.spec.names);
    }

    #[test]
    fn the_etcd_chart_has_to_hand_its_stateful_set_over() {
        let mut observed = left();
        let annotations = observed.set.as_mut().unwrap().annotations_mut();
        annotations.insert(CHART_TEMPLATE.into(), "digest".into());
        assert!(refusal(&observed, &cluster(|_| ())).contains("handOver=true"));
        let annotations = observed.set.as_mut().unwrap().annotations_mut();
        annotations.insert(HELM_POLICY.into(), "keep".into());
        assert_eq!(check(&observed, &cluster(|_| ()).spec), Ok(()));
    }

    #[test]
    fn storage_that_cannot_change_is_named_as_the_spec_would() {
        let said = refusal(&left(), &cluster(|spec| spec.storage.size = Some("1Gi".into())));
        assert!(said.contains("spec.storage.size: 8Gi"), "{said}");
        let said = refusal(
            &left(),
            &cluster(|spec| spec.storage.ephemeral = Some(Default::default())),
        );
        assert!(said.contains("spec.storage.size: 8Gi"), "{said}");
        let mut ephemeral = left();
        ephemeral
            .set
            .as_mut()
            .unwrap()
            .spec
            .as_mut()
            .unwrap()
            .volume_claim_templates = None;
        let said = refusal(&ephemeral, &cluster(|_| ()));
        assert!(said.contains("spec.storage.ephemeral: {}"), "{said}");
    }

    #[test]
    fn a_claim_is_waited_for_only_if_it_goes() {
        let beside = |owner: OwnerReference| {
            let pvc = PvcView {
                name: "data-db-0".into(),
                owners: vec![owner],
                ..PvcView::default()
            };
            let observed = ObservedCluster {
                set: None,
                pvcs: vec![pvc],
                ..left()
            };
            check(&observed, &cluster(|_| ()).spec)
        };
        assert!(matches!(beside(owner("old")), Err(Blocked::Predecessor { .. })));
        assert_eq!(beside(owner("new")), Ok(()));
        let backup = OwnerReference {
            api_version: "backup.example.com/v1".into(),
            kind: "Backup".into(),
            ..owner("another")
        };
        assert_eq!(beside(backup), Ok(()), "it may be there for ever");
    }
}
