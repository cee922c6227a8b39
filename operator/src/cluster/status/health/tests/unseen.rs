//! A StatefulSet that was just changed.

use super::*;

/// Whoever waits for the condition would take the cluster for one that has changed already.
#[test]
fn a_cluster_is_not_ready_before_kubernetes_has_looked_at_its_changed_pods() {
    let case = at_rest(3);
    let health = assess(&HealthInput {
        unseen: true,
        ..case.input(0, false)
    });
    assert_eq!((health.phase, health.holds(READY)), (Phase::Updating, Some(false)));
}
