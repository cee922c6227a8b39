//! Reconciles a schedule with `spec.continuous`. The test acts as the Deployment controller and the kubelet.

use k8s_openapi::jiff::SignedDuration;
use muster_api::protocol::names::CLUSTER_LABEL;
use serde_json::Value;

use super::*;
use crate::backup::schedule;
use crate::backup::tests::{archiver, cluster};
use crate::cluster::reconcile::tests::context;
use crate::k8s::tests::{ApiServer, TIME};

const DB: &str = "etcdclusters/db";
const NIGHTLY: &str = "etcdbackupschedules/nightly";
const ARCHIVER: &str = "deployments/nightly-archiver";
const POD: &str = "pods/nightly-archiver-a";

struct World(ApiServer);

impl World {
    fn new() -> Self {
        let world = Self(ApiServer::default());
        world.patch(DB, json!({ "spec": { "size": 3 }, "status": { "bootstrapped": true } }));
        world.patch("statefulsets/db", json!({ "spec": cluster(3, true).1.spec }));
        let template = json!({ "clusterName": "db", "store": { "url": "s3://bucket" } });
        let spec = json!({ "schedule": "@daily", "continuous": {}, "template": template });
        world.patch(
            NIGHTLY,
            json!({ "metadata": { "labels": { CLUSTER_LABEL: "db" } }, "spec": spec }),
        );
        world
    }

    async fn archiving() -> Self {
        let world = Self::new();
        assert_eq!(world.reconciled().await, "Unknown ArchiverStarting");
        world.run_pod(ready("True"));
        assert_eq!(world.reconciled().await, "True Archiving");
        world
    }

    fn get(&self, key: &str) -> Value {
        self.0.objects().get(key)
    }

    fn patch(&self, key: &str, patch: Value) {
        self.0.objects().patch(key, &patch);
    }

    fn replicas(&self) -> Value {
        self.get(ARCHIVER)["spec"]["replicas"].clone()
    }

    fn condition(&self, key: &str) -> Value {
        let conditions = self.get(key)["status"]["conditions"].as_array().cloned();
        let mut conditions = conditions.into_iter().flatten();
        conditions.find(|it| it["type"] == "Archiving").unwrap_or_default()
    }

    fn message(&self) -> String {
        self.condition(DB)["message"].to_string()
    }

    /// Gives the Deployment a pod with this status, created a second ago.
    fn run_pod(&self, status: Value) {
        let generation = &self.get(ARCHIVER)["metadata"]["generation"];
        self.patch(
            ARCHIVER,
            json!({ "status": { "observedGeneration": generation, "updatedReplicas": 1 } }),
        );
        let created = Time(Timestamp::now() - SignedDuration::from_secs(1));
        self.0.objects().delete(POD);
        self.patch(
            POD,
            json!({ "metadata": { "creationTimestamp": created }, "status": status }),
        );
    }

    /// Status and reason of the condition after a reconciliation, which the cluster must have too.
    async fn reconciled(&self) -> String {
        let key = serde_json::from_value(self.get(NIGHTLY)).unwrap();
        schedule::reconcile(&key, &context(self.0.client()).context)
            .await
            .unwrap();
        let words = |key: &str| {
            let condition = self.condition(key);
            let words = ["status", "reason"].map(|field| condition[field].as_str().unwrap_or("-"));
            words.join(" ")
        };
        assert!(
            self.get(DB).is_null() || words(DB) == words(NIGHTLY),
            "{}",
            self.get(DB)
        );
        words(NIGHTLY)
    }
}

fn ready(status: &str) -> Value {
    let container = json!({ "name": "backup", "state": { "running": {} } });
    json!({ "conditions": [{ "type": "Ready", "status": status }], "containerStatuses": [container] })
}

#[test]
fn the_pod_is_that_of_a_job_with_probes_and_is_not_a_member() {
    let deployment = json!(archiver());
    let template = &deployment["spec"]["template"];
    let container = &template["spec"]["containers"][0];
    let arguments: Vec<String> = serde_json::from_value(container["args"].clone()).unwrap();
    let arguments = arguments.join(" ");
    for part in [
        "archive --store file:///backups --settings /etc/muster/store --cluster $(POD_NAMESPACE)/db --endpoints https://",
        "--recipient age1x --schedule nightly --interval 10s --window 259200s --listen [::]:2387 --certificates",
    ] {
        assert!(arguments.contains(part), "{arguments}");
    }
    assert_eq!(container["image"], "backup:1", "verify is for Jobs");
    assert_eq!(container["readinessProbe"]["exec"]["command"][1], "probe");
    assert_eq!(container["livenessProbe"]["httpGet"]["path"], "/healthz");
    let labels = &template["metadata"]["labels"];
    assert!(
        labels[CLUSTER_LABEL].is_null() && labels["etcd.etcd.io/backup-of"] == "db",
        "{labels}"
    );
    let selector = deployment["spec"]["selector"]["matchLabels"].as_object().unwrap();
    assert!(selector.iter().all(|(key, value)| labels[key] == *value), "{labels}");
    let tolerations = template["spec"]["tolerations"].as_array().unwrap().iter();
    let seconds: Vec<_> = tolerations.map(|it| it["tolerationSeconds"].as_i64()).collect();
    assert_eq!(seconds, [Some(15), Some(15), None]);
}

#[tokio::test]
async fn the_condition_follows_the_pod() {
    let world = World::archiving().await;
    let versions = || [DB, NIGHTLY, ARCHIVER].map(|key| world.get(key)["metadata"]["resourceVersion"].clone());
    let before = versions();
    world.reconciled().await;
    assert_eq!(versions(), before, "nothing has changed");
    world.patch(POD, json!({ "status": ready("False") }));
    assert_eq!(world.reconciled().await, "False ArchiveBehind");
    world.run_pod(ready("False"));
    assert_eq!(world.reconciled().await, "False ArchiveBehind", "a new pod is no cure");
    let failure = json!({ "failed": { "reason": "InvalidBackup", "message": "The recipient is wrong." } });
    for (how, reason, words) in [
        ("OOMKilled", "False OOMKilled", "memory limit"),
        ("Error", "False CrashLoopBackOff", "running: The recipient is wrong.\""),
    ] {
        let last = json!({ "terminated": { "exitCode": 1, "reason": how, "message": failure.to_string() } });
        let state = json!({ "waiting": { "reason": "CrashLoopBackOff" } });
        let container = json!({ "name": "backup", "restartCount": 3, "state": state, "lastState": last });
        world.run_pod(json!({ "containerStatuses": [container] }));
        assert_eq!(world.reconciled().await, reason);
        assert!(world.message().contains(words), "{}", world.message());
    }
}

#[tokio::test]
async fn the_archivers_error_is_the_message_within_a_minute_of_its_start() {
    let world = World::new();
    world.reconciled().await;
    world.run_pod(ready("False"));
    let created = Time(Timestamp::now() - SignedDuration::from_secs(31));
    world.patch(POD, json!({ "metadata": { "creationTimestamp": created } }));
    for (output, condition, words) in [
        (
            "waiting for a base snapshot",
            "Unknown ArchiverStarting",
            "starting: waiting for a base",
        ),
        (
            "failing: InvalidAccessKeyId\n",
            "False ArchiveBehind",
            "the store: InvalidAccessKeyId.",
        ),
    ] {
        let message = format!("Readiness probe failed: {output}");
        let event = json!({ "involvedObject": {}, "message": message, "lastTimestamp": Time(Timestamp::now()) });
        world.patch("events/unhealthy", event);
        assert_eq!(world.reconciled().await, condition);
        assert!(world.message().contains(words), "{}", world.message());
    }
}

#[tokio::test]
async fn a_window_beyond_the_measured_one_gets_a_warning_and_an_archiver() {
    let world = World::archiving().await;
    assert!(!world.message().contains("window"), "{}", world.message());
    world.patch(NIGHTLY, json!({ "spec": { "continuous": { "window": "300d" } } }));
    world.reconciled().await;
    world.run_pod(ready("True"));
    assert_eq!(world.reconciled().await, "True Archiving");
    assert!(world.message().contains("2592000 intervals"), "{}", world.message());
    assert_eq!(world.replicas(), 1);
}

#[tokio::test]
async fn a_start_is_not_a_failure_until_it_takes_too_long() {
    let world = World::archiving().await;
    world.patch("statefulsets/db", json!({ "spec": { "replicas": 4 } }));
    assert_eq!(
        world.reconciled().await,
        "Unknown ArchiverStarting",
        "the ready pod is outdated"
    );
    assert!(world.get(ARCHIVER).to_string().contains("//db-3."));
    world.run_pod(json!({ "conditions": [{ "type": "PodScheduled", "status": "False", "message": "no node" }] }));
    assert_eq!(world.reconciled().await, "Unknown ArchiverStarting");
    let mut status = world.get(NIGHTLY)["status"].clone();
    status["conditions"][0]["lastTransitionTime"] = TIME.into();
    world.patch(NIGHTLY, json!({ "status": status }));
    assert_eq!(world.reconciled().await, "False Unschedulable");
    let refused = json!({ "type": "ReplicaFailure", "status": "True", "message": "exceeded quota" });
    world.patch(
        ARCHIVER,
        json!({ "status": { "updatedReplicas": 0, "conditions": [refused] } }),
    );
    assert_eq!(world.reconciled().await, "False FailedCreate");
}

#[tokio::test]
async fn the_archiver_outlasts_the_members_and_returns_with_them() {
    let world = World::archiving().await;
    world.patch(DB, json!({ "spec": { "size": 0 } }));
    // This API server ignores selectors, so the archiver's own pod stands for a member.
    assert_eq!(
        (world.reconciled().await, world.replicas()),
        ("True Archiving".into(), json!(1))
    );
    world.0.objects().delete(POD);
    assert_eq!(
        (world.reconciled().await, world.replicas()),
        ("False Hibernated".into(), json!(0))
    );
    world.patch(DB, json!({ "spec": { "size": 3 } }));
    assert_eq!(
        (world.reconciled().await, world.replicas()),
        ("Unknown ArchiverStarting".into(), json!(1))
    );
    world.patch(DB, json!({ "status": { "bootstrapped": null } }));
    assert_eq!(
        (world.reconciled().await, world.replicas()),
        ("False ClusterNotRunning".into(), json!(0))
    );
}

#[tokio::test]
async fn the_archiver_starts_for_a_volume_that_may_be_recovered_unless_a_restore_needs_its_segments() {
    let world = World::new();
    let seats = json!([{ "name": "db-2", "phase": "Waiting", "outage": "o" }]);
    world.patch(DB, json!({ "status": { "bootstrapped": null, "seats": seats } }));
    assert_eq!(world.reconciled().await, "Unknown ArchiverStarting");
    world.patch(
        DB,
        json!({ "spec": { "bootstrap": { "restore": { "backupName": "b" } } } }),
    );
    assert_eq!(world.reconciled().await, "False ClusterNotRunning");
}

#[tokio::test]
async fn a_pause_leaves_the_archiver_alone_and_the_schedule_stops_or_removes_it() {
    let world = World::archiving().await;
    let before = world.get(ARCHIVER);
    world.patch(NIGHTLY, json!({ "spec": { "continuous": { "window": "9999d" } } }));
    assert_eq!(world.reconciled().await, "False InvalidSpec");
    world.patch(DB, json!({ "spec": { "paused": true } }));
    world.patch(NIGHTLY, json!({ "spec": { "continuous": { "window": "1h" } } }));
    assert_eq!(
        (world.reconciled().await, world.get(ARCHIVER)),
        ("True Archiving".into(), before)
    );
    world.patch(NIGHTLY, json!({ "spec": { "suspend": true } }));
    assert_eq!(
        (world.reconciled().await, world.replicas()),
        ("False ArchiveSuspended".into(), json!(0))
    );
    world.patch(NIGHTLY, json!({ "spec": { "continuous": null } }));
    assert_eq!(world.reconciled().await, "- -");
    assert_eq!(world.0.objects().removals[0].0, ARCHIVER);
}

#[tokio::test]
async fn a_foreign_deployment_is_neither_changed_nor_deleted() {
    let world = World::new();
    world.patch(ARCHIVER, json!({ "spec": { "replicas": 2 } }));
    assert_eq!(world.reconciled().await, "False ForeignObject");
    world.patch(NIGHTLY, json!({ "spec": { "continuous": null } }));
    assert_eq!((world.reconciled().await, world.replicas()), ("- -".into(), json!(2)));
    assert!(world.0.objects().removals.is_empty());
}

#[tokio::test]
async fn the_schedule_has_a_message_but_no_reason_while_its_archiver_fails() {
    let world = World::archiving().await;
    // With an old CronJob, the message would say that a snapshot is overdue.
    let created = json!({ "creationTimestamp": Time(Timestamp::now()) });
    world.patch("cronjobs/nightly", json!({ "metadata": created }));
    let status = |field: &str| world.get(NIGHTLY)["status"][field].clone();
    world.patch(POD, json!({ "status": ready("False") }));
    assert_eq!(world.reconciled().await, "False ArchiveBehind");
    assert_eq!(status("message"), world.condition(NIGHTLY)["message"]);
    assert_eq!(status("reason"), Value::Null);
    world.patch(NIGHTLY, json!({ "spec": { "suspend": true } }));
    assert_eq!(world.reconciled().await, "False ArchiveSuspended");
    assert_eq!(status("message"), Value::Null);
}

#[tokio::test]
async fn snapshots_are_scheduled_without_the_permission_for_deployments() {
    let world = World::new();
    world.0.objects().forbidden.push("deployments");
    assert_eq!(world.reconciled().await, "False RefusedByKubernetes");
    assert!(!world.get("cronjobs/nightly").is_null());
    let plain = World::new();
    plain.0.objects().forbidden.push("deployments");
    plain.patch(NIGHTLY, json!({ "spec": { "continuous": null } }));
    assert_eq!(plain.reconciled().await, "- -");
}

#[test]
fn a_working_archiver_hides_a_suspended_one_but_not_a_failing_one() {
    let with = |status: &str, reason: &str| {
        let mut schedule = crate::backup::tests::schedule();
        let condition = json!({ "type": "Archiving", "status": status, "reason": reason, "message": "", "lastTransitionTime": TIME });
        schedule.status = serde_json::from_value(json!({ "conditions": [condition] })).unwrap();
        schedule
    };
    let all = [
        with("False", "ArchiveSuspended"),
        with("True", "Archiving"),
        with("False", "OOMKilled"),
    ];
    let reason = |schedules| mirror::of_schedules(schedules, None, Timestamp::now()).unwrap().reason;
    assert_eq!([reason(&all[..2]), reason(&all)], ["Archiving", "OOMKilled"]);
}

#[tokio::test]
async fn an_archiver_learns_the_window_of_a_suspended_schedule_in_its_store() {
    let world = World::new();
    for (name, store) in [("long", "s3://bucket"), ("elsewhere", "s3://other")] {
        let template = json!({ "clusterName": "db", "store": { "url": store } });
        let spec =
            json!({ "schedule": "@daily", "suspend": true, "continuous": { "window": "30d" }, "template": template });
        world.patch(&format!("etcdbackupschedules/{name}"), json!({ "spec": spec }));
    }
    world.reconciled().await;
    let arguments = world.get(ARCHIVER)["spec"]["template"]["spec"]["containers"][0]["args"].to_string();
    assert!(arguments.contains("--other-window=long=2592000s"), "{arguments}");
    assert_eq!(arguments.matches("--other-window").count(), 1);
}
