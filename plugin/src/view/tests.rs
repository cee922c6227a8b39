//! Example clusters for tests, as the API server and etcdctl would return them.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use muster_api::{HexId, Names};
use serde_json::{Value, json};

use super::cluster::ClusterLine;
use super::detail::ClusterDetail;
use super::seat::{LiveReadings, seats};
use super::wait::Waiting;
use crate::etcd::EndpointStatus;
use crate::objects::{ClusterObject, PodsBySeat};

/// The current time in all tests: 2026-01-02T00:00:00Z.
pub(crate) const NOW: Timestamp = Timestamp::constant(1_767_312_000, 0);

/// A cluster with its pods, zones and member statuses.
pub(crate) struct Example {
    pub(crate) cluster: ClusterObject,
    pub(crate) pods: PodsBySeat,
    pub(crate) asked: LiveReadings,
}

impl Example {
    /// Lets a seat's member name this leader and term.
    pub(crate) fn following(mut self, seat: u32, leader: u64, raft_term: u64) -> Self {
        let answer = EndpointStatus {
            leader: HexId(leader),
            raft_term,
            ..figures(seat, 1_200)
        };
        self.asked.figures.insert(format!("db-{seat}"), Ok(answer));
        self
    }

    /// Makes a seat's pod unready, with this report of its agent.
    pub(crate) fn reporting(mut self, seat: u32, reason: &str, why: &str) -> Self {
        let entry = &mut self.cluster.status.as_mut().unwrap().seats[seat as usize];
        (entry.reason, entry.why) = (reason.into(), why.into());
        self.pods.extend([pod(seat, false)]);
        self
    }
}

fn object(status: Value) -> ClusterObject {
    let object = json!({
        "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster",
        "metadata": { "name": "db", "namespace": "apps", "creationTimestamp": "2026-01-01T00:00:00Z",
            "managedFields": [{ "manager": "muster-agent-db-0", "time": "2026-01-01T23:45:00Z" }] },
        "spec": { "size": 3, "version": "3.6.16" },
        "status": status,
    });
    serde_json::from_value(object).unwrap()
}

fn condition(kind: &str, status: bool, reason: &str, message: &str) -> Value {
    let status = if status { "True" } else { "False" };
    json!({
        "type": kind, "status": status, "reason": reason, "message": message,
        "lastTransitionTime": "2026-01-01T23:30:00Z",
    })
}

fn member(seat: u32) -> Value {
    json!({
        "id": format!("{:016x}", 0xa0 + seat), "name": format!("db-{seat}"), "role": "Voter", "started": true,
        "peerURL": format!("https://db-{seat}.db-peer.apps.svc.cluster.local:2380"),
    })
}

fn serving(seat: u32) -> Value {
    json!({
        "name": format!("db-{seat}"), "phase": "Voter", "reason": "Serving", "why": "the member serves", "quorum": "Ok",
        "memberID": format!("{:016x}", 0xa0 + seat), "version": "3.6.16", "agentVersion": "0.1.0",
    })
}

/// Three serving members.
pub(crate) fn cluster() -> ClusterObject {
    object(json!({
        "phase": "Ready", "readyReplicas": 3, "leader": "db-1", "version": "3.6.16", "clusterID": "00000000000000cc",
        "members": [member(0), member(1), member(2)], "seats": [serving(0), serving(1), serving(2)],
        "lastBackup": { "name": "nightly-1", "takenAt": "2026-01-01T03:00:00Z" },
        "conditions": [
            condition("Available", true, "QuorumPresent", "A quorum of the members serves."),
            condition("BackedUp", true, "BackedUp", "The last good backup is nightly-1, of 2026-01-01T03:00:00Z."),
            condition("Ready", true, "MembersReady", "All 3 members vote and are ready."),
            condition("Degraded", false, "AsExpected", "No problems were found."),
        ],
    }))
}

/// Two serving members and an unschedulable pod.
pub(crate) fn degraded() -> ClusterObject {
    let message = "db-2: the scheduler finds no node: 0/2 nodes are available: 2 Insufficient memory.";
    let waiting = json!({
        "name": "db-2", "phase": "Waiting", "reason": "LearnerSlotTaken", "why": "waiting for the learner slot: seat 1 is joining",
    });
    object(json!({
        "phase": "Degraded", "reason": "Unschedulable", "readyReplicas": 2, "leader": "db-1", "version": "3.6.16",
        "targetVersion": "3.6.17", "members": [member(0), member(1)], "seats": [serving(0), serving(1), waiting],
        "conditions": [
            condition("Ready", false, "MembersNotReady", "2 of 3 members are ready."),
            condition("Degraded", true, "Unschedulable", message),
            condition("EvenSize", false, "AsExpected", "The size is odd."),
        ],
    }))
}

fn pod(seat: u32, ready: bool) -> (u32, Pod) {
    let running = json!([{ "name": "etcd", "image": "", "imageID": "", "ready": ready, "restartCount": 0,
        "state": { "running": { "startedAt": "2026-01-01T00:00:00Z" } } }]);
    let pod = json!({
        "metadata": { "name": format!("db-{seat}"), "namespace": "apps" },
        "spec": { "nodeName": format!("node-{seat}"), "containers": [] },
        "status": {
            "phase": "Running", "containerStatuses": running,
            "conditions": [{ "type": "Ready", "status": if ready { "True" } else { "False" } }],
        },
    });
    (seat, serde_json::from_value(pod).unwrap())
}

/// The status of a member whose leader is seat 1.
pub(crate) fn figures(seat: u32, applied: u64) -> EndpointStatus {
    EndpointStatus {
        member_id: HexId(u64::from(0xa0 + seat)),
        leader: HexId(0xa1),
        learner: false,
        version: "3.6.16".into(),
        database_bytes: 40 << 20,
        database_bytes_in_use: 30 << 20,
        database_quota_bytes: Some(2 << 30),
        raft_index: 1_200,
        raft_applied_index: applied,
        raft_term: 4,
        errors: vec![],
    }
}

/// Three healthy members.
pub(crate) fn healthy() -> Example {
    let figures = [0, 1, 2].map(|seat| (format!("db-{seat}"), Ok(figures(seat, 1_200))));
    Example {
        cluster: cluster(),
        pods: [0, 1, 2].map(|seat| pod(seat, true)).into(),
        asked: LiveReadings {
            zones: BTreeMap::from([("node-0".into(), "a".into()), ("node-1".into(), "b".into())]),
            figures: figures.into(),
        },
    }
}

/// A former leader whose disk hangs, and which still claims to lead.
pub(crate) fn hung() -> Example {
    let mut example = healthy()
        .reporting(0, "DiskStalled", "the disk hangs")
        .following(0, 0xa0, 3);
    let message = "db-0 (Voter, DiskStalled): PVC data-db-0 on node node-0: the disk hangs.";
    let status = example.cluster.status.as_mut().unwrap();
    (status.phase, status.ready_replicas) = (Some("Degraded".into()), Some(2));
    status.conditions = vec![serde_json::from_value(condition("Degraded", true, "MembersNotReady", message)).unwrap()];
    example
}

/// One lagging member, one that does not respond, and a seat without a pod.
pub(crate) fn troubled() -> Example {
    let silent = Err("db-0 did not respond within 6 s".to_owned());
    Example {
        cluster: degraded(),
        pods: [pod(0, false), pod(1, true)].into(),
        asked: LiveReadings {
            zones: BTreeMap::new(),
            figures: [("db-0".to_owned(), silent), ("db-1".to_owned(), Ok(figures(1, 1_100)))].into(),
        },
    }
}

/// A new cluster whose `spec.bootstrap.restore` names an EtcdBackup that does not exist. While a pod is `pending`, the
/// operator reports that instead of `RestoreHeldUp`.
pub(crate) fn restoring(pending: bool) -> Example {
    let snapshot = "waiting for the snapshot of EtcdBackup nightly-1";
    let founder = "waiting for seat 0 to bootstrap the cluster";
    let states = [
        ("WaitingForSnapshot", snapshot),
        ("WaitingForFounder", founder),
        ("WaitingForFounder", founder),
    ];
    let (mut seats, mut summary) = (vec![], vec![]);
    for (seat, (reason, why)) in states.iter().enumerate().take(if pending { 2 } else { 3 }) {
        seats.push(json!({ "name": format!("db-{seat}"), "phase": "Waiting", "reason": reason, "why": why }));
        summary.push(format!("db-{seat} (Waiting, {reason}): {why}"));
    }
    let (reason, message) = if pending {
        (
            "Unschedulable",
            "db-2: pod has unbound immediate PersistentVolumeClaims.",
        )
    } else {
        (
            "RestoreHeldUp",
            "The cluster is waiting for its snapshot: there is no EtcdBackup nightly-1.",
        )
    };
    summary.extend(pending.then(|| message.to_owned()));
    let summary = summary.join(" ");
    let cluster = object(json!({
        "phase": "Creating", "reason": reason, "readyReplicas": 0, "seats": seats,
        "conditions": [
            condition("Degraded", true, reason, message),
            condition("Ready", false, reason, message),
            condition("Reconciling", true, "Creating", &summary),
        ],
    }));
    Example {
        cluster,
        pods: PodsBySeat::new(),
        asked: LiveReadings::default(),
    }
}

/// A condition or a seat's state that has lasted for a minute.
pub(crate) fn wait(subject: &str, state: &str, reason: &str, sentence: &str) -> Waiting {
    Waiting {
        subject: subject.into(),
        state: state.into(),
        reason: reason.into(),
        since: Some("2026-01-01T23:59:00Z".parse().unwrap()),
        sentence: sentence.into(),
        remedy: None,
    }
}

/// The detailed view of an example.
pub(crate) fn detail_of(example: &Example) -> ClusterDetail {
    let Example { cluster, pods, asked } = example;
    let mut line = ClusterLine::of(cluster, None);
    line.certificates_end = Some("2026-03-20T00:00:00Z".parse().unwrap());
    ClusterDetail {
        cluster: line,
        seats: seats(cluster, &Names::new("db"), pods, asked),
        conditions: cluster.status.clone().unwrap_or_default().conditions,
        users: cluster.status.clone().unwrap_or_default().users,
    }
}
