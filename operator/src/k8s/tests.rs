//! An API server in memory, on which tests run whole reconciliations, and the golden files of the resulting statuses.
//!
//! `tests/deploy/gitops` runs the health checks of Argo CD and Flux on those files.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, LazyLock, Mutex, MutexGuard};

use hyper::{Method, Request, Response, Uri};
use k8s_openapi::jiff::Timestamp;
use kube::client::Body;
use kube::runtime::reflector::{self, Store};
use kube::runtime::watcher::Event;
use kube::{Client, Resource};
use serde_json::{Value, json};

use crate::tests::deployed;

/// The time at which every object is created, and to which golden files set all times.
pub(crate) const TIME: &str = "2025-01-01T00:00:00Z";

static CRDS: LazyLock<Vec<Value>> = LazyLock::new(|| {
    let definitions: Vec<Value> = deployed("crd.yaml", "CustomResourceDefinition");
    definitions
        .into_iter()
        .map(|mut definition| definition["spec"].take())
        .collect()
});

/// The objects of one namespace, by `RESOURCE/NAME`. Nothing is validated, and no controller runs.
#[derive(Default)]
pub(crate) struct Objects {
    stored: BTreeMap<String, Value>,
    /// The last server-side apply to each URI, which includes the field manager.
    applied: BTreeMap<String, Value>,
    /// The messages with which writes to some objects are rejected.
    pub(crate) rejected: BTreeMap<&'static str, &'static str>,
    /// The resources for which the client has no RBAC permission.
    pub(crate) forbidden: Vec<&'static str>,
    /// Whether the namespace is being deleted, so that no object can be created.
    pub(crate) terminating: bool,
    /// The number of requests so far.
    pub(crate) requests: usize,
    /// The objects that were deleted or evicted, with the requests' delete options. They stay, as with a finalizer.
    pub(crate) removals: Vec<(String, Value)>,
}

#[derive(Clone, Default)]
pub(crate) struct ApiServer(Arc<Mutex<Objects>>);

impl ApiServer {
    pub(crate) fn objects(&self) -> MutexGuard<'_, Objects> {
        self.0.lock().unwrap()
    }

    pub(crate) fn client(&self) -> Client {
        let (service, mut requests) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
        let server = self.clone();
        tokio::spawn(async move {
            while let Some((request, send)) = requests.next_request().await {
                let (head, body) = request.into_parts();
                let body = serde_json::from_slice(&body.collect_bytes().await.unwrap()).unwrap_or_default();
                let content = head.headers.get("content-type");
                let is_apply = content.is_some_and(|content| content == "application/apply-patch+yaml");
                let (code, answer) = server.objects().answer(&head.method, &head.uri, is_apply, body);
                let body = Body::from(answer.to_string().into_bytes());
                send.send_response(Response::builder().status(code).body(body).unwrap());
            }
        });
        Client::new(service, "ns")
    }
}

impl Objects {
    /// An object, or null.
    pub(crate) fn get(&self, key: &str) -> Value {
        self.stored.get(key).cloned().unwrap_or_default()
    }

    pub(crate) fn delete(&mut self, key: &str) {
        self.stored.remove(key);
    }

    /// Changes an object by a merge patch, or creates it.
    pub(crate) fn patch(&mut self, key: &str, patch: &Value) {
        let before = self.stored.get(key).cloned().unwrap_or_else(|| empty(key));
        let mut object = before.clone();
        merge(&mut object, patch);
        let metadata = &before["metadata"];
        let generation = metadata["generation"].as_i64().unwrap() + i64::from(object["spec"] != before["spec"]);
        let version: i64 = metadata["resourceVersion"].as_str().unwrap().parse().unwrap();
        object["metadata"]["resourceVersion"] = (version + i64::from(object != before)).to_string().into();
        object["metadata"]["generation"] = generation.into();
        self.stored.insert(key.to_owned(), object);
    }

    fn answer(&mut self, method: &Method, uri: &Uri, is_apply: bool, body: Value) -> (u16, Value) {
        self.requests += 1;
        let path = uri.path().split_once("/namespaces/ns/").map_or("", |(_, path)| path);
        let mut parts = path.split('/');
        let resource = parts.next().unwrap_or_default();
        if self.forbidden.contains(&resource) {
            return failure(403, "Forbidden", "forbidden");
        }
        let Some(name) = parts.next().or(body["metadata"]["name"].as_str()) else {
            let prefix = format!("{resource}/");
            let items = self.stored.iter().filter(|(key, _)| key.starts_with(&prefix));
            let items: Vec<_> = items.map(|(_, object)| object).collect();
            return (200, json!({ "metadata": {}, "items": items }));
        };
        let key = format!("{resource}/{name}");
        let exists = self.stored.contains_key(&key);
        if let Some(message) = self.rejected.get(key.as_str()).filter(|_| method != Method::GET) {
            return failure(422, "Invalid", message);
        }
        if self.terminating && !exists && (method == Method::POST || is_apply) {
            return (403, terminating());
        }
        match *method {
            _ if resource == "events" || uri.query().is_some_and(|query| query.contains("dryRun")) => {
                return (200, body);
            }
            _ if parts.next() == Some("eviction") => {
                self.removals.push((key, body["deleteOptions"].clone()));
                return (201, json!({ "kind": "Status", "status": "Success" }));
            }
            Method::POST if exists => return failure(409, "AlreadyExists", "already exists"),
            Method::POST => self.patch(&key, &body),
            _ if is_apply => {
                let before = self.applied.insert(uri.to_string(), body.clone());
                self.patch(&key, &with_removals(body, &before.unwrap_or_default()));
            }
            _ if !exists => return failure(404, "NotFound", "not found"),
            Method::GET => {}
            Method::DELETE => self.removals.push((key.clone(), body)),
            Method::PATCH => self.patch(&key, &body),
            _ => panic!("{method} {uri} is not implemented"),
        }
        (200, self.get(&key))
    }
}

/// The API server's response to the creation of an object in a terminating namespace.
pub(crate) fn terminating() -> Value {
    let message = "unable to create new content in namespace ns because it is being terminated";
    let (_, mut status) = failure(403, "Forbidden", message);
    status["details"] = json!({ "causes": [{ "reason": "NamespaceTerminating", "field": "metadata.namespace" }] });
    status
}

/// The store of a controller that knows these keys.
pub(crate) fn store<K: Resource<DynamicType = ()> + Clone>(keys: &[K]) -> Store<K> {
    let (known, mut writer) = reflector::store();
    for key in keys {
        writer.apply_watcher_event(&Event::Apply(key.clone()));
    }
    known
}

fn failure(code: u16, reason: &str, message: &str) -> (u16, Value) {
    let status = json!({ "kind": "Status", "status": "Failure", "code": code, "reason": reason, "message": message });
    (code, status)
}

/// An object before its first write. One of Muster's kinds has the default status of its CRD.
fn empty(key: &str) -> Value {
    let (resource, name) = key.split_once('/').unwrap();
    let mut object = json!({ "metadata": {
        "name": name, "namespace": "ns", "uid": key, "creationTimestamp": TIME, "generation": 0, "resourceVersion": "0",
    } });
    if let Some(spec) = CRDS.iter().find(|spec| spec["names"]["plural"] == resource) {
        let status = &spec["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]["default"];
        let own = json!({ "apiVersion": "etcd.etcd.io/v1alpha1", "kind": spec["names"]["kind"], "status": status });
        merge(&mut object, &own);
    }
    object
}

/// Applies a JSON merge patch (RFC 7386).
fn merge(target: &mut Value, patch: &Value) {
    let Some(fields) = patch.as_object() else {
        return target.clone_from(patch);
    };
    if !target.is_object() {
        *target = json!({});
    }
    for (name, value) in fields {
        match value {
            Value::Null => drop(target.as_object_mut().unwrap().remove(name)),
            _ => merge(&mut target[name], value),
        }
    }
}

/// The merge patch for a server-side apply: it also removes the fields that only the apply `before` had.
fn with_removals(mut applied: Value, before: &Value) -> Value {
    if let (Some(fields), Some(before)) = (applied.as_object_mut(), before.as_object()) {
        for (name, before) in before.iter().filter(|(name, _)| *name != "resourceVersion") {
            let field = fields.entry(name).or_insert(Value::Null);
            *field = with_removals(field.take(), before);
        }
    }
    applied
}

/// Objects in named states.
#[derive(Default)]
pub(crate) struct Golden(BTreeMap<&'static str, Value>);

impl Golden {
    /// Records an object, without the metadata that health checks do not read, and without the agents' lists.
    pub(crate) fn record(&mut self, state: &'static str, mut object: Value) {
        let metadata = object["metadata"].as_object_mut().unwrap();
        metadata.retain(|field, _| ["name", "generation", "deletionTimestamp"].contains(&field.as_str()));
        if let Some(status) = object.get_mut("status").and_then(Value::as_object_mut) {
            status.retain(|field, _| field != "members" && field != "seats");
        }
        fix_times(&mut object);
        assert_eq!(self.0.insert(state, object), None, "{state} is recorded twice");
    }

    /// Compares the objects with `tests/deploy/gitops/golden/KIND.yaml`, or writes that file if `UPDATE_GOLDEN` is set.
    pub(crate) fn check(&self, kind: &str) {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../tests/deploy/gitops/golden/{kind}.yaml"));
        let objects = serde_saphyr::to_string(&self.0).unwrap();
        let text = format!("# Written by `make golden`: the statuses that the operator gives an {kind}.\n{objects}");
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(&path, &text).unwrap();
        }
        assert!(
            std::fs::read_to_string(&path).unwrap() == text,
            "the statuses differ from tests/deploy/gitops/golden/{kind}.yaml: run `make golden` and read the diff"
        );
    }
}

fn fix_times(value: &mut Value) {
    match value {
        Value::String(text) if text.parse::<Timestamp>().is_ok() => TIME.clone_into(text),
        Value::Array(items) => items.iter_mut().for_each(fix_times),
        Value::Object(fields) => fields.values_mut().for_each(fix_times),
        _ => {}
    }
}
