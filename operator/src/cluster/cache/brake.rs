//! The limits on healing across all clusters of the operator, whichever namespaces it watches.
//!
//! Many lost nodes at once are a zone or a network that will probably return. And each replacement copies a database.

use std::collections::{BTreeSet, HashMap};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::{Cache, ClusterEntry};
use crate::cluster::observe::PodView;
use crate::k8s::diagnose::absence::Absence;

/// The number of orders that may stand at once.
const MAX_ORDERS: usize = 5;
/// How long an admitted order counts by itself. By then it has failed, or the watch has delivered it.
const IN_FLIGHT: Duration = Duration::from_secs(75);
/// How long before a loss another one may have begun to count as the same outage. Older ones are pods that nobody heals.
const SAME_OUTAGE: SignedDuration = SignedDuration::from_hours(1);

/// Admits the operator's orders to replace a member.
#[derive(Debug)]
pub(crate) struct Brake {
    max_nodes: usize,
    caches: Mutex<Vec<Weak<Cache>>>,
    /// When orders were admitted, by `namespace/name` of the EtcdCluster.
    admitted: Mutex<HashMap<String, Instant>>,
}

impl Brake {
    pub(crate) fn new(max_nodes: usize) -> Self {
        Self {
            max_nodes,
            caches: Mutex::default(),
            admitted: Mutex::default(),
        }
    }

    /// Counts the clusters of one more cache.
    pub(crate) fn include(&self, cache: &Arc<Cache>) {
        let mut caches = self.caches.lock().unwrap_or_else(PoisonError::into_inner);
        caches.push(Arc::downgrade(cache));
    }

    /// Admits an order for `cluster`, which is in the cache `own`, or returns the clause about what holds it. `down`
    /// is the time from the loss of its member until now.
    pub(crate) fn hold(
        &self,
        cluster: &str,
        own: &Cache,
        down: RangeInclusive<Timestamp>,
        now: Instant,
    ) -> Option<String> {
        // Held to the end, so that concurrent reconciliations count each other's orders.
        let mut admitted = self.admitted.lock().unwrap_or_else(PoisonError::into_inner);
        admitted.retain(|_, at| now.duration_since(*at) < IN_FLIGHT);
        let caches = self.caches.lock().unwrap_or_else(PoisonError::into_inner);
        let caches: Vec<Arc<Cache>> = caches.iter().filter_map(Weak::upgrade).collect();
        let is_listed = |cache: &Cache| cache.has_begun() && cache.is_complete();
        let fails = |cache: &Cache| cache.watches.problem(now).is_some();
        // A namespace that is deleted or forbidden must not hold the others for ever.
        if !is_listed(own) || fails(own) || caches.iter().any(|cache| !is_listed(cache) && !fails(cache)) {
            return Some("the operator does not know the state of all its clusters yet".into());
        }
        let (mut nodes, mut orders) = (BTreeSet::new(), admitted.keys().cloned().collect::<BTreeSet<_>>());
        for cache in &caches {
            for (name, entry) in cache.lock().iter().filter(|(_, entry)| entry.cluster.is_some()) {
                nodes.extend(entry.lost_nodes(name, &down));
                orders.extend(entry.ordered.then(|| name.clone()));
            }
        }
        // The cache may not show this cluster's node yet.
        if nodes.len().max(1) > self.max_nodes {
            // Not in the message: the nodes may be those of other tenants.
            tracing::warn!(cluster, ?nodes, "healing is on hold because too many nodes are lost");
            return Some(format!(
                "more than {} nodes with etcd members are down or gone (the operator's --healing-max-nodes; its log \
                 names them)",
                self.max_nodes
            ));
        }
        orders.remove(cluster);
        if orders.len() >= MAX_ORDERS {
            return Some(format!("members of {MAX_ORDERS} other clusters are being replaced"));
        }
        admitted.insert(cluster.to_owned(), now);
        None
    }
}

impl ClusterEntry {
    /// The nodes that the cluster's pods have lost. A pod whose node is unknown counts as a node of its own.
    fn lost_nodes(&self, cluster: &str, down: &RangeInclusive<Timestamp>) -> impl Iterator<Item = String> {
        let is_recent = |absence: &Absence| down.start().duration_since(absence.since) <= SAME_OUTAGE;
        let is_lost = move |pod: &&PodView| pod.absence.filter(is_recent).is_some_and(|it| it.counts(*down.end()));
        self.pods.iter().filter(is_lost).map(move |pod| {
            let earlier = self.left.iter().find(|(seat, _)| *seat == pod.seat);
            let pvc = self.pvcs.iter().find(|pvc| pvc.seat == pod.seat);
            let known = pod.node.as_ref().or(earlier.map(|(_, node)| node));
            let known = known.or_else(|| pvc?.node.as_ref());
            known.cloned().unwrap_or_else(|| format!("{cluster}/{}", pod.seat))
        })
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::StatefulSet;
    use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
    use kube::api::{DynamicObject, PartialObjectMeta};
    use muster_api::protocol::orders::replacement::REPLACE;
    use serde_json::{Value, json};

    use super::super::part::CachedKind;
    use super::*;

    const TIME: &str = "2027-01-01T03:00:00Z";

    fn cache(brake: &Brake) -> Arc<Cache> {
        let cache = Arc::<Cache>::default();
        cache.mark_begun();
        brake.include(&cache);
        cache
    }

    fn put<K: CachedKind + serde::de::DeserializeOwned>(cache: &Cache, namespace: &str, name: &str, mut object: Value) {
        object["metadata"]["name"] = name.into();
        object["metadata"]["uid"] = "u".into();
        let object = serde_json::from_value::<K>(object).unwrap();
        cache.put(&format!("{namespace}/db"), name, Some(object));
    }

    /// Adds a cluster whose pod is on a silent node or, without a node, cannot reach its volume.
    fn lose(cache: &Cache, namespace: &str, node: Option<&str>) {
        let conditions = json!([
            { "type": "Ready", "status": "False", "lastTransitionTime": TIME },
            { "type": "ContainersReady", "status": "True" },
            { "type": "PodScheduled", "status": "False", "lastTransitionTime": TIME,
              "message": "3 node(s) had volume node affinity conflict" },
        ]);
        put::<DynamicObject>(cache, namespace, "db", json!({}));
        let pod = json!({ "spec": { "nodeName": node, "containers": [] }, "status": { "conditions": conditions } });
        put::<Pod>(cache, namespace, "db-0", pod);
    }

    fn hold(brake: &Brake, cache: &Cache, namespace: &str, now: Instant) -> Option<String> {
        let time = TIME.parse().unwrap();
        brake.hold(&format!("{namespace}/db"), cache, time..=time, now)
    }

    #[test]
    fn pods_that_were_lost_long_before_hold_no_healing() {
        let brake = Brake::new(2);
        let cache = cache(&brake);
        for (namespace, node) in [("a", "n1"), ("b", "n2"), ("c", "n3")] {
            lose(&cache, namespace, Some(node));
        }
        let is_held = |lost_after: i64| {
            let at = |minutes| TIME.parse::<Timestamp>().unwrap() + SignedDuration::from_mins(minutes);
            let hold = brake.hold("d/db", &cache, at(lost_after)..=at(600), Instant::now());
            hold.is_some()
        };
        assert_eq!([-120, 0, 60, 61].map(is_held), [true, true, true, false]);
    }

    #[test]
    fn distinct_nodes_are_counted_over_all_caches() {
        let (brake, now) = (Brake::new(2), Instant::now());
        let (one, other) = (cache(&brake), cache(&brake));
        for (namespace, node) in [("a", "n1"), ("b", "n1"), ("c", "n2")] {
            lose(&one, namespace, Some(node));
        }
        assert_eq!(hold(&brake, &one, "a", now), None);
        lose(&other, "d", Some("n3"));
        assert!(hold(&brake, &one, "a", now).unwrap().contains("more than 2 nodes"));
        let never = Brake::new(0);
        assert!(hold(&never, &cache(&never), "a", now).is_some());
    }

    #[test]
    fn a_pod_without_a_node_counts_for_the_node_that_it_or_its_volume_had() {
        let (brake, now) = (Brake::new(1), Instant::now());
        let cache = cache(&brake);
        lose(&cache, "a", Some("n1"));
        cache.put::<Pod>("a/db", "db-0", None);
        lose(&cache, "a", None);
        lose(&cache, "b", None);
        assert!(hold(&brake, &cache, "a", now).is_some(), "the second node is unknown");
        let pvc = json!({ "metadata": { "annotations": { "volume.kubernetes.io/selected-node": "n1" } } });
        put::<PartialObjectMeta<PersistentVolumeClaim>>(&cache, "b", "data-db-0", pvc);
        assert_eq!(hold(&brake, &cache, "a", now), None);
    }

    #[test]
    fn nothing_is_remembered_of_a_deleted_cluster() {
        let cache = Cache::default();
        lose(&cache, "a", Some("n1"));
        cache.put::<Pod>("a/db", "db-0", None);
        cache.put::<DynamicObject>("a/db", "db", None);
        assert!(cache.lock().is_empty());
    }

    #[test]
    fn orders_count_before_the_watch_delivers_them_and_after_a_restart() {
        let (brake, now) = (Brake::new(2), Instant::now());
        let cache = cache(&brake);
        for namespace in ["a", "b", "c"] {
            lose(&cache, namespace, Some("n1"));
            let set = json!({ "metadata": { "annotations": { REPLACE: "an order" } } });
            put::<StatefulSet>(&cache, namespace, "db", set);
        }
        let admitted = ["d", "e", "f", "e"].map(|namespace| hold(&brake, &cache, namespace, now).is_none());
        assert_eq!(admitted, [true, true, false, true]);
        assert_eq!(
            hold(&brake, &cache, "f", now + IN_FLIGHT),
            None,
            "two were never written"
        );
    }

    #[test]
    fn nothing_is_admitted_before_all_lists_are_complete() {
        let (brake, now) = (Brake::new(2), Instant::now());
        let (one, other) = (cache(&brake), cache(&brake));
        other.expect_list();
        assert!(hold(&brake, &one, "a", now).is_some() && hold(&brake, &other, "b", now).is_some());
        other.note_list();
        assert_eq!(hold(&brake, &one, "a", now), None);
    }
}
