//! Tests of an order that stands. Each plan is made from the objects alone, as after a restart of the operator.

use muster_api::protocol::orders::replacement::{Answer, State};

use super::*;

const NOW: i64 = AFTER + 60;

impl Case {
    /// Writes the order that is due, with an administrator's token unless it is `automatic`.
    fn ordered(mut self, automatic: bool) -> Self {
        let mut order = self.order(AFTER).unwrap();
        if !automatic {
            order.token = "by-hand".into();
        }
        self.annotate(REPLACE, &order);
        self.record(AFTER);
        self
    }

    fn answered(mut self, state: State) -> Self {
        self.status.replacement = Some(Answer {
            order: self.observed.set.as_ref().unwrap().annotations()[REPLACE].clone(),
            state,
            message: "the agents' words".into(),
        });
        if state == State::Removed {
            self.status.members.remove(1);
        }
        self
    }

    #[track_caller]
    fn withdrawal(&self) -> String {
        match self.plan(NOW).step {
            Some(HealingStep::Withdraw(note)) => note,
            step => panic!("{step:?}"),
        }
    }

    /// The UIDs of the PVC to delete and of the pod to evict.
    #[track_caller]
    fn deletions(&self) -> [Option<String>; 2] {
        match self.plan(NOW).step {
            Some(HealingStep::Replace { pvc, pod }) => {
                [pvc.map(|pvc| pvc.uid().into()), pod.map(|pod| pod.uid().into())]
            }
            step => panic!("{step:?}"),
        }
    }

    /// The time that the completion records.
    #[track_caller]
    fn completion(&self) -> Option<Timestamp> {
        match self.plan(NOW).step {
            Some(HealingStep::Complete { healed, .. }) => healed,
            step => panic!("{step:?}"),
        }
    }
}

fn removed() -> Case {
    lost().ordered(true).answered(State::Removed)
}

fn uids(pvc: Option<&str>, pod: Option<&str>) -> [Option<String>; 2] {
    [pvc, pod].map(|uid| uid.map(str::to_owned))
}

#[test]
fn nothing_is_deleted_without_the_answer_removed_to_this_very_order() {
    assert!(
        lost()
            .ordered(true)
            .waits(NOW, Reason::HealingStarted)
            .contains("not answered")
    );
    for (state, reason) in [
        (State::Waiting, Reason::HealingStarted),
        (State::Unknown, Reason::HealingStarted),
        (State::MemberAnswers, Reason::HealingHeld),
    ] {
        let message = lost().ordered(true).answered(state).waits(NOW, reason);
        assert!(message.ends_with("the agents' words."), "{message}");
    }
    let mut earlier = removed();
    earlier.status.replacement.as_mut().unwrap().order.push('0');
    earlier.waits(NOW, Reason::HealingStarted);
}

#[test]
fn the_pvc_and_the_pod_go_after_the_removal_and_then_the_order() {
    let mut case = removed();
    assert_eq!(case.deletions(), uids(Some("pvc-1"), Some("pod-1")));
    case.observed.pvcs[1].deleted = true;
    assert_eq!(case.deletions(), uids(None, Some("pod-1")));
    case.recreate(None, false);
    assert_eq!(
        case.deletions(),
        uids(None, Some("next")),
        "created before the PVC was seen to terminate"
    );
    case.observed.pods.remove(1);
    assert_eq!(case.deletions(), uids(None, None));
    case.observed.pvcs.remove(1);
    assert_eq!(case.completion(), Some(at(NOW)));
    assert_eq!(case.plan(NOW).down_since.as_deref(), Some(""));
}

#[test]
fn the_next_pvc_and_pod_are_left_alone() {
    let mut case = removed();
    case.observed.pvcs[1].uid = "next".into();
    assert_eq!(
        case.deletions(),
        uids(None, Some("pod-1")),
        "the old pod is still stuck"
    );
    case.recreate(Some("n3"), false);
    assert!(case.completion().is_some());
}

#[test]
fn an_order_is_carried_through_after_the_removal_whatever_would_have_held_it() {
    let changes: [Change; 3] = [
        |case| case.cluster.spec.healing.mode = HealingMode::Manual,
        |case| case.recreate(Some("n1"), false),
        |case| case.size.step = SizeStep::AwaitReady,
    ];
    for change in changes {
        let mut case = removed();
        change(&mut case);
        assert_eq!(case.deletions()[0].as_deref(), Some("pvc-1"));
    }
}

#[test]
fn the_volume_stays_while_the_others_have_no_quorum_or_the_cluster_is_paused() {
    let mut case = removed();
    case.observed.pods[0].ready = false;
    case.status.seats[2].quorum = Quorum::Lost;
    assert!(case.waits(NOW, Reason::HealingHeld).contains("last copy"));
    let mut case = removed();
    case.cluster.spec.paused = true;
    assert!(case.waits(NOW, Reason::HealingHeld).contains("spec.paused"));
}

#[test]
fn an_old_answer_deletes_no_volume_of_a_seat_that_has_a_member() {
    let mut case = removed();
    case.status.members = lost().status.members;
    case.waits(NOW, Reason::HealingHeld);
    case.status.members[1].id = HexId(0xb1);
    assert!(case.withdrawal().contains("has a member again"));
    case.status.members = lost().status.members;
    case.recreate(Some("n1"), true);
    assert!(case.withdrawal().contains("has a member again"));
}

#[test]
fn every_order_is_withdrawn_when_it_no_longer_fits_its_seat() {
    let changes: [(Change, &str); 4] = [
        (|case| case.recreate(Some("n1"), true), "the pod is ready"),
        (|case| case.size.size = 0, "not wanted"),
        (|case| case.observed.pvcs[1].uid = "next".into(), "UID next, not pvc-1"),
        (|case| case.observed.pvcs[1].used_by = None, "PVC data-db-1"),
    ];
    for automatic in [true, false] {
        for (change, words) in changes {
            let mut case = lost().ordered(automatic).answered(State::Waiting);
            change(&mut case);
            assert!(case.withdrawal().contains(words), "{words}");
        }
        let obsolete = lost().ordered(automatic).answered(State::Obsolete);
        assert!(obsolete.withdrawal().contains("does not name"));
    }
}

#[test]
fn only_the_operators_order_is_withdrawn_when_its_grounds_are_gone() {
    let changes: [Change; 4] = [
        |case| case.cluster.spec.healing.mode = HealingMode::Manual,
        |case| case.recreate(Some("n1"), false),
        |case| case.observed.pods[2].ready = false,
        |case| case.cluster.migrating = true,
    ];
    for change in changes {
        let (mut automatic, mut manual) = (lost().ordered(true), lost().ordered(false));
        change(&mut automatic);
        change(&mut manual);
        automatic.withdrawal();
        manual.waits(NOW, Reason::HealingStarted);
    }
}

#[test]
fn a_member_that_was_removed_as_its_order_was_withdrawn_gets_another_order() {
    let mut case = lost();
    case.status.members.remove(1);
    assert_eq!(case.order(AFTER).unwrap().member, HexId(0xa1));
}

#[test]
fn an_administrators_order_neither_waits_for_the_interval_nor_starts_it() {
    let mut case = lost().ordered(false).answered(State::Removed);
    case.annotate(HEALED, &at(NOW - 1));
    assert_eq!(case.deletions(), uids(Some("pvc-1"), Some("pod-1")));
    case.observed.pods.remove(1);
    case.observed.pvcs.remove(1);
    assert_eq!(case.completion(), None);
}

#[test]
fn with_ephemeral_storage_the_pod_is_the_volume() {
    let ephemeral = || {
        let mut case = lost();
        (case.cluster.spec.pvc, case.observed.pvcs) = (None, Vec::new());
        case.ordered(true)
    };
    let mut case = ephemeral().answered(State::Removed);
    assert_eq!(case.deletions(), uids(None, Some("pod-1")));
    case.recreate(Some("n3"), false);
    assert!(case.completion().is_some());
    let mut case = ephemeral();
    case.recreate(None, false);
    assert!(case.withdrawal().contains("UID next, not pod-1"));
}

#[test]
fn an_unreadable_order_is_reported_and_not_overwritten() {
    let mut case = lost();
    case.annotate(REPLACE, &"db-1");
    assert!(case.waits(NOW, Reason::HealingHeld).contains("expected \"seat="));
}

#[test]
fn an_order_stands_while_its_pvc_is_being_deleted_even_without_an_answer() {
    let mut case = lost().ordered(true);
    case.observed.pvcs[1].deleted = true;
    case.recreate(Some("n1"), false);
    case.waits(NOW, Reason::HealingStarted);
}

#[test]
fn an_order_for_a_ready_pod_stands_until_its_hung_disk_returns() {
    let mut case = lost().ordered(false).answered(State::Waiting);
    case.recreate(Some("n1"), true);
    case.status.seats[1].reason = Reason::DiskStalled.name().into();
    case.waits(NOW, Reason::HealingStarted);
    case.status.seats[1].reason = Reason::Serving.name().into();
    assert!(case.withdrawal().contains("the pod is ready"));
}
