//! Tests of a StatefulSet whose latest change Kubernetes has not observed yet.

use super::*;

/// Otherwise a client that waits for `Ready` would assume that the rollout has finished.
#[test]
fn a_cluster_is_not_ready_before_kubernetes_has_looked_at_its_changed_pods() {
    let case = at_rest(3);
    let health = assess(&HealthInput {
        unseen: true,
        ..case.input(0, false)
    });
    assert_eq!((health.phase, health.holds(READY)), (Phase::Updating, Some(false)));
}
