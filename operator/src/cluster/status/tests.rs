//! Tests of the status after an incomplete reconciliation, and of the fields that other writers own.

use std::collections::BTreeMap;

use k8s_openapi::jiff::Timestamp;
use kube::CustomResourceExt;
use muster_api::crd::cluster::EtcdClusterSpec;
use muster_api::crd::tls::{Tls, TlsMode};
use serde_json::json;

use super::*;
use crate::cluster::desired::tests::desired;
use crate::cluster::observe::PodView;

fn at(second: i64) -> Time {
    Time(Timestamp::from_second(second).unwrap())
}

fn observed() -> ObservedCluster {
    let pod = |seat: u32| PodView {
        name: format!("db-{seat}"),
        seat,
        uid: "u".into(),
        ready: true,
        terminating: false,
        revision: None,
        ..PodView::default()
    };
    let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
    cluster.metadata.generation = Some(4);
    let set = serde_json::from_value(
        json!({ "metadata": { "name": "db" }, "spec": { "replicas": 3, "selector": {}, "template": {} } }),
    );
    ObservedCluster {
        cluster,
        set: Some(set.unwrap()),
        record: None,
        pods: (0..3).map(pod).collect(),
        pvcs: Vec::new(),
        revision: None,
        obstacles: BTreeMap::new(),
        legacy_selector: false,
    }
}

fn invalid() -> ReconcileOutcome<'static> {
    ReconcileOutcome::Stalled(Blocker {
        phase: Phase::Invalid,
        reason: Reason::InvalidSpec,
        message: "size 12 is out of range".into(),
    })
}

#[test]
fn a_spec_that_was_not_applied_keeps_the_endpoints() {
    let mut observed = observed();
    let endpoints = Some(muster_api::crd::endpoints::Endpoints::default());
    observed.cluster.status.get_or_insert_default().endpoints = endpoints.clone();
    let status = render(&observed, &invalid(), &at(0));
    assert_eq!(status.endpoints, endpoints);
    observed.cluster.status = Some(EtcdClusterStatus {
        endpoints: None,
        ..status.clone()
    });
    assert!(!is_current(&observed.cluster, &status));
}

#[test]
fn ready_pods_never_outnumber_pods() {
    let mut observed = observed();
    observed.pods[2].terminating = true;
    let status = render(&observed, &invalid(), &at(0));
    assert_eq!((status.replicas, status.ready_replicas), (Some(3), Some(2)));
}

#[test]
fn pods_above_the_replicas_are_not_ready_any_more() {
    let mut observed = observed();
    observed.set.as_mut().unwrap().spec.as_mut().unwrap().replicas = Some(1);
    let status = render(&observed, &invalid(), &at(0));
    assert_eq!((status.replicas, status.ready_replicas), (Some(3), Some(1)));
}

#[test]
fn a_stalled_reconciliation_says_why_and_for_which_generation() {
    let status = render(&observed(), &invalid(), &at(0));
    let stalled = status
        .conditions
        .iter()
        .find(|condition| condition.type_ == STALLED)
        .unwrap();
    assert_eq!(
        (stalled.status.as_str(), stalled.reason.as_str()),
        ("True", "InvalidSpec")
    );
    assert_eq!(stalled.observed_generation, Some(4));
    assert_eq!(stalled.message, "Size 12 is out of range.");
}

#[test]
fn waiting_for_something_to_go_is_progress_and_not_a_failure() {
    let blocker = Blocker {
        phase: Phase::Waiting,
        reason: Reason::WaitingForDeletion,
        message: "it goes.".into(),
    };
    let status = render(&observed(), &ReconcileOutcome::Waiting(blocker), &at(0));
    let told = |kind: &str| status.conditions.iter().find(|condition| condition.type_ == kind);
    assert_eq!(told(RECONCILING).unwrap().status, "True");
    assert_eq!(told(RECONCILING).unwrap().message, "It goes.");
    assert_eq!(told(STALLED), None);
}

#[test]
fn a_condition_keeps_the_time_of_its_last_transition() {
    let mut observed = observed();
    observed.cluster.status = Some(render(&observed, &invalid(), &at(1)));
    let again = render(&observed, &invalid(), &at(2));
    assert!(is_current(&observed.cluster, &again));
    assert!(
        again
            .conditions
            .iter()
            .all(|condition| condition.last_transition_time == at(1))
    );
}

#[test]
fn a_status_that_says_something_else_is_written() {
    let mut observed = observed();
    assert!(!is_current(&observed.cluster, &render(&observed, &invalid(), &at(1))));
    observed.cluster.status = Some(render(&observed, &invalid(), &at(1)));
    observed.pods.pop();
    assert!(!is_current(&observed.cluster, &render(&observed, &invalid(), &at(1))));
}

#[test]
fn the_wanted_version_is_told_while_another_one_runs() {
    let mut observed = observed();
    let versions = |observed: &ObservedCluster| {
        let status = render(observed, &invalid(), &at(0));
        (status.version, status.target_version)
    };
    let seat = json!({ "name": "db-0", "phase": "Voter", "version": "3.5.21" });
    observed.cluster.status = Some(EtcdClusterStatus {
        target_version: Some("3.5.35".into()),
        seats: vec![serde_json::from_value(seat).unwrap()],
        ..EtcdClusterStatus::default()
    });
    assert_eq!(versions(&observed), (Some("3.5.21".into()), Some("3.5.35".into())));
    observed.cluster.status.as_mut().unwrap().seats[0].version = Some("3.5.35".into());
    assert_eq!(versions(&observed), (Some("3.5.35".into()), None));
}

#[test]
fn every_outcome_says_that_the_operator_is_paused() {
    let mut observed = observed();
    observed.cluster.spec.paused = true;
    let status = render(&observed, &invalid(), &at(0));
    let paused = status.conditions.iter().find(|one| one.type_ == PAUSED).unwrap();
    assert_eq!((paused.status.as_str(), paused.reason.as_str()), ("True", "Paused"));
}

#[test]
fn the_operator_leaves_the_agents_fields_alone() {
    let fields = serde_json::to_value(render(&observed(), &invalid(), &at(0))).unwrap();
    for field in ["clusterID", "leader", "members", "seats"] {
        assert!(fields.get(field).is_none(), "{field}");
    }
}

#[test]
fn the_definition_lists_every_phase() {
    let crd = serde_json::to_value(EtcdCluster::crd()).unwrap();
    let schema = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
    let text = schema["properties"]["status"]["properties"]["phase"]["description"]
        .as_str()
        .unwrap();
    let listed: Vec<&str> = text.split(|letter: char| !letter.is_ascii_alphabetic()).collect();
    for phase in Phase::ALL {
        assert!(listed.contains(&phase.name()), "{}", phase.name());
    }
}

#[test]
fn plain_text_is_told_unless_somebody_asked_for_it() {
    let told = |cluster: &EtcdCluster, tls: Option<Tls>| {
        let spec = EtcdClusterSpec {
            tls,
            ..cluster.spec.clone()
        };
        plain_text(cluster, &desired("db", &spec).unwrap()).is_some()
    };
    let mut cluster = observed().cluster;
    assert!(told(&cluster, None));
    // The operator's default for a spec without `tls`.
    assert!(!told(&cluster, Some(Tls::default())));
    let off = Tls {
        mode: TlsMode::Disabled,
        ..Tls::default()
    };
    cluster.spec.tls = Some(off.clone());
    assert!(!told(&cluster, Some(off)));
}

#[test]
fn certificates_that_nobody_has_renewed_are_told_before_they_end() {
    let spec = EtcdClusterSpec {
        tls: Some(Tls::default()),
        ..EtcdClusterSpec::of_size(3)
    };
    let mut cluster = desired("db", &spec).unwrap();
    assert_eq!(expiring(&cluster, at(9).0), None);
    let noted = "request trust 1970-01-01T00:00:02Z 1970-01-01T00:00:05Z 1970-01-01T00:00:06Z";
    cluster.certificates = Some(noted.parse().unwrap());
    assert_eq!(expiring(&cluster, at(4).0), None);
    let told = expiring(&cluster, at(5).0).unwrap();
    assert!(told.message.contains("expire at 1970-01-01T00:00:06Z") && told.message.contains("overdue"));
    cluster.spec.tls = None;
    assert!(expiring(&cluster, at(5).0).unwrap().message.contains("plain text"));
    cluster.spec.paused = true;
    assert!(expiring(&cluster, at(5).0).unwrap().message.contains("paused"));
}
