//! What the cache keeps of each kind of object, and where in a [`ClusterEntry`].

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Service, ServiceAccount};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::api::{DynamicObject, PartialObjectMeta};
use muster_api::protocol::names::{CLUSTER_LABEL, Names};
use muster_api::protocol::orders::replacement::REPLACE;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::ClusterEntry;
use super::packed::{Packed, trim};
use super::priority::Standing;
use crate::cluster::build::fingerprint::Dependent;
use crate::cluster::observe::{PodView, PvcView};
use crate::k8s::conditions::condition_keys;
use crate::k8s::managed_fields;
use crate::pki::CertificateState;

/// A kind of object that is watched and cached.
pub(crate) trait CachedKind: ResourceExt + Sized {
    /// Stores the named object, or removes it if `object` is `None`. Returns whether the cluster needs a
    /// reconciliation.
    fn put(entry: &mut ClusterEntry, names: &Names, name: &str, object: Option<Self>) -> bool;

    /// The names of the entry's objects of this kind.
    fn listed(entry: &ClusterEntry, names: &Names) -> Vec<String>;

    /// The name of the cluster that the object belongs to.
    fn cluster(&self) -> Option<&str> {
        self.labels().get(CLUSTER_LABEL).map(String::as_str)
    }
}

fn replace<T: PartialEq>(place: &mut T, value: T) -> bool {
    let new = *place != value;
    *place = value;
    new
}

/// Packs an object without its unused metadata.
fn pack<K: ResourceExt + Serialize + DeserializeOwned>(mut object: K) -> Option<Packed<K>> {
    trim(object.meta_mut());
    Packed::new(&object)
}

/// Inserts a view into a list sorted by `key`, replacing one with the same key. Returns whether the list changed.
fn insert<T: PartialEq, Key: Ord>(list: &mut Vec<T>, view: T, key: impl Fn(&T) -> Key) -> bool {
    match list.binary_search_by_key(&key(&view), key) {
        Ok(index) => replace(&mut list[index], view),
        Err(index) => {
            list.insert(index, view);
            list.shrink_to_fit();
            true
        }
    }
}

/// Whether an EtcdCluster's spec has changed since the operator last acted on it.
pub(crate) fn has_new_spec(cluster: &DynamicObject) -> bool {
    cluster.metadata.generation != cluster.data["status"]["observedGeneration"].as_i64()
}

impl CachedKind for DynamicObject {
    fn put(entry: &mut ClusterEntry, _: &Names, _: &str, object: Option<Self>) -> bool {
        let object = object.map(|mut object| {
            // Keep `managedFields` only while the operator manages a field of the spec, which it has to give up.
            let owners = object.metadata.managed_fields.take();
            trim(&mut object.metadata);
            object.metadata.managed_fields = owners.filter(|owners| managed_fields::given_up(owners).is_some());
            object
        });
        if object.is_none() {
            entry.left.clear();
        }
        let status = object.as_ref().map(|object| &object.data["status"]);
        entry.changed = object.as_ref().is_some_and(has_new_spec);
        entry.conditions = status.map(condition_keys).unwrap_or_default();
        let taken = status.and_then(|status| status["lastBackup"]["takenAt"].as_str());
        let taken = taken.and_then(|time| time.parse::<Timestamp>().ok());
        entry.backed_up = taken.map(Timestamp::as_second);
        let standing = object.as_ref().map(Standing::of).unwrap_or_default();
        let is_same_refusal = standing.is_refused() && standing == entry.standing;
        entry.standing = standing;
        replace(&mut entry.cluster, object.as_ref().and_then(Packed::new)) && !is_same_refusal
    }

    fn listed(entry: &ClusterEntry, names: &Names) -> Vec<String> {
        entry.cluster.iter().map(|_| names.cluster().to_owned()).collect()
    }

    fn cluster(&self) -> Option<&str> {
        self.metadata.name.as_deref()
    }
}

impl CachedKind for StatefulSet {
    fn put(entry: &mut ClusterEntry, names: &Names, name: &str, object: Option<Self>) -> bool {
        if name != names.stateful_set() {
            return false;
        }
        let noted = object.as_ref().and_then(CertificateState::on);
        let noted = noted.filter(|noted| !noted.awaits_certificates());
        entry.ca_rotation = noted.as_ref().and_then(|noted| Some(noted.rotation?.at?.as_second()));
        entry.trust = noted.as_ref().map(|noted| noted.trust.clone());
        entry.issuers = noted.iter().flat_map(|noted| noted.issuers.clone()).collect();
        entry.certificate_expiry = noted.map(|noted| noted.end.at.as_second());
        entry.ordered = object
            .as_ref()
            .is_some_and(|set| set.annotations().contains_key(REPLACE));
        replace(&mut entry.set, object.and_then(pack))
    }

    fn listed(entry: &ClusterEntry, names: &Names) -> Vec<String> {
        entry.set.iter().map(|_| names.stateful_set().to_owned()).collect()
    }
}

impl CachedKind for ConfigMap {
    fn put(entry: &mut ClusterEntry, names: &Names, name: &str, object: Option<Self>) -> bool {
        let packed = object.and_then(pack);
        name == names.birth_record() && replace(&mut entry.record, packed)
    }

    fn listed(entry: &ClusterEntry, names: &Names) -> Vec<String> {
        entry.record.iter().map(|_| names.birth_record()).collect()
    }
}

impl CachedKind for Pod {
    fn put(entry: &mut ClusterEntry, names: &Names, name: &str, object: Option<Self>) -> bool {
        let Some(view) = object.and_then(|pod| PodView::of(names, &pod)) else {
            let Some(index) = entry.pods.iter().position(|pod| pod.name == name) else {
                return false;
            };
            let gone = entry.pods.remove(index);
            let node = gone.node.filter(|_| entry.cluster.is_some());
            entry.left.extend(node.map(|node| (gone.seat, node)));
            return true;
        };
        if view.node.is_some() {
            entry.left.retain(|(seat, _)| *seat != view.seat);
        }
        // Any event of an unready pod counts: its obstacle is in its status, which is not cached.
        let waits = !view.ready;
        insert(&mut entry.pods, view, |pod| pod.seat) || waits
    }

    fn listed(entry: &ClusterEntry, _: &Names) -> Vec<String> {
        entry.pods.iter().map(|pod| pod.name.clone()).collect()
    }
}

impl CachedKind for PartialObjectMeta<PersistentVolumeClaim> {
    fn put(entry: &mut ClusterEntry, names: &Names, name: &str, object: Option<Self>) -> bool {
        let view = object.and_then(|mut object| {
            trim(&mut object.metadata);
            PvcView::of(names, &object.metadata)
        });
        let Some(view) = view else {
            let before = entry.pvcs.len();
            entry.pvcs.retain(|pvc| pvc.name != name);
            return entry.pvcs.len() != before;
        };
        insert(&mut entry.pvcs, view, |pvc| pvc.seat)
    }

    fn listed(entry: &ClusterEntry, _: &Names) -> Vec<String> {
        entry.pvcs.iter().map(|pvc| pvc.name.clone()).collect()
    }
}

/// A kind of dependent, of which only the version is cached.
trait DependentKind {
    /// The dependents of this kind, with their names.
    fn places(names: &Names) -> Vec<(Dependent, String)>;
}

impl DependentKind for ServiceAccount {
    fn places(names: &Names) -> Vec<(Dependent, String)> {
        vec![(Dependent::Account, names.agent_account())]
    }
}

impl DependentKind for Role {
    fn places(names: &Names) -> Vec<(Dependent, String)> {
        vec![(Dependent::Role, names.agent_account())]
    }
}

impl DependentKind for RoleBinding {
    fn places(names: &Names) -> Vec<(Dependent, String)> {
        vec![(Dependent::Binding, names.agent_account())]
    }
}

impl DependentKind for Service {
    fn places(names: &Names) -> Vec<(Dependent, String)> {
        vec![
            (Dependent::Peers, names.peer_service()),
            (Dependent::HeadlessPeers, names.clone().headless().peer_service()),
            (Dependent::Clients, names.client_service().to_owned()),
        ]
    }
}

impl DependentKind for PodDisruptionBudget {
    fn places(names: &Names) -> Vec<(Dependent, String)> {
        vec![(Dependent::Budget, names.disruption_budget().to_owned())]
    }
}

impl DependentKind for NetworkPolicy {
    fn places(names: &Names) -> Vec<(Dependent, String)> {
        vec![(Dependent::Policy, names.network_policy())]
    }
}

impl<K: DependentKind> CachedKind for PartialObjectMeta<K>
where
    Self: ResourceExt,
{
    fn put(entry: &mut ClusterEntry, names: &Names, name: &str, object: Option<Self>) -> bool {
        let place = K::places(names).into_iter().find(|(_, expected)| expected == name);
        let metadata = object.as_ref().map(|object| &object.metadata);
        if matches!(place, Some((Dependent::Account, _))) {
            entry.account_created = metadata.and_then(|it| Some(it.creation_timestamp.as_ref()?.0));
        }
        place.is_some_and(|(which, _)| entry.dependents.note(which, metadata))
    }

    fn listed(entry: &ClusterEntry, names: &Names) -> Vec<String> {
        let there = K::places(names)
            .into_iter()
            .filter(|(which, _)| entry.dependents.has(*which));
        there.map(|(_, name)| name).collect()
    }
}
