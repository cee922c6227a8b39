//! Tests of a restore's plan. Times are seconds after the Job finished.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use muster_api::HexId;
use muster_api::protocol::backup_result::BackupFailure;
use muster_api::protocol::birth::BirthRecord;
use serde_json::{Value, json};

use super::*;
use crate::backup::job::access::Access;

const KEY: &str = "ns/db/1-12";

fn decoded<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn snapshot() -> Value {
    json!({
        "key": KEY, "takenAt": "", "revision": 12, "size": 0, "storedSize": 0, "sha256": "", "clusterID": "7",
        "etcdVersion": "3.6.16",
    })
}

struct Case {
    cluster: EtcdCluster,
    record: ConfigMap,
    set: StatefulSet,
    job: Option<JobView>,
    backup: Option<StoredBackup>,
    scheduled: Vec<EtcdBackupSpec>,
    bounds: ResourceBounds,
}

impl Case {
    /// A new cluster that awaits a snapshot, and has no Job yet.
    fn new(restore: Value) -> Self {
        let cluster: EtcdCluster = decoded(json!({
            "metadata": { "name": "db", "namespace": "ns", "uid": "u" },
            "spec": { "size": 3, "bootstrap": { "restore": restore } },
        }));
        let source = cluster.spec.bootstrap.as_ref().unwrap().snapshot();
        let record = BirthRecord {
            snapshot: source.clone(),
            restore: source,
            ..BirthRecord::unclaimed("u", true)
        };
        Self {
            cluster,
            record: decoded(json!({ "data": record.to_data() })),
            set: StatefulSet::default(),
            job: None,
            backup: None,
            scheduled: Vec::new(),
            bounds: ResourceBounds::default(),
        }
    }

    /// The same, after the planned Job was created.
    fn started(restore: Value) -> Self {
        let mut case = Self::new(restore);
        case.job = Some(JobView {
            metadata: case.plan(0).create_job.unwrap().metadata,
            ..JobView::default()
        });
        case
    }

    fn job(&mut self) -> &mut JobView {
        self.job.as_mut().unwrap()
    }

    fn input(&self) -> Option<RestoreInput<'_>> {
        let version = "3.6.16".parse().unwrap();
        Some(RestoreInput {
            job: self.job.clone(),
            backup: self.backup.clone(),
            scheduled: self.scheduled.clone(),
            ..RestoreInput::new(&self.cluster, Some(&self.record), &self.set, version)?
        })
    }

    fn plan(&self, now: i64) -> RestorePlan {
        let settings = JobSettings {
            access: &Access::new(&self.cluster, &self.set),
            image: "backup:1",
            users: Default::default(),
            bounds: self.bounds,
        };
        plan(&self.input().unwrap(), &settings, Timestamp::from_second(now).unwrap())
    }

    /// The arguments of the Job that the plan creates.
    fn arguments(&self) -> String {
        let pod = self.plan(0).create_job.unwrap().spec.unwrap().template.spec.unwrap();
        pod.containers[0].args.as_ref().unwrap().join(" ")
    }
}

fn by_key() -> Value {
    json!({ "store": { "url": "s3://b" }, "key": KEY })
}

fn deletion() -> RestorePlan {
    RestorePlan {
        delete_job: true,
        ..RestorePlan::default()
    }
}

#[test]
fn a_hibernated_cluster_and_an_uploaded_file_get_no_job() {
    let mut hibernated = Case::new(by_key());
    hibernated.cluster.spec.size = 0;
    assert!(hibernated.input().is_none());
    let file = Case::new(json!({ "fromFile": true }));
    assert_eq!(file.plan(0), RestorePlan::default());
    assert!(!file.input().unwrap().builds_job());
}

#[test]
fn a_formed_cluster_deletes_its_job_and_reads_no_backup() {
    let formed = || decoded(json!({ "data": BirthRecord::formed("u", HexId(7)).to_data() }));
    let mut case = Case::started(by_key());
    case.record = formed();
    assert_eq!(case.plan(0), deletion());

    let mut case = Case::new(json!({ "backupName": "once" }));
    assert_eq!(case.input().unwrap().backup_name(), Some("once"));
    case.record = formed();
    assert_eq!(case.input().unwrap().backup_name(), None);
    case.job = Some(JobView::default());
    assert_eq!(case.plan(0), RestorePlan::default(), "the Job is foreign");
}

#[test]
fn a_foreign_job_blocks_the_restore_and_is_kept() {
    let mut case = Case::new(by_key());
    case.job = Some(JobView::default());
    let why = "Job db-restore exists and does not belong to this EtcdCluster; delete the Job.";
    assert_eq!(case.plan(0), RestorePlan::blocked(why));
}

#[test]
fn an_etcd_backup_is_restored_only_if_it_has_a_snapshot() {
    let with = |spec, status| {
        let mut case = Case::new(json!({ "backupName": "once" }));
        case.backup = Some(StoredBackup {
            metadata: ObjectMeta::default(),
            spec,
            status: decoded(status),
        });
        case
    };
    let spec = || Ok(decoded(json!({ "clusterName": "db", "store": { "url": "s3://own" } })));
    let completed = json!({ "phase": "Completed", "snapshot": snapshot() });
    let case = with(spec(), completed.clone());
    assert!(case.input().unwrap().builds_job());
    assert!(
        case.arguments()
            .starts_with("restore --store s3://own --key ns/db/1-12 ")
    );
    for (case, why) in [
        (Case::new(json!({ "backupName": "once" })), "does not exist"),
        (with(Err("spec.store".into()), completed), "cannot read spec.store"),
        (with(spec(), json!({ "phase": "Completed" })), "without its status"),
        (with(spec(), json!({ "phase": "Failed" })), "failed and has no snapshot"),
        (with(spec(), json!({ "phase": "Running" })), "has not completed yet"),
    ] {
        let plan = case.plan(0);
        assert!(
            plan.create_job.is_none() && !case.input().unwrap().builds_job(),
            "{why}"
        );
        assert!(plan.blocked.unwrap().contains(why), "{why}");
    }
}

#[test]
fn a_resolved_source_is_recorded_and_then_restored_by_the_next_job() {
    let point = json!({ "timeline": "a", "revision": 12, "clusterID": "7" });
    let (end, key) = (json!({ "end": true }), || BackupResult::Resolved(decoded(snapshot())));
    for (until, result, recorded, next) in [
        (Value::Null, key(), "end=ns/db/1-12", "--key ns/db/1-12"),
        (
            Value::Null,
            BackupResult::ResolvedPoint(decoded(point.clone())),
            "12@a",
            "--until=12 --timeline=a",
        ),
        (end.clone(), key(), "end=ns/db/1-12", "--key ns/db/1-12"),
        (
            end,
            BackupResult::ResolvedPoint(decoded(point)),
            "12@a",
            "--until=12 --timeline=a",
        ),
    ] {
        let mut case = Case::started(json!({ "store": { "url": "s3://b" }, "latestOf": "ns/db", "until": until }));
        assert_eq!(case.plan(0), RestorePlan::default());
        case.job().result = Some(result);
        let resolved = Some(recorded.to_owned());
        assert_eq!(case.plan(0), RestorePlan { resolved, ..deletion() });

        let data = case.record.data.as_mut().unwrap();
        data.insert(key::RESOLVED.into(), recorded.into());
        assert_eq!(case.plan(0), deletion(), "the first Job is outdated");
        case.job = None;
        let arguments = case.arguments();
        assert!(
            arguments.starts_with("restore ") && arguments.contains(next),
            "{arguments}"
        );
    }
}

#[test]
fn a_job_is_replaced_if_the_pod_plan_changes_or_it_has_no_owner() {
    let mut case = Case::started(by_key());
    case.set.annotations_mut().insert(POD_PLAN.into(), "new".into());
    assert_eq!(case.plan(0), deletion());
    let mut case = Case::started(by_key());
    case.job().metadata.owner_references = None;
    assert_eq!(case.plan(0), deletion());
}

#[test]
fn a_corrected_schedule_replaces_the_jobs_that_wait_for_its_store() {
    let saving_to = |url| vec![decoded(json!({ "clusterName": "db", "store": { "url": url } }))];
    let mut case = Case::new(by_key());
    case.scheduled = saving_to("s3://misspelled");
    case.job = Some(JobView {
        metadata: case.plan(0).create_job.unwrap().metadata,
        ..JobView::default()
    });
    assert_eq!(case.plan(0), RestorePlan::default());
    case.scheduled = saving_to("s3://own");
    assert_eq!(case.plan(0), deletion());
}

#[test]
fn latest_of_alone_means_the_end_and_keeps_its_name_in_the_birth_record() {
    let mut case = Case::new(json!({ "store": { "url": "s3://b" }, "latestOf": "ns/db" }));
    let data = case.record.data.as_mut().unwrap();
    assert_eq!(data[key::RESTORE], "s3://b, the newest of ns/db");
    // An earlier release has chosen the newest snapshot.
    data.insert(key::RESOLVED.into(), KEY.into());
    assert_eq!(case.arguments(), "resolve --store s3://b --latest-of ns/db --until=end");
}

#[test]
fn a_job_is_kept_if_only_the_free_quota_changes() {
    let mut case = Case::started(by_key());
    let quota = decoded(json!({ "spec": { "hard": { "limits.cpu": "1" } } }));
    case.bounds = ResourceBounds::new(&[], &[quota]);
    assert_eq!(case.plan(0), RestorePlan::default());
    case.job = None;
    assert_ne!(case.plan(0), Case::new(by_key()).plan(0), "a new Job fits the quota");
}

#[test]
fn a_finished_job_is_repeated_if_it_failed_or_the_cluster_does_not_form() {
    let mut case = Case::started(by_key());
    let end = |failure: Option<&str>| JobEnd {
        at: Some(Time(Timestamp::UNIX_EPOCH)),
        failure: failure.map(str::to_owned),
    };
    case.job().end = Some(end(None));
    assert_eq!((case.plan(300), case.plan(301)), (RestorePlan::default(), deletion()));
    case.job().end = Some(end(Some("Job was active too long")));
    let blocked = Some(waits("Job was active too long."));
    assert_eq!(case.plan(0), RestorePlan { blocked, ..deletion() });
}

#[test]
fn a_snapshot_is_awaited_only_if_the_record_names_one() {
    let stage = |record: BirthRecord| {
        Stage::of(Some(&ConfigMap {
            data: Some(record.to_data()),
            ..ConfigMap::default()
        }))
    };
    let asks = BirthRecord {
        snapshot: Some("EtcdBackup b".into()),
        ..BirthRecord::unclaimed("1", true)
    };
    assert_eq!(stage(asks), Stage::Awaited);
    assert_eq!(stage(BirthRecord::unclaimed("1", true)), Stage::Unknown);
    assert_eq!(stage(BirthRecord::formed("1", HexId(7))), Stage::Formed);
    assert_eq!(Stage::of(None), Stage::Unknown);
}

fn until(until: &serde_json::Value) -> Restore {
    let restore = json!({ "store": { "url": "s3://b" }, "latestOf": "prod/db", "until": until });
    serde_json::from_value(restore).unwrap()
}

#[test]
fn a_restore_with_a_target_sends_only_what_that_target_was_resolved_to() {
    let version = "3.6.16".parse().unwrap();
    let next = |restore: &Restore, known: Option<&str>| step(restore, known.map(str::to_owned), version);
    let (end, key) = (until(&json!({ "end": true })), Some("prod/db/20270101T000000Z-12"));
    for known in [None, key] {
        assert!(matches!(next(&end, known), Ok(RestoreStep::ResolvePoint { .. })));
    }
    assert!(matches!(next(&end, Some("12@a")), Ok(RestoreStep::Replay { point, .. }) if point.revision == 12));
    let sent = next(&end, Some("end=prod/db/1-12"));
    assert!(matches!(sent, Ok(RestoreStep::Send { key, .. }) if key == "prod/db/1-12"));
    let with_key = Restore {
        key: key.map(str::to_owned),
        ..end
    };
    for invalid in [
        with_key,
        until(&json!({})),
        until(&json!({ "time": "2027-02-30T03:00:00Z" })),
    ] {
        assert!(
            next(&invalid, key)
                .unwrap_err()
                .starts_with("spec.bootstrap.restore.until")
        );
    }
}

#[test]
fn the_point_of_another_target_is_not_restored() {
    let data = json!({ key::RESTORE: "s3://b, prod/db until revision 12", key::RESOLVED: "12@a" });
    let record: ConfigMap = serde_json::from_value(json!({ "data": data })).unwrap();
    for (revision, expected) in [(12, Some("12@a")), (11, None)] {
        let spec = json!({ "size": 1, "bootstrap": { "restore": until(&json!({ "revision": revision })) } });
        let cluster = EtcdCluster::new("db", serde_json::from_value(spec).unwrap());
        assert_eq!(resolved(&cluster, Some(&record)).map(String::as_str), expected);
    }
}

#[test]
fn a_failing_job_reports_its_error() {
    assert_eq!(problem(&JobView::default()), None);
    let failure = BackupFailure {
        reason: "StoreRefused".into(),
        message: "The key is wrong.".into(),
    };
    let job = JobView {
        works: true,
        result: Some(BackupResult::Failed(failure)),
        ..JobView::default()
    };
    let message = "The key is wrong. (StoreRefused)";
    assert_eq!(problem(&job).as_deref(), Some(message));
}

#[test]
fn every_source_but_the_clusters_own_newest_data_is_checked_for_being_left_over() {
    let end = json!({ "end": true });
    for (of, until, timeline, pin) in [
        ("ns/db", &Value::Null, None, None),
        ("ns/db", &end, None, None),
        ("ns/db", &end, Some("a"), Some("ns/db@end@a")),
        ("ns/db", &json!({ "revision": 12 }), None, Some("ns/db@12")),
        ("ns/other", &end, None, Some("ns/other")),
    ] {
        let restore = json!({ "store": { "url": "s3://b" }, "latestOf": of, "until": until, "timeline": timeline });
        let mut case = Case::new(restore);
        case.record
            .data
            .as_mut()
            .unwrap()
            .insert(key::RESOLVED.into(), "12@a".into());
        let mut pod = case.plan(0).create_job.unwrap().spec.unwrap().template.spec.unwrap();
        let found = pod
            .containers
            .remove(0)
            .env
            .unwrap()
            .into_iter()
            .find(|variable| variable.name == "MUSTER_PIN");
        assert_eq!(found.and_then(|variable| variable.value).as_deref(), pin);
        assert!(!case.arguments().contains("--pin"), "it is passed as a variable");
    }
}
