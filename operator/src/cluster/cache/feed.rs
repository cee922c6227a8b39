//! Applies watch events to the [`Cache`], and finds the clusters that need a reconciliation.

use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::sync::Arc;

use kube::api::{DynamicObject, ObjectMeta};
use kube::runtime::reflector::ObjectRef;
use kube::runtime::watcher::Event;
use muster_api::protocol::names::CLAIM_TEMPLATE;

use super::Cache;
use super::part::CachedKind;
use crate::cluster::cache::ClusterKey;
use crate::k8s::watch::queue_key;

/// Applies the events of one watch to the cache.
pub(crate) struct Feed<K> {
    cache: Arc<Cache>,
    /// During a list: the cached objects that the list has not returned yet, as (cluster, name).
    left: BTreeSet<(String, String)>,
    listed: bool,
    kind: PhantomData<fn() -> K>,
}

impl<K: CachedKind> Feed<K> {
    /// Creates a feed, and makes the cache wait for its initial list.
    pub(crate) fn new(cache: &Arc<Cache>) -> Self {
        cache.expect_list();
        Self {
            cache: cache.clone(),
            left: BTreeSet::new(),
            listed: false,
            kind: PhantomData,
        }
    }

    /// Applies an event and returns the clusters that it changes. Returns none until [`Cache::has_begun`], at which
    /// point every cluster is reconciled anyway.
    pub(crate) fn take(&mut self, event: Event<K>) -> Vec<ObjectRef<ClusterKey>> {
        let new = self.pass(event);
        if self.cache.has_begun() { new } else { Vec::new() }
    }

    /// Applies an event and returns the clusters that it changes.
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

    /// Stores or removes an object, and returns the clusters that this changes.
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
        // If the object was relabelled for another cluster, remove it from the cluster that it is named after.
        let named = [name.as_str(), named_after(&name)];
        if !named.contains(&cluster_name) {
            named.iter().for_each(|cluster| put(cluster, None));
        }
        put(cluster_name, object);
        changed
    }
}

impl Feed<DynamicObject> {
    /// Applies an EtcdCluster event and returns the events for the controller's queue. The items of a list become
    /// individual changes, so that no cluster waits for the end of a long list. An unchanged cluster is left out.
    pub(crate) fn names(&mut self, event: Event<DynamicObject>) -> Vec<Event<ClusterKey>> {
        let there = match &event {
            Event::InitApply(cluster) | Event::Apply(cluster) => Some(Event::Apply(queue_key(&cluster.metadata))),
            Event::Delete(cluster) => Some(Event::Delete(queue_key(&cluster.metadata))),
            Event::Init | Event::InitDone => None,
        };
        let complete = matches!(event, Event::InitDone);
        let changed = self.pass(event);
        let there = there.filter(|event| !changed.is_empty() || matches!(event, Event::Delete(_)));
        let gone = changed.into_iter().filter(|_| complete);
        let gone = gone.map(|cluster| {
            Event::Delete(queue_key(&ObjectMeta {
                name: Some(cluster.name),
                namespace: cluster.namespace,
                ..ObjectMeta::default()
            }))
        });
        there.into_iter().chain(gone).collect()
    }
}

/// The cluster that an object's name derives from: `db` for `db-0`, `db-peer` and `data-db-0`.
pub(super) fn named_after(name: &str) -> &str {
    let without_number = name.rsplit_once('-').map_or(name, |(cluster, _)| cluster);
    without_number
        .strip_prefix(CLAIM_TEMPLATE)
        .and_then(|rest| rest.strip_prefix('-'))
        .unwrap_or(without_number)
}

/// An object's cluster as `namespace/name`, and the object's own name.
fn place(object: &impl CachedKind) -> Option<(String, String)> {
    Some((
        format!("{}/{}", object.namespace()?, object.cluster()?),
        object.name_any(),
    ))
}
