//! The way from the events of a watch into the store, and to the clusters that are to be looked at. No client.

use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::sync::Arc;

use kube::api::{DynamicObject, ObjectMeta};
use kube::runtime::reflector::ObjectRef;
use kube::runtime::watcher::Event;
use muster_api::names::CLAIM_TEMPLATE;

use super::Cache;
use super::part::CachedKind;
use crate::cluster::cache::ClusterKey;

/// Passes the events of a watch on to the store.
pub(crate) struct Feed<K> {
    cache: Arc<Cache>,
    /// During a list: the objects that were here before and have not come again.
    left: BTreeSet<(String, String)>,
    listed: bool,
    kind: PhantomData<fn() -> K>,
}

impl<K: CachedKind> Feed<K> {
    /// A feed whose first list the store waits for.
    pub(crate) fn new(cache: &Arc<Cache>) -> Self {
        cache.expect_list();
        Self {
            cache: cache.clone(),
            left: BTreeSet::new(),
            listed: false,
            kind: PhantomData,
        }
    }

    /// Takes an event; returns the clusters of which it says something new. There are none before the first lists of all
    /// watches are complete: then every cluster is looked at.
    pub(crate) fn take(&mut self, event: Event<K>) -> Vec<ObjectRef<ClusterKey>> {
        let new = self.pass(event);
        if self.cache.has_begun() { new } else { Vec::new() }
    }

    /// Passes an event on; returns the clusters of which it says something new.
    fn pass(&mut self, event: Event<K>) -> Vec<ObjectRef<ClusterKey>> {
        match event {
            Event::Init => {
                self.left = self.cache.listed::<K>().into_iter().collect();
                Vec::new()
            }
            Event::InitApply(object) => {
                let place = place(&object);
                if let Some(place) = &place {
                    self.left.remove(place);
                }
                self.put(place, Some(object))
            }
            Event::InitDone => {
                let gone = std::mem::take(&mut self.left);
                let gone = gone.into_iter().flat_map(|place| self.put(Some(place), None)).collect();
                if !std::mem::replace(&mut self.listed, true) {
                    self.cache.note_list();
                }
                gone
            }
            Event::Apply(object) => self.put(place(&object), Some(object)),
            Event::Delete(object) => self.put(place(&object), None),
        }
    }

    /// Returns the clusters of which the object says something new.
    fn put(&self, place: Option<(String, String)>, object: Option<K>) -> Vec<ObjectRef<ClusterKey>> {
        let Some((cluster, name)) = place else {
            return Vec::new();
        };
        let Some((namespace, cluster_name)) = cluster.split_once('/') else {
            return Vec::new();
        };
        let mut changed = Vec::new();
        let mut put = |cluster: &str, object| {
            if self.cache.put(&format!("{namespace}/{cluster}"), &name, object) {
                changed.push(ObjectRef::new(cluster).within(namespace));
            }
        };
        // Somebody may have given the object another cluster's label: then it is gone from the one that its name is of.
        let named = [name.as_str(), named_after(&name)];
        if !named.contains(&cluster_name) {
            named.iter().for_each(|cluster| put(cluster, None));
        }
        put(cluster_name, object);
        changed
    }
}

impl Feed<DynamicObject> {
    /// Takes an event of the EtcdClusters; returns what it says of their names. Those of a list come one by one, as if
    /// each had changed, so that nobody waits for the end of a long one.
    pub(crate) fn names(&mut self, event: Event<DynamicObject>) -> Vec<Event<ClusterKey>> {
        let there = match &event {
            Event::InitApply(cluster) | Event::Apply(cluster) => Some(Event::Apply(key(&cluster.metadata))),
            Event::Delete(cluster) => Some(Event::Delete(key(&cluster.metadata))),
            Event::Init | Event::InitDone => None,
        };
        let complete = matches!(event, Event::InitDone);
        let gone = self.pass(event).into_iter().filter(|_| complete);
        let gone = gone.map(|cluster| {
            Event::Delete(key(&ObjectMeta {
                name: Some(cluster.name),
                namespace: cluster.namespace,
                ..ObjectMeta::default()
            }))
        });
        there.into_iter().chain(gone).collect()
    }
}

/// An EtcdCluster for the queue: its name alone.
pub(crate) fn key(cluster: &ObjectMeta) -> ClusterKey {
    let metadata = ObjectMeta {
        name: cluster.name.clone(),
        namespace: cluster.namespace.clone(),
        ..ObjectMeta::default()
    };
    ClusterKey {
        types: None,
        metadata,
        _phantom: PhantomData,
    }
}

/// The cluster that an object is named after, if its name has more parts: `db` of `db-0`, `db-peer` and `data-db-0`.
pub(super) fn named_after(name: &str) -> &str {
    let without_number = name.rsplit_once('-').map_or(name, |(cluster, _)| cluster);
    without_number
        .strip_prefix(CLAIM_TEMPLATE)
        .and_then(|rest| rest.strip_prefix('-'))
        .unwrap_or(without_number)
}

/// The cluster of an object, as `namespace/name`, and the object's own name.
fn place(object: &impl CachedKind) -> Option<(String, String)> {
    Some((
        format!("{}/{}", object.namespace()?, object.cluster()?),
        object.name_any(),
    ))
}
