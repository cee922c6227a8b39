//! Tests of the cache's contents after watch events.

use std::sync::Arc;

use futures::FutureExt;
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use kube::api::PartialObjectMeta;
use kube::runtime::watcher::Event;
use serde_json::{Value, json};

use super::feed::{Feed, named_after};
use super::*;

type ServiceMeta = PartialObjectMeta<Service>;

fn service(name: &str, resource_version: &str) -> ServiceMeta {
    let labels = json!({ "etcd.etcd.io/cluster": "db" });
    let metadata = json!({ "name": name, "namespace": "ns", "uid": name, "resourceVersion": resource_version,
        "labels": labels });
    serde_json::from_value(json!({ "metadata": metadata })).unwrap()
}

fn pod(seat: u32, ready: &str) -> Pod {
    let labels = json!({ "etcd.etcd.io/cluster": "db" });
    serde_json::from_value(json!({
        "metadata": { "name": format!("db-{seat}"), "namespace": "ns", "uid": "u", "labels": labels },
        "status": { "conditions": [{ "type": "Ready", "status": ready }] },
    }))
    .unwrap()
}

fn cluster(generation: i64, status: Value) -> DynamicObject {
    let metadata = json!({ "name": "db", "namespace": "ns", "generation": generation });
    serde_json::from_value(json!({ "metadata": metadata, "spec": { "size": 3 }, "status": status })).unwrap()
}

/// Applies an event and returns the names of the clusters to reconcile.
fn take<K: CachedKind>(feed: &mut Feed<K>, event: Event<K>) -> Vec<String> {
    feed.take(event).into_iter().map(|cluster| cluster.name).collect()
}

fn list<K: CachedKind>(feed: &mut Feed<K>, objects: Vec<K>) -> Vec<String> {
    let mut changed = take(feed, Event::Init);
    for object in objects {
        changed.extend(take(feed, Event::InitApply(object)));
    }
    changed.extend(take(feed, Event::InitDone));
    changed
}

#[test]
fn nothing_is_known_before_every_first_list_is_complete() {
    let cache = Arc::new(Cache::default());
    let (mut services, mut pods) = (Feed::new(&cache), Feed::new(&cache));
    assert!(list(&mut services, vec![service("db", "1")]).is_empty());
    assert_eq!(cache.dependents("ns/db"), None);
    assert!(cache.wait_until_begun().now_or_never().is_none());
    assert!(list(&mut pods, vec![pod(0, "True")]).is_empty());
    assert!(cache.wait_until_begun().now_or_never().is_some());
    assert!(cache.dependents("ns/db").is_some_and(|versions| !versions.is_empty()));
}

#[test]
fn a_list_that_never_comes_is_not_waited_for_and_nothing_is_taken_for_known() {
    let cache = Arc::new(Cache::default());
    let (mut services, _pods) = (Feed::new(&cache), Feed::<Pod>::new(&cache));
    list(&mut services, vec![service("db", "1")]);
    cache.mark_begun();
    assert!(cache.wait_until_begun().now_or_never().is_some());
    assert!(cache.get("ns/db").is_none());
    assert_eq!(take(&mut services, Event::Apply(service("db", "2"))), ["db"]);
}

#[test]
fn only_an_event_that_says_something_new_leads_to_a_look() {
    let cache = Arc::new(Cache::default());
    let mut services = Feed::new(&cache);
    list(&mut services, vec![service("db", "1")]);
    assert!(take(&mut services, Event::Apply(service("db", "1"))).is_empty());
    assert_eq!(take(&mut services, Event::Apply(service("db", "2"))), ["db"]);
    assert!(take(&mut services, Event::Apply(service("db-by-hand", "3"))).is_empty());
    assert_eq!(take(&mut services, Event::Delete(service("db", "4"))), ["db"]);
    assert!(cache.lock().is_empty(), "what is gone takes no memory");
}

#[test]
fn a_deletion_that_was_missed_is_seen_in_the_next_list() {
    let cache = Arc::new(Cache::default());
    let mut services = Feed::new(&cache);
    list(&mut services, vec![service("db", "1"), service("db-peer", "1")]);
    assert_eq!(list(&mut services, vec![service("db", "1")]), ["db"]);
    assert!(list(&mut services, vec![service("db", "1")]).is_empty());
}

#[test]
fn the_names_of_a_list_are_there_before_its_end_and_those_that_went_are_gone() {
    let cache = Arc::new(Cache::default());
    let (mut clusters, _pods) = (Feed::new(&cache), Feed::<Pod>::new(&cache));
    let mut names = |event| -> Vec<String> { clusters.names(event).iter().map(ToString::to_string).collect() };
    assert!(names(Event::Init).is_empty());
    assert_eq!(names(Event::InitApply(cluster(1, Value::Null))), ["Apply(db)"]);
    assert!(names(Event::InitDone).is_empty());
    assert!(names(Event::Init).is_empty());
    assert_eq!(names(Event::InitDone), ["Delete(db)"]);
}

#[test]
fn an_object_that_gets_another_clusters_label_is_gone_from_the_one_that_it_is_named_after() {
    let cache = Arc::new(Cache::default());
    let mut pods = Feed::new(&cache);
    list(&mut pods, vec![pod(0, "True")]);
    let mut relabelled = pod(0, "True");
    relabelled
        .labels_mut()
        .insert("etcd.etcd.io/cluster".into(), "debug".into());
    assert_eq!(take(&mut pods, Event::Apply(relabelled)), ["db"]);
    for (name, cluster) in [
        ("db-0", "db"),
        ("db-peer", "db"),
        ("data-db-0", "db"),
        ("data-0", "data"),
        ("db", "db"),
    ] {
        assert_eq!(named_after(name), cluster, "{name}");
    }
}

#[test]
fn an_object_that_wears_one_label_after_another_takes_no_memory() {
    let cache = Arc::new(Cache::default());
    let mut services = Feed::new(&cache);
    for label in ["a", "b", "c"] {
        let mut strange = service("strange", "1");
        strange.labels_mut().insert("etcd.etcd.io/cluster".into(), label.into());
        assert!(take(&mut services, Event::Apply(strange)).is_empty());
    }
    assert!(cache.lock().is_empty(), "{:?}", cache.lock().keys());
}

#[test]
fn a_pod_that_is_not_ready_is_looked_at_whenever_it_changes() {
    let cache = Arc::new(Cache::default());
    let mut pods = Feed::new(&cache);
    list(&mut pods, vec![pod(1, "True"), pod(0, "False")]);
    assert!(take(&mut pods, Event::Apply(pod(1, "True"))).is_empty());
    assert_eq!(take(&mut pods, Event::Apply(pod(0, "False"))), ["db"]);
    assert_eq!(take(&mut pods, Event::Apply(pod(0, "True"))), ["db"]);
    assert!(take(&mut pods, Event::Apply(pod(0, "True"))).is_empty());
}

#[test]
fn a_spec_that_the_operator_has_not_acted_on_is_known_at_once() {
    let cache = Arc::new(Cache::default());
    let (mut clusters, _pods) = (Feed::new(&cache), Feed::<Pod>::new(&cache));
    take(
        &mut clusters,
        Event::InitApply(cluster(4, json!({ "observedGeneration": 4 }))),
    );
    assert!(!cache.has_changed("ns/db"));
    take(
        &mut clusters,
        Event::Apply(cluster(5, json!({ "observedGeneration": 4 }))),
    );
    assert!(cache.has_changed("ns/db"));
    take(&mut clusters, Event::Apply(cluster(1, Value::Null)));
    assert!(cache.has_changed("ns/db"), "a new cluster");
}

#[test]
fn conditions_are_counted_over_all_clusters() {
    let cache = Arc::new(Cache::default());
    let mut clusters = Feed::new(&cache);
    let ready =
        |status: &str| json!({ "conditions": [{ "type": "Ready", "status": status, "reason": "MembersReady" }] });
    list(&mut clusters, vec![cluster(1, ready("True"))]);
    let counted = |cache: &Cache| -> Vec<_> {
        let mut numbers = ClusterNumbers::default();
        cache.add_numbers(&mut numbers);
        numbers.conditions.keys().map(|told| told.status).collect()
    };
    assert_eq!(counted(&cache), ["True"]);
    take(&mut clusters, Event::Apply(cluster(1, ready("False"))));
    assert_eq!(counted(&cache), ["False"]);
    take(&mut clusters, Event::Delete(cluster(1, Value::Null)));
    assert!(counted(&cache).is_empty());
}

#[test]
fn a_cluster_is_named_only_with_its_problems() {
    for (condition, status, reason, is_named) in [
        ("QuorumLost", "True", "QuorumLost", true),
        ("Stalled", "True", "InvalidSpec", true),
        ("Degraded", "True", "Unschedulable", true),
        ("Degraded", "False", "AsExpected", false),
        ("BackedUp", "False", "BackupOverdue", true),
        ("BackedUp", "True", "BackedUp", false),
        ("Archiving", "False", "FailedCreate", true),
        ("Archiving", "False", "Hibernated", false),
        ("Archiving", "False", "ArchiveSuspended", false),
        ("Archiving", "False", "ClusterNotRunning", false),
        ("Archiving", "Unknown", "ArchiverStarting", false),
        ("Ready", "True", "MembersReady", false),
    ] {
        let cache = Arc::new(Cache::default());
        let stored = json!({ "conditions": [{ "type": condition, "status": status, "reason": reason }] });
        list(&mut Feed::new(&cache), vec![cluster(1, stored)]);
        let mut numbers = ClusterNumbers::default();
        cache.add_numbers(&mut numbers);
        let key = ConditionKey {
            condition,
            status,
            reason,
        };
        let expected = Vec::from_iter(is_named.then(|| ("ns/db".to_owned(), key)));
        assert_eq!(numbers.problems, expected, "{key:?}");
    }
}

#[test]
fn a_ca_is_shared_only_while_another_cluster_trusts_it() {
    let set = |namespace: &str, trust: &str| -> StatefulSet {
        let noted = format!("a {trust} 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z");
        let metadata = json!({ "name": "db", "namespace": namespace, "labels": { "etcd.etcd.io/cluster": "db" },
            "annotations": { "etcd.etcd.io/certificates": noted } });
        serde_json::from_value(json!({ "metadata": metadata })).unwrap()
    };
    let cache = Arc::new(Cache::default());
    let mut sets = Feed::new(&cache);
    list(&mut sets, vec![set("a", "one"), set("b", "two")]);
    assert!(!cache.shares_trust("a/db", "one", &[]));
    take(&mut sets, Event::Apply(set("b", "one")));
    assert!(cache.shares_trust("a/db", "one", &[]));
    take(&mut sets, Event::Delete(set("b", "one")));
    assert!(!cache.shares_trust("a/db", "one", &[]));
}

#[test]
fn a_cluster_that_trusts_a_ca_above_another_clusters_issuer_shares_it() {
    let noted = "a own 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z by:intermediate by:root";
    let metadata = json!({ "name": "db", "namespace": "moved", "labels": { "etcd.etcd.io/cluster": "db" },
        "annotations": { "etcd.etcd.io/certificates": noted } });
    let set: StatefulSet = serde_json::from_value(json!({ "metadata": metadata })).unwrap();
    let cache = Arc::new(Cache::default());
    list(&mut Feed::new(&cache), vec![set]);
    assert!(cache.shares_trust("left/db", "other", &["root".into()]));
    assert!(!cache.shares_trust("left/db", "other", &["sibling".into()]));
    assert!(!cache.shares_trust("moved/db", "own", &["intermediate".into()]));
}

fn refused(generation: i64, reason: &str, message: &str) -> DynamicObject {
    let conditions = json!([{ "type": "Ready", "status": "False", "reason": reason, "message": message }]);
    let status = json!({ "observedGeneration": 1, "reason": reason, "conditions": conditions });
    cluster(generation, status)
}

#[test]
fn a_new_message_alone_does_not_queue_a_refused_cluster() {
    let mut clusters = Feed::new(&Arc::default());
    let mut queues = |cluster| !clusters.names(Event::Apply(cluster)).is_empty();
    assert!(queues(refused(1, "RefusedByKubernetes", "request 1")));
    assert!(!queues(refused(1, "RefusedByKubernetes", "request 2")));
    let mut annotated = refused(1, "RefusedByKubernetes", "request 2");
    annotated.annotations_mut().insert("retry".into(), "now".into());
    assert!(queues(annotated));
    assert!(queues(refused(2, "RefusedByKubernetes", "request 2")));
}

#[test]
fn the_stored_status_decides_the_lane_and_whether_a_restart_may_skip_the_cluster() {
    use crate::runtime::concurrency::Lane::{Changed, Failing, FailingWithMembers, New, Routine};
    let mut with_data = refused(1, "FailedCreate", "");
    with_data.data["status"]["clusterID"] = "7".into();
    for (stored, runs, lane, skipped) in [
        (cluster(1, json!({ "observedGeneration": -1 })), false, New, false),
        (cluster(1, json!({ "observedGeneration": 1 })), false, Routine, false),
        (refused(2, "RefusedByKubernetes", ""), false, Changed, false),
        (refused(1, "RefusedByKubernetes", ""), false, Failing, true),
        (refused(1, "RefusedByKubernetes", ""), true, FailingWithMembers, false),
        (refused(1, "Unschedulable", ""), false, Failing, true),
        (refused(1, "Unschedulable", ""), true, Routine, false),
        (with_data, false, Failing, false),
    ] {
        let cache = Arc::new(Cache::default());
        let (mut clusters, mut pods) = (Feed::new(&cache), Feed::new(&cache));
        list(&mut clusters, vec![stored]);
        list(&mut pods, vec![pod(0, if runs { "True" } else { "False" })]);
        assert_eq!(
            (cache.lane("ns/db"), cache.take_earlier_refusal("ns/db")),
            (lane, skipped)
        );
    }
}

#[test]
fn a_change_after_the_initial_lists_is_not_skipped() {
    let cache = Arc::new(Cache::default());
    let (mut clusters, mut services) = (Feed::new(&cache), Feed::new(&cache));
    list(&mut clusters, vec![refused(1, "ForeignObject", "")]);
    list(&mut services, vec![service("db", "1")]);
    take(&mut services, Event::Delete(service("db", "1")));
    assert!(!cache.take_earlier_refusal("ns/db"));
}
