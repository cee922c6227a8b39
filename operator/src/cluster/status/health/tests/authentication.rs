//! Tests of the health of a cluster whose spec enables authentication.

use muster_api::crd::auth::AuthStatus;

use super::*;

#[test]
fn authentication_that_is_not_as_wanted_is_told_with_what_the_agent_says() {
    let mut case = at_rest(3);
    case.cluster.spec.auth = Some(true);
    let said = |case: &Case| {
        case.assess()
            .finding(RECONCILING)
            .map(|finding| finding.message.clone())
    };
    assert!(said(&case).unwrap().ends_with("turning etcd authentication on."));
    let state = |message: &str| {
        Some(AuthStatus {
            enabled: true,
            message: message.into(),
            users: None,
        })
    };
    let troubled = |case: &Case, sentence: &str| {
        let health = case.assess();
        let degraded = health.finding(DEGRADED).unwrap();
        assert_eq!((health.phase.name(), degraded.message.as_str()), ("Degraded", sentence));
    };
    case.status.auth = state("The password is missing.");
    troubled(&case, "The password is missing.");
    case.cluster.root_problem = Some("nobody may make a Secret".into());
    troubled(&case, "The etcd root user has no password: nobody may make a Secret.");
    case.cluster.root_problem = None;
    case.status.auth = state("");
    assert_eq!(case.assess().phase.name(), "Ready");
}
