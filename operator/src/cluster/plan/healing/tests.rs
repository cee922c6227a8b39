//! Tests of the suspicion and the guards. Times are seconds after node `n1`, which runs `db-1`, stopped responding.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use muster_api::HexId;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::status::Quorum;
use muster_api::protocol::transport::PeerListener;
use serde_json::json;

use super::*;
use crate::cluster::desired::tests::desired;
use crate::cluster::observe::pvcs::LastPod;
use crate::cluster::plan::size::SizeStep;
use crate::k8s::conditions::{Finding, READY};
use crate::k8s::diagnose::Obstacle;
use crate::k8s::diagnose::absence::{Absence, Sign};

mod orders;

/// The default of `spec.healing.after`.
const AFTER: i64 = 900;

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

struct Case {
    cluster: DesiredCluster,
    observed: ObservedCluster,
    status: EtcdClusterStatus,
    size: SizePlan,
}

type Change = fn(&mut Case);

/// A cluster of three in the mode Automatic, whose pod `db-1` Kubernetes has evicted from its silent node.
fn lost() -> Case {
    let spec = serde_json::from_value(json!({ "size": 3, "healing": { "mode": "Automatic" } })).unwrap();
    let mut cluster = desired("db", &spec).unwrap();
    cluster.spec.namespace = Some("ns".into());
    let names = cluster.spec.names.clone();
    let pod = |seat| PodView {
        name: names.pod(seat),
        seat,
        uid: format!("pod-{seat}"),
        ready: true,
        node: Some(format!("n{seat}")),
        ..PodView::default()
    };
    let pvc = |seat| PvcView {
        name: names.claim(seat),
        seat,
        uid: format!("pvc-{seat}"),
        labelled: true,
        bound: true,
        used_by: Some(HexId(7)),
        ..PvcView::default()
    };
    let member = |seat: u32| {
        let url = names.peer_url(PeerListener::Tls, seat, "ns", "cluster.local");
        json!({ "id": format!("a{seat}"), "peerURL": url, "role": "Voter", "started": true })
    };
    let entry = |seat: u32| {
        let (name, id) = (names.pod(seat), format!("a{seat}"));
        json!({ "name": name, "phase": "Voter", "quorum": "Ok", "memberID": id, "agentVersion": "0.6.0" })
    };
    let status = json!({ "clusterID": HexId(7), "members": ([0, 1, 2].map(member)), "seats": ([0, 1, 2].map(entry)) });
    let observed = ObservedCluster {
        set: Some(StatefulSet::default()),
        pods: (0..3).map(pod).collect(),
        pvcs: (0..3).map(pvc).collect(),
        ..ObservedCluster::alone(EtcdCluster::new("db", spec))
    };
    let mut case = Case {
        cluster,
        observed,
        status: serde_json::from_value(status).unwrap(),
        size: SizePlan::steady(3),
    };
    case.show(1, Sign::Silent, 0, Some(330));
    case.unready_since(0);
    case
}

impl Case {
    fn plan(&self, now: i64) -> HealingPlan {
        plan(&self.cluster, &self.observed, &self.status, &self.size, at(now))
    }

    /// Lets a seat's pod show a sign.
    fn show(&mut self, seat: usize, sign: Sign, since: i64, deadline: Option<i64>) {
        let (pod, since, deadline) = (&mut self.observed.pods[seat], at(since), deadline.map(at));
        (pod.ready, pod.terminating) = (false, deadline.is_some());
        pod.absence = Some(Absence { sign, since, deadline });
        pod.node.take_if(|_| sign == Sign::Stranded);
    }

    /// Replaces `db-1` with a pod that shows no sign.
    fn recreate(&mut self, node: Option<&str>, ready: bool) {
        let pod = &mut self.observed.pods[1];
        (pod.uid, pod.node) = ("next".into(), node.map(str::to_owned));
        (pod.ready, pod.terminating, pod.absence) = (ready, false, None);
    }

    fn unready_since(&mut self, second: i64) {
        let cluster = &mut self.observed.cluster;
        cluster.status = None;
        let ready = Finding::new(READY, false, Reason::MembersNotReady, "").condition(cluster, &Time(at(second)));
        cluster.status.get_or_insert_default().conditions = vec![ready];
    }

    fn obstruct(&mut self, reason: Reason, clause: &str) {
        let clause = clause.to_owned();
        self.observed.obstacles.insert(1, Obstacle { reason, clause });
    }

    fn annotate(&mut self, key: &str, value: &dyn ToString) {
        let set = self.observed.set.as_mut().unwrap();
        set.annotations_mut().insert(key.into(), value.to_string());
    }

    /// Plans, and stores what the plan records of the seats that are down.
    fn record(&mut self, now: i64) {
        if let Some(text) = self.plan(now).down_since {
            self.annotate(DOWN_SINCE, &text);
        }
    }

    fn order(&self, now: i64) -> Option<Order> {
        match self.plan(now).step? {
            HealingStep::Order { order, .. } => Some(order),
            step => panic!("{step:?}"),
        }
    }

    /// The message of a plan that has this reason and no step.
    #[track_caller]
    fn waits(&self, now: i64, reason: Reason) -> String {
        let plan = self.plan(now);
        assert_eq!(plan.step, None);
        let (found, message) = plan.report.unwrap();
        assert_eq!(found, reason, "{message}");
        message
    }
}

#[test]
fn a_healthy_cluster_has_no_plan() {
    let mut case = lost();
    case.recreate(Some("n1"), true);
    assert_eq!(case.plan(AFTER), HealingPlan::default());
}

#[test]
fn the_order_is_announced_and_given_at_the_end_of_the_waiting_time() {
    let case = lost();
    let message = case.waits(AFTER - 1, Reason::HealingScheduled);
    assert!(message.ends_with("starts at 1970-01-01T00:15:00Z."), "{message}");
    assert_eq!(case.plan(AFTER - 1).due, Some(at(AFTER)));
    let order = case.order(AFTER).unwrap();
    assert_eq!((order.seat, order.member, &*order.pvc_uid), (1, HexId(0xa1), "pvc-1"));
    assert_eq!(order.to_string().parse(), Ok(order.clone()));
    assert_ne!(case.order(AFTER + 1).unwrap().token, order.token);
}

#[test]
fn no_order_is_given_before_kubernetes_has_given_the_pod_up() {
    let mut case = lost();
    case.show(1, Sign::Silent, 0, None);
    assert!(case.waits(1, Reason::HealingScheduled).contains("provided that"));
    assert!(case.waits(9 * AFTER, Reason::HealingHeld).contains("not evicted"));
    case.show(1, Sign::Silent, 0, Some(2000));
    case.waits(1999, Reason::HealingScheduled);
    assert_eq!(case.plan(1999).due, Some(at(2000)));
    assert!(case.order(2000).is_some());
}

#[test]
fn a_pod_that_terminates_as_usual_is_no_suspect() {
    let mut case = lost();
    case.show(1, Sign::Unconfirmed, 30, Some(30));
    assert_eq!(case.plan(40), HealingPlan::default());
    case.waits(90, Reason::HealingScheduled);
    assert!(case.order(30 + AFTER).is_some());
}

#[test]
fn a_pod_that_cannot_reach_its_volume_waits_twice_as_long() {
    let mut case = lost();
    case.show(1, Sign::Stranded, 0, None);
    case.waits(2 * AFTER - 1, Reason::HealingScheduled);
    assert!(case.order(2 * AFTER).is_some());
    case.observed.pvcs[1].bound = false;
    assert_eq!(case.plan(2 * AFTER).report, None, "a new PVC holds the pod nowhere");
}

#[test]
fn a_pod_of_an_untried_template_is_healed_only_with_another_sign_of_a_lost_node() {
    let stranded = |before: Change| {
        let mut case = lost();
        case.observed.pvcs[1].last_pod = LastPod::parse("old@n1");
        case.observed.pods[1].revision = Some("new".into());
        before(&mut case);
        case.show(1, Sign::Stranded, 0, None);
        case.record(20);
        case
    };
    assert!(
        stranded(|_| ())
            .waits(9 * AFTER, Reason::HealingHeld)
            .contains("revert")
    );
    let manual = stranded(|case| case.cluster.spec.healing.mode = HealingMode::Manual);
    assert_eq!(manual.plan(AFTER).report, None);
    let message = manual.waits(2 * AFTER, Reason::HealingHeld);
    assert!(
        message.contains("the spec. Only if node n1 is gone for good"),
        "{message}"
    );
    let signs: [Change; 3] = [
        // The node was silent under the previous pod.
        |case| case.record(10),
        |case| case.observed.pvcs[1].last_pod.as_mut().unwrap().node_is_deleted = true,
        // The rollout had replaced the pod, or was reverted.
        |case| case.observed.pvcs[1].last_pod = LastPod::parse("new@n1"),
    ];
    for sign in signs {
        assert!(stranded(sign).order(2 * AFTER).is_some());
    }
}

#[test]
fn the_waiting_time_continues_when_the_pod_is_recreated() {
    let mut case = lost();
    case.record(10);
    assert!(case.plan(20).is_idle());
    let pod = case.observed.pods.remove(1);
    case.record(600);
    case.observed.pods.insert(1, pod);
    case.recreate(None, false);
    case.record(601);
    case.show(1, Sign::Stranded, 602, None);
    assert_eq!(case.plan(603).due, Some(at(2 * AFTER)));
}

#[test]
fn the_waiting_time_starts_again_after_a_node_has_run_the_pod() {
    let mut case = lost();
    case.record(10);
    case.recreate(Some("n1"), false);
    assert_eq!(case.plan(600).down_since.as_deref(), Some(""));

    // Nothing was written in between, because the cluster was paused.
    case.show(1, Sign::Silent, 5000, Some(5330));
    case.unready_since(5001);
    assert_eq!(case.plan(5400).due, Some(at(5000 + AFTER)));
}

/// The states in which no member may be replaced, and words of their messages.
const RISKS: [(Change, &str); 10] = [
    (
        |case| {
            case.size.size = 2;
            case.status.members.pop();
        },
        "only 1 of the 2 members",
    ),
    (|case| case.show(2, Sign::Silent, 5, Some(335)), "not ready: db-2"),
    (|case| case.observed.pods[0].terminating = true, "not ready: db-0"),
    (|case| case.status.seats[0].quorum = Quorum::Lost, "not ready: db-0"),
    (
        |case| case.status.members[2].role = muster_api::crd::status::Role::Learner,
        "only 1 of the 2 members",
    ),
    (|case| case.size.size = 4, "not ready: db-3"),
    (|case| case.cluster.versions.holds_growth = true, "downgrade"),
    (|case| case.status.seats[0].differs_at = Some(9), "different data"),
    (
        |case| case.status.seats[2].alarms = vec!["CORRUPT".into()],
        "different data",
    ),
    (
        |case| {
            case.observed.record = serde_json::from_value(json!({ "data": { "recover": "o1" } })).ok();
            case.status.seats[1].outage = Some("o1".into());
        },
        "recovery",
    ),
];

/// The further states in which the operator orders nothing.
const HOLDS: [(Change, &str); 6] = [
    (|case| case.cluster.migrating = true, "migration"),
    (
        |case| case.status.seats[0].agent_version = Some("0.5.0".into()),
        "agents of db-0",
    ),
    (|case| case.status.seats[1].agent_version = None, "agents of db-1"),
    (|case| case.observed.pvcs[1].used_by = None, "PVC data-db-1"),
    (|case| case.observed.pvcs[1].labelled = false, "PVC data-db-1"),
    (
        |case| {
            case.status.members.remove(1);
            case.status.seats[1].member_id = None;
        },
        "never reported a member",
    ),
];

#[test]
fn each_guard_holds_the_order_and_is_named() {
    let paused: (Change, &str) = (|case| case.cluster.spec.paused = true, "spec.paused");
    for (change, words) in RISKS.into_iter().chain(HOLDS).chain([paused]) {
        let mut case = lost();
        change(&mut case);
        let message = case.waits(AFTER, Reason::HealingHeld);
        assert!(
            message.starts_with("db-1: ") && message.contains(words),
            "{words}: {message}"
        );
    }
}

#[test]
fn a_hold_that_an_administrator_can_pass_names_the_command() {
    for (change, words) in HOLDS {
        let mut case = lost();
        change(&mut case);
        let message = case.waits(AFTER, Reason::HealingHeld);
        assert!(
            message.ends_with("kubectl muster replace db 1 -n ns"),
            "{words}: {message}"
        );
    }
}

#[test]
fn a_finished_recovery_holds_nothing() {
    let mut case = lost();
    case.observed.record = serde_json::from_value(json!({ "data": { "recover": "o1" } })).ok();
    assert!(case.order(AFTER).is_some());
}

#[test]
fn full_nodes_do_not_hide_a_lost_one() {
    let pending = |was_down: bool| {
        let mut case = lost();
        if was_down {
            case.record(10);
        }
        case.recreate(None, false);
        case.obstruct(Reason::Unschedulable, "0/2 nodes are available: 2 Insufficient memory");
        case
    };
    pending(true).waits(2 * AFTER - 1, Reason::HealingScheduled);
    assert!(pending(true).order(2 * AFTER).is_some());
    assert_eq!(pending(false).plan(2 * AFTER), HealingPlan::default());
}

#[test]
fn a_volume_that_is_missing_on_its_node_counts_as_lost() {
    let unmounted = |words: &str| {
        let mut case = lost();
        case.recreate(Some("n1"), false);
        case.observed.pods[1].unready_since = Some(at(0));
        case.obstruct(Reason::FailedMount, words);
        case
    };
    for words in [
        r#"MountVolume.NewMounter initialization failed for volume "pv" : path "/mnt/a" does not exist"#,
        r#"MountVolume.SetUp failed for volume "pv" : hostPath type check failed: /mnt/a is not a directory"#,
    ] {
        let message = unmounted(words).waits(2 * AFTER - 1, Reason::HealingScheduled);
        assert!(message.contains("its volume is missing on node n1"), "{message}");
        assert!(unmounted(words).order(2 * AFTER).is_some());
    }
    let other = unmounted(r#"MountVolume.SetUp failed for volume "tls" : secret "db-tls" not found"#);
    assert_eq!(other.plan(2 * AFTER), HealingPlan::default());
}

#[test]
fn the_next_order_waits_for_the_interval() {
    let mut case = lost();
    case.annotate(HEALED, &at(-100));
    assert!(
        case.waits(AFTER, Reason::HealingHeld)
            .ends_with("at 1970-01-01T00:58:20Z.")
    );
    assert_eq!(case.plan(3499).due, Some(at(3500)));
    assert!(case.order(3500).is_some());
    case.cluster.spec.healing.interval = std::time::Duration::from_secs(60);
    assert!(case.order(AFTER).is_some());
}

#[test]
fn the_brake_is_asked_only_about_a_new_order_and_holds_it() {
    lost().plan(1).unless_braked(|_| panic!("no order is due"));
    let mut plan = lost().plan(AFTER);
    plan.unless_braked(|_| None);
    assert!(plan.step.is_some());
    plan.unless_braked(|_| Some("too many".into()));
    let (reason, message) = plan.report.unwrap();
    assert_eq!((plan.step, reason), (None, Reason::HealingHeld));
    assert!(message.ends_with("on hold: too many."), "{message}");
}

#[test]
fn the_mode_manual_gives_the_command_after_the_same_time_unless_it_is_unsafe() {
    let manual = || {
        let mut case = lost();
        case.cluster.spec.healing.mode = HealingMode::Manual;
        case
    };
    let early = manual().plan(AFTER - 1);
    assert_eq!((early.report, early.due), (None, Some(at(AFTER))));
    let message = manual().waits(AFTER, Reason::MemberProbablyLost);
    assert!(message.ends_with("kubectl muster replace db 1 -n ns"), "{message}");
    for (change, _) in RISKS {
        let mut case = manual();
        change(&mut case);
        assert!(!case.waits(AFTER, Reason::HealingHeld).contains("kubectl"));
    }
}

#[test]
fn the_node_is_not_blamed_for_a_pod_that_a_hung_disk_keeps_from_terminating() {
    let mut case = lost();
    case.show(1, Sign::Unconfirmed, 30, Some(30));
    case.status.seats[1].reason = Reason::DiskStalled.name().into();
    assert!(
        case.waits(90, Reason::HealingScheduled)
            .contains("its disk on node n1 hangs")
    );
}
