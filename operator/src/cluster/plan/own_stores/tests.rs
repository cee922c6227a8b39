//! Tests of the listings before an empty start.

use muster_api::protocol::backup_result::BackupFailure;
use serde_json::Value;

use super::*;
use crate::backup::job::observe::JobEnd;
use crate::backup::tests::access;

const UNCLAIMED: &str = "phase=unclaimed unlisted=nightly";
const FORMED: &str = "phase=formed clusterID=9 token=t seat=0 volume=v unlisted=nightly";

fn decoded<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn snapshot_of(cluster: &str) -> SavedSnapshot {
    decoded(json!({
        "key": format!("prod/db/{cluster}-12"), "takenAt": "2027-01-01T03:00:00Z", "revision": 12, "size": 0,
        "storedSize": 0, "sha256": "", "clusterID": cluster, "etcdVersion": "3.6.16",
    }))
}

struct Case {
    cluster: EtcdCluster,
    record: BirthRecord,
    schedules: Vec<(String, EtcdBackupSpec)>,
    job: Option<JobView>,
}

impl Case {
    /// A cluster with this birth record and the schedule `nightly`, and no Job yet.
    fn new(record: &str) -> Self {
        let pairs = record.split(' ').map(|pair| pair.split_once('=').unwrap());
        let data = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        let mut case = Self {
            cluster: decoded(json!({
                "metadata": { "name": "db", "namespace": "prod", "uid": "u1" }, "spec": { "size": 3 },
            })),
            record: BirthRecord::from_data(&data).unwrap(),
            schedules: Vec::new(),
            job: None,
        };
        case.add_schedule("nightly", "s3://bucket/etcd");
        case
    }

    fn add_schedule(&mut self, name: &str, url: &str) {
        let backups = decoded(json!({ "clusterName": "db", "store": { "url": url } }));
        self.schedules.push((name.to_owned(), backups));
    }

    /// Creates the planned Job, and gives it this result.
    fn run_job(&mut self, result: Option<BackupResult>) {
        self.job = Some(JobView {
            metadata: self.plan().create_job.unwrap().metadata,
            end: result.as_ref().map(|_| JobEnd {
                at: None,
                failure: None,
            }),
            result,
            ..JobView::default()
        });
    }

    fn plan_after(mut self, newest: Vec<SavedSnapshot>) -> ListingPlan {
        self.run_job(Some(BackupResult::Listed(newest)));
        self.plan()
    }

    fn plan(&self) -> ListingPlan {
        let input = ListingInput {
            cluster: &self.cluster,
            record: self.record.clone(),
            schedules: self.schedules.clone(),
            job: self.job.clone(),
        };
        let settings = JobSettings {
            access: &access(1, true),
            image: "backup:1",
            users: Default::default(),
            bounds: Default::default(),
        };
        plan(&input, &settings)
    }
}

fn leaving(names: &[&str], delete_job: bool) -> ListingPlan {
    ListingPlan {
        unlisted: Some(names.iter().map(|name| (*name).to_owned()).collect()),
        delete_job,
        ..ListingPlan::default()
    }
}

fn refusal() -> Option<BackupResult> {
    let failure: BackupFailure = decoded(json!({ "reason": "StoreRefused", "message": "access denied" }));
    Some(BackupResult::Failed(failure))
}

/// The patch in the first command of the message about earlier data.
fn offered_patch(plan: ListingPlan) -> Value {
    let Some(StartHold::EarlierData(message)) = plan.hold else {
        panic!("{plan:?}");
    };
    let command = message.split('`').nth(1).unwrap();
    serde_json::from_str(command.split('\'').nth(1).unwrap()).unwrap()
}

#[test]
fn an_empty_store_lets_all_of_its_schedules_leave_the_record() {
    let mut case = Case::new("phase=unclaimed unlisted=nightly,offsite,hourly");
    case.add_schedule("offsite", "s3://other");
    case.add_schedule("hourly", "s3://bucket/etcd");
    assert_eq!(case.plan_after(Vec::new()), leaving(&["offsite"], true));
}

#[test]
fn earlier_data_holds_the_cluster_and_the_first_command_restores_it() {
    let plan = Case::new(UNCLAIMED).plan_after(vec![snapshot_of("7")]);
    assert_eq!((&plan.unlisted, plan.delete_job), (&None, false));
    let restore = json!({ "store": { "url": "s3://bucket/etcd" }, "latestOf": "prod/db" });
    assert_eq!(offered_patch(plan)["spec"]["bootstrap"]["restore"], restore);
}

#[test]
fn a_quote_in_the_schedule_stays_text_in_the_command() {
    let mut case = Case::new(UNCLAIMED);
    let env = json!([{ "name": "NOTE", "value": "it's `mine`" }]);
    case.schedules[0].1.job = Some(decoded(json!({ "env": env })));
    let patch = offered_patch(case.plan_after(vec![snapshot_of("7")]));
    assert_eq!(patch["spec"]["bootstrap"]["restore"]["job"]["env"], env);
}

#[test]
fn a_store_that_cannot_be_listed_holds_only_a_cluster_that_has_not_formed() {
    let mut case = Case::new(UNCLAIMED);
    case.run_job(refusal());
    let plan = case.plan();
    assert!(matches!(&plan.hold, Some(StartHold::Unlisted(message)) if message.contains("access denied")));
    assert_eq!((plan.unlisted, plan.delete_job), (None, true));

    let mut case = Case::new(FORMED);
    case.run_job(refusal());
    assert_eq!(case.plan(), leaving(&[], true));
}

#[test]
fn a_late_schedule_warns_only_of_another_clusters_data() {
    assert_eq!(Case::new(FORMED).plan_after(vec![snapshot_of("9")]), leaving(&[], true));
    let plan = Case::new(FORMED).plan_after(vec![snapshot_of("9"), snapshot_of("7")]);
    assert!(plan.warning.unwrap().contains("prod/db/7-12"));
    assert_eq!((plan.hold, plan.unlisted), (None, Some(Vec::new())));
}

#[test]
fn the_annotation_a_source_or_an_abandoned_cluster_needs_no_listing() {
    let mut case = Case::new(UNCLAIMED);
    let annotations = case.cluster.annotations_mut();
    annotations.insert(START_EMPTY.to_owned(), "true".to_owned());
    assert_eq!(case.plan(), leaving(&[], false));
    for answer in ["snapshot=b", "abandoned=7"] {
        let plan = Case::new(&format!("{UNCLAIMED} {answer}")).plan();
        assert_eq!(plan, ListingPlan::default(), "{answer}");
    }
}

#[test]
fn a_renamed_schedule_is_listed_and_a_deleted_one_is_not_awaited() {
    let mut case = Case::new("phase=unclaimed unlisted=former");
    assert_eq!(case.plan(), leaving(&["nightly"], false));
    case.schedules.clear();
    assert_eq!(case.plan(), leaving(&[], false));
}

#[test]
fn the_result_for_a_store_that_was_corrected_since_does_not_count() {
    let mut case = Case::new(UNCLAIMED);
    case.run_job(Some(BackupResult::Listed(Vec::new())));
    case.schedules.clear();
    case.add_schedule("nightly", "s3://right");
    let plan = case.plan();
    assert_eq!((plan.unlisted, plan.delete_job), (None, true));
}

#[test]
fn a_strangers_job_is_neither_believed_nor_deleted() {
    let mut case = Case::new(UNCLAIMED);
    case.job = Some(JobView {
        result: Some(BackupResult::Listed(Vec::new())),
        ..JobView::default()
    });
    let plan = case.plan();
    assert!(matches!(&plan.hold, Some(StartHold::Unlisted(message)) if message.contains("Job db-list exists")));
    assert_eq!((plan.unlisted, plan.delete_job), (None, false));
}
