//! Tests that a paused cluster still reports its health, and the steps that wait.

use super::*;

fn paused(mut case: Case) -> Case {
    case.cluster.spec.paused = true;
    case
}

fn grows(mut case: Case) -> Case {
    case.plan.step = SizeStep::Grow;
    case.plan.why = "The cluster grows from 3 to 5 pods.".into();
    case
}

#[test]
fn a_paused_cluster_stays_ready() {
    let health = paused(at_rest(3)).assess();
    assert_eq!((health.phase, health.cause), (Phase::Paused, None));
    assert_eq!(
        (health.holds(READY), health.holds(RECONCILING)),
        (Some(true), Some(false))
    );
}

#[test]
fn a_step_that_waits_for_the_operator_is_told_and_is_not_under_way() {
    let health = paused(grows(at_rest(3))).assess();
    assert_eq!(health.phase, Phase::Paused);
    for kind in [READY, RECONCILING] {
        let told = health.finding(kind).unwrap();
        assert_eq!((told.holds, told.reason), (Some(false), Reason::Paused), "{kind}");
        assert!(told.message.contains("from 3 to 5"), "{}", told.message);
    }
    let outdated = paused(at_rest(3)).assess_with(2, false);
    assert_eq!(
        (outdated.phase, outdated.holds(RECONCILING)),
        (Phase::Paused, Some(false))
    );
}

#[test]
fn agents_go_on_while_the_operator_is_paused() {
    let mut case = paused(at_rest(3));
    case.status.members.truncate(2);
    let health = case.assess();
    let told = health.finding(RECONCILING).unwrap();
    assert_eq!((told.holds, told.reason), (Some(true), Reason::Joining));
}

#[test]
fn trouble_is_told_also_while_the_operator_is_paused() {
    let mut case = paused(at_rest(3));
    case.pods[1].ready = false;
    assert_eq!(case.assess().phase, Phase::Degraded);
    for seat in &mut case.status.seats {
        seat.quorum = Quorum::Lost;
    }
    assert_eq!(case.assess().phase, Phase::QuorumLost);
}
