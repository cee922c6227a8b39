//! The PVCs of new seats, if the StatefulSet's immutable PVC template is smaller than the spec requests, or has other inherited
//! metadata. They are built from that template and the spec, and the StatefulSet controller uses a PVC that already exists.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_api::crd::inherited::{INHERITED, InheritedMetadata};
use muster_api::protocol::workload::replicas;
use muster_api::quantity;

use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::stateful_set::{claim_template, template_size};
use crate::cluster::plan::size::SizePlan;

/// The PVCs to create before the StatefulSet is scaled up.
pub(super) fn of_new_seats(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    plan: &SizePlan,
) -> Vec<PersistentVolumeClaim> {
    let (Some(set), Some(pvc)) = (&observed.set, &cluster.spec.pvc) else {
        return Vec::new();
    };
    let smaller = template_size(set)
        .zip(quantity(&pvc.size))
        .is_some_and(|(there, wanted)| there < wanted);
    let is_outdated = |template: &&PersistentVolumeClaim| {
        smaller || InheritedMetadata::of(&template.metadata) != cluster.spec.inherited_by_pvcs()
    };
    let Some(template) = set.spec.as_ref().and_then(claim_template).filter(is_outdated) else {
        return Vec::new();
    };
    let is_missing = |seat: &u32| observed.pvcs.iter().all(|pvc| pvc.seat != *seat);
    let seats = (replicas(set)..plan.replicas).filter(is_missing);
    seats.map(|seat| of_seat(cluster, template, seat, &pvc.size)).collect()
}

fn of_seat(cluster: &DesiredCluster, template: &PersistentVolumeClaim, seat: u32, size: &str) -> PersistentVolumeClaim {
    let former = InheritedMetadata::of(&template.metadata);
    let mut labels = template.metadata.labels.clone().unwrap_or_default();
    labels.retain(|key, _| !former.labels.contains_key(key));
    labels.extend(cluster.spec.names.selector());
    let mut annotations = template.metadata.annotations.clone().unwrap_or_default();
    annotations.retain(|key, _| key != INHERITED && !former.annotations.contains_key(key));
    let mut spec = template.spec.clone().unwrap_or_default();
    let requests = spec.resources.get_or_insert_default().requests.get_or_insert_default();
    requests.insert("storage".to_owned(), Quantity(size.to_owned()));
    PersistentVolumeClaim {
        metadata: cluster.spec.inherited_by_pvcs().recorded_in(ObjectMeta {
            name: Some(cluster.spec.names.claim(seat)),
            labels: Some(labels),
            annotations: Some(annotations),
            ..ObjectMeta::default()
        }),
        spec: Some(spec),
        status: None,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};

    use super::*;
    use crate::cluster::build;
    use crate::cluster::desired::tests::desired;
    use crate::cluster::observe::PvcView;
    use crate::cluster::plan::size::SizeStep;

    fn cluster(size: &str) -> DesiredCluster {
        let mut spec = EtcdClusterSpec::of_size(3);
        let labels = serde_json::json!({ "labels": { "team": "shop" }, "annotations": { "a": "b" } });
        spec.storage.size = Some(size.into());
        spec.storage.metadata = Some(serde_json::from_value(labels).unwrap());
        desired("db", &spec).unwrap()
    }

    fn plan(replicas: u32) -> SizePlan {
        SizePlan {
            step: SizeStep::Grow,
            adopt: None,
            size: replicas,
            replicas,
            shrink: None,
            why: String::new(),
        }
    }

    /// The PVCs that are created when a cluster with 1 GiB volumes grows from 3 to 5 seats.
    fn made(size: &str, pvcs: Vec<PvcView>) -> Vec<PersistentVolumeClaim> {
        made_for(&cluster("1Gi"), &cluster(size), pvcs)
    }

    fn made_for(before: &DesiredCluster, now: &DesiredCluster, pvcs: Vec<PvcView>) -> Vec<PersistentVolumeClaim> {
        let observed = ObservedCluster {
            cluster: EtcdCluster::new("db", EtcdClusterSpec::of_size(5)),
            set: Some(build::stateful_set(
                before,
                &plan(3),
                build::template(before, "agent:1"),
            )),
            record: None,
            pods: Vec::new(),
            pvcs,
            revision: None,
            obstacles: BTreeMap::new(),
            legacy_selector: false,
        };
        of_new_seats(now, &observed, &plan(5))
    }

    #[test]
    fn new_seats_inherit_what_the_spec_has_now_and_storage_metadata_wins() {
        let inheriting = |labels| {
            let mut cluster = cluster("1Gi");
            cluster.spec.inherited = serde_json::from_value(serde_json::json!({ "labels": labels })).unwrap();
            cluster
        };
        let before = inheriting(serde_json::json!({ "old": "1" }));
        assert_eq!(made_for(&before, &before, Vec::new()), []);
        let now = inheriting(serde_json::json!({ "new": "1", "team": "other" }));
        let labels = serde_json::json!({ "new": "1", "team": "shop", "etcd.etcd.io/cluster": "db" });
        assert_eq!(
            serde_json::json!(made_for(&before, &now, Vec::new())[0].metadata.labels),
            labels
        );
    }

    #[test]
    fn seats_to_come_have_the_new_size_and_are_else_what_the_stateful_set_makes() {
        let pvcs = made("2Gi", Vec::new());
        let names = pvcs.iter().map(|pvc| pvc.metadata.name.clone().unwrap());
        assert_eq!(names.collect::<Vec<_>>(), ["data-db-3", "data-db-4"]);
        let pvc = serde_json::to_value(&pvcs[0]).unwrap();
        let labels = serde_json::json!({ "team": "shop", "etcd.etcd.io/cluster": "db" });
        assert_eq!(pvc["metadata"]["labels"], labels);
        assert_eq!(pvc["metadata"]["annotations"], serde_json::json!({ "a": "b" }));
        assert_eq!(pvc["metadata"]["ownerReferences"], serde_json::Value::Null);
        assert_eq!(pvc["spec"]["resources"]["requests"]["storage"], "2Gi");
        assert_eq!(pvc["spec"]["accessModes"], serde_json::json!(["ReadWriteOnce"]));
    }

    #[test]
    fn the_stateful_set_makes_claims_of_its_own_size_itself() {
        assert_eq!(made("1024Mi", Vec::new()), []);
        let there = PvcView {
            seat: 4,
            ..PvcView::default()
        };
        assert_eq!(made("2Gi", vec![there]).len(), 1);
    }
}
