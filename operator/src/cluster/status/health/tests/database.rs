//! Tests of full databases and etcd's alarms.

use super::*;
use crate::k8s::conditions::{AVAILABLE, DATABASE_NEARLY_FULL};

#[test]
fn an_alarm_of_etcd_is_told_with_the_way_out() {
    let told = |alarm: &str| {
        let mut case = at_rest(3);
        // Every member reports the alarms of all members.
        case.status.seats[1].alarms = vec![alarm.to_owned()];
        let health = case.assess();
        assert_eq!(
            (health.holds(READY), health.holds(AVAILABLE)),
            (Some(false), Some(alarm == "NOSPACE")),
            "a full database is still read"
        );
        (health.phase.name(), health.cause)
    };
    assert_eq!(told("NOSPACE"), ("Degraded", Some(Reason::DatabaseFull)));
    assert_eq!(told("CORRUPT"), ("Degraded", Some(Reason::MembersDiffer)));
}

#[test]
fn no_replacement_is_advised_for_a_member_that_replaces_itself() {
    for reason in [Reason::MembersDiffer, Reason::ReplacingMember] {
        let mut case = at_rest(3);
        let seat = &mut case.status.seats[1];
        seat.differs_at = Some(9);
        seat.reason = reason.name().into();
        seat.why = "it will rejoin".into();
        let health = case.assess();
        let message = &health.finding(DEGRADED).unwrap().message;
        assert!(
            message.ends_with("-1: it will rejoin") && !message.contains("replace"),
            "{message}"
        );
    }
}

#[test]
fn a_finding_without_its_message_gets_no_replacement_either() {
    let mut case = at_rest(3);
    case.status.seats[1].differs_at = Some(9);
    case.status.seats[1].reason = Reason::Serving.name().into();
    let health = case.assess();
    let message = &health.finding(DEGRADED).unwrap().message;
    assert!(
        message.contains("db-1 differs") && !message.contains("eplace"),
        "{message}"
    );
}

#[test]
fn members_with_other_data_are_named_or_nobody_knows_who_is_right() {
    let said = |seats: &[usize]| {
        let mut case = at_rest(3);
        for seat in seats {
            case.status.seats[*seat].differs_at = Some(9);
            case.status.seats[*seat].reason = Reason::Serving.name().into();
            case.status.seats[*seat].agent_version = Some("0.6.0".into());
        }
        let health = case.assess();
        assert_eq!(health.cause, Some(Reason::MembersDiffer));
        health.finding(DEGRADED).unwrap().message.clone()
    };
    let one = said(&[1]);
    assert!(
        one.contains("db-1 differs from the majority") && one.contains("Replace it: kubectl muster replace db db-1"),
        "{one}"
    );
    assert!(said(&[0, 1, 2]).contains("no majority agrees"));
}

#[test]
fn a_database_near_its_quota_is_warned_about_and_nothing_else() {
    let mut case = at_rest(3);
    assert_eq!(case.assess().finding(DATABASE_NEARLY_FULL), None);
    case.status.seats[2].database_is_nearly_full = true;
    let health = case.assess();
    assert!(health.finding(DATABASE_NEARLY_FULL).unwrap().message.contains("db-2"));
    assert_eq!((health.phase.name(), health.holds(READY)), ("Ready", Some(true)));
}

#[test]
fn the_leaders_agent_gives_the_cause_and_the_cure_before_and_at_the_quota() {
    let mut case = at_rest(3);
    case.status.seats[0].database_message = "Live data.".to_owned();
    case.status.seats[2].database_is_nearly_full = true;
    case.status.seats[2].alarms = vec!["NOSPACE".to_owned()];
    let health = case.assess();
    for kind in [DATABASE_NEARLY_FULL, DEGRADED] {
        let message = &health.finding(kind).unwrap().message;
        assert!(message.ends_with(". Live data."), "{message}");
    }
}
