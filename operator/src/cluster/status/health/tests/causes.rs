//! Tests that the cause of a wait, and its cure, are in the conditions.

use super::*;

#[test]
fn a_member_that_the_leader_cannot_reach_is_named_while_its_pod_is_still_ready() {
    let mut case = at_rest(3);
    case.status.leader = Some("db-0".into());
    case.status.seats[2].unreachable_members = vec![HexId(1)];
    assert_eq!(
        case.assess().holds(READY),
        Some(true),
        "a former leader's entry is stale"
    );
    case.status.seats[0].unreachable_members = vec![HexId(1)];
    let health = case.assess();
    assert_eq!(
        (health.holds(READY), health.cause),
        (Some(false), Some(Reason::MembersNotReady))
    );
    assert!(health.finding(READY).unwrap().message.contains("no connection to db-1"));
}

#[test]
fn empty_volumes_decide_between_waiting_and_a_recovery() {
    let message = |empty: &[usize]| {
        let mut case = at_rest(3);
        case.pods.iter_mut().for_each(|pod| pod.ready = false);
        case.status.seats[0].quorum = Quorum::Lost;
        for seat in empty {
            let entry = &mut case.status.seats[*seat];
            (entry.phase, entry.reason) = (SeatPhase::Waiting, Reason::NoMemberAnswers.name().into());
        }
        case.status.seats.reverse();
        case.assess().finding(QUORUM_LOST).unwrap().message.clone()
    };
    let both = message(&[1, 2]);
    assert!(both.starts_with("The volumes of db-1, db-2 are empty"), "{both}");
    assert!(both.contains("data of db-0: `kubectl muster recover db`"), "{both}");
    assert!(message(&[1]).contains("Quorum returns once enough of the others are back"));
}

#[test]
fn healing_is_the_reason_unless_it_is_held() {
    let case = at_rest(3).with_obstacle(1, Reason::Unschedulable, "no node");
    for (healing, shown) in [
        (Reason::HealingScheduled, Reason::HealingScheduled),
        (Reason::ReplacingVolume, Reason::ReplacingVolume),
        (Reason::HealingHeld, Reason::Unschedulable),
    ] {
        let healing = (healing, String::new());
        let mut input = case.input(0, false);
        input.healing = Some(&healing);
        assert_eq!(assess(&input).cause, Some(shown));
    }
}

#[test]
fn a_volume_that_is_missing_on_its_node_has_the_command_at_once() {
    let words = r#"MountVolume.NewMounter initialization failed for volume "pv" : path "/mnt/a" does not exist"#;
    let health = at_rest(3).with_obstacle(1, Reason::FailedMount, words).assess();
    let message = &health.finding(READY).unwrap().message;
    assert!(message.ends_with("`kubectl muster replace db 1`."), "{message}");
}

#[test]
fn a_recovery_is_suggested_only_while_no_member_has_a_quorum() {
    let mut case = at_rest(3);
    case.pods[1].ready = false;
    let entry = &mut case.status.seats[1];
    (entry.quorum, entry.reason) = (Quorum::Lost, Reason::NoQuorum.name().into());
    entry.why = "kubectl muster recover db".into();
    let suggests = |case: &Case| case.assess().findings.iter().any(|it| it.message.contains("recover"));
    assert!(!suggests(&case));
    case.pods.iter_mut().for_each(|pod| pod.ready = false);
    assert!(suggests(&case));
}

#[test]
fn a_ready_pod_whose_certificate_does_not_verify_degrades_the_cluster() {
    let mut case = at_rest(3);
    case.status.seats[1].reason = Reason::CertificateUnusable.name().into();
    case.status.seats[1].why = "the CA is new".into();
    let health = case.assess();
    assert_eq!(health.holds(READY), Some(false));
    assert_eq!(health.cause, Some(Reason::CertificateUnusable));
    assert!(health.finding(DEGRADED).unwrap().message.contains("the CA is new"));
}

#[test]
fn a_birth_record_of_another_cluster_is_reported_although_all_pods_are_ready() {
    let mut case = at_rest(3);
    case.status.seats[1].reason = Reason::BirthRecordDamaged.name().into();
    case.status.seats[1].why = "kubectl patch".into();
    let health = case.assess();
    assert_eq!(health.cause, Some(Reason::BirthRecordDamaged));
    assert!(health.finding(DEGRADED).unwrap().message.ends_with("kubectl patch"));
}
