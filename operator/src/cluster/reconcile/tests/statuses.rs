//! Reconciles an EtcdCluster through its life, and records its statuses for `tests/deploy/gitops`. The test plays the
//! StatefulSet controller, the kubelet and the agents.

use muster_api::Reason;
use muster_api::crd::status::{Quorum, SeatPhase};
use muster_api::protocol::names::Names;
use muster_api::protocol::transport::PeerListener;
use muster_api::values::id::HexId;

use super::*;
use crate::k8s::tests::{ApiServer, Golden, TIME};

mod copies;
mod healing;
mod refusals;

const DB: &str = "etcdclusters/db";
const SET: &str = "statefulsets/db";

struct World(ApiServer);

impl World {
    fn new() -> Self {
        let world = Self(ApiServer::default());
        world.set_spec(&json!({ "size": 3, "version": "3.6.18", "tls": { "mode": "Disabled" } }));
        world
    }

    async fn ready() -> Self {
        let world = Self::new();
        world.reconciled().await;
        world.run_pods();
        world.publish_voters(3);
        world.reconciled().await;
        world
    }

    fn cluster(&self) -> Value {
        self.0.objects().get(DB)
    }

    /// The cluster after one reconciliation. One that fails has written its cause to the status.
    async fn reconciled(&self) -> Value {
        let key: ClusterKey = serde_json::from_value(self.cluster()).unwrap();
        if let Some(error) = reconcile(&key, &context(self.0.client())).await.error {
            assert!(error.refused().is_some(), "{error}");
        }
        self.cluster()
    }

    fn set_spec(&self, spec: &Value) {
        self.0.objects().patch(DB, &json!({ "spec": spec }));
    }

    /// The cluster after the first reconciliation of a changed spec.
    async fn changed(&self, spec: Value) -> Value {
        self.set_spec(&spec);
        self.reconciled().await
    }

    /// Gives the StatefulSet a current status, and ready pods with PVCs for its replicas. Existing pods keep their revision.
    fn run_pods(&self) {
        let mut objects = self.0.objects();
        let set = objects.get(SET);
        let replicas = set["spec"]["replicas"].as_u64().unwrap();
        let revision = muster_api::digest(set["spec"]["template"].to_string().as_bytes());
        let generation = &set["metadata"]["generation"];
        let status = json!({ "replicas": replicas, "observedGeneration": generation, "updateRevision": revision });
        objects.patch(SET, &json!({ "status": status }));
        let owner =
            json!({ "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": SET, "controller": true });
        let pod = json!({
            "metadata": { "labels": { "controller-revision-hash": revision }, "ownerReferences": [owner] },
            "status": { "conditions": [{ "type": "Ready", "status": "True" }] },
        });
        let bound = json!({ "pv.kubernetes.io/bind-completed": "yes" });
        let pvc = json!({ "metadata": { "labels": Names::new("db").labels(), "annotations": bound } });
        for seat in 0..5 {
            let key = format!("pods/db-{seat}");
            if seat >= replicas {
                objects.delete(&key);
            } else if objects.get(&key).is_null() {
                objects.patch(&key, &pod);
                objects.patch(&format!("persistentvolumeclaims/data-db-{seat}"), &pvc);
            }
        }
    }

    /// Replaces a pod with an unready one that has this status.
    fn replace_pod(&self, seat: u32, status: &Value) {
        let key = format!("pods/db-{seat}");
        self.0.objects().delete(&key);
        self.run_pods();
        let mut objects = self.0.objects();
        objects.patch(&key, &json!({ "status": null }));
        objects.patch(&key, &json!({ "status": status }));
    }

    fn publish_voters(&self, voters: u32) {
        self.publish(voters, SeatPhase::Voter, Quorum::Ok, "the member is a voter");
    }

    /// Publishes what the agents of that many members would.
    fn publish(&self, voters: u32, phase: SeatPhase, quorum: Quorum, why: &str) {
        let names = Names::new("db");
        let id = |seat: u32| HexId(u64::from(seat) + 1);
        let member = |seat| {
            let url = names.peer_url(PeerListener::Plain, seat, "ns", "cluster.local");
            json!({ "id": id(seat), "name": names.pod(seat), "peerURL": url, "role": "Voter", "started": true })
        };
        let seat = |seat| {
            json!({
                "name": names.pod(seat), "phase": phase, "why": why, "memberID": id(seat), "quorum": quorum,
                "voters": voters, "version": "3.6.18", "agentVersion": env!("CARGO_PKG_VERSION"),
            })
        };
        let (members, seats): (Vec<_>, Vec<_>) = (0..voters).map(|at| (member(at), seat(at))).unzip();
        let status = json!({ "clusterID": HexId(7), "members": members, "seats": seats });
        self.0.objects().patch(DB, &json!({ "status": status }));
    }
}

fn starting() -> Value {
    json!({ "conditions": [{ "type": "Ready", "status": "False" }] })
}

fn unschedulable() -> Value {
    json!({ "conditions": [{ "type": "PodScheduled", "status": "False", "message": "0/2 nodes are available." }] })
}

async fn creation_and_scaling(golden: &mut Golden) {
    let world = World::new();
    golden.record("new", world.cluster());
    golden.record("creating", world.reconciled().await);
    world.replace_pod(2, &unschedulable());
    golden.record("creating-unschedulable", world.reconciled().await);

    let world = World::ready().await;
    golden.record("ready", world.cluster());
    world.set_spec(&json!({ "size": 5 }));
    golden.record("ready-stale", world.cluster());
    golden.record("growing", world.reconciled().await);
    world.run_pods();
    golden.record("joining", world.reconciled().await);
    world.publish_voters(5);
    golden.record("shrinking", world.changed(json!({ "size": 3 })).await);
}

async fn rollouts(golden: &mut Golden) {
    let world = World::ready().await;
    golden.record("upgrading", world.changed(json!({ "version": "3.6.19" })).await);

    let world = World::ready().await;
    let options = json!({ "etcdOptions": ["--snapshot-count=5000"] });
    golden.record("updating", world.changed(options).await);
    let waiting = json!({ "reason": Reason::ImagePullBackOff.name(), "message": "manifest unknown" });
    let container = json!({ "name": "etcd", "state": { "waiting": waiting } });
    world.replace_pod(2, &json!({ "containerStatuses": [container] }));
    golden.record("updating-without-image", world.reconciled().await);
    for seat in 0..3 {
        world.0.objects().delete(&format!("pods/db-{seat}"));
    }
    world.replace_pod(0, &starting());
    golden.record("updating-last-pod", world.reconciled().await);
}

async fn pause_and_hibernation(golden: &mut Golden) {
    let world = World::ready().await;
    golden.record("paused", world.changed(json!({ "paused": true })).await);
    golden.record("paused-with-change", world.changed(json!({ "size": 5 })).await);

    let world = World::ready().await;
    golden.record("hibernating", world.changed(json!({ "size": 0 })).await);
    world.run_pods();
    golden.record("hibernated", world.reconciled().await);
    golden.record("waking", world.changed(json!({ "size": 3 })).await);
    (0..3).for_each(|seat| world.replace_pod(seat, &starting()));
    golden.record("waking-pods-starting", world.reconciled().await);
}

async fn failures(golden: &mut Golden) {
    let world = World::ready().await;
    world.replace_pod(2, &unschedulable());
    golden.record("member-unschedulable", world.reconciled().await);
    (0..3).for_each(|seat| world.replace_pod(seat, &starting()));
    world.publish(3, SeatPhase::Voter, Quorum::Lost, "there is no leader");
    golden.record("quorum-lost", world.reconciled().await);
    golden.record("quorum-lost-paused", world.changed(json!({ "paused": true })).await);
    world.publish(3, SeatPhase::Lost, Quorum::Unknown, "every volume is empty");
    golden.record("stalled-lost", world.changed(json!({ "paused": null })).await);

    let world = World::ready().await;
    golden.record("stalled-invalid", world.changed(json!({ "version": "3.4.0" })).await);
    world.set_spec(&json!({ "version": "3.6.18" }));
    golden.record("stalled-stale", world.cluster());

    let world = World::new();
    world.0.objects().rejected.insert(SET, "denied by a policy");
    golden.record("stalled-rejected", world.reconciled().await);
}

async fn deletion(golden: &mut Golden) {
    let world = World::ready().await;
    let pvc = "persistentvolumeclaims/data-db-0";
    let owner = json!({ "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "name": "db", "uid": DB });
    let bound = json!({ "pv.kubernetes.io/bind-completed": "yes" });
    let metadata = json!({ "labels": Names::new("db").labels(), "annotations": bound, "ownerReferences": [owner] });
    world.0.objects().patch(pvc, &json!({ "metadata": metadata }));
    world.0.objects().rejected.insert(pvc, "denied by a policy");
    let retain = json!({ "storage": { "whenDeleted": "Retain" } });
    golden.record("stalled-retaining", world.changed(retain).await);

    let world = World::ready().await;
    let deleted = json!({ "metadata": { "deletionTimestamp": TIME } });
    world.0.objects().patch(DB, &deleted);
    golden.record("deleting", world.reconciled().await);
}

#[tokio::test]
async fn clusters_get_their_golden_statuses() {
    let mut golden = Golden::default();
    creation_and_scaling(&mut golden).await;
    rollouts(&mut golden).await;
    pause_and_hibernation(&mut golden).await;
    failures(&mut golden).await;
    deletion(&mut golden).await;
    golden.check("EtcdCluster");
}
