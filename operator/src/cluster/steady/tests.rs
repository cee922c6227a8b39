//! Tests of which changes end the steady state of a fully reconciled cluster.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::ResourceExt;
use kube::api::DynamicObject;
use muster_api::crd::cluster::{AgentSettings, AgentUpdate, EtcdCluster, EtcdClusterSpec};
use muster_api::crd::tls::{Tls, TlsMode};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::Names;
use muster_api::protocol::transport::PeerListener;
use muster_api::protocol::workload::{AGENT_IMAGE, ANNOTATIONS, DEPENDENTS, POD_TEMPLATE, VERSION};
use muster_api::values::id::HexId;
use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::cluster::build::fingerprint::Dependent;
use crate::cluster::build::{birth_record, dependents};
use crate::cluster::desired::tests::{defaults, of_new, of_observed};
use crate::cluster::observe::pvcs::LastPod;
use crate::cluster::observe::{PodView, PvcView};
use crate::k8s::template_digest;
use crate::pki::CertificateState;

const ID: HexId = HexId(7);

fn version(resource_version: &str) -> ObjectMeta {
    ObjectMeta {
        uid: Some("u".into()),
        resource_version: Some(resource_version.into()),
        ..ObjectMeta::default()
    }
}

fn versions() -> DependentVersions {
    let mut versions = DependentVersions::default();
    for which in Dependent::ALL {
        versions.note(which, Some(&version("1")));
    }
    versions
}

/// A cluster with one ready member and only the agents' status, before the operator has seen it.
fn published() -> EtcdCluster {
    let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
    cluster.spec.tls = Some(Tls {
        mode: TlsMode::Disabled,
        ..Tls::default()
    });
    cluster.metadata.uid = Some("cluster".into());
    cluster.metadata.namespace = Some("ns".into());
    cluster.metadata.generation = Some(1);
    let url = Names::new("db").peer_url(PeerListener::Plain, 0, "ns", "cluster.local");
    let status = json!({
        "clusterID": ID, "leader": "db-0",
        "members": [{ "id": ID, "name": "db-0", "peerURL": url, "role": "Voter", "started": true }],
        "seats": [{ "name": "db-0", "phase": "Voter", "memberID": ID, "quorum": "Ok", "voters": 1, "agentVersion": env!("CARGO_PKG_VERSION") }],
    });
    cluster.status = Some(serde_json::from_value(status).unwrap());
    cluster
}

/// The StatefulSet and the birth record that the operator creates, with what Kubernetes adds to them.
fn objects(cluster: &EtcdCluster) -> (StatefulSet, ConfigMap) {
    let valid = of_new(cluster).unwrap();
    let observed = ObservedCluster {
        cluster: cluster.clone(),
        set: None,
        record: None,
        pods: Vec::new(),
        pvcs: Vec::new(),
        revision: None,
        obstacles: BTreeMap::new(),
        legacy_selector: false,
    };
    let plan = plan(&observed, &observed.published(), &valid, Timestamp::now()).unwrap();
    let prepared = prepare(&valid, &observed, &plan, None);
    let crate::cluster::build::prepared::SetWrite::Apply(mut set) = prepared.set else {
        panic!("the StatefulSet is not made");
    };
    let fingerprint = versions().fingerprint(&dependents(&valid)).unwrap();
    set.annotations_mut().insert(DEPENDENTS.into(), fingerprint);
    let note = template_digest::to_record(&set).unwrap();
    set.annotations_mut().insert(POD_TEMPLATE.into(), note);
    set.metadata.uid = Some("set".into());
    set.metadata.creation_timestamp = Some(Time(Timestamp::UNIX_EPOCH));
    set.metadata.generation = Some(1);
    let status = json!({ "replicas": 1, "observedGeneration": 1, "updateRevision": "r1" });
    set.status = Some(serde_json::from_value(status).unwrap());
    let record = BirthRecord {
        version: Some(set.annotations()[VERSION].clone()),
        ..BirthRecord::formed("cluster", ID)
    };
    let mut record = birth_record::build(&valid, &record);
    let home = (muster_api::protocol::birth::key::HOME.to_owned(), "ns".to_owned());
    record.data.get_or_insert_default().extend([home]);
    (*set, record)
}

/// A fully reconciled cluster. `change` is applied before the reconciliation.
fn settled(change: impl FnOnce(&mut EtcdCluster)) -> CachedCluster {
    let mut cluster = published();
    let (set, record) = objects(&cluster);
    change(&mut cluster);
    let mut seen = CachedCluster {
        cluster: dynamic(&cluster),
        set,
        record,
        pods: vec![PodView {
            name: "db-0".into(),
            uid: "p".into(),
            ready: true,
            revision: Some("r1".into()),
            node: Some("node".into()),
            ..PodView::default()
        }],
        pvcs: vec![PvcView {
            name: "data-db-0".into(),
            uid: "c".into(),
            created: Some(Time(Timestamp::UNIX_EPOCH)),
            labelled: true,
            bound: true,
            used_by: Some(ID),
            last_pod: LastPod::parse("r1@node"),
            ..PvcView::default()
        }],
        dependents: versions(),
    };
    // The status that the operator writes at the end.
    let observed = ObservedCluster {
        cluster: cluster.clone(),
        set: Some(seen.set.clone()),
        record: Some(seen.record.clone()),
        pods: seen.pods.clone(),
        pvcs: seen.pvcs.clone(),
        revision: None,
        obstacles: BTreeMap::new(),
        legacy_selector: false,
    };
    let now = Time(Timestamp::UNIX_EPOCH);
    let status = match of_observed(&observed) {
        Err(invalid) => render(&observed, &ReconcileOutcome::invalid(&invalid), &now),
        Ok(valid) => {
            let published = observed.published();

            let plan = plan(&observed, &published, &valid, Timestamp::now()).unwrap();
            let applied = Applied::unchanged(prepare(&valid, &observed, &plan, Some(seen.dependents))).unwrap();
            let health = HealthInput::new(&valid, &observed, &published, &plan, Some(applied.set()));
            render(&observed, &ReconcileOutcome::Applied(&applied, health), &now)
        }
    };
    let stored = seen.cluster.data["status"].as_object_mut().unwrap();
    for (field, value) in serde_json::to_value(status).unwrap().as_object().unwrap() {
        stored.insert(field.clone(), value.clone());
    }
    seen
}

fn dynamic(cluster: &EtcdCluster) -> DynamicObject {
    serde_json::from_value(serde_json::to_value(cluster).unwrap()).unwrap()
}

/// Whether a fully reconciled cluster is still steady after `change`.
fn rests(change: impl FnOnce(&mut CachedCluster)) -> bool {
    let mut seen = settled(|_| ());
    change(&mut seen);
    is_steady(seen, Arc::default(), defaults("agent:1"), Timestamp::now())
}

#[test]
fn a_cluster_that_is_where_it_should_be_is_at_rest() {
    assert!(rests(|_| ()));
    // An upgrade of the operator restarts no pod.
    assert!(is_steady(
        settled(|_| ()),
        Arc::default(),
        defaults("agent:2"),
        Timestamp::now()
    ));
    let rolling = |cluster: &mut EtcdCluster| {
        let update = AgentUpdate::Rolling;
        cluster.spec.agent = Some(AgentSettings {
            update,
            ..AgentSettings::default()
        });
    };
    assert!(
        !is_steady(settled(rolling), Arc::default(), defaults("agent:2"), Timestamp::now()),
        "unless it is to have the newest agent"
    );
}

#[test]
fn every_change_of_an_object_ends_the_rest() {
    assert!(!rests(|seen| seen.cluster.data["spec"]["size"] = 3.into()));
    assert!(!rests(|seen| seen.set.spec.as_mut().unwrap().replicas = Some(3)));
    assert!(!rests(|seen| seen.record.data = None));
    assert!(!rests(|seen| seen.pods.clear()));
    assert!(!rests(|seen| seen.pods[0].ready = false));
    for which in [Dependent::Role, Dependent::Budget, Dependent::Clients] {
        assert!(
            !rests(|seen| _ = seen.dependents.note(which, None)),
            "{which:?} deleted"
        );
        let edited = version("2");
        assert!(
            !rests(|seen| _ = seen.dependents.note(which, Some(&edited))),
            "{which:?} edited"
        );
    }
}

#[test]
fn a_claim_without_its_mark_ends_the_rest_and_so_does_one_that_is_not_seen() {
    assert!(!rests(|seen| seen.pvcs[0].used_by = None));
    assert!(!rests(|seen| seen.pvcs.clear()));
}

#[test]
fn a_status_that_says_something_else_ends_the_rest() {
    assert!(!rests(|seen| seen.cluster.data["status"]["readyReplicas"] = 0.into()));
    assert!(!rests(
        |seen| seen.cluster.data["status"]["seats"][0]["quorum"] = "Lost".into()
    ));
}

#[test]
fn a_cluster_that_cannot_work_rests_once_its_status_says_so() {
    let invalid = |cluster: &mut EtcdCluster| cluster.spec.size = 12;
    assert!(is_steady(
        settled(invalid),
        Arc::default(),
        defaults("agent:1"),
        Timestamp::now()
    ));
    let mut untold = settled(invalid);
    untold.cluster.data["status"]["conditions"] = json!([]);
    assert!(!is_steady(
        untold,
        Arc::default(),
        defaults("agent:1"),
        Timestamp::now()
    ));
}

/// No annotation may cause a panic either, which would stop the operator for all clusters.
#[test]
#[ignore = "make long-tests: a slow search"]
fn no_annotation_of_the_operators_passes_for_another() {
    let good = settled(|_| ());
    muster_test_corpus::feed("annotations", |text| {
        let mut seen = good.clone();
        seen.set.annotations_mut().extend(muster_test_corpus::entries(text));
        if let Some(noted) = CertificateState::on(&seen.set) {
            prop_assert_eq!(noted.to_string().parse(), Ok(noted));
        }
        // The agent in the pods may be of any release.
        let mut known = ANNOTATIONS.iter().filter(|key| **key != AGENT_IMAGE);
        let changed = known.find(|key| seen.set.annotations().get(**key) != good.set.annotations().get(**key));
        let rests = is_steady(seen, Arc::default(), defaults("agent:1"), Timestamp::now());
        prop_assert!(!rests || changed.is_none(), "{changed:?}");
        Ok(())
    });
}

#[test]
fn what_healing_has_left_on_the_stateful_set_is_cleared() {
    let order = "seat=0,member=0000000000000007,pvc=c,token=t";
    let down = (muster_api::crd::healing::DOWN_SINCE, "0=2027-01-01T00:00:00Z");
    for (key, value) in [(muster_api::protocol::orders::replacement::REPLACE, order), down] {
        let mut seen = settled(|_| ());
        seen.set.annotations_mut().insert(key.into(), value.into());
        assert!(
            !is_steady(
                seen,
                Arc::default(),
                defaults(crate::cli::AGENT_IMAGE),
                Timestamp::now()
            ),
            "{key}"
        );
    }
}

#[test]
fn a_pvc_that_is_being_deleted_ends_the_steady_state() {
    for paused in [false, true] {
        let mut seen = settled(|cluster| cluster.spec.paused = paused);
        let steady =
            |seen: &CachedCluster| is_steady(seen.clone(), Arc::default(), defaults("agent:1"), Timestamp::now());
        assert!(steady(&seen));
        seen.pvcs[0].deleted = true;
        assert!(!steady(&seen));
    }
}
