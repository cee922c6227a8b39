//! Tests of which changes the hook refuses.

use muster_api::gate::{PodFacts, PvcFacts};
use muster_api::protocol::birth::{BirthRecord, Claim, Founding};
use muster_api::reasons::Reason;
use muster_api::{HexId, Names};
use serde_json::json;

use super::decide::*;
use super::facts::*;
use super::read::of_set;
use super::refusal::Refusal;

mod dead_ends;
mod password;
mod world;

/// A healthy cluster, and a release that changes nothing.
struct Case {
    found: Found,
    change: Change,
}

fn names() -> Names {
    Names::new("db").headless()
}

fn healthy(replicas: u32) -> Case {
    let old = || Some("old".to_owned());
    let pod = |seat: u32| {
        let report = json!({
            "cluster": "db", "seat": seat, "pod": names().pod(seat), "podUID": "u", "volume": "v", "hasData": true,
            "phase": "Voter", "quorum": "Ok", "voters": replicas, "version": "3.6.16", "logVersion": "3.6",
        });
        let facts = PodFacts {
            scheduled: true,
            ready: true,
            ..PodFacts::default()
        };
        FoundPod {
            facts,
            is_available: true,
            revision: old(),
            report: serde_json::from_value(report).ok(),
            version: "3.6.16".parse().ok(),
            ..FoundPod::default()
        }
    };
    let pvc = PvcFacts {
        bound: true,
        ..PvcFacts::default()
    };
    Case {
        found: Found {
            set: Some(FoundSet {
                replicas,
                template: old(),
                storage: old(),
                current_revision: old(),
                update_revision: old(),
                ..FoundSet::default()
            }),
            is_foreign: false,
            lockout: None,
            loses_policy: false,
            replaces_unready: false,
            bound_pvcs: Default::default(),
            record: Some(BirthRecord::formed("", HexId(7)).with_peer_service(&names())),
            pods: (0..replicas).map(|seat| (seat, pod(seat))).collect(),
            pvcs: (0..replicas).map(|seat| (seat, pvc.clone())).collect(),
        },
        change: Change {
            replicas,
            template: "old".into(),
            storage: "old".into(),
            pvc_spec: None,
            ephemeral: false,
            tls: false,
            own_ca: false,
            drops_policy: false,
            password_only: false,
            password: false,
            etcd_version: "3.6.16".parse().unwrap(),
            upstream: true,
            options: Vec::new(),
        },
    }
}

impl Case {
    fn with(mut self, edit: impl FnOnce(&mut Found, &mut Change)) -> Self {
        edit(&mut self.found, &mut self.change);
        self
    }

    fn rolling(self) -> Self {
        self.with(|_, change| change.template = "new".into())
    }

    fn to(self, replicas: u32) -> Self {
        self.with(|_, change| change.replicas = replicas)
    }

    fn ephemeral(self) -> Self {
        self.with(|_, change| change.ephemeral = true)
    }

    fn down(self, seat: u32) -> Self {
        self.with(|found, _| {
            let pod = found.pods.get_mut(&seat).unwrap();
            (pod.facts.ready, pod.is_available, pod.report) = (false, false, None);
        })
    }

    /// A scale-up has added pods that never joined.
    fn stuck_at(self, replicas: u32) -> Self {
        self.with(|found, _| {
            found.set.as_mut().unwrap().replicas = replicas;
            for seat in 0..replicas {
                found.pods.entry(seat).or_default().revision = Some("old".into());
            }
        })
    }

    /// No pod is ready, because etcd crashes in these.
    fn crashing(self, seats: &[u32]) -> Self {
        let all = 0..self.change.replicas;
        all.fold(self, Self::down).with(|found, _| {
            found
                .pods
                .iter_mut()
                .for_each(|(seat, pod)| pod.fails = seats.contains(seat));
        })
    }

    /// The pods that the hook would delete.
    fn ends(self) -> String {
        let permits = pods_to_restart(&names(), &self.found, &self.change).unwrap_or_default();
        permits.iter().map(|it| it.name()).collect::<Vec<_>>().join(" ")
    }

    /// A rollout has replaced this pod.
    fn replaced(self, seat: u32) -> Self {
        self.with(|found, _| {
            found.set.as_mut().unwrap().update_revision = Some("bad".into());
            found.pods.get_mut(&seat).unwrap().revision = Some("bad".into());
        })
    }

    fn etcd(self, version: &str) -> Self {
        self.rolling()
            .with(|_, change| change.etcd_version = version.parse().unwrap())
    }

    #[track_caller]
    fn passes(self) {
        assert_eq!(decide(&names(), &self.found, &self.change), Ok(()));
    }

    #[track_caller]
    fn expect_refusal(self, words: &str) {
        let verdict = format!("{:?}", decide(&names(), &self.found, &self.change));
        assert!(verdict.contains(words), "{verdict}");
    }
}

#[test]
fn a_healthy_cluster_scales_and_rolls() {
    for (from, to) in [(3, 3), (3, 5), (5, 3), (3, 1), (1, 3), (0, 3)] {
        healthy(from).to(to).passes();
    }
    healthy(1).rolling().passes();
    healthy(3).rolling().to(5).passes();
    healthy(3).etcd("3.7.3").passes();
}

#[test]
fn a_release_that_leaves_the_members_alone_needs_no_healthy_cluster() {
    healthy(3).down(0).passes();
    healthy(3).down(0).down(1).down(2).passes();
    healthy(3).replaced(2).passes();
    let edited = |found: &mut Found, _: &mut Change| found.set.as_mut().unwrap().is_edited = true;
    healthy(3).with(edited).passes();
    healthy(3).with(edited).down(0).expect_refusal("db-0 is not ready");
    healthy(3).with(edited).replaced(2).down(2).passes();
    healthy(1).ephemeral().with(edited).expect_refusal("Risky");
}

#[test]
fn only_another_managers_change_to_the_pods_spec_since_the_last_release_is_an_edit() {
    let is_edited = |manager: &str, part: &str, day: u32| {
        let digest = json!({ "f:metadata": { "f:annotations": { "f:etcd.etcd.io/chart-template": {} } } });
        let time = format!("2027-01-0{day}T00:00:00Z");
        let set = json!({ "metadata": { "managedFields": [
            { "manager": "terraform-provider-helm_v3.1.0_x5", "time": "2027-01-02T00:00:00Z", "fieldsV1": digest },
            { "manager": manager, "time": time, "fieldsV1": { "f:spec": { "f:template": { part: {} } } } },
        ] } });
        of_set(&serde_json::from_value(set).unwrap()).is_edited
    };
    assert!(is_edited("kubectl-set", "f:spec", 3));
    assert!(is_edited("kubectl-set", "f:spec", 2));
    assert!(!is_edited("kubectl-rollout", "f:metadata", 3));
    assert!(!is_edited("terraform-provider-helm_v3.1.0_x5", "f:spec", 3));
    assert!(!is_edited("terraform-provider-helm_v3.0.2_x5", "f:spec", 1));
}

#[test]
fn on_delete_pauses_the_rollout() {
    let on_delete = |case: Case| {
        let set = json!({ "metadata": {}, "spec": { "updateStrategy": { "type": "OnDelete" } } });
        let read = of_set(&serde_json::from_value(set).unwrap());
        case.with(|found, _| {
            let set = found.set.as_mut().unwrap();
            (set.is_edited, set.partition) = (read.is_edited, read.partition);
        })
    };
    on_delete(healthy(3).down(0).rolling()).passes();
    on_delete(healthy(3).down(0)).passes();
    on_delete(healthy(3).rolling()).expect_refusal("ResumeRollout");
}

#[test]
fn a_scale_up_without_room_can_be_taken_back() {
    healthy(3).stuck_at(5).passes();
    healthy(1).stuck_at(5).passes();
    healthy(3).stuck_at(5).down(0).passes();
    healthy(3).stuck_at(5).ephemeral().rolling().passes();
    healthy(3)
        .stuck_at(5)
        .ephemeral()
        .to(1)
        .expect_refusal("only 1 of the 2");
}

#[test]
fn a_failing_member_gets_the_new_template_first_unless_that_costs_data() {
    healthy(3)
        .down(0)
        .rolling()
        .expect_refusal("first: [0], in_turn: [], leaving: []");
    healthy(3).ephemeral().down(1).rolling().expect_refusal("first: [1]");
    healthy(3)
        .down(0)
        .rolling()
        .with(|found, _| found.set.as_mut().unwrap().partition = 3)
        .passes();
    healthy(3)
        .ephemeral()
        .down(0)
        .down(1)
        .rolling()
        .expect_refusal("cure: None");
    healthy(3).ephemeral().to(2).rolling().expect_refusal("cure: None");
}

#[test]
fn an_unhealthy_cluster_takes_only_changes_that_keep_its_quorum() {
    healthy(3).down(0).to(5).passes();
    healthy(3).down(2).rolling().passes();
    healthy(5).down(0).rolling().passes();
    healthy(5).down(1).to(3).passes();
    healthy(4).down(0).rolling().expect_refusal("replacing db-3 could");
    healthy(5).down(0).down(1).rolling().expect_refusal("replacing db-4");
    healthy(5).down(0).etcd("3.7.3").expect_refusal("keep image.tag");
    healthy(5).down(1).down(4).to(3).expect_refusal("db-1 is not ready");
    healthy(3).down(0).to(2).rolling().expect_refusal("ScaleLater(3)");
    healthy(3).replaced(2).to(5).expect_refusal("has yet to replace db-0");
    let scaled = |found: &mut Found, _: &mut Change| found.set.as_mut().unwrap().replicas = 3;
    healthy(5)
        .with(scaled)
        .to(3)
        .rolling()
        .expect_refusal("db-3 is still leaving");
    healthy(3)
        .down(1)
        .with(|found, _| found.set = None)
        .expect_refusal("db-1 is not ready");
}

#[test]
fn a_member_that_is_being_defragmented_is_waited_for_and_not_repaired() {
    let case = || {
        healthy(3).with(|found, _| {
            let pod = found.pods.get_mut(&0).unwrap();
            (pod.facts.ready, pod.is_available) = (false, false);
            pod.report.as_mut().unwrap().reason = Reason::Defragmenting.to_string();
        })
    };
    case()
        .rolling()
        .expect_refusal("of all members has ended\", cure: None");
    case().passes();
}

#[test]
fn a_rollout_that_stalled_at_its_first_pod_can_be_corrected() {
    healthy(3).replaced(2).down(2).rolling().passes();
    healthy(3).ephemeral().replaced(2).down(2).rolling().passes();
    healthy(1).replaced(0).down(0).rolling().passes();
    let leaderless = |found: &mut Found, _: &mut Change| found.pods.get_mut(&0).unwrap().facts.ready = false;
    healthy(2).replaced(1).down(1).with(leaderless).rolling().passes();
    healthy(3)
        .replaced(2)
        .down(2)
        .down(0)
        .rolling()
        .expect_refusal("Unhealthy");
    healthy(3)
        .replaced(2)
        .replaced(1)
        .down(1)
        .rolling()
        .expect_refusal("Unhealthy");
    healthy(3)
        .replaced(2)
        .down(2)
        .rolling()
        .to(1)
        .expect_refusal("Unhealthy");
}

#[test]
fn a_cluster_that_never_started_can_be_corrected() {
    let unclaimed = |found: &mut Found, _: &mut Change| found.record = Some(BirthRecord::unclaimed("", false));
    healthy(1).down(0).with(unclaimed).rolling().passes();
    healthy(3).down(0).with(unclaimed).rolling().expect_refusal("Unhealthy");
}

#[test]
fn a_scale_down_keeps_the_quorum() {
    healthy(3).to(0).expect_refusal("stops all members");
    healthy(5).to(3).rolling().expect_refusal("an upgrade of its own");
    let deleted = |found: &mut Found, _: &mut Change| found.pvcs.get_mut(&0).unwrap().terminating = true;
    healthy(3)
        .with(deleted)
        .to(1)
        .expect_refusal("db-0, whose storage is being deleted");
    healthy(1).with(deleted).rolling().expect_refusal("last copy");
}

#[test]
fn ephemeral_data_outlives_a_change() {
    healthy(3).ephemeral().rolling().passes();
    healthy(5).ephemeral().to(3).passes();
    healthy(1).ephemeral().rolling().expect_refusal("last copy");
    healthy(2).ephemeral().rolling().expect_refusal("only 1 of the 2");
    healthy(3).ephemeral().to(1).expect_refusal("only 1 of the 2");
    healthy(3).ephemeral().to(0).expect_refusal("deletes the data");
}

#[test]
fn what_cannot_work_is_refused() {
    let with = |edit: fn(&mut Found, &mut Change)| healthy(3).with(edit);
    with(|found, _| found.set.as_mut().unwrap().is_operated = true).expect_refusal("the operator runs db");
    with(|found, _| found.is_foreign = true).expect_refusal("another chart");
    with(|found, _| found.record = Some(BirthRecord::formed("", HexId(7))))
        .expect_refusal("without the Service db-headless");
    with(|_, change| change.tls = true).expect_refusal("keep tls.mode");
    with(|_, change| change.storage = "new".into()).expect_refusal("cannot change persistence");
    with(|_, change| change.options = vec!["--quota-backend-bytes=4Gi".into()])
        .expect_refusal("in extraEnvVars or etcdOptions");
    healthy(3)
        .etcd("3.5.35")
        .expect_refusal("only the operator can downgrade");
    let old_log = |found: &mut Found, _: &mut Change| {
        found.pods.get_mut(&1).unwrap().report.as_mut().unwrap().log_version = Some("3.5".into());
    };
    healthy(3)
        .with(old_log)
        .etcd("3.7.3")
        .expect_refusal("db-1 still has log entries of etcd 3.5");
}

#[test]
fn a_release_may_cure_an_outage_unless_that_costs_data() {
    let all = || healthy(3).crashing(&[0, 1, 2]).rolling();
    all().passes();
    healthy(3).crashing(&[0, 1]).rolling().passes();
    healthy(3).crashing(&[0]).rolling().expect_refusal("is not ready");
    all().to(1).expect_refusal("is not ready");
    all().ephemeral().expect_refusal("persistence is disabled");
    all().etcd("3.7.3").expect_refusal("keep image.tag");
}

#[test]
fn all_pods_are_deleted_only_if_none_serves_and_their_data_persists() {
    let case = |seats| healthy(3).crashing(seats).rolling();
    assert_eq!(case(&[0, 1]).ends(), "db-0 db-1 db-2");
    assert_eq!(
        case(&[])
            .with(|found, _| found.record = Some(BirthRecord::unclaimed("", false)))
            .ends(),
        "db-0 db-1 db-2"
    );
    assert_eq!(case(&[0]).ends(), "");
    let doubts: [fn(&mut Found, &mut Change); 5] = [
        |_, change| change.template = "old".into(),
        |found, change| {
            change.template = "old".into();
            found.set.as_mut().unwrap().is_edited = true;
        },
        |_, change| change.ephemeral = true,
        |found, _| found.pvcs.get_mut(&1).unwrap().terminating = true,
        |found, _| found.pods.get_mut(&2).unwrap().facts.ready = true,
    ];
    for (at, doubt) in doubts.into_iter().enumerate() {
        assert_eq!(case(&[0, 1]).with(doubt).ends(), "", "{at}");
    }
}

#[test]
fn the_agents_keep_their_password() {
    let case = || {
        healthy(3)
            .rolling()
            .with(|found, _| found.pods.values_mut().for_each(|pod| pod.has_password = true))
    };
    case().expect_refusal("keep auth.rbac.create");
    case().with(|_, change| change.password = true).passes();
}

#[test]
fn a_pod_on_a_lost_node_never_blocks_the_new_stateful_set() {
    let case = |edit: fn(&mut FoundPod)| {
        healthy(3)
            .crashing(&[1])
            .rolling()
            .with(|found, _| edit(found.pods.get_mut(&0).unwrap()))
    };
    assert_eq!(case(|pod| pod.is_unreachable = true).ends(), "db-1 db-2");
    case(|pod| (pod.is_unreachable, pod.facts.terminating) = (true, true)).expect_refusal("delete that Node");
}

#[test]
fn a_recovery_is_interrupted_only_if_its_founder_fails() {
    let case = |seats| {
        healthy(3).crashing(seats).rolling().with(|found, _| {
            let record = found.record.as_mut().unwrap();
            record.predecessors = vec![HexId(7)];
            record.phase = Founding::Claimed(Claim {
                token: "t".into(),
                seat: 0,
                volume: None,
                cluster_id: HexId(8),
            });
        })
    };
    assert_eq!(case(&[1, 2]).ends(), "");
    assert_eq!(case(&[0]).ends(), "db-0 db-1 db-2");
    case(&[0]).etcd("3.7.3").expect_refusal("keep image.tag");
}

#[test]
fn a_leftover_partition_does_not_swallow_a_change() {
    let paused = |case: Case, from| case.with(|found, _| found.set.as_mut().unwrap().partition = from);
    paused(healthy(3), 3).rolling().expect_refusal("ResumeRollout");
    paused(healthy(3), 3).rolling().to(5).expect_refusal("ResumeRollout");
    paused(healthy(3), 3).rolling().to(2).expect_refusal("ResumeRollout");
    paused(healthy(1), 1).ephemeral().rolling().expect_refusal("cure: None");
    paused(healthy(3), 3).to(5).passes();
    paused(healthy(3), 2).rolling().passes();
    paused(healthy(3), 2).rolling().to(2).passes();
}

#[test]
fn a_lone_ephemeral_member_is_scaled_before_it_is_changed() {
    healthy(1).ephemeral().to(3).rolling().expect_refusal("ScaleFirst(3)");
}

#[test]
fn a_running_cluster_neither_gets_nor_loses_the_charts_own_ca() {
    let case = |had, has| {
        healthy(3).with(|found, change| (found.set.as_mut().unwrap().has_own_ca, change.own_ca) = (had, has))
    };
    case(true, true).passes();
    case(false, true).expect_refusal("another CA");
    case(true, false).expect_refusal("another CA");
}

#[test]
fn the_cure_for_a_stuck_rollout_checks_that_its_setting_has_gone() {
    healthy(3).down(0).rolling().expect_refusal("undoes: false");
    healthy(3)
        .replaced(2)
        .down(2)
        .down(0)
        .with(|found, _| found.pods.get_mut(&0).unwrap().facts.terminating = true)
        .rolling()
        .expect_refusal("undoes: true");
}
