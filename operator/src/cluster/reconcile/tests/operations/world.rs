//! The state of the simulation, and its rounds.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::PodTemplateSpec;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::healing::HealingMode;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::names::Names;
use serde_json::json;

use super::agents::Etcd;
use super::settings::Symptom;
use crate::backup::job::observe::JobView;
use crate::cluster::observe::{ObservedCluster, PodView};
use crate::cluster::precedence::Operation;
use crate::k8s::conditions::{READY, VOLUMES_TOO_SMALL, previous};

/// The rounds without a change after which only an administrator can help. They outlast every timeout.
const IDLE_ROUNDS: usize = 5;
const IDLE_TIME: SignedDuration = SignedDuration::from_mins(20);
const MOST_ROUNDS: usize = 400;

#[derive(Clone)]
pub(super) struct World {
    pub(super) observed: ObservedCluster,
    pub(super) etcd: Etcd,
    /// The pod templates, by revision.
    pub(super) templates: BTreeMap<String, PodTemplateSpec>,
    pub(super) lost_nodes: BTreeSet<String>,
    /// The seat whose node fails as soon as the cluster can survive that.
    pub(super) doomed: Option<u32>,
    /// The pods that a ResourceQuota allows.
    pub(super) most_pods: u32,
    /// What a template with a wrong value causes.
    pub(super) symptom: Option<Symptom>,
    /// The revisions whose templates have a wrong value.
    pub(super) wrong: BTreeSet<String>,
    /// The seats that exceed the memory limit of a revision.
    pub(super) starved: BTreeSet<(u32, String)>,
    /// The Job of a rollback.
    pub(super) job: Option<JobView>,
    /// The number of the present CA bundle, and of the last one of a rotation.
    pub(super) bundles: (u32, u32),
    pub(super) has_backup: bool,
    /// The last spec that the operator has accepted.
    pub(super) accepted: EtcdClusterSpec,
    /// The size before a hibernation.
    pub(super) awake: i32,
    pub(super) commands: Vec<String>,
    pub(super) now: Timestamp,
    serial: u64,
}

impl World {
    /// An EtcdCluster that was just created. With a restore or a migration as `origin`, it starts with that.
    pub(super) fn new(size: i32, mode: HealingMode, origin: Operation) -> Self {
        let bootstrap = match origin {
            Operation::Restore => json!({ "restore": { "backupName": "once" } }),
            Operation::Migration => json!({ "join": { "endpoints": ["https://old:2379"], "retire": true } }),
            _ => json!(null),
        };
        let secrets = json!({ "mode": "Secrets", "secretNames": { "server": "a", "peer": "b", "agent": "c" } });
        let cluster: EtcdCluster = serde_json::from_value(json!({
            "metadata": { "name": "db", "namespace": "ns", "uid": "u", "generation": 1 },
            "spec": {
                "size": size, "version": "3.6.16", "healing": { "mode": mode }, "bootstrap": bootstrap,
                "tls": if origin == Operation::Migration { secrets } else { json!({}) },
            },
            "status": {},
        }))
        .unwrap();
        Self {
            accepted: cluster.spec.clone(),
            observed: ObservedCluster::alone(cluster),
            etcd: Etcd::default(),
            templates: BTreeMap::new(),
            lost_nodes: BTreeSet::new(),
            doomed: None,
            most_pods: u32::MAX,
            symptom: None,
            wrong: BTreeSet::new(),
            starved: BTreeSet::new(),
            job: None,
            bundles: (0, 0),
            has_backup: false,
            awake: size,
            commands: Vec::new(),
            now: "2027-01-01T00:00:00Z".parse().unwrap(),
            serial: 0,
        }
    }

    /// Gives each party one turn. Returns whether anything changed.
    pub(super) fn round(&mut self) -> bool {
        let (before, etcd, bundles) = (self.observed.clone(), self.etcd.clone(), self.bundles);
        self.lose_node();
        self.reconcile();
        self.run_kubernetes();
        self.run_agents();
        self.now += SignedDuration::from_secs(5);
        let now = &self.observed;
        (&before.pods, &before.pvcs, &before.cluster.status) != (&now.pods, &now.pvcs, &now.cluster.status)
            || (&before.set, &before.record, &etcd, bundles) != (&now.set, &now.record, &self.etcd, self.bundles)
    }

    /// Runs until the cluster is what its spec asks for, and follows the status's advice whenever nothing moves.
    pub(super) fn settle(&mut self) -> Result<(), String> {
        let mut idle = 0;
        for _ in 0..MOST_ROUNDS {
            if self.round() {
                idle = 0;
            } else if self.is_done() {
                return Ok(());
            } else if idle < IDLE_ROUNDS {
                idle += 1;
                self.now += IDLE_TIME;
            } else {
                self.follow_advice()
                    .map_err(|why| format!("{why}: {}", self.messages()))?;
                idle = 0;
            }
        }
        Err(format!("no end after {:?}: {}", self.commands, self.messages()))
    }

    fn is_done(&self) -> bool {
        let cluster = &self.observed.cluster;
        let is_ready = previous(cluster, READY).is_some_and(|ready| ready.status == "True");
        let has_rotated = self.bundles.0 == self.bundles.1 || !self.has_tls();
        let has_grown = previous(cluster, VOLUMES_TOO_SMALL).is_none();
        let status = self.observed.published();
        let is_complete = has_rotated && has_grown && status.version == cluster.spec.version;
        is_ready && !self.observed.rolls_back() && (cluster.spec.size == 0 || is_complete)
    }

    fn has_tls(&self) -> bool {
        let tls = self.observed.cluster.spec.tls.as_ref();
        tls.is_some_and(|tls| tls.transport().has_tls())
    }

    /// All that `kubectl describe` shows of the conditions.
    pub(super) fn messages(&self) -> String {
        let conditions = self.observed.published().conditions;
        let messages: BTreeSet<String> = conditions.into_iter().map(|it| it.message).collect();
        Vec::from_iter(messages).join(" | ")
    }

    pub(super) fn status(&mut self) -> &mut EtcdClusterStatus {
        self.observed.cluster.status.get_or_insert_default()
    }

    pub(super) fn annotate(&mut self, key: &str, value: Option<String>) {
        let annotations = self.observed.set.as_mut().unwrap().annotations_mut();
        match value {
            Some(value) => annotations.insert(key.to_owned(), value),
            None => annotations.remove(key),
        };
    }

    pub(super) fn note(&mut self, key: &str, value: Option<String>) {
        let data = self.observed.record.as_mut().unwrap().data.get_or_insert_default();
        match value {
            Some(value) => data.insert(key.to_owned(), value),
            None => data.remove(key),
        };
    }

    pub(super) fn pod(&self, seat: u32) -> Option<&PodView> {
        self.observed.pods.iter().find(|pod| pod.seat == seat)
    }

    pub(super) fn next_serial(&mut self) -> u64 {
        self.serial += 1;
        self.serial
    }
}

pub(super) fn names() -> Names {
    Names::new("db")
}
