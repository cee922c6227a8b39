//! Tests of the conditions about hung and failing disks.

use super::*;

fn with_fault(mut case: Case, seat: usize, reason: Reason) -> Case {
    case.pods[seat].node = Some(format!("n{seat}"));
    let entry = &mut case.status.seats[seat];
    (entry.reason, entry.why, entry.quorum) = (reason.name().into(), "it fails".into(), Quorum::Lost);
    case
}

#[test]
fn a_faulty_disk_is_named_in_place_of_its_symptoms() {
    for (reason, phase) in [
        (Reason::DiskStalled, SeatPhase::Voter),
        (Reason::VolumeUnreadable, SeatPhase::Waiting),
        (Reason::VolumeUnreadable, SeatPhase::Refused),
    ] {
        let symptoms = [
            Reason::CrashLoopBackOff,
            Reason::CreateContainerError,
            Reason::StuckTerminating,
        ];
        let cases = symptoms.map(|symptom| at_rest(3).with_obstacle(1, symptom, "a symptom"));
        for case in cases.into_iter().chain([at_rest(3)]) {
            let mut case = with_fault(case, 1, reason);
            case.status.seats[1].phase = phase;
            // During a rollout, a pod that is merely unready is no trouble.
            let health = case.assess_with(1, false);
            let expected = format!("db-1 ({phase}, {reason}): PVC data-db-1 on node n1: it fails.");
            assert_eq!(health.finding(DEGRADED).unwrap().message, expected);
            assert_eq!(health.holds(AVAILABLE), Some(true));
        }
    }
}

#[test]
fn the_disk_of_an_earlier_pod_does_not_hide_why_the_next_one_waits() {
    let case = at_rest(3).with_obstacle(1, Reason::Unschedulable, "no node");
    let mut case = with_fault(case, 1, Reason::DiskStalled);
    case.status.seats[1].pod_uid = Some("earlier".into());
    assert_eq!(case.assess().finding(DEGRADED).unwrap().message, "db-1: no node.");
}

#[test]
fn a_cluster_whose_disks_all_hang_is_unavailable_and_names_each_once() {
    let health = (0..3)
        .fold(at_rest(3), |case, seat| with_fault(case, seat, Reason::DiskStalled))
        .assess();
    assert_eq!(health.holds(AVAILABLE), Some(false));
    let message = &health.finding(QUORUM_LOST).unwrap().message;
    assert_eq!(message.matches("PVC data-db-").count(), 3, "{message}");
    assert!(!message.contains("responding"), "{message}");
}
