//! Gathers the facts for the [gate](muster_api::gate), and words its holds for the status.

use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::Reason;
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::gate::{Copies, Facts, Hold, Holders, PodFacts, PvcFacts};
use muster_api::protocol::birth::key;
use muster_api::protocol::names::Names;
use muster_api::protocol::orders::replacement;
use muster_api::protocol::workload;

use crate::cluster::observe::birth_record::{awaits_snapshot, founder, given_up, may_be_formed};
use crate::cluster::observe::{ObservedCluster, PodView, PvcView};

/// The copies of the cluster's data. They do not depend on a valid spec.
pub(crate) fn of(observed: &ObservedCluster, published: &EtcdClusterStatus) -> Copies {
    let (names, record) = (observed.names(), observed.record.as_ref());
    let pod = |pod: &PodView| PodFacts {
        uid: pod.uid.clone(),
        scheduled: pod.node.is_some(),
        ready: pod.ready,
        terminating: pod.terminating,
        has_leader: false,
        sound: None,
    };
    let pvc = |pvc: &PvcView| PvcFacts {
        uid: pvc.uid.clone(),
        bound: pvc.bound,
        terminating: pvc.deleted,
    };
    // A new StatefulSet adopts the orphaned pods, and deletes those beyond its replicas.
    let seats = observed.pods.iter().map(|pod| pod.seat + 1);
    let orphans = seats.filter(|seats| *seats <= MAX_SIZE as u32).max().unwrap_or(0);
    let recovery = record.and_then(|record| record.data.as_ref()?.get(key::RECOVER));
    let recovers = recovery.is_some() && published.seats.iter().any(|seat| seat.outage.as_ref() == recovery);
    let superseded = recovers || observed.rolls_back();
    Copies::new(&Facts {
        names: &names,
        status: published,
        ephemeral: observed.cluster.spec.storage.ephemeral.is_some(),
        replicas: observed.set.as_ref().map_or(orphans, workload::replicas),
        holders: holders(&names, record, published),
        superseded,
        pods: observed.pods.iter().map(|it| (it.seat, pod(it))).collect(),
        pvcs: observed.pvcs.iter().map(|it| (it.seat, pvc(it))).collect(),
    })
}

pub(super) fn holders(names: &Names, record: Option<&ConfigMap>, published: &EtcdClusterStatus) -> Holders {
    let given_up = given_up(record);
    let is_given_up = given_up.is_some() && published.cluster_id.is_none_or(|id| Some(id) == given_up);
    if is_given_up || !may_be_formed(record, published.cluster_id) || awaits_snapshot(names, record, published) {
        return Holders::None;
    }
    let Some(founder) = founder(record, published.cluster_id) else {
        return Holders::Any;
    };
    // An etcd that never served has bootstrapped nothing. Its agent releases the bootstrap claim before it exits.
    let pod = names.pod(founder);
    let mut seats = published.seats.iter().filter(|seat| seat.name == pod);
    if seats.any(|seat| seat.reason == Reason::EtcdDoesNotStart.name()) {
        Holders::None
    } else {
        Holders::Founder(founder)
    }
}

/// The message about an act that waits. `state` is its beginning.
pub(super) fn held(state: &str, copies: &Copies, hold: &Hold, namespace: Option<&str>) -> String {
    let advice = copies.advice(hold, &kubectl(namespace));
    format!("{state}: {}. {advice}", copies.cause(hold))
}

/// The message about PVCs that are being deleted, other than by an order or after a scale-down.
pub(crate) fn deletions(observed: &ObservedCluster, published: &EtcdClusterStatus) -> Option<String> {
    let order = observed.set.as_ref().and_then(replacement::order).and_then(Result::ok);
    let namespace = observed.cluster.metadata.namespace.as_deref();
    of(observed, published).deletions(order.as_ref().map(|order| &*order.pvc_uid), &kubectl(namespace))
}

fn kubectl(namespace: Option<&str>) -> impl Fn(&str) -> String {
    let flag = namespace.map(|name| format!(" --namespace {name}")).unwrap_or_default();
    move |arguments| format!("kubectl{flag} {arguments}")
}
