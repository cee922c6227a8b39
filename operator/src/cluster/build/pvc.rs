//! The PVCs of new seats, if the StatefulSet's PVC template is smaller than the spec requests. They are built from that
//! template with the new size, and the StatefulSet controller uses a PVC that already exists.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_api::protocol::names::CLAIM_TEMPLATE;
use muster_api::protocol::workload::replicas;
use muster_api::quantity;

use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::stateful_set::template_size;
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
    let templates = set
        .spec
        .iter()
        .flat_map(|spec| spec.volume_claim_templates.iter().flatten());
    let mut templates = templates.filter(|template| template.metadata.name.as_deref() == Some(CLAIM_TEMPLATE));
    let Some(template) = templates.next().filter(|_| smaller) else {
        return Vec::new();
    };
    let is_missing = |seat: &u32| observed.pvcs.iter().all(|pvc| pvc.seat != *seat);
    let seats = (replicas(set)..plan.replicas).filter(is_missing);
    seats.map(|seat| of_seat(cluster, template, seat, &pvc.size)).collect()
}

fn of_seat(cluster: &DesiredCluster, template: &PersistentVolumeClaim, seat: u32, size: &str) -> PersistentVolumeClaim {
    let mut labels = template.metadata.labels.clone().unwrap_or_default();
    labels.extend(cluster.spec.names.selector());
    let mut spec = template.spec.clone().unwrap_or_default();
    let requests = spec.resources.get_or_insert_default().requests.get_or_insert_default();
    requests.insert("storage".to_owned(), Quantity(size.to_owned()));
    PersistentVolumeClaim {
        metadata: ObjectMeta {
            name: Some(cluster.spec.names.claim(seat)),
            labels: Some(labels),
            annotations: template.metadata.annotations.clone(),
            ..ObjectMeta::default()
        },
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
        let before = cluster("1Gi");
        let observed = ObservedCluster {
            cluster: EtcdCluster::new("db", EtcdClusterSpec::of_size(5)),
            set: Some(build::stateful_set(
                &before,
                &plan(3),
                build::template(&before, "agent:1"),
            )),
            record: None,
            pods: Vec::new(),
            pvcs,
            revision: None,
            obstacles: BTreeMap::new(),
            legacy_selector: false,
        };
        of_new_seats(&cluster(size), &observed, &plan(5))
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
