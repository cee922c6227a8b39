//! Tests with a real API server's responses to evictions.

use hyper::{Request, Response};
use kube::client::Body;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};

use super::*;
use crate::cluster::observe::PodView;
use crate::cluster::plan::rollout::tests::permits;

fn answer_to(status: serde_json::Value) -> Option<Eviction> {
    answer(&serde_json::from_value(status).unwrap())
}

#[test]
fn two_disruption_budgets_are_a_refusal_for_good() {
    let words = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.";
    let status = json!({ "kind": "Status", "status": "Failure", "message": words, "code": 500 });
    assert_eq!(answer_to(status), Some(Eviction::Refused(words.into())));
}

#[test]
fn a_disruption_budget_that_allows_no_disruption_may_allow_it_later() {
    let status = json!({ "status": "Failure", "reason": "TooManyRequests", "code": 429,
        "message": "Cannot evict pod as it would violate the pod's disruption budget.",
        "details": { "causes": [{ "reason": "DisruptionBudget",
            "message": "The disruption budget db needs 2 healthy pods and has 2 currently" }] } });
    let Some(Eviction::NotNow(words)) = answer_to(status) else {
        panic!("it is not told");
    };
    assert!(words.ends_with("budget. The disruption budget db needs 2 healthy pods and has 2 currently"));
}

#[test]
fn a_busy_api_server_and_a_changed_pod_are_no_refusals() {
    for (code, reason) in [(429, "TooManyRequests"), (409, "Conflict"), (404, "NotFound")] {
        let status = json!({ "status": "Failure", "reason": reason, "message": "no", "code": code });
        assert_eq!(answer_to(status), Some(Eviction::Again), "{reason}");
    }
    let broken = json!({ "status": "Failure", "reason": "InternalError", "message": "etcd is away", "code": 500 });
    assert_eq!(answer_to(broken), None);
}

#[test]
fn a_policy_that_denies_evictions_is_a_refusal() {
    let words = "admission webhook \"no.evictions\" denied the request: not on Fridays";
    let status = json!({ "status": "Failure", "reason": "Forbidden", "message": words, "code": 403 });
    assert_eq!(answer_to(status), Some(Eviction::Refused(words.into())));
}

#[tokio::test]
async fn the_uid_is_sent_in_the_field_that_the_api_server_reads() {
    let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
    let client = kube::Client::new(service, "ns");
    let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
    cluster.metadata.namespace = Some("ns".into());
    let pod = PodView {
        name: "db-0".into(),
        uid: "u".into(),
        ..PodView::default()
    };
    let pod = permits(&pod).pod.unwrap();
    let answering = async {
        let (request, send) = server.next_request().await.unwrap();
        assert_eq!(request.uri().path(), "/api/v1/namespaces/ns/pods/db-0/eviction");
        let body = request.into_body().collect_bytes().await.unwrap();
        send.send_response(Response::new(Body::from(b"{}".to_vec())));
        serde_json::from_slice::<Value>(&body).unwrap()
    };
    let target = Target::new(&client, &cluster);
    let (sent, answer) = tokio::join!(answering, target.evict_gracefully(&pod));
    assert_eq!(answer.unwrap(), Eviction::Done);
    assert_eq!(sent["deleteOptions"], json!({ "preconditions": { "uid": "u" } }));
}
