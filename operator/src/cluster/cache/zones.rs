//! The zone of each node. Only names are kept, and the nodes of a zone share the zone's name.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::{Arc, MutexGuard, PoisonError};

use k8s_openapi::api::core::v1::Node;
use kube::ResourceExt;
use kube::api::PartialObjectMeta;
use kube::runtime::reflector::ObjectRef;
use kube::runtime::watcher::Event;
use muster_api::crd::zones::{ENOUGH, LABEL};

use super::{Cache, ClusterKey};
use crate::cluster::observe::{PodView, PvcView, Zone};

/// The nodes and their zones. Empty if the operator cannot read nodes.
#[derive(Debug, Default)]
pub(super) struct NodeZones {
    nodes: HashMap<Box<str>, Arc<str>>,
    /// The names of all nodes, with or without a zone; `None` until they are listed.
    names: Option<HashSet<Box<str>>>,
    /// The number of nodes in each zone.
    zones: HashMap<Arc<str>, usize>,
}

impl NodeZones {
    /// Stores or removes a node. Returns whether that is a change.
    fn put(&mut self, node: &str, zone: Option<&str>) -> bool {
        if self.nodes.get(node).map(|zone| &**zone) == zone {
            return false;
        }
        if let Some(former) = self.nodes.remove(node) {
            self.zones.entry(former).and_modify(|nodes| *nodes -= 1);
            self.zones.retain(|_, nodes| *nodes > 0);
        }
        if let Some(zone) = zone {
            let entry = self.zones.entry(zone.into());
            self.nodes.insert(node.into(), entry.key().clone());
            *entry.or_default() += 1;
        }
        true
    }

    /// The number of zones, as far as it makes a difference to the warning.
    fn count(&self) -> usize {
        self.zones.len().min(ENOUGH)
    }
}

impl Cache {
    /// Fills in the zones of pods.
    pub(crate) fn locate(&self, pods: &mut [PodView]) {
        let known = self.zones();
        for pod in pods {
            let name = pod.node.as_deref().and_then(|node| known.nodes.get(node).cloned());
            let among = known.count();
            pod.zone = name.map(|name| Zone { name, among });
        }
    }

    /// Fills in whether the nodes of the PVCs' last pods are deleted.
    pub(crate) fn find_deleted_nodes(&self, pvcs: &mut [PvcView]) {
        let known = self.zones();
        for last in pvcs.iter_mut().filter_map(|pvc| pvc.last_pod.as_mut()) {
            last.node_is_deleted = known.names.as_ref().is_some_and(|names| !names.contains(&*last.node));
        }
    }

    fn zones(&self) -> MutexGuard<'_, NodeZones> {
        self.zones.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Applies the events of the watch of nodes to the cache.
pub(crate) struct NodeFeed {
    cache: Arc<Cache>,
    /// The nodes that the present list has returned, with their zones.
    listed: HashMap<String, Option<String>>,
    /// Whether the cache still waits for the initial list.
    awaited: bool,
}

impl NodeFeed {
    /// Creates a feed, and makes the cache wait for its initial list. A restart would otherwise clear every warning.
    pub(crate) fn new(cache: &Arc<Cache>) -> Self {
        cache.expect_list();
        Self {
            cache: cache.clone(),
            listed: HashMap::new(),
            awaited: true,
        }
    }

    /// Ends the cache's wait. Zones only serve a warning, so a failed list does this too.
    pub(crate) fn stop_waiting(&mut self) {
        if std::mem::take(&mut self.awaited) {
            self.cache.note_list();
        }
    }

    /// Keeps the names of the existing nodes up to date.
    fn note_name(&self, event: &Event<PartialObjectMeta<Node>>) {
        match (event, &mut self.cache.zones().names) {
            (Event::InitDone, names) => *names = Some(self.listed.keys().map(|name| name.as_str().into()).collect()),
            (Event::Apply(node), Some(names)) => _ = names.insert(node.name_any().into()),
            (Event::Delete(node), Some(names)) => _ = names.remove(&*node.name_any()),
            _ => {}
        }
    }

    /// Applies an event and returns the clusters whose warning it may change.
    pub(crate) fn take(&mut self, event: Event<PartialObjectMeta<Node>>) -> Vec<ObjectRef<ClusterKey>> {
        let placed = |node: PartialObjectMeta<Node>| {
            let zone = node.labels().get(LABEL).filter(|zone| !zone.is_empty());
            (node.name_any(), zone.cloned())
        };
        self.note_name(&event);
        match event {
            Event::Init => self.listed.clear(),
            Event::InitApply(node) => self.listed.extend([placed(node)]),
            Event::InitDone => {
                let mut nodes = std::mem::take(&mut self.listed);
                for known in self.cache.zones().nodes.keys() {
                    nodes.entry(known.to_string()).or_default();
                }
                let changed = self.put(nodes);
                self.stop_waiting();
                return changed;
            }
            Event::Apply(node) => return self.put([placed(node)]),
            Event::Delete(node) => return self.put([(node.name_any(), None)]),
        }
        Vec::new()
    }

    fn put(&self, nodes: impl IntoIterator<Item = (String, Option<String>)>) -> Vec<ObjectRef<ClusterKey>> {
        let mut known = self.cache.zones();
        let before = known.count();
        let changed = nodes
            .into_iter()
            .filter(|(node, zone)| known.put(node, zone.as_deref()));
        let changed: HashSet<String> = changed.map(|(node, _)| node).collect();
        let all = known.count() != before;
        drop(known);
        // Every cluster is reconciled anyway once the initial lists are complete.
        if changed.is_empty() || !self.cache.has_begun() {
            return Vec::new();
        }
        let affected = |pod: &PodView| all || pod.node.as_ref().is_some_and(|node| changed.contains(node));
        let clusters = self.cache.lock();
        let clusters = clusters.iter().filter(|(_, entry)| entry.pods.iter().any(affected));
        let names: BTreeSet<_> = clusters.filter_map(|(name, _)| name.split_once('/')).collect();
        let references = names
            .into_iter()
            .map(|(namespace, name)| ObjectRef::new(name).within(namespace));
        references.collect()
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Pod;
    use serde_json::json;

    use super::*;

    fn node(name: &str, zone: &str) -> PartialObjectMeta<Node> {
        serde_json::from_value(json!({ "metadata": { "name": name, "labels": { LABEL: zone } } })).unwrap()
    }

    /// A cache with the cluster `a` on node `n1` in zone `x`, and the cluster `b` on node `n2` in zone `y`.
    fn listed() -> (Arc<Cache>, NodeFeed) {
        let cache = Arc::<Cache>::default();
        let mut feed = NodeFeed::new(&cache);
        feed.take(Event::Init);
        for (cluster, name, zone) in [("a", "n1", "x"), ("b", "n2", "y")] {
            let seat = format!("{cluster}-0");
            let pod =
                json!({ "metadata": { "name": seat, "uid": "u" }, "spec": { "nodeName": name, "containers": [] } });
            let pod: Pod = serde_json::from_value(pod).unwrap();
            cache.put(&format!("ns/{cluster}"), &seat, Some(pod));
            feed.take(Event::InitApply(node(name, zone)));
        }
        assert!(!cache.has_begun());
        feed.take(Event::InitDone);
        assert!(cache.has_begun());
        (cache, feed)
    }

    fn zone_of(cache: &Cache, node: &str) -> Option<(String, usize)> {
        let mut pods = [PodView {
            node: Some(node.into()),
            ..PodView::default()
        }];
        cache.locate(&mut pods);
        pods[0].zone.as_ref().map(|zone| (zone.name.to_string(), zone.among))
    }

    #[test]
    fn a_node_counts_as_deleted_only_once_nodes_are_listed() {
        let is_deleted = |cache: &Cache| {
            let mut pvcs = [PvcView {
                last_pod: crate::cluster::observe::pvcs::LastPod::parse("r@n1"),
                ..PvcView::default()
            }];
            cache.find_deleted_nodes(&mut pvcs);
            pvcs[0].last_pod.as_ref().unwrap().node_is_deleted
        };
        let (cache, mut feed) = listed();
        assert!(!is_deleted(&Cache::default()) && !is_deleted(&cache));
        feed.take(Event::Delete(node("n1", "x")));
        assert!(is_deleted(&cache));
        feed.take(Event::Apply(node("n1", "")));
        assert!(!is_deleted(&cache));
    }

    #[test]
    fn a_node_event_queues_only_the_clusters_whose_warning_may_change() {
        let (cache, mut feed) = listed();
        for (event, expected) in [
            (Event::Apply(node("n1", "x")), ""),
            (Event::Apply(node("n3", "x")), ""),
            (Event::Apply(node("n1", "y")), "a"),
            (Event::Apply(node("n4", "z")), "ab"),
            (Event::Apply(node("n5", "w")), ""),
            (Event::Delete(node("n5", "w")), ""),
            (Event::Delete(node("n4", "z")), "ab"),
        ] {
            let queued: String = feed
                .take(event.clone())
                .into_iter()
                .map(|cluster| cluster.name)
                .collect();
            assert_eq!(queued, expected, "{event:?}");
        }
        assert_eq!(zone_of(&cache, "n1"), Some(("y".into(), 2)));
    }

    #[test]
    fn a_new_list_takes_effect_when_it_is_complete() {
        let (cache, mut feed) = listed();
        feed.take(Event::Init);
        feed.take(Event::InitApply(node("n1", "x")));
        assert_eq!(zone_of(&cache, "n2"), Some(("y".into(), 2)));
        assert_eq!(feed.take(Event::InitDone).len(), 2);
        assert_eq!(zone_of(&cache, "n2"), None);
        assert_eq!(zone_of(&cache, "n1"), Some(("x".into(), 1)));
    }
}
