//! Tests of a rollback's course, with an operator that is killed after any of its writes.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use muster_api::protocol::backup_result::{BackupFailure, BackupResult};
use muster_api::protocol::rollback::record::PROGRESS;
use muster_api::protocol::workload::{APPLIED_REPLICAS, APPLIED_SIZE};

use super::*;
use crate::backup::job::observe::JobEnd;
use crate::cluster::desired::tests::desired;
use crate::cluster::plan::rollout::RolloutInput;

/// The number of kinds of writes in a plan.
const WRITES: usize = 5;

impl Case {
    /// Plans, and carries out the first `writes` kinds of writes.
    fn step(&mut self, writes: usize) {
        if !is_open(&self.observed) {
            return;
        }
        let plan = self.plan();
        if plan.create_job.is_some() && writes > 0 {
            let mut metadata = self.built().metadata;
            metadata.owner_references = None;
            assert!(self.job.is_none(), "a second Job");
            self.job.insert(JobView::default()).metadata = metadata;
        }
        let put = |map: &mut BTreeMap<String, String>, key: &str, value: Option<String>| match value {
            Some(value) => map.insert(key.into(), value),
            None => map.remove(key),
        };
        if writes > 1 {
            put(self.data(), REQUEST, plan.request.as_ref().map(Request::to_json));
        }
        if writes > 2 {
            put(self.set_annotations(), HINT, plan.hint);
        }
        self.job.take_if(|_| writes > 3 && plan.delete_job);
        if let Some((_, status)) = plan.report.filter(|_| writes > 4) {
            self.status().rollback = Some(status);
        }
    }

    /// Lets an operator that is killed after `writes` and then its successor work. Returns the phase and the message.
    fn settle(&mut self, writes: usize) -> (RollbackPhase, String) {
        [writes, WRITES, WRITES, WRITES]
            .into_iter()
            .for_each(|it| self.step(it));
        let status = self.status().rollback.clone().unwrap();
        (status.phase, status.message)
    }

    /// Whether there is a Job, a request and a hint.
    fn objects(&mut self) -> [bool; 3] {
        let request = self.data().contains_key(REQUEST);
        [self.job.is_some(), request, self.set_annotations().contains_key(HINT)]
    }

    /// Lets the agents report on the request that the StatefulSet names.
    fn agents(&mut self, state: &str) {
        let id = self.set_annotations()[HINT].clone();
        let progress = json!({ "id": id, "clusterID": "7", "state": state, "message": "too few stopped" });
        self.note(PROGRESS, &progress.to_string());
        if let "Begun" | "Done" = state {
            let phase = if state == "Done" { "formed" } else { "claimed" };
            let claim = [(key::TOKEN, "t"), (key::SEAT, "0"), (key::VOLUME, "v")];
            let successor = [(key::PHASE, phase), (key::CLUSTER_ID, "8"), (key::PREDECESSORS, "7")];
            claim
                .into_iter()
                .chain(successor)
                .for_each(|(key, value)| self.note(key, value));
        }
    }

    fn cancel(&mut self) {
        self.observed.cluster.annotations_mut().clear();
    }

    fn job(&mut self) -> &mut JobView {
        self.job.as_mut().unwrap()
    }
}

fn preparing() -> Case {
    let mut case = ordered_case();
    case.settle(WRITES);
    case
}

#[test]
fn a_rollback_completes_once_wherever_the_operator_is_killed() {
    for writes in 0..=WRITES {
        let mut case = ordered_case();
        assert_eq!(case.settle(writes).0, RollbackPhase::Preparing);
        for state in ["Switching", "Begun"] {
            case.agents(state);
            assert_eq!(case.settle(writes).0, RollbackPhase::Switching);
            assert_eq!(case.objects(), [true; 3]);
        }
        case.agents("Done");
        assert_eq!(case.settle(writes).0, RollbackPhase::Switching, "the members are stale");
        case.status().cluster_id = Some(HexId(8));
        let source = r#"{"source":"revision 5","revision":5}"#;
        case.note(key::RESTORED_FROM, source);
        assert_eq!(case.settle(writes).0, RollbackPhase::Switching, "the origin is stale");
        case.status().restored_from = serde_json::from_str(source).unwrap();
        assert_eq!(case.settle(writes).0, RollbackPhase::Completed);
        assert!(case.objects() == [false; 3] && !is_open(&case.observed));
        case.status().rollback = None;
        assert_eq!(case.settle(writes).0, RollbackPhase::Completed, "without its status");
        assert_eq!(case.objects(), [false; 3]);
    }
}

#[test]
fn a_failure_before_the_switch_withdraws_the_request_for_good() {
    let failures: [(Change, &str, bool); 7] = [
        (
            |case| {
                case.job().result = Some(BackupResult::Failed(BackupFailure {
                    reason: Reason::TargetUnreachable.name().into(),
                    message: "the nearest is revision 12".into(),
                }));
            },
            "Job db-rollback failed: the nearest is revision 12 (TargetUnreachable).",
            true,
        ),
        (
            |case| {
                let failure = Some("backoff limit".into());
                case.job().end = Some(JobEnd { at: None, failure });
            },
            "backoff limit",
            true,
        ),
        (
            |case| {
                let at = Some(Time(Timestamp::UNIX_EPOCH));
                (case.job().end, case.now) = (Some(JobEnd { at, failure: None }), 3600);
            },
            "expired",
            false,
        ),
        (|case| case.job = None, "was deleted", false),
        (|case| case.now = 3600, "expired", false),
        (|case| case.observed.cluster.spec.paused = true, "paused", false),
        (|case| case.agents("Failed"), "too few stopped", false),
    ];
    for (writes, (change, cause, keeps_job)) in (0..=WRITES).flat_map(|writes| failures.map(|it| (writes, it))) {
        let mut case = preparing();
        change(&mut case);
        let (phase, message) = case.settle(writes);
        // An operator that is killed between deleting the Job and writing the status finds only that it is gone.
        let is_explained = message.contains(cause) || (writes == WRITES - 1 && message.contains("was deleted"));
        assert!(phase == RollbackPhase::Failed && is_explained, "{message}");
        assert_eq!(case.objects(), [keeps_job, false, false], "{message}");
        (case.job, case.now, case.observed.cluster.spec.paused) = (None, 1, false);
        assert!(!is_open(&case.observed), "{message}");
    }
}

#[test]
fn removing_the_annotation_cancels_until_the_new_cluster_has_begun() {
    for writes in 0..=WRITES {
        let mut case = preparing();
        let mut switching = case.clone();
        case.cancel();
        assert_eq!(case.settle(writes).0, RollbackPhase::Cancelled);
        assert_eq!(case.objects(), [false; 3]);

        let mut begun = switching.clone();
        switching.agents("Switching");
        switching.cancel();
        assert_eq!(switching.settle(writes).0, RollbackPhase::Switching);
        assert_eq!(switching.objects(), [true, false, true]);
        switching.agents("Failed");
        assert_eq!(switching.settle(writes).0, RollbackPhase::Cancelled);

        begun.agents("Begun");
        begun.cancel();
        assert_eq!(begun.settle(writes).0, RollbackPhase::Switching);
        assert_eq!(begun.objects(), [true; 3]);
    }
}

#[test]
fn another_order_replaces_the_job_and_the_request() {
    for writes in 0..=WRITES {
        let mut case = preparing();
        let before = case.set_annotations()[HINT].clone();
        case.order("88312", "88000");
        let (phase, message) = case.settle(writes);
        assert!(
            phase == RollbackPhase::Preparing && message.contains("88000"),
            "{message}"
        );
        let request = case.data()[REQUEST].clone();
        assert!(!request.contains(&before));
        assert_eq!(case.job().metadata.annotations.as_ref().unwrap()[JOB_REQUEST], request);
    }
}

#[test]
fn an_abandoned_switch_ends_the_rollback() {
    let mut case = preparing();
    case.agents("Begun");
    case.note(key::ABANDONED, "8");
    let (phase, message) = case.settle(WRITES);
    assert!(
        phase == RollbackPhase::Failed && !message.contains("unchanged"),
        "{message}"
    );
    assert!(!is_open(&case.observed));
}

#[test]
fn a_request_and_a_status_without_an_order_start_nothing() {
    let mut case = preparing();
    case.cancel();
    case.job = None;
    let plan = case.plan();
    assert!(plan.create_job.is_none() && plan.request.is_none());
    case.status().rollback = None;
    case.step(WRITES);
    assert_eq!(case.objects(), [false; 3]);
}

#[test]
fn scaling_and_the_rollout_wait_for_the_rollback() {
    let planned = |mut case: Case, size: i32| {
        case.observed.cluster.spec.size = size;
        let owner = json!({ "apiVersion": "v1", "kind": "EtcdCluster", "name": "db", "uid": "u", "controller": true });
        let cluster = desired("db", &case.observed.cluster.spec).unwrap();
        let cluster = cluster.owned_by(Some(decoded(owner.clone())));
        let applied = [APPLIED_REPLICAS, APPLIED_SIZE].map(|key| (key.to_owned(), "3".to_owned()));
        case.set_annotations().extend(applied);
        let set = case.observed.set.as_mut().unwrap();
        (set.metadata.owner_references, set.metadata.generation) = (Some(vec![decoded(owner)]), Some(1));
        set.status = Some(decoded(
            json!({ "replicas": 3, "observedGeneration": 1, "updateRevision": "next" }),
        ));
        let pvc = |seat| crate::cluster::observe::PvcView {
            seat,
            bound: true,
            ..Default::default()
        };
        case.observed.pvcs = (0..3).map(pvc).collect();
        let (observed, published) = (&case.observed, case.observed.published());
        let input = crate::cluster::plan::size_input::size_input(&cluster, observed, &published);
        let size = crate::cluster::plan::size::plan(&input);
        let copies = crate::cluster::plan::copies::of(observed, &published);
        let input = RolloutInput::new(observed, &published, &cluster, &size, copies, Timestamp::UNIX_EPOCH);
        let rollout = crate::cluster::plan::rollout::plan(&input, &size);
        (size.size, rollout.evict.is_some())
    };
    assert_eq!(
        [1, 3].map(|size| planned(ordered_case(), size)),
        [(1, false), (3, true)]
    );
    assert_eq!([1, 3].map(|size| planned(preparing(), size)), [(3, false); 2]);
}

#[test]
fn the_preparation_of_a_large_database_may_take_until_the_order_expires() {
    let mut case = preparing();
    let at = Some(Time(Timestamp::UNIX_EPOCH));
    (case.job().end, case.now) = (Some(JobEnd { at, failure: None }), 3599);
    let (phase, message) = case.settle(WRITES);
    assert!(
        phase == RollbackPhase::Preparing && message.contains("is preparing the data"),
        "{message}"
    );
}
