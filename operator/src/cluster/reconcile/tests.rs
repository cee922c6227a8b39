//! Tests of the writes of a whole reconciliation, against a mock API server that starts with only an EtcdCluster.

mod operations;
mod statuses;
mod token_key;

use hyper::{Method, Request, Response, StatusCode};
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};

use super::*;
use crate::cluster::cache::brake::Brake;
use crate::k8s::events::EventRecorder;
use crate::k8s::tests::store;
use crate::runtime::context::Context;

const CLUSTER: &str = "/apis/etcd.etcd.io/v1alpha1/namespaces/ns/etcdclusters/db";

/// An EtcdCluster as it is stored.
fn stored(spec: &Value) -> Value {
    json!({
        "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster",
        "metadata": { "name": "db", "namespace": "ns", "uid": "u", "resourceVersion": "1", "generation": 1 },
        "spec": spec,
    })
}

/// The response to a GET request.
fn found(path: &str, spec: &Value, pvcs: &Value) -> Option<Value> {
    match path {
        CLUSTER => Some(stored(spec)),
        _ if path.ends_with("/pods") => Some(json!({ "metadata": {}, "items": [] })),
        _ if path.ends_with("/persistentvolumeclaims") => Some(json!({ "metadata": {}, "items": pvcs })),
        _ => None,
    }
}

/// A write: the method, the path and the body.
type Write = (Method, String, Value);

/// Reconciles once and returns all writes except Events. Writes succeed but are not stored.
async fn writes(spec: Value) -> Vec<Write> {
    let (done, written) = reconciled(spec, json!([])).await;
    done.unwrap();
    written
}

/// The state of a controller that no longer waits for the initial lists.
pub(crate) fn context(client: Client) -> ControllerState {
    let context = Context {
        etcd_repository: muster_api::values::version::DEFAULT_REPOSITORY.into(),
        events: EventRecorder::new(client.clone(), "me"),
        client,
        agent_image: "agent:1".into(),
        backup_image: String::new(),
        users: Default::default(),
        domain: None,
        vitals: Default::default(),
        secret_polls: Default::default(),
    };
    let state = ControllerState::new(context.into(), Brake::new(2).into());
    state.cache.mark_begun();
    state
}

/// Reconciles once, with these PVCs. The API server refuses to change them.
async fn reconciled(spec: Value, pvcs: Value) -> (Result<(), ReconcileError>, Vec<Write>) {
    let refusal = Refusal {
        path: "/persistentvolumeclaims/",
        code: 403,
        message: "not here",
        earlier_failures: 0,
    };
    reconciled_despite(spec, pvcs, &refusal).await
}

/// The API server's response to all writes whose path contains `path`.
struct Refusal {
    path: &'static str,
    code: u16,
    message: &'static str,
    earlier_failures: u8,
}

async fn reconciled_despite(spec: Value, pvcs: Value, refusal: &Refusal) -> (Result<(), ReconcileError>, Vec<Write>) {
    let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
    let context = context(Client::new(service, "ns"));
    let key: ClusterKey = serde_json::from_value(stored(&spec)).unwrap();
    for _ in 0..refusal.earlier_failures {
        let failed = Next::failed(ReconcileError::Deadline(DEADLINE));
        context.retries.record(&key, &failed, false, &store(&[]));
    }
    let mut written = Vec::new();
    let answering = async {
        while let Some((request, send)) = server.next_request().await {
            let (method, path) = (request.method().clone(), request.uri().path().to_owned());
            let body = request.into_body().collect_bytes().await.unwrap();
            let body: Value = serde_json::from_slice(&body).unwrap_or_default();
            let answer = match method {
                Method::GET => found(&path, &spec, &pvcs),
                _ if path.contains(refusal.path) => None,
                _ if path == format!("{CLUSTER}/status") => Some(stored(&spec)),
                _ => Some(body.clone()),
            };
            if method != Method::GET && !path.ends_with("/events") {
                written.push((method.clone(), path, body));
            }
            let (code, reason) = match (&answer, &method) {
                (Some(_), _) => (StatusCode::OK, ""),
                (None, &Method::GET) => (StatusCode::NOT_FOUND, "NotFound"),
                (None, _) => (StatusCode::from_u16(refusal.code).unwrap(), ""),
            };
            let failure = json!({
                "kind": "Status", "status": "Failure", "message": refusal.message, "reason": reason, "code": code.as_u16(),
            });
            let body = Body::from(answer.unwrap_or(failure).to_string().into_bytes());
            send.send_response(Response::builder().status(code).body(body).unwrap());
        }
    };
    let done = tokio::select! {
        () = answering => panic!("the client is gone before the end"),
        done = reconcile(&key, &context) => done,
    };
    (done.error.map_or(Ok(()), Err), written)
}

#[tokio::test(start_paused = true)]
async fn a_reconciliation_that_gets_no_answer_comes_to_an_end() {
    let (service, _server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
    let key: ClusterKey = serde_json::from_value(stored(&json!({ "size": 3 }))).unwrap();
    let done = reconcile(&key, &context(Client::new(service, "ns"))).await;
    assert!(
        matches!(done.error, Some(ReconcileError::Deadline(DEADLINE))),
        "{done:?}"
    );
}

#[tokio::test]
async fn a_paused_cluster_gets_no_write_but_its_status() {
    let paused = writes(json!({ "size": 3, "paused": true })).await;
    let [(_, path, status)] = paused.as_slice() else {
        panic!("{paused:?}");
    };
    assert_eq!(path, &format!("{CLUSTER}/status"));
    assert_eq!(status["status"]["phase"], "Paused");
    let made = writes(json!({ "size": 3 })).await;
    assert!(
        made.iter().any(|(_, path, _)| path.ends_with("/statefulsets/db")),
        "{made:?}"
    );
}

/// The last status written for a cluster whose PVC cannot be released.
async fn status_of_unreleased(spec: Value) -> Value {
    let pvcs = json!([{ "metadata": {
        "name": "data-db-0", "uid": "c", "resourceVersion": "1", "labels": { "etcd.etcd.io/cluster": "db" },
        "ownerReferences": [{ "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "name": "db", "uid": "u" }],
    } }]);
    let (done, mut written) = reconciled(spec, pvcs).await;
    let error = done.unwrap_err().to_string();
    assert!(error.contains("metadata of PVC data-db-0"), "{error}");
    let (_, path, body) = written.pop().unwrap();
    assert_eq!(path, format!("{CLUSTER}/status"));
    body["status"].clone()
}

#[tokio::test]
async fn a_claim_that_cannot_be_given_up_hides_no_other_cause() {
    let wrong = status_of_unreleased(json!({ "size": 3, "version": "1" })).await;
    assert_eq!(wrong["reason"], "InvalidSpec");
    let stalled = wrong["conditions"].as_array().unwrap().last().unwrap();
    let message = stalled["message"].as_str().unwrap();
    assert!(message.contains("metadata of PVC data-db-0: not here"), "{message}");
    let paused = status_of_unreleased(json!({ "size": 3, "paused": true })).await;
    assert_eq!(paused["reason"], "RefusedByKubernetes");
    // Users wait for `observedGeneration` before they delete the EtcdCluster.
    for status in [wrong, paused] {
        assert_eq!(status["observedGeneration"], Value::Null);
        assert_eq!(status["whenDeleted"], "Delete");
    }
}

/// The message of the `Stalled` condition after the API server has responded to the StatefulSet with an error.
async fn stalled_by(code: u16, message: &'static str, earlier_failures: u8) -> Option<String> {
    let refusal = Refusal {
        path: "/statefulsets/",
        code,
        message,
        earlier_failures,
    };
    let (done, written) = reconciled_despite(json!({ "size": 3 }), json!([]), &refusal).await;
    done.unwrap_err();
    let (_, _, body) = written.iter().find(|(_, path, _)| path.ends_with("/status"))?;
    let mut conditions = body["status"]["conditions"].as_array()?.iter();
    let stalled = conditions.find(|condition| condition["type"] == "Stalled")?;
    assert_eq!(stalled["reason"], "RefusedByKubernetes");
    stalled["message"].as_str().map(str::to_owned)
}

#[tokio::test]
async fn a_rejected_object_stalls_the_cluster_whatever_the_status_code() {
    for (code, message) in [
        (422, "StatefulSet.apps \"db\" is invalid"),
        (413, "Request entity too large: limit is 3145728"),
        (418, "admission webhook \"labels.example\" denied the request: no team"),
        (
            500,
            "failed to convert new object (ns/db) to proper version: quantities",
        ),
        (500, "failed to create typed patch object (ns/db): duplicate entries"),
        (500, "etcdserver: request is too large"),
    ] {
        let stalled = stalled_by(code, message, 0).await;
        assert!(stalled.is_some_and(|said| said.contains(message)), "{message}");
    }
}

#[tokio::test]
async fn another_failed_write_stalls_the_cluster_only_if_it_persists() {
    let message = "Internal error occurred: failed calling webhook \"labels.example\"";
    assert_eq!(stalled_by(500, message, 7).await, None);
    assert!(stalled_by(500, message, 8).await.unwrap().contains(message));
}

#[tokio::test]
async fn a_refused_change_of_owners_names_the_missing_role() {
    let message = "cannot set an ownerRef on a resource you can't delete: , <nil>";
    let stalled = stalled_by(403, message, 0).await.unwrap();
    assert!(stalled.contains("ClusterRole muster-operator-owners"), "{stalled}");
}

#[tokio::test]
async fn a_cluster_that_waits_for_its_turn_takes_little_memory() {
    let (service, _server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
    let key: ClusterKey = serde_json::from_value(stored(&json!({ "size": 3 }))).unwrap();
    let context = context(Client::new(service, "ns"));
    // After a restart of the operator, every cluster has such a future waiting.
    let bytes = size_of_val(&reconcile(&key, &context));
    assert!(bytes < 1024, "{bytes}");
}
