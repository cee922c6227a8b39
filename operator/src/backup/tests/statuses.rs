//! Reconciles EtcdBackups and schedules, and records their statuses for `tests/deploy/gitops`. The test acts as the CronJob
//! and Job controllers and the kubelet.

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::protocol::names::{BACKUP_SCHEDULE, CLUSTER_LABEL};

use super::*;
use crate::backup::{run, schedule};
use crate::cluster::reconcile::tests::context;
use crate::k8s::tests::{ApiServer, Golden, TIME};

const DB: &str = "etcdclusters/db";
const ONCE: &str = "etcdbackups/once";
const NIGHTLY: &str = "etcdbackupschedules/nightly";
const CRON_JOB: &str = "cronjobs/nightly";

struct World(ApiServer);

impl World {
    /// A running cluster, the EtcdBackup `once` and the schedule `nightly`.
    fn new() -> Self {
        let world = Self(ApiServer::default());
        let spec = json!({ "clusterName": "db", "store": { "url": "s3://bucket" } });
        world.patch(DB, &json!({ "spec": { "size": 3 } }));
        world.patch("statefulsets/db", &json!({ "spec": cluster(3, true).1.spec }));
        world.patch(
            ONCE,
            &json!({ "metadata": { "labels": { CLUSTER_LABEL: "db" } }, "spec": spec }),
        );
        world.patch(
            NIGHTLY,
            &json!({ "spec": { "schedule": "0 3 * * *", "template": spec } }),
        );
        let owner = json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdBackupSchedule", "name": "nightly", "uid": NIGHTLY,
            "controller": true,
        });
        // The age of its CronJob decides whether a schedule is overdue.
        let metadata = json!({ "creationTimestamp": Timestamp::now().to_string(), "ownerReferences": [owner] });
        world.patch(CRON_JOB, &json!({ "metadata": metadata }));
        world
    }

    fn get(&self, key: &str) -> Value {
        self.0.objects().get(key)
    }

    fn patch(&self, key: &str, patch: &Value) {
        self.0.objects().patch(key, patch);
    }

    /// The EtcdBackup after one reconciliation.
    async fn backup(&self) -> Value {
        let (key, state) = (
            serde_json::from_value(self.get(ONCE)).unwrap(),
            context(self.0.client()),
        );
        run::reconcile(&key, &state.context).await.unwrap();
        self.get(ONCE)
    }

    /// The schedule after one reconciliation.
    async fn schedule(&self) -> Value {
        let (key, state) = (
            serde_json::from_value(self.get(NIGHTLY)).unwrap(),
            context(self.0.client()),
        );
        schedule::reconcile(&key, &state.context).await.unwrap();
        self.get(NIGHTLY)
    }

    /// Gives the Job a pod whose container is in this state.
    fn run_pod(&self, state: &Value) {
        self.patch("jobs/once", &json!({ "status": { "startTime": TIME } }));
        let owner = json!({ "apiVersion": "batch/v1", "kind": "Job", "name": "once", "uid": "jobs/once" });
        let status = json!({ "containerStatuses": [{ "name": "backup", "state": state }] });
        let pod = json!({ "metadata": { "ownerReferences": [owner] }, "status": status });
        self.patch("pods/once-0", &pod);
    }

    fn exit(&self, result: &Value) {
        let code = i32::from(result.get("failed").is_some());
        let exit = json!({ "exitCode": code, "message": result.to_string(), "finishedAt": TIME });
        self.run_pod(&json!({ "terminated": exit }));
    }

    /// The EtcdBackup after a Job with this result.
    async fn finished(&self, result: &Value) -> Value {
        self.backup().await;
        self.exit(result);
        let end = if result.get("failed").is_some() {
            "Failed"
        } else {
            "Complete"
        };
        let condition = json!({ "type": end, "status": "True", "lastTransitionTime": TIME });
        self.patch("jobs/once", &json!({ "status": { "conditions": [condition] } }));
        self.backup().await
    }

    /// The schedule after one of its backups has had this result.
    async fn schedule_after(&self, result: &Value) -> Value {
        self.patch(
            ONCE,
            &json!({ "metadata": { "labels": { BACKUP_SCHEDULE: "nightly" } } }),
        );
        self.finished(result).await;
        self.0.objects().delete("jobs/once");
        self.schedule().await
    }
}

fn saved(doubtful: bool) -> Value {
    json!({ "saved": {
        "key": "ns/db/20250101T000000Z-12", "takenAt": TIME, "revision": 12, "clusterID": "7", "etcdVersion": "3.6.16",
        "size": 20_512, "storedSize": 900, "sha256": "ab".repeat(32), "doubtful": doubtful,
    } })
}

fn failed() -> Value {
    json!({ "failed": { "reason": Reason::StoreRefused.name(), "message": "The store denied access." } })
}

fn deleted() -> Value {
    json!({ "metadata": { "deletionTimestamp": TIME } })
}

#[tokio::test]
async fn backups_get_their_golden_statuses() {
    let mut golden = Golden::default();
    let world = World::new();
    golden.record("new", world.get(ONCE));
    golden.record("pending", world.backup().await);
    world.run_pod(&json!({ "running": {} }));
    golden.record("running", world.backup().await);
    world.exit(&failed());
    golden.record("retrying", world.backup().await);
    golden.record("completed", world.finished(&saved(false)).await);
    world.patch(ONCE, &deleted());
    golden.record("deleting", world.backup().await);
    golden.record("doubtful", World::new().finished(&saved(true)).await);
    golden.record("failed", World::new().finished(&failed()).await);

    let world = World::new();
    world.0.objects().delete(DB);
    golden.record("without-cluster", world.backup().await);
    golden.check("EtcdBackup");
}

#[tokio::test]
async fn schedules_get_their_golden_statuses() {
    let mut golden = Golden::default();
    let world = World::new();
    golden.record("new", world.get(NIGHTLY));
    golden.record("scheduled", world.schedule().await);
    world.patch(CRON_JOB, &json!({ "metadata": { "creationTimestamp": TIME } }));
    golden.record("overdue", world.schedule().await);
    world.patch(NIGHTLY, &deleted());
    golden.record("deleting", world.schedule().await);
    golden.record("succeeding", World::new().schedule_after(&saved(false)).await);

    let world = World::new();
    golden.record("failing", world.schedule_after(&failed()).await);
    world.patch(DB, &json!({ "spec": { "paused": true } }));
    golden.record("failing-cluster-paused", world.schedule().await);
    world.patch(DB, &json!({ "spec": { "paused": null } }));
    world.patch(NIGHTLY, &json!({ "spec": { "suspend": true } }));
    golden.record("suspended", world.schedule().await);

    let world = World::new();
    world.patch(DB, &json!({ "spec": { "paused": true } }));
    golden.record("cluster-paused", world.schedule().await);
    world.patch(DB, &json!({ "spec": { "paused": null, "size": 0 } }));
    golden.record("cluster-hibernated", world.schedule().await);
    world.0.objects().delete(DB);
    golden.record("without-cluster", world.schedule().await);

    let world = World::new();
    world.patch(NIGHTLY, &json!({ "spec": { "timeZone": "Europe/Viena" } }));
    world
        .0
        .objects()
        .rejected
        .insert(CRON_JOB, "unknown time zone Europe/Viena");
    golden.record("invalid", world.schedule().await);
    world.patch(NIGHTLY, &json!({ "spec": { "timeZone": "Europe/Vienna" } }));
    world.0.objects().rejected.clear();
    golden.record("invalid-stale", world.get(NIGHTLY));
    golden.record("corrected", world.schedule().await);

    let world = World::new();
    world.patch(NIGHTLY, &json!({ "spec": { "continuous": {} } }));
    world.patch("deployments/nightly-archiver", &json!({ "spec": { "replicas": 1 } }));
    golden.record("archiver-failing", world.schedule().await);
    golden.check("EtcdBackupSchedule");
}
