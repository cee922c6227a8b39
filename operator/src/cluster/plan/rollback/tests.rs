//! Tests of a rollback's start and guards. Times are seconds after the order.

use std::collections::BTreeMap;

use k8s_openapi::api::batch::v1::Job;
use muster_api::HexId;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::protocol::birth::key;
use muster_api::protocol::names::CLUSTER_LABEL;
use muster_api::protocol::orders::replacement::REPLACE;
use muster_api::protocol::rollback::order::ROLLBACK;
use muster_api::protocol::rollback::record::REQUEST;
use serde_json::{Value, json};

use super::*;
use crate::backup::job::access::Access;
use crate::backup::job::build::JobSettings;
use crate::cluster::observe::PodView;

mod course;

const ORDER: &str = "cluster=7,to=88312,ordered=1970-01-01T00:00:00Z";

#[derive(Clone)]
struct Case {
    observed: ObservedCluster,
    job: Option<JobView>,
    sources: Sources,
    now: i64,
}

type Change = fn(&mut Case);

fn decoded<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

/// A healthy cluster of three with the ID 7, a continuous schedule, the EtcdBackup `once`, and a new order.
fn ordered_case() -> Case {
    let member = |seat: u32| {
        let url = format!("http://db-{seat}.db-peer:2380");
        json!({ "id": format!("a{seat}"), "peerURL": url, "role": "Voter", "started": true })
    };
    let entry = |seat: u32| json!({ "name": format!("db-{seat}"), "phase": "Voter", "version": "3.6.16", "agentVersion": "0.6.0" });
    let cluster: EtcdCluster = decoded(json!({
        "metadata": { "name": "db", "namespace": "ns", "uid": "u", "annotations": { ROLLBACK: ORDER } },
        "spec": { "size": 3 },
        "status": { "clusterID": "7", "members": ([0, 1, 2].map(member)), "seats": ([0, 1, 2].map(entry)) },
    }));
    let metadata = json!({ "labels": { CLUSTER_LABEL: "db" } });
    let pod = |seat| PodView {
        name: format!("db-{seat}"),
        seat,
        ready: true,
        ..PodView::default()
    };
    let data = BirthRecord::formed("u", HexId(7)).to_data();
    let observed = ObservedCluster {
        cluster,
        set: Some(decoded(json!({ "metadata": metadata, "spec": { "replicas": 3 } }))),
        record: Some(decoded(json!({ "metadata": metadata, "data": data }))),
        pods: (0..3).map(pod).collect(),
        pvcs: Vec::new(),
        revision: None,
        obstacles: BTreeMap::new(),
        legacy_selector: false,
    };
    let template = json!({ "clusterName": "db", "store": { "url": "s3://bucket", "secretName": "s3" } });
    let schedule = decoded(json!({ "schedule": "@daily", "continuous": {}, "template": template }));
    let snapshot = json!({
        "key": "ns/db/1-12", "takenAt": "", "revision": 12, "size": 0, "storedSize": 0, "sha256": "", "clusterID": "7",
        "etcdVersion": "3.6.16",
    });
    let sources = Sources {
        schedules: vec![EtcdBackupSchedule::new("nightly", schedule)],
        backup: Some(decoded(json!({
            "metadata": { "name": "once" },
            "spec": { "clusterName": "db", "store": { "claimName": "backups" } },
            "status": { "phase": "Completed", "snapshot": snapshot },
        }))),
    };
    Case {
        observed,
        job: None,
        sources,
        now: 1,
    }
}

/// The Job of a rollback to a revision.
pub(crate) fn job() -> Job {
    ordered_case().built()
}

impl Case {
    fn plan(&self) -> RollbackPlan {
        let now = Timestamp::from_second(self.now).unwrap();
        plan(&self.observed, self.job.as_ref(), &self.sources, now)
    }

    fn built(&self) -> Job {
        let settings = JobSettings {
            access: &Access::new(&self.observed.cluster, self.observed.set.as_ref().unwrap()),
            image: "backup:1",
            users: Default::default(),
            bounds: Default::default(),
        };
        settings.rollback(Default::default(), &self.plan().create_job.unwrap())
    }

    fn arguments(&self) -> String {
        let pod = self.built().spec.unwrap().template.spec.unwrap();
        pod.containers[0].args.as_ref().unwrap().join(" ")
    }

    fn order(&mut self, from: &str, to: &str) {
        let annotations = self.observed.cluster.annotations_mut();
        annotations.insert(ROLLBACK.into(), ORDER.replace(from, to));
    }

    /// Orders a rollback to the EtcdBackup, and returns that.
    fn backup(&mut self) -> &mut EtcdBackup {
        self.order("to=88312", "backup=once");
        self.sources.backup.as_mut().unwrap()
    }

    fn snapshot(&mut self) -> &mut muster_api::crd::backup::BackupSnapshot {
        self.backup().status.as_mut().unwrap().snapshot.as_mut().unwrap()
    }

    fn status(&mut self) -> &mut EtcdClusterStatus {
        self.observed.cluster.status.as_mut().unwrap()
    }

    fn data(&mut self) -> &mut BTreeMap<String, String> {
        self.observed.record.as_mut().unwrap().data.as_mut().unwrap()
    }

    fn note(&mut self, key: &str, value: &str) {
        self.data().insert(key.into(), value.into());
    }

    fn set_annotations(&mut self) -> &mut BTreeMap<String, String> {
        self.observed.set.as_mut().unwrap().annotations_mut()
    }
}

#[test]
fn a_point_comes_from_the_schedules_store_and_keeps_the_present_users() {
    let mut case = ordered_case();
    case.order("88312", "end,timeline=t-1");
    let request = case.plan().request.unwrap();
    let seat = |seat: u32| format!("http://db-{seat}.db-peer.$(POD_NAMESPACE).svc");
    let expected = format!(
        "restore --store s3://bucket --settings /etc/muster/store --latest-of=$(POD_NAMESPACE)/db --until=end \
         --timeline=t-1 --etcd-version=3.6.16 --scratch=/trial --users-from={0}:2379,{1}:2379,{2}:2379 \
         --to={0}:2386/rollback/{3}",
        seat(0),
        seat(1),
        seat(2),
        request.id
    );
    assert_eq!(case.arguments(), expected);
    assert_eq!((request.cluster_id, request.expires.as_second()), (HexId(7), 3600));
    assert_eq!(case.built().spec.unwrap().backoff_limit, Some(0));
}

#[test]
fn a_point_without_a_timeline_means_the_history_of_this_cluster() {
    let mut case = ordered_case();
    case.note(key::PREDECESSORS, "5,6");
    let lineage = format!("--until=88312 --lineage={},{},{} ", HexId(7), HexId(6), HexId(5));
    assert!(case.arguments().contains(&lineage), "{}", case.arguments());
}

#[test]
fn a_backup_of_a_predecessor_comes_from_its_own_store_with_the_orders_secret() {
    let mut case = ordered_case();
    case.snapshot().cluster_id = HexId(6);
    case.note(key::PREDECESSORS, "5,6");
    case.order("to=88312", "backup=once,secret=identity");
    assert!(
        case.arguments()
            .contains("file:///backups --settings /etc/muster/store --key=ns/db/1-12")
    );
    assert!(json!(case.built()).to_string().contains(r#""secretName":"identity""#));
}

#[test]
fn the_lowest_ready_voter_stages_the_snapshot() {
    let mut case = ordered_case();
    case.observed.pods[0].ready = false;
    assert_eq!(case.plan().request.unwrap().seat, 1);
    case.observed.pods.iter_mut().for_each(|pod| pod.ready = false);
    assert_eq!(case.plan().request.unwrap().seat, 0);
}

#[test]
fn of_several_continuous_schedules_the_one_that_runs_counts() {
    let mut case = ordered_case();
    case.sources.schedules[0].spec.suspend = true;
    assert!(case.plan().create_job.is_some(), "its store is still there");
    let mut other = ordered_case().sources.schedules.remove(0);
    other.spec.template.store.url = Some("s3://other".into());
    case.sources.schedules.push(other);
    assert!(case.arguments().contains("s3://other"));
}

const REFUSALS: &[(Change, &str)] = &[
    (|case| case.order("88312", "2027-01-01T03:00:00"), "has no time zone"),
    (|case| case.order("cluster=7", "cluster=6"), "but the cluster's ID is"),
    (|case| case.now = 601, "more than 10 min"),
    (|case| case.now = -601, "more than 10 min"),
    (|case| case.observed.cluster.spec.paused = true, "paused"),
    (|case| case.observed.cluster.spec.size = 0, "hibernated"),
    (|case| case.observed.cluster.spec.size = 1, "being scaled"),
    (|case| case.observed.record = None, "no readable birth record"),
    (|case| case.note(key::ABANDONED, "7"), "not bootstrapped"),
    (|case| case.note(key::JOINS, "http://old:2379"), "migration"),
    (
        |case| {
            case.note(key::RECOVER, "o");
            case.status().seats[1].outage = Some("o".into());
        },
        "A recovery is in progress",
    ),
    (
        |case| _ = case.set_annotations().insert(REPLACE.into(), String::new()),
        "being replaced",
    ),
    (
        |case| case.status().seats[2].agent_version = Some("0.5.0".into()),
        "agents of db-2 are older than 0.6.0",
    ),
    (
        |case| case.status().seats[2].version = Some("3.7.0".into()),
        "minor version",
    ),
    (|case| case.observed.pods.truncate(1), "Only 1 of 3 voters"),
    (
        |case| {
            let seats = case.status().seats.iter_mut();
            seats.for_each(|seat| seat.missing_programs = vec!["etcdutl".into()]);
        },
        "no etcdutl",
    ),
    (|case| case.job = Some(JobView::default()), "does not belong"),
    (
        |case| case.sources.schedules[0].spec.continuous = None,
        "has spec.continuous",
    ),
    (
        |case| {
            case.sources.schedules.extend_from_within(..);
            case.sources.schedules[1].spec.template.store.claim_name = Some("another".into());
        },
        "several continuous schedules",
    ),
    (|case| case.backup().status = None, "has not completed"),
    (|case| case.backup().spec.cluster_name = "web".into(), "a backup of web"),
    (|case| case.snapshot().doubtful = true, "is doubtful"),
    (|case| case.snapshot().cluster_id = HexId(6), "never had"),
    (
        |case| {
            case.backup();
            case.sources.backup = None;
        },
        "does not exist",
    ),
];

#[test]
fn a_refused_order_fails_with_its_cause_and_writes_nothing_else() {
    for (change, cause) in REFUSALS {
        let mut case = ordered_case();
        change(&mut case);
        let plan = case.plan();
        let (_, status) = plan.report.unwrap();
        assert!(status.message.contains(cause), "{cause}: {}", status.message);
        assert_eq!(status.phase, RollbackPhase::Failed, "{cause}");
        assert!(plan.create_job.is_none() && plan.request.is_none() && plan.hint.is_none() && !plan.delete_job);
    }
}

#[test]
fn a_rejected_job_fails_the_order_without_a_request() {
    let plan = ordered_case().plan().rejected("quota exceeded");
    let (_, status) = plan.report.unwrap();
    assert_eq!((status.order.as_str(), status.phase), (ORDER, RollbackPhase::Failed));
    assert!(status.message.contains("quota exceeded") && plan.request.is_none() && plan.hint.is_none());
}

#[test]
fn a_source_that_is_left_in_the_spec_does_not_stop_a_rollback() {
    let mut case = ordered_case();
    let plain = case.arguments();
    let bootstrap = json!({ "restore": { "backupName": "once" } });
    case.observed.cluster.spec.bootstrap = serde_json::from_value(bootstrap).unwrap();
    assert_eq!(case.arguments(), plain);
    assert!(!plain.contains("--own-name"), "{plain}");
}
