//! The watched state of all clusters, compact enough for 10,000 of them.
//!
//! ```text
//!   watch ─▶ Feed ─▶ Cache ─▶ CachedCluster ─▶ steady::is_steady ─┬─▶ yes: no request
//!              └─▶ the clusters to reconcile                      └─▶ no: observe, and act on those fresh reads
//! ```
//!
//! The cache may be slightly stale, so no write is built from it. It only lets the operator skip a reconciliation or an
//! apply of the dependents, order the reconciliations, warn of a shared CA or zone or of stale tokens, inform healing, and
//! export metrics.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::jiff::Timestamp;
use kube::api::{DynamicObject, PartialObjectMeta};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::protocol::names::Names;
use tokio::sync::Notify;

use self::packed::Packed;
use self::part::CachedKind;
use self::priority::Standing;
use self::zones::NodeZones;
use crate::cluster::build::fingerprint::DependentVersions;
use crate::cluster::observe::{PodView, PvcView};
use crate::k8s::conditions::{ConditionKey, HEALING, VOLUME_TERMINATING};
use crate::k8s::watch_health::WatchHealth;
use crate::runtime::http::ClusterSource;
use crate::runtime::metrics::ClusterNumbers;

pub(crate) mod brake;
pub(crate) mod feed;
mod packed;
pub(crate) mod part;
mod priority;
#[cfg(test)]
mod tests;
pub(crate) mod zones;

/// The objects that the watches have delivered, grouped by cluster.
#[derive(Debug, Default)]
pub(crate) struct Cache {
    /// Keyed by the EtcdCluster's `namespace/name`.
    clusters: Mutex<HashMap<String, ClusterEntry>>,
    zones: Mutex<NodeZones>,
    /// The number of watches whose initial list is incomplete.
    incomplete: AtomicUsize,
    /// Whether the initial lists are complete, or the operator has stopped waiting for them.
    begun: AtomicBool,
    beginning: Notify,
    pub(crate) watches: WatchHealth,
}

/// The cached objects of one cluster, and the values for its metrics.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ClusterEntry {
    cluster: Option<Packed<DynamicObject>>,
    /// Whether `metadata.generation` differs from `status.observedGeneration`.
    changed: bool,
    standing: Standing,
    /// Whether none of the objects has changed, and no reconciliation has begun, since the initial lists.
    untouched: bool,
    conditions: Vec<ConditionKey>,
    set: Option<Packed<StatefulSet>>,
    /// The Unix time of the last successful backup.
    backed_up: Option<i64>,
    /// The Unix time at which the first certificate expires.
    certificate_expiry: Option<i64>,
    /// The Unix time of the next step of a CA rotation.
    ca_rotation: Option<i64>,
    /// The digest of the CAs that the pods trust.
    trust: Option<String>,
    /// The IDs of the external CAs in the chains of the cluster's certificates.
    issuers: Vec<String>,
    record: Option<Packed<ConfigMap>>,
    pods: Vec<PodView>,
    /// The nodes of deleted pods by seat, until the seat's pod is scheduled again.
    left: Vec<(u32, String)>,
    /// Whether the StatefulSet has an order to replace a member.
    ordered: bool,
    pvcs: Vec<PvcView>,
    dependents: DependentVersions,
    /// When the agents' ServiceAccount was created.
    account_created: Option<Timestamp>,
}

/// One cluster's objects, unpacked. The EtcdCluster stays untyped, because this release may be unable to decode it.
#[derive(Debug, Clone)]
pub(crate) struct CachedCluster {
    pub(crate) cluster: DynamicObject,
    pub(crate) set: StatefulSet,
    pub(crate) record: ConfigMap,
    /// Sorted by seat.
    pub(crate) pods: Vec<PodView>,
    pub(crate) pvcs: Vec<PvcView>,
    pub(crate) dependents: DependentVersions,
}

impl Cache {
    /// Returns the cluster with this `namespace/name`. `None` until all initial lists are complete, or if its
    /// EtcdCluster, StatefulSet or birth record is missing or too large to cache.
    pub(crate) fn get(&self, cluster: &str) -> Option<CachedCluster> {
        if !self.is_complete() {
            return None;
        }
        // Unpack outside the lock, which all watches and reconciliations need.
        let mut entry = self.lock().get(cluster)?.clone();
        self.locate(&mut entry.pods);
        self.check_tokens(cluster, &mut entry.pods);
        Some(CachedCluster {
            cluster: entry.cluster?.unpack()?,
            set: entry.set?.unpack()?,
            record: entry.record?.unpack()?,
            pods: entry.pods,
            pvcs: entry.pvcs,
            dependents: entry.dependents,
        })
    }

    /// Marks the pods whose tokens may name a deleted ServiceAccount.
    pub(crate) fn check_tokens(&self, cluster: &str, pods: &mut [PodView]) {
        let account = self.lock().get(cluster).and_then(|entry| entry.account_created);
        for pod in pods {
            pod.check_token(account, Timestamp::now());
        }
    }

    /// The versions of a cluster's dependents; `None` until [`Self::has_begun`].
    pub(crate) fn dependents(&self, cluster: &str) -> Option<DependentVersions> {
        let known = || {
            self.lock()
                .get(cluster)
                .map(|entry| entry.dependents)
                .unwrap_or_default()
        };
        self.has_begun().then(known)
    }

    /// Whether the spec has changed since the operator last acted on it, so that a user is waiting.
    pub(crate) fn has_changed(&self, cluster: &str) -> bool {
        self.lock().get(cluster).is_some_and(|entry| entry.changed)
    }

    /// Whether a cluster other than `cluster` trusts the CAs with the digest `trust`, or has certificates below one of
    /// the `anchors`.
    pub(crate) fn shares_trust(&self, cluster: &str, trust: &str, anchors: &[String]) -> bool {
        let trusts = |entry: &ClusterEntry| {
            entry.trust.as_deref() == Some(trust) || entry.issuers.iter().any(|id| anchors.contains(id))
        };
        self.lock().iter().any(|(name, entry)| trusts(entry) && name != cluster)
    }

    /// The clusters that use TLS and may have a running member.
    pub(crate) fn running_with_tls(&self) -> Vec<String> {
        let runs = |entry: &ClusterEntry| entry.trust.is_some() && entry.pods.iter().any(PodView::may_run);
        let clusters = self.lock();
        let running = clusters.iter().filter(|(_, entry)| runs(entry));
        running.map(|(name, _)| name.clone()).collect()
    }

    /// The name of the Secret that the cluster's status offers to clients.
    pub(crate) fn client_secret(&self, cluster: &str) -> Option<String> {
        let packed = self.lock().get(cluster)?.cluster.clone()?;
        let stored = packed.unpack()?.data;
        Some(stored.pointer("/status/endpoints/secretName")?.as_str()?.to_owned())
    }

    /// Whether the wait for the initial lists is over, so that all clusters are reconciled.
    pub(crate) fn has_begun(&self) -> bool {
        self.begun.load(Ordering::Relaxed)
    }

    /// Waits until [`Self::has_begun`]. Supports only one waiter.
    pub(crate) async fn wait_until_begun(&self) {
        while !self.has_begun() {
            self.beginning.notified().await;
        }
    }

    /// Ends the wait for the initial lists. While one is incomplete, every reconciliation reads from the API server.
    pub(crate) fn mark_begun(&self) {
        if !self.begun.swap(true, Ordering::Relaxed) {
            self.beginning.notify_one();
        }
    }

    /// Whether every watch has delivered its initial list.
    fn is_complete(&self) -> bool {
        self.incomplete.load(Ordering::Relaxed) == 0
    }

    /// Stores an object, or removes it if `object` is `None`. Returns whether the cluster needs a reconciliation.
    fn put<K: CachedKind>(&self, cluster: &str, name: &str, object: Option<K>) -> bool {
        let Some((_, cluster_name)) = cluster.split_once('/') else {
            return false;
        };
        let mut clusters = self.lock();
        let entry = clusters.entry(cluster.to_owned()).or_default();
        let new = K::put(entry, &Names::new(cluster_name), name, object);
        if new {
            entry.untouched = entry.cluster.is_some() && !self.has_begun();
        }
        // Keep no entry for an object that merely has the label: a user could relabel one object endlessly.
        if *entry == ClusterEntry::default() {
            clusters.remove(cluster);
        }
        new
    }

    /// The cached objects of a kind, as (cluster, name).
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
            self.mark_begun();
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<String, ClusterEntry>> {
        self.clusters.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The queue key of an EtcdCluster, with only its namespace, name and UID. The [`Cache`] has the rest.
pub(crate) type ClusterKey = PartialObjectMeta<EtcdCluster>;

impl ClusterSource for Cache {
    fn add_numbers(&self, numbers: &mut ClusterNumbers) {
        for (name, entry) in self.lock().iter() {
            for condition in &entry.conditions {
                *numbers.conditions.entry(*condition).or_default() += 1;
                if condition.is_problem() {
                    numbers.problems.push((name.clone(), *condition));
                }
                if condition.condition == HEALING {
                    numbers.healing.push((name.clone(), condition.reason));
                }
                if condition.condition == VOLUME_TERMINATING {
                    numbers.terminating.push((name.clone(), 1));
                }
            }
            let named = |time: Option<i64>| time.map(|time| (name.clone(), time));
            numbers.certificates.extend(named(entry.certificate_expiry));
            numbers.ca_rotations.extend(named(entry.ca_rotation));
            numbers.backups.extend(named(entry.backed_up));
        }
    }

    fn watch_problem(&self, now: Instant) -> Option<String> {
        self.watches.problem(now)
    }
}
