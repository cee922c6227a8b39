//! What `why` prints for each kind of cause.

use super::*;
use crate::view::golden::golden;
use crate::view::tests::{NOW, detail_of, healthy, troubled, wait};
use crate::view::wait::of_cluster;

fn text(waits: &[Waiting]) -> String {
    let text = explain(&detail_of(&healthy()), waits, &Kubectl::new("apps"), NOW);
    anstream::adapter::strip_str(&text).to_string()
}

#[test]
fn a_pod_that_cannot_run_comes_before_the_seats_that_wait() {
    let mut waits = vec![wait(
        "db-1",
        "Waiting",
        "LearnerSlotTaken",
        "waiting for the learner slot",
    )];
    waits.extend(of_cluster(&detail_of(&troubled())));
    waits.push(Waiting {
        since: None,
        ..wait("db-2", "Unknown", "", "the agent is unreachable")
    });
    golden("why", &text(&waits));
}

#[test]
fn causes_come_in_the_order_of_their_rank() {
    let ordered = [
        wait("db", "Stalled", "InvalidSpec", "<1>"),
        wait("db-1", "Waiting", "ApiServerRefused", "<2>"),
        wait("db", "Degraded", "FailedMount", "<3>"),
        wait("db-2", "Learner", "CatchingUp", "<4>"),
        wait("db-0", "Waiting", "WaitingForFounder", "<5>"),
        wait("db", "EvenSize", "EvenSize", "<6>"),
    ];
    let shown = text(&ordered.iter().rev().cloned().collect::<Vec<_>>());
    let places = ordered.map(|wait| shown.find(&wait.sentence).unwrap());
    assert!(places.is_sorted(), "{shown}");
}

#[test]
fn a_refused_seat_comes_first_and_once_with_its_name_in_the_advice() {
    let quote = "db-2 (Refused, WrongCluster): an earlier message";
    let shown = text(&[
        wait("db", "Stalled", "SeatRefused", quote),
        wait("db", "Reconciling", "Joining", quote),
        wait("db-1", "Waiting", "AwaitingMembers", "waiting for db-2"),
        wait("db-2", "Refused", "WrongCluster", "the volume holds data of cluster 7"),
    ]);
    golden("why-refused", &shown);
    assert!(
        shown.starts_with("db-2: Refused, WrongCluster") && shown.contains("replace db db-2 -n apps"),
        "{shown}"
    );
}

#[test]
fn advice_never_names_a_pod_that_a_message_only_mentions() {
    let mut seats = detail_of(&healthy()).seats;
    seats[1].node = seats[0].node.clone();
    let lines = split("db-0: a survivor.", &seats);
    let reasons = [Reason::QuorumLost, Reason::OOMKilled, Reason::MembersShareNode];
    assert_eq!(
        reasons.map(|reason| affected_pod(reason, &lines, &seats)),
        [None, Some("db-0"), Some("db-1")]
    );
}

#[test]
fn a_heading_does_not_repeat_the_reason() {
    assert_eq!(
        text(&[wait("db", "EvenSize", "EvenSize", "The size is even.")]),
        "db is Ready and is not waiting for anything.\n\ndb: EvenSize, for 60s\n  The size is even.\n"
    );
}

#[test]
fn a_reason_of_another_release_still_gets_a_command() {
    assert_eq!(
        text(&[wait("db-2", "Restoring", "Thawing", "the volume is thawing")]),
        "db-2: Restoring, Thawing, for 60s\n  the volume is thawing\n  Run:        kubectl logs db-2 -c agent -n apps\n"
    );
}

#[test]
fn a_pod_that_cannot_be_scheduled_comes_before_its_silent_agent() {
    let shown = text(&[
        wait("db", "Degraded", "Unschedulable", "db-2: no node fits."),
        wait("db", "SeatsSilent", "SeatsSilent", "db-2: its agent is not running."),
    ]);
    assert!(shown.starts_with("db: Degraded, Unschedulable"), "{shown}");
}

#[test]
fn advice_names_no_volume_to_delete_if_several_seats_are_refused() {
    let refused = |seat| wait(seat, "Refused", "WrongCluster", "the volume may be a copy");
    let shown = text(&[refused("db-0"), refused("db-1")]);
    assert!(shown.contains("replace db <pod>"), "{shown}");
}

#[test]
fn a_member_that_is_probably_lost_comes_first_with_the_command_that_replaces_it() {
    let shown = text(&[
        wait(
            "db",
            "Degraded",
            "StuckTerminating",
            "db-2: the pod should have terminated.",
        ),
        wait(
            "db",
            "Healing",
            "MemberProbablyLost",
            "db-2: its node n has not responded.",
        ),
    ]);
    let words = shown.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.starts_with("db: Healing, MemberProbablyLost"), "{shown}");
    let (first, _) = words.split_once("db: Degraded").unwrap();
    assert!(first.contains("kubectl muster replace db db-2 -n apps"), "{shown}");
}

#[test]
fn a_ready_cluster_still_shows_a_failed_rollback_and_a_user_that_is_stuck() {
    use serde_json::{from_value, json};
    let mut shown = detail_of(&healthy());
    shown.cluster.rollback = from_value(json!({ "order": "o", "phase": "Failed", "message": "No segment." })).unwrap();
    let user = |name, reason| json!({ "name": name, "ready": false, "reason": reason, "message": "No Secret." });
    shown.users = from_value(json!([user("shop", "UserSecretFailed"), user("new", "UserPending")])).unwrap();
    let text = explain(&shown, &[], &Kubectl::new("apps"), NOW);
    assert!(text.contains("rollback failed: No segment.") && text.contains("User shop is not ready: No Secret."));
    assert!(
        text.matches("What to do:").count() == 2 && !text.contains("User new"),
        "{text}"
    );
}

#[test]
fn a_sick_member_comes_before_the_work_that_it_holds_up() {
    for reason in ["CannotServe", "DiskStalled", "VolumeUnreadable"] {
        let shown = text(&[
            wait("db", "Reconciling", "Updating", "<1>"),
            wait("db-0", "Voter", reason, "<2>"),
        ]);
        assert!(shown.starts_with("db-0"), "{shown}");
    }
}

#[test]
fn a_seat_that_reaches_no_member_of_a_serving_cluster_gets_no_advice_to_recover() {
    let shown = text(&[wait("db-2", "Waiting", "NoMemberAnswers", "no member responds")]);
    assert!(shown.contains("logs db-2") && !shown.contains("recover"), "{shown}");
}
