//! Tests of the warnings about outdated agents, clock skew, slow disks and zones.

use super::*;
use crate::k8s::conditions::SLOW_DISK;

#[test]
fn agents_of_an_earlier_release_are_named() {
    let mut case = at_rest(3);
    assert_eq!(case.assess().holds(AGENTS_OUTDATED), None);
    case.status.seats[1].agent_version = Some("0.0.9".into());
    case.status.seats[2].agent_version = None;
    let health = case.assess();
    let told = health.finding(AGENTS_OUTDATED).unwrap();
    assert!(told.message.contains("of db-1 (0.0.9), db-2 are"), "{}", told.message);
    assert_eq!(health.holds(READY), Some(true), "a warning");
    // Agents that are newer than the operator, as after a rollback, cause no warning.
    case.status.seats.truncate(1);
    case.status.seats[0].agent_version = Some("999.0.0".into());
    assert_eq!(case.assess().holds(AGENTS_OUTDATED), None);
}

#[test]
fn agents_below_the_minimum_are_unsupported_and_the_cluster_stays_ready() {
    let mut case = at_rest(3);
    for (release, is_supported) in [(None, false), (Some("0.5.9"), false), (Some("0.6.0"), true)] {
        case.status.seats[1].agent_version = release.map(str::to_owned);
        let health = case.assess();
        let message = &health.finding(AGENTS_OUTDATED).unwrap().message;
        assert!(
            message.contains("lack its fixes") && message.contains("spec.agent.update: Rolling"),
            "{message}"
        );
        assert_eq!(
            message.contains("before 0.6.0 are not supported"),
            !is_supported,
            "{message}"
        );
        assert_eq!(health.holds(READY), Some(true));
    }
}

#[test]
fn a_node_with_another_time_is_named() {
    let mut case = at_rest(3);
    assert_eq!(case.assess().holds(CLOCK_SKEW), None);
    case.status.seats[1].clock_ahead_seconds = Some(3600);
    case.status.seats[2].clock_ahead_seconds = Some(-90);
    let health = case.assess();
    let told = &health.finding(CLOCK_SKEW).unwrap().message;
    let expected =
        "The node clock of db-1 is 60 min ahead of the API server, that of db-2 is 2 min behind the API server.";
    assert!(told.contains(expected), "{told}");
}

#[test]
fn a_slow_disk_is_a_warning_with_the_pod_the_node_and_the_latency() {
    let mut case = at_rest(3);
    assert_eq!(case.assess().holds(SLOW_DISK), None);
    case.status.seats[1].slow_fsync_milliseconds = Some(203);
    case.pods[1].node = Some("worker-7".into());
    let health = case.assess();
    let message = &health.finding(SLOW_DISK).unwrap().message;
    let expected = "The disk of db-1 on node worker-7 is slow: an fsync takes about 203 ms";
    assert!(message.starts_with(expected), "{message}");
    assert_eq!((health.holds(READY), health.holds(DEGRADED)), (Some(true), Some(false)));
}

#[test]
fn the_last_words_of_a_silent_seat_are_not_told_as_news() {
    let mut case = at_rest(3);
    assert_eq!(case.assess().holds(SEATS_SILENT), None);
    case.pods[1].ready = false;
    case.pods[1].silence = Some(crate::k8s::diagnose::silence::Silence {
        since: "2027-01-01T03:00:00Z".parse().unwrap(),
        cause: "its node is not responding",
    });
    let health = case.assess();
    for condition in [SEATS_SILENT, READY, DEGRADED] {
        let told = &health.finding(condition).unwrap().message;
        assert!(
            told.starts_with("db-1 has not reported since 2027-01-01T03:00:00Z: its node"),
            "{told}"
        );
    }
}

#[test]
fn a_quorum_in_one_zone_is_a_warning_unless_the_spec_accepts_it() {
    let mut case = at_rest(3);
    assert_eq!(case.assess().holds(SHARED_ZONE), None);
    for (pod, zone) in case.pods.iter_mut().zip(["a", "a", "b"]) {
        let name = zone.into();
        pod.zone = Some(crate::cluster::observe::Zone { name, among: 3 });
    }
    let health = case.assess();
    let message = &health.finding(SHARED_ZONE).unwrap().message;
    assert!(message.contains("Move db-1"), "{message}");
    assert_eq!(health.holds(READY), Some(true));
    case.cluster.spec.pods.spread = Some(muster_api::crd::template::Spread::Nodes);
    assert_eq!(case.assess().holds(SHARED_ZONE), None);
}
