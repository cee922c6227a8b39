//! The watches of the backup controllers. They reduce objects to their names, to save memory.
//!
//! Only unfinished EtcdBackups and Jobs are watched: ten thousand clusters may each keep a week of finished ones.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Instant;

use futures::{Stream, StreamExt, future};
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{ApiResource, DynamicObject, PartialObjectMeta};
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher;
use kube::runtime::watcher::Event;
use kube::{Api, Client, Resource, ResourceExt};
use muster_api::Reason;
use muster_api::protocol::names::{BACKUP_OF, CLUSTER_LABEL};
use muster_api::protocol::workload::DIFFERING;

use crate::k8s::conditions::{digest_without_messages, reason_among};
use crate::k8s::lenient::{self, Lenient, mapped};
use crate::k8s::watch::{Kind, events, queue_key};
use crate::k8s::watch_health::WatchHealth;
use crate::runtime::concurrency::Lane;

/// The reasons of a backup or a schedule that is retried until something else changes.
const REFUSALS: &[Reason] = &[
    Reason::RefusedByKubernetes,
    Reason::ForeignObject,
    Reason::FailedCreate,
    Reason::ScheduleBlocked,
    Reason::ClusterNotRunning,
];

/// A namespace and a name.
pub(super) type ObjectPlace = (String, String);

/// The watches of one leadership term, in one namespace or in all. Their failures do not affect the operator's health:
/// the CRDs may be from a release without backups, and clusters do not need these watches.
#[derive(Clone)]
pub(super) struct BackupFeed {
    pub(super) client: Client,
    pub(super) namespace: Option<String>,
    pub(super) watches: Arc<WatchHealth>,
}

impl BackupFeed {
    /// The API for one of Muster's kinds, without decoding.
    pub(super) fn objects<K: Resource<DynamicType = ()>>(&self) -> Api<Lenient<DynamicObject>> {
        let kind = ApiResource::erase::<K>(&());
        match &self.namespace {
            Some(namespace) => Api::namespaced_with(self.client.clone(), namespace, &kind),
            None => Api::all_with(self.client.clone(), &kind),
        }
    }

    /// Watches one of Muster's kinds. `cluster` is the JSON pointer to the cluster's name in an object.
    pub(super) fn keys<K>(
        &self,
        selector: &str,
        cluster: &'static str,
    ) -> impl Stream<Item = watcher::Result<Event<PartialObjectMeta<K>>>> + Send + use<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + 'static,
    {
        let scope = watcher::Config::default().labels(selector);
        working(self.watches.clone(), events(self.objects::<K>(), scope))
            .map(move |event| Ok(mapped(event, |Lenient(object)| key(&object, cluster))))
    }

    /// Watches the metadata of objects with these labels.
    pub(super) fn metadata<K>(&self, selector: &str) -> impl Stream<Item = Event<PartialObjectMeta<K>>> + Send + use<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Kind,
    {
        self.within(watcher::Config::default().labels(selector))
    }

    /// Watches the metadata of the Jobs' unfinished pods. With a sidecar, the exit of Muster's container shows only in
    /// the pod.
    pub(super) fn pods(&self) -> impl Stream<Item = Event<PartialObjectMeta<Pod>>> + Send + use<> {
        let unfinished = "status.phase!=Succeeded,status.phase!=Failed";
        self.within::<Pod>(watcher::Config::default().labels(BACKUP_OF).fields(unfinished))
    }

    fn within<K>(&self, scope: watcher::Config) -> impl Stream<Item = Event<PartialObjectMeta<K>>> + Send + use<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Kind,
    {
        let api: Api<Lenient<PartialObjectMeta<K>>> = match &self.namespace {
            Some(namespace) => Api::namespaced(self.client.clone(), namespace),
            None => Api::all(self.client.clone()),
        };
        working(self.watches.clone(), events(api, scope)).map(lenient::event)
    }
}

/// Drops the errors from a watch's events, and logs them at a limited rate.
fn working<E: Send>(
    watches: Arc<WatchHealth>,
    events: impl Stream<Item = watcher::Result<E>> + Send,
) -> impl Stream<Item = E> + Send {
    events.filter_map(move |event| {
        if let Err(error) = &event
            && watches.failed(error.to_string(), Instant::now())
        {
            tracing::warn!(%error, "backup watch failed; restarting it");
        }
        future::ready(event.ok())
    })
}

/// Reduces an object to a queue key: its name and UID, with its cluster as a label. Only the key of a refused object has a
/// resource version, which is a digest that does not change with the messages.
fn key<K>(object: &DynamicObject, cluster: &str) -> PartialObjectMeta<K> {
    let cluster = object.data.pointer(cluster).and_then(|name| name.as_str());
    let refusal = reason_among(&object.data["status"], REFUSALS);
    let mut key = queue_key::<K>(&object.metadata);
    key.metadata.labels = cluster.map(|name| BTreeMap::from([(CLUSTER_LABEL.to_owned(), name.to_owned())]));
    key.metadata.resource_version = refusal.map(|_| digest_without_messages(object));
    key
}

/// The lane of a key. It follows from the stored status, so it is known right after a restart of the operator.
pub(super) fn lane(key: &impl Resource) -> Lane {
    match key.meta().resource_version {
        Some(_) => Lane::Failing,
        None => Lane::Routine,
    }
}

/// Whether an event changes no more than the messages of a refused object that is `known`.
pub(super) fn is_same_refusal<K>(known: &Store<K>, event: &Event<K>) -> bool
where
    K: Resource<DynamicType = ()> + Clone,
{
    let Event::Apply(key) = event else { return false };
    let before = known.get(&ObjectRef::from_obj(key));
    lane(key) == Lane::Failing && before.is_some_and(|before| before.meta() == key.meta())
}

/// Tracks the generations of watched objects, to distinguish spec changes from status changes. A change in the set of
/// members whose data differs counts as a spec change.
#[derive(Debug, Default)]
pub(super) struct Generations {
    known: HashMap<ObjectPlace, (Option<i64>, Option<String>)>,
    /// During a relist, the known objects that have not been listed yet.
    left: BTreeSet<ObjectPlace>,
    listed: bool,
}

impl Generations {
    /// Applies an event. Returns the objects that were added or deleted, or whose spec changed. The initial list
    /// returns none.
    pub(super) fn take(&mut self, event: Event<impl ResourceExt>) -> Vec<ObjectPlace> {
        match event {
            Event::Init => {
                self.left = self.known.keys().cloned().collect();
                Vec::new()
            }
            Event::InitApply(object) => {
                self.left.remove(&place(&object));
                let changed = self.note(&object);
                changed.into_iter().filter(|_| self.listed).collect()
            }
            Event::InitDone => {
                self.listed = true;
                let gone = std::mem::take(&mut self.left);
                self.known.retain(|place, _| !gone.contains(place));
                gone.into_iter().collect()
            }
            Event::Apply(object) => self.note(&object).into_iter().collect(),
            Event::Delete(object) => {
                let place = place(&object);
                self.known.remove(&place);
                vec![place]
            }
        }
    }

    fn note(&mut self, object: &impl ResourceExt) -> Option<ObjectPlace> {
        let generation = (object.meta().generation, object.annotations().get(DIFFERING).cloned());
        let place = place(object);
        let before = self.known.insert(place.clone(), generation.clone());
        (before != Some(generation)).then_some(place)
    }
}

pub(super) fn place(object: &impl ResourceExt) -> ObjectPlace {
    (object.namespace().unwrap_or_default(), object.name_any())
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::StatefulSet;
    use serde_json::json;

    use super::*;

    fn set(name: &str, generation: i64) -> StatefulSet {
        let metadata = json!({ "name": name, "namespace": "ns", "generation": generation });
        serde_json::from_value(json!({ "metadata": metadata })).unwrap()
    }

    #[test]
    fn only_spec_changes_are_reported_even_after_a_relist() {
        let mut generations = Generations::default();
        let mut changed = |event| -> Vec<String> {
            let places = generations.take(event).into_iter();
            places.map(|(_, name)| name).collect()
        };
        let nothing = [""; 0];
        assert_eq!(changed(Event::Init), nothing);
        assert_eq!(changed(Event::InitApply(set("a", 1))), nothing);
        assert_eq!(changed(Event::InitApply(set("b", 1))), nothing);
        assert_eq!(changed(Event::InitDone), nothing);
        assert_eq!(changed(Event::Apply(set("a", 1))), nothing, "its status");
        assert_eq!(changed(Event::Apply(set("a", 2))), ["a"]);
        assert_eq!(changed(Event::Apply(set("c", 1))), ["c"]);
        assert_eq!(changed(Event::Init), nothing);
        assert_eq!(changed(Event::InitApply(set("a", 3))), ["a"]);
        assert_eq!(changed(Event::InitApply(set("c", 1))), nothing);
        assert_eq!(changed(Event::InitDone), ["b"]);
        assert_eq!(changed(Event::Delete(set("a", 3))), ["a"]);
    }

    #[test]
    fn a_new_message_alone_does_not_queue_a_refused_object() {
        let stored = |reason: &str, message: &str, generation: i64| -> PartialObjectMeta<StatefulSet> {
            let metadata = json!({ "name": "b", "namespace": "ns", "generation": generation });
            let object = json!({ "metadata": metadata, "status": { "reason": reason, "message": message } });
            key(&serde_json::from_value(object).unwrap(), "/spec/clusterName")
        };
        let is_same = |before, after| is_same_refusal(&crate::k8s::tests::store(&[before]), &Event::Apply(after));
        let refused = stored("RefusedByKubernetes", "request 1", 1);
        assert_eq!(lane(&refused), Lane::Failing);
        assert!(is_same(refused.clone(), stored("RefusedByKubernetes", "request 2", 1)));
        assert!(!is_same(refused, stored("RefusedByKubernetes", "request 1", 2)));
        assert!(!is_same(stored("", "", 1), stored("", "", 2)));
    }

    #[test]
    fn a_key_holds_only_the_name_and_the_cluster() {
        let stored = json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdBackup",
            "metadata": { "name": "b", "namespace": "ns", "annotations": { "large": "x" } },
            "spec": { "clusterName": "db", "store": 7 },
        });
        let object: DynamicObject = serde_json::from_value(stored).unwrap();
        let key: PartialObjectMeta<StatefulSet> = key(&object, "/spec/clusterName");
        assert_eq!(place(&key), ("ns".to_owned(), "b".to_owned()));
        assert_eq!(
            (key.labels()[CLUSTER_LABEL].as_str(), key.annotations().len()),
            ("db", 0)
        );
    }
}
