//! The few objects that agents read and write, with their versions.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::rc::Rc;

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::leader_change::LeaderChange;
use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::crd::slow_disk::SlowDiskPolicy;
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::Names;
use muster_api::protocol::orders::replacement::{Order, REPLACE};
use muster_api::protocol::rollback::record as rollback;
use muster_api::protocol::transport::PeerListener;
use muster_api::protocol::workload::{
    LEADER_CHANGE, PEER_LISTENER, RETIRE, SHRINK, SICK_MEMBER_POLICY, SLOW_DISK_POLICY,
};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::pod::GRACE;
use super::{CLUSTER, NAMESPACE};

/// The StatefulSet's and the EtcdCluster's UIDs.
const SET_UID: &str = "set-uid";
const CLUSTER_UID: &str = "cluster-uid";

/// A pod, as the API server knows it.
#[derive(Debug, Clone)]
pub(crate) struct PodEntry {
    pub(crate) uid: String,
    pub(crate) address: Ipv4Addr,
    pub(crate) deleted_at: Option<Timestamp>,
    /// True if its readiness probe succeeds.
    pub(crate) ready: Rc<Cell<bool>>,
}

/// The API server's objects.
#[derive(Debug)]
pub(crate) struct Objects {
    names: Names,
    version: Cell<u64>,
    /// Replicas and the operator's target.
    scale: RefCell<(u32, Option<String>)>,
    scale_version: Cell<u64>,
    /// The operator's wish for a switch between plain text and TLS.
    listener: Cell<Option<PeerListener>>,
    /// The operator's order to replace a member.
    order: RefCell<Option<Order>>,
    /// True while the operator announces a rollback.
    rolls_back: Cell<bool>,
    sick_member_policy: Cell<SickMemberPolicy>,
    slow_disk_policy: Cell<SlowDiskPolicy>,
    leader_change: Cell<LeaderChange>,
    birth: RefCell<Option<Value>>,
    status: RefCell<Value>,
    /// The pods by seat.
    pub(crate) pods: RefCell<BTreeMap<u32, PodEntry>>,
    /// Ticks when the StatefulSet changes.
    pub(crate) set_changed: watch::Sender<()>,
}

/// The object after a write, or the status code and reason of its refusal.
pub(crate) type Written = Result<Value, (u16, &'static str)>;

impl Objects {
    /// Objects of a cluster of this size, with this birth record.
    pub(crate) fn new(replicas: u32, birth: &BirthRecord) -> Self {
        let objects = Self {
            names: Names::new(CLUSTER),
            version: Cell::new(1),
            scale: RefCell::new((replicas, None)),
            scale_version: Cell::new(1),
            listener: Cell::new(None),
            order: RefCell::new(None),
            rolls_back: Cell::new(false),
            sick_member_policy: Cell::default(),
            slow_disk_policy: Cell::default(),
            leader_change: Cell::default(),
            birth: RefCell::new(None),
            status: RefCell::new(json!({})),
            pods: RefCell::default(),
            set_changed: watch::Sender::new(()),
        };
        objects.store_birth(json!(birth.to_data()));
        objects
    }

    fn next_version(&self) -> String {
        self.version.set(self.version.get() + 1);
        self.version.get().to_string()
    }

    /// Sets replicas, and the operator's target if it shrinks.
    pub(crate) fn set_scale(&self, replicas: u32, shrink: Option<String>) {
        *self.scale.borrow_mut() = (replicas, shrink);
        self.set_changes();
    }

    /// Asks the agents to have each member reached at `listener`.
    pub(crate) fn have_members_reached_at(&self, listener: PeerListener) {
        self.listener.set(Some(listener));
        self.set_changes();
    }

    /// The listener at which members are to be reached, if the operator has named one.
    pub(crate) fn listener(&self) -> Option<PeerListener> {
        self.listener.get()
    }

    /// Gives the order to replace a member, or ends it.
    pub(crate) fn set_order(&self, order: Option<Order>) {
        self.order.replace(order);
        self.set_changes();
    }

    pub(crate) fn order(&self) -> Option<Order> {
        self.order.borrow().clone()
    }

    /// Announces a rollback on the StatefulSet, or ends that.
    pub(crate) fn announce_rollback(&self, announced: bool) {
        self.rolls_back.set(announced);
        self.set_changes();
    }

    pub(crate) fn set_sick_member_policy(&self, policy: SickMemberPolicy) {
        self.sick_member_policy.set(policy);
        self.set_changes();
    }

    pub(crate) fn set_slow_disk_policy(&self, policy: SlowDiskPolicy) {
        self.slow_disk_policy.set(policy);
        self.set_changes();
    }

    pub(crate) fn set_leader_change(&self, change: LeaderChange) {
        self.leader_change.set(change);
        self.set_changes();
    }

    fn set_changes(&self) {
        self.next_version();
        self.scale_version.set(self.version.get());
        self.set_changed.send_replace(());
    }

    pub(crate) fn replicas(&self) -> u32 {
        self.scale.borrow().0
    }

    pub(crate) fn stateful_set(&self) -> Value {
        let (replicas, shrink) = &*self.scale.borrow();
        let annotations = [
            (SHRINK, shrink.clone()),
            (REPLACE, self.order().map(|order| order.to_string())),
            (rollback::HINT, self.rolls_back.get().then(|| "any".into())),
            (PEER_LISTENER, self.listener().map(|listener| listener.to_string())),
            (LEADER_CHANGE, self.leader_change.get().text().map(str::to_owned)),
            (
                SICK_MEMBER_POLICY,
                self.sick_member_policy.get().text().map(str::to_owned),
            ),
            (SLOW_DISK_POLICY, self.slow_disk_policy.get().text().map(str::to_owned)),
            // Agents have a use for it only if there are members elsewhere, which go when the seats vote.
            (RETIRE, Some("true".into())),
        ];
        let annotations = annotations.into_iter().filter_map(|(key, text)| Some((key, text?)));
        let annotations: BTreeMap<_, _> = annotations.collect();
        json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {
                "name": CLUSTER, "namespace": NAMESPACE, "uid": SET_UID,
                "resourceVersion": self.scale_version.get().to_string(),
                "annotations": annotations,
                "ownerReferences": [{
                    "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster",
                    "name": CLUSTER, "uid": CLUSTER_UID, "controller": true,
                }],
            },
            "spec": {
                "replicas": replicas, "serviceName": self.names.peer_service(),
                "selector": { "matchLabels": self.names.selector() },
                "template": { "metadata": { "labels": self.names.pod_labels() } },
            },
        })
    }

    /// The version of everything, for lists.
    pub(crate) fn list_version(&self) -> String {
        self.version.get().to_string()
    }

    pub(crate) fn pod(&self, name: &str) -> Option<Value> {
        let seat = self.names.seat_of_pod(name)?;
        let pods = self.pods.borrow();
        let pod = pods.get(&seat)?;
        Some(json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {
                "name": name, "namespace": NAMESPACE, "uid": pod.uid,
                "deletionTimestamp": pod.deleted_at.map(|at| format!("{:.0}", at + GRACE)),
                "deletionGracePeriodSeconds": pod.deleted_at.map(|_| GRACE.as_secs()),
                "ownerReferences": [{
                    "apiVersion": "apps/v1", "kind": "StatefulSet",
                    "name": CLUSTER, "uid": SET_UID, "controller": true,
                }],
            },
            "status": { "podIP": pod.address.to_string() },
        }))
    }

    /// The EndpointSlices of the client Service and the peer Service.
    pub(crate) fn endpoint_slices(&self) -> Value {
        let pods = self.pods.borrow();
        let endpoints: Vec<_> = pods
            .iter()
            .map(|(seat, pod)| {
                let name = self.names.pod(*seat);
                json!({
                    "addresses": [pod.address.to_string()], "hostname": name,
                    // The peer Service publishes pods that are not ready.
                    "conditions": { "ready": true, "serving": pod.ready.get(), "terminating": pod.deleted_at.is_some() },
                    "targetRef": { "kind": "Pod", "name": name, "namespace": NAMESPACE, "uid": pod.uid },
                })
            })
            .collect();
        let of_clients = endpoints.iter().cloned().map(|mut endpoint| {
            endpoint["hostname"] = Value::Null;
            let conditions = &mut endpoint["conditions"];
            conditions["ready"] = json!(conditions["serving"] == true && conditions["terminating"] == false);
            endpoint
        });
        let slice = |service: &str, endpoints: Vec<Value>| {
            let labels = json!({ "kubernetes.io/service-name": service });
            json!({
                "metadata": { "name": format!("{service}-1"), "namespace": NAMESPACE, "labels": labels },
                "addressType": "IPv4", "endpoints": endpoints, "ports": [],
            })
        };
        let clients = slice(self.names.client_service(), of_clients.collect());
        json!({
            "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSliceList",
            "metadata": { "resourceVersion": self.list_version() },
            "items": [clients, slice(&self.names.peer_service(), endpoints)],
        })
    }

    /// The birth record's ConfigMap.
    pub(crate) fn birth(&self) -> Option<Value> {
        self.birth.borrow().clone()
    }

    /// The birth record itself.
    pub(crate) fn birth_record(&self) -> Option<BirthRecord> {
        let birth = self.birth.borrow();
        let data = serde_json::from_value(birth.as_ref()?["data"].clone()).ok()?;
        BirthRecord::from_data(&data).ok()
    }

    /// Deletes the birth record.
    pub(crate) fn delete_birth(&self) {
        *self.birth.borrow_mut() = None;
    }

    /// Writes a value into the birth record, as a person or the operator does.
    pub(crate) fn patch_birth(&self, key: &str, value: &str) {
        let data = self.birth.borrow().as_ref().map(|object| object["data"].clone());
        let mut data = data.unwrap_or_else(|| json!({}));
        data[key] = value.into();
        self.store_birth(data);
    }

    /// Stores the birth record's data, and keeps its annotations.
    pub(crate) fn store_birth(&self, data: Value) -> Value {
        let known = self.birth().unwrap_or_default();
        self.store_annotated_birth(data, &known["metadata"]["annotations"])
    }

    fn store_annotated_birth(&self, data: Value, annotations: &Value) -> Value {
        let object = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {
                "name": self.names.birth_record(), "namespace": NAMESPACE, "uid": "birth-uid",
                "resourceVersion": self.next_version(), "annotations": annotations,
            },
            "data": data,
        });
        *self.birth.borrow_mut() = Some(object.clone());
        object
    }

    /// The birth record, unless a write names another version.
    fn birth_before(&self, new: &Value) -> Written {
        let known = self.birth().ok_or((404, "NotFound"))?;
        let read = &new["metadata"]["resourceVersion"];
        if read.is_string() && *read != known["metadata"]["resourceVersion"] {
            return Err((409, "Conflict"));
        }
        Ok(known)
    }

    /// Replaces the birth record, if it is still the version that was read.
    pub(crate) fn replace_birth(&self, new: &Value) -> Written {
        self.birth_before(new)?;
        Ok(self.store_annotated_birth(new["data"].clone(), &new["metadata"]["annotations"]))
    }

    /// Applies a JSON merge patch to the birth record's annotations: null removes a key.
    pub(crate) fn annotate_birth(&self, patch: &Value) -> Written {
        let known = self.birth_before(patch)?;
        let changes = patch["metadata"]["annotations"].as_object().ok_or((422, "Invalid"))?;
        let before = known["metadata"]["annotations"]
            .as_object()
            .cloned()
            .unwrap_or_default();
        let mut annotations = before.clone();
        annotations.extend(changes.clone());
        annotations.retain(|_, value| !value.is_null());
        if annotations == before {
            return Ok(known);
        }
        Ok(self.store_annotated_birth(known["data"].clone(), &annotations.into()))
    }

    /// Applies the birth record: the keys in it, whether it is there or not.
    pub(crate) fn apply_birth(&self, new: &Value) -> Written {
        let mut data = self.birth().map_or_else(|| json!({}), |known| known["data"].clone());
        for (key, value) in new["data"].as_object().into_iter().flatten() {
            data[key] = value.clone();
        }
        Ok(self.store_birth(data))
    }

    pub(crate) fn etcd_cluster(&self) -> Value {
        json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster",
            "metadata": {
                "name": CLUSTER, "namespace": NAMESPACE, "uid": CLUSTER_UID, "resourceVersion": self.list_version(),
            },
            "spec": { "size": self.replicas() },
            "status": *self.status.borrow(),
        })
    }

    /// Applies a part of the EtcdCluster's status: seats by name, everything else as it comes.
    pub(crate) fn apply_status(&self, patch: &Value) -> Written {
        let mut status = self.status.borrow_mut();
        for (key, value) in patch["status"].as_object().into_iter().flatten() {
            let seats = value.as_array().filter(|_| key == "seats");
            let Some(seats) = seats else {
                status[key] = value.clone();
                continue;
            };
            let mut known = status[key].as_array().cloned().unwrap_or_default();
            for seat in seats {
                known.retain(|one| one["name"] != seat["name"]);
                known.push(seat.clone());
            }
            status[key] = known.into();
        }
        drop(status);
        self.next_version();
        Ok(self.etcd_cluster())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_two_writes_on_one_version_the_second_fails() {
        let objects = Objects::new(3, &BirthRecord::unclaimed("", true));
        let read = objects.birth().unwrap();
        assert!(objects.replace_birth(&read).is_ok());
        assert_eq!(objects.replace_birth(&read), Err((409, "Conflict")));
    }

    #[test]
    fn a_merge_patch_changes_only_the_annotations_that_it_names() {
        let objects = Objects::new(3, &BirthRecord::unclaimed("", true));
        let read = objects.birth().unwrap();
        let annotate = |changes: Value| objects.annotate_birth(&json!({ "metadata": { "annotations": changes } }));
        annotate(json!({ "a": "1", "b": "2" })).unwrap();
        assert_eq!(objects.replace_birth(&read), Err((409, "Conflict")));
        objects.apply_birth(&read).unwrap();
        let patched = annotate(json!({ "a": null, "c": "3" })).unwrap();
        assert_eq!(patched["metadata"]["annotations"], json!({ "b": "2", "c": "3" }));
        assert_eq!(patched["data"], read["data"]);
        objects.delete_birth();
        assert_eq!(annotate(json!({ "a": "1" })), Err((404, "NotFound")));
    }

    #[test]
    fn each_agent_has_its_own_entry_in_the_status() {
        let objects = Objects::new(3, &BirthRecord::unclaimed("", true));
        for (name, phase) in [("c-0", "Waiting"), ("c-1", "Waiting"), ("c-0", "Voter")] {
            let patch = json!({ "status": { "seats": [{ "name": name, "phase": phase }] } });
            objects.apply_status(&patch).unwrap();
        }
        let seats = objects.etcd_cluster()["status"]["seats"].clone();
        assert_eq!(seats.as_array().unwrap().len(), 2);
        assert!(
            seats
                .as_array()
                .unwrap()
                .contains(&json!({ "name": "c-0", "phase": "Voter" }))
        );
    }
}
