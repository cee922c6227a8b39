//! The clusters as the watches have brought them, small enough for ten thousand. No client.
//!
//! ```text
//!   watches ─▶ feed ─▶ Cache ─▶ SeenCluster ─▶ at_rest      nothing to do: no request
//!                 └──▶ clusters to look at  └─▶ dereference …   read freshly, and act on that alone
//! ```
//!
//! What is here may be a moment old. So it decides one thing only: whether a reconciliation would write anything.

use std::collections::{ HashMap};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DynamicObject, PartialObjectMeta};
use muster_api::cluster::EtcdCluster;
use muster_api::names::Names;
use tokio::sync::Notify;

use self::packed::Packed;
use self::part::CachedKind;
use crate::cluster::build::fingerprint::DependentVersions;
use crate::cluster::observe::{PodView, PvcView};
use crate::k8s::conditions::ConditionKey;
use crate::k8s::watch_health::WatchHealth;
use crate::runtime::http::ClusterSource;
use crate::runtime::metrics::ClusterNumbers;

pub(crate) mod feed;
mod packed;
pub(crate) mod part;
#[cfg(test)]
mod tests;

/// Everything that the watches have brought.
#[derive(Debug, Default)]
pub(crate) struct Cache {
    /// By `namespace/name` of the EtcdCluster.
    clusters: Mutex<HashMap<String, ClusterEntry>>,
    /// Number of watches whose first list is not complete.
    incomplete: AtomicUsize,
    /// True once the first lists are complete, or are not waited for any more.
    begun: AtomicBool,
    beginning: Notify,
    /// The state of the watches.
    pub(crate) watches: WatchHealth,
}

/// The objects of one cluster.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ClusterEntry {
    cluster: Option<Packed<DynamicObject>>,
    /// True if the spec has changed since the operator acted on it last.
    changed: bool,
    conditions: Vec<ConditionKey>,
    set: Option<Packed<StatefulSet>>,
    /// The time of the last good backup, in seconds since 1970.
    backed_up: Option<i64>,
    /// The end of the first certificate, in seconds since 1970.
    certificates_end: Option<i64>,
    /// The time of the next step of a CA rotation, in seconds since 1970.
    ca_rotation: Option<i64>,
    record: Option<Packed<ConfigMap>>,
    pods: Vec<PodView>,
    pvcs: Vec<PvcView>,
    dependents: DependentVersions,
}

/// One cluster, decoded. The EtcdCluster itself may be one that this release cannot read.
#[derive(Debug, Clone)]
pub(crate) struct CachedCluster {
    pub(crate) cluster: DynamicObject,
    pub(crate) set: StatefulSet,
    pub(crate) record: ConfigMap,
    /// The pods, by seat.
    pub(crate) pods: Vec<PodView>,
    pub(crate) pvcs: Vec<PvcView>,
    pub(crate) dependents: DependentVersions,
}

impl Cache {
    /// Returns a cluster; none before every watch has brought its first list, or if one of its objects is missing.
    pub(crate) fn get(&self, cluster: &str) -> Option<CachedCluster> {
        if !self.is_complete() {
            return None;
        }
        // Decoded without the lock, which all watches and reconciliations need.
        let entry = self.lock().get(cluster)?.clone();
        Some(CachedCluster {
            cluster: entry.cluster?.unpack()?,
            set: entry.set?.unpack()?,
            record: entry.record?.unpack()?,
            pods: entry.pods,
            pvcs: entry.pvcs,
            dependents: entry.dependents,
        })
    }

    /// The versions of a cluster's dependents; none before the first lists.
    pub(crate) fn dependents(&self, cluster: &str) -> Option<DependentVersions> {
        let known = || {
            self.lock()
                .get(cluster)
                .map(|entry| entry.dependents)
                .unwrap_or_default()
        };
        self.has_begun().then(known)
    }

    /// True if somebody waits for the operator: the spec has changed since it acted on it last.
    pub(crate) fn has_changed(&self, cluster: &str) -> bool {
        self.lock().get(cluster).is_some_and(|entry| entry.changed)
    }

    /// True once all clusters are to be looked at.
    pub(crate) fn has_begun(&self) -> bool {
        self.begun.load(Ordering::Relaxed)
    }

    /// Waits until all clusters are to be looked at. For one waiter.
    pub(crate) async fn beginning(&self) {
        while !self.has_begun() {
            self.beginning.notified().await;
        }
    }

    /// Waits for the first lists no longer. As long as one is missing, every cluster is read freshly.
    pub(crate) fn begin(&self) {
        if !self.begun.swap(true, Ordering::Relaxed) {
            self.beginning.notify_one();
        }
    }

    /// True if every watch has brought its first list.
    fn is_complete(&self) -> bool {
        self.incomplete.load(Ordering::Relaxed) == 0
    }

    /// Puts an object into its place, or takes it out; returns true if that says something new.
    fn put<K: CachedKind>(&self, cluster: &str, name: &str, object: Option<K>) -> bool {
        let Some((_, cluster_name)) = cluster.split_once('/') else {
            return false;
        };
        let mut clusters = self.lock();
        let entry = clusters.entry(cluster.to_owned()).or_default();
        let new = K::put(entry, &Names::new(cluster_name), name, object);
        // Nothing is kept of an object that only has the label: everybody may give it one label after another.
        if *entry == ClusterEntry::default() {
            clusters.remove(cluster);
        }
        new
    }

    /// The objects of a kind that are here: the cluster, and their name.
    fn listed<K: CachedKind>(&self) -> Vec<(String, String)> {
        let clusters = self.lock();
        let of_cluster = |(cluster, entry): (&String, &ClusterEntry)| {
            let names = Names::new(cluster.split_once('/').map_or("", |(_, name)| name));
            let listed = K::listed(entry, &names);
            let cluster = cluster.clone();
            listed.into_iter().map(move |name| (cluster.clone(), name))
        };
        clusters.iter().flat_map(of_cluster).collect()
    }

    fn expect_list(&self) {
        self.incomplete.fetch_add(1, Ordering::Relaxed);
    }

    fn note_list(&self) {
        if self.incomplete.fetch_sub(1, Ordering::Relaxed) == 1 {
            self.begin();
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<String, ClusterEntry>> {
        self.clusters.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// An EtcdCluster in the queue: its name. [`Cache`](crate::cluster::cache::Cache) has the rest.
pub(crate) type ClusterKey = PartialObjectMeta<EtcdCluster>;

impl ClusterSource for Cache {
    fn add_numbers(&self, numbers: &mut ClusterNumbers) {
        for (name, entry) in self.lock().iter() {
            for condition in &entry.conditions {
                *numbers.conditions.entry(*condition).or_default() += 1;
            }
            let named = |time: Option<i64>| time.map(|time| (name.clone(), time));
            numbers.certificates.extend(named(entry.certificates_end));
            numbers.ca_rotations.extend(named(entry.ca_rotation));
            numbers.backups.extend(named(entry.backed_up));
        }
    }

    fn watch_problem(&self, now: Instant) -> Option<String> {
        self.watches.problem(now)
    }
}
