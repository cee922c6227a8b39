//! Tests of which changes become Events.

use std::collections::BTreeMap;

use muster_membership::{ClusterId, EtcdStatus, Identity, Launcher, Me, Member, MemberList, Reading, Wanted, Workload};

use super::*;

const CLUSTER: ClusterId = ClusterId(1);

/// Seat 0's view, with 3 wanted seats. Seats 0 to 3 have the members 10 to 13, and member 12 is a learner.
fn seen() -> Observed {
    let members: BTreeMap<_, _> = (0..4)
        .map(|seat| {
            let member = Member {
                seat: Some(Seat(seat)),
                name: format!("c-{seat}"),
                peer_urls: vec![],
                learner: seat == 2,
            };
            (MemberId(10 + u64::from(seat)), member)
        })
        .collect();
    let own = EtcdStatus {
        identity: Identity {
            member: MemberId(10),
            cluster: CLUSTER,
        },
        leader: Some(MemberId(10)),
        learner: false,
        applied: 5,
    };
    let me = Me {
        seat: Seat(0),
        name: "c-0".into(),
        peer_url: String::new(),
        volume: "v".into(),
    };
    let list = MemberList {
        cluster: CLUSTER,
        members,
    };
    Observed {
        launcher: Launcher::Running,
        workload: Reading::saw(Time(0), Workload::Wants(Wanted(3))),
        local: Reading::saw(Time(0), own),
        list: Reading::saw(Time(0), list),
        ..Observed::nothing_yet(me, String::new())
    }
}

fn removal(member: u64) -> Option<(&'static str, Seat)> {
    let step = Action::Remove {
        member: MemberId(member),
    };
    event_of_step(&step, &seen(), "why").map(|event| (event.reason.name(), event.seat))
}

/// Observes a state, and returns the reasons of the resulting Events.
fn observe(log: &mut EventLog, at: u64, phase: Phase, quorum: Quorum) -> Vec<&'static str> {
    let events = log.state_seen(phase, quorum, "for a reason", Seat(0), Time(at));
    events.into_iter().map(|event| event.reason.name()).collect()
}

#[test]
fn an_ordered_removal_is_reported_for_the_lost_seat() {
    let (seat, member) = (Seat(1), MemberId(11));
    let text = String::new();
    let observed = Observed {
        order: Some(muster_membership::Order { seat, member, text }),
        ..seen()
    };
    let event = |member| event_of_step(&Action::Remove { member }, &observed, "why").unwrap();
    let lost = event(member);
    assert_eq!(
        (lost.reason, lost.seat, lost.warning),
        (Reason::LostMemberRemoved, seat, true)
    );
    assert_eq!(event(MemberId(13)).reason, Reason::MemberRemoved);
}

#[test]
fn steady_state_has_no_events() {
    let mut log = EventLog::default();
    for at in 0..10 {
        assert!(observe(&mut log, at * 200_000, Phase::Voter, Quorum::Ok).is_empty());
    }
}

#[test]
fn waiting_and_joining_phases_have_no_events() {
    let mut log = EventLog::default();
    for phase in [Phase::Waiting, Phase::Joining, Phase::Learner] {
        assert!(observe(&mut log, 0, phase, Quorum::Unknown).is_empty(), "{phase:?}");
    }
}

#[test]
fn a_promotion_is_reported_once() {
    let mut log = EventLog::default();
    observe(&mut log, 0, Phase::Learner, Quorum::Ok);
    assert_eq!(observe(&mut log, 1, Phase::Voter, Quorum::Ok), ["Promoted"]);
    assert!(observe(&mut log, 2, Phase::Voter, Quorum::Ok).is_empty());
}

#[test]
fn an_agent_restart_causes_no_event() {
    for phase in [Phase::Voter, Phase::Leaving, Phase::Left, Phase::Learner] {
        assert!(
            observe(&mut EventLog::default(), 0, phase, Quorum::Ok).is_empty(),
            "{phase:?}"
        );
    }
}

#[test]
fn refusal_and_loss_are_reported_on_the_first_observation() {
    assert_eq!(
        observe(&mut EventLog::default(), 0, Phase::Refused, Quorum::Unknown),
        ["Refused"]
    );
    assert_eq!(
        observe(&mut EventLog::default(), 0, Phase::Lost, Quorum::Unknown),
        ["ClusterLost"]
    );
}

#[test]
fn a_flapping_phase_is_rate_limited() {
    let mut log = EventLog::default();
    assert_eq!(observe(&mut log, 0, Phase::Lost, Quorum::Unknown), ["ClusterLost"]);
    observe(&mut log, 1, Phase::Waiting, Quorum::Unknown);
    assert!(observe(&mut log, 2, Phase::Lost, Quorum::Unknown).is_empty());
    observe(&mut log, 3, Phase::Waiting, Quorum::Unknown);
    assert_eq!(
        observe(&mut log, 600_000, Phase::Lost, Quorum::Unknown),
        ["ClusterLost"]
    );
}

#[test]
fn a_resumed_member_is_reported_once_it_serves() {
    let mut log = EventLog::default();
    log.step_done(&Action::Start(StartPlan::Resume), None, Time(0));
    assert!(observe(&mut log, 1, Phase::Joining, Quorum::Unknown).is_empty());
    assert!(observe(&mut log, 2, Phase::Voter, Quorum::Unknown).is_empty());
    assert_eq!(observe(&mut log, 3, Phase::Voter, Quorum::Ok), ["Resumed"]);
    assert!(observe(&mut log, 4, Phase::Voter, Quorum::Ok).is_empty());
}

#[test]
fn quorum_loss_and_recovery_are_reported() {
    let mut log = EventLog::default();
    observe(&mut log, 0, Phase::Voter, Quorum::Ok);
    assert_eq!(observe(&mut log, 1, Phase::Voter, Quorum::Lost), ["NoQuorum"]);
    // etcd restarts.
    assert!(observe(&mut log, 2, Phase::Joining, Quorum::Unknown).is_empty());
    assert!(observe(&mut log, 3, Phase::Voter, Quorum::Lost).is_empty());
    assert_eq!(observe(&mut log, 4, Phase::Voter, Quorum::Ok), ["QuorumBack"]);
    // The quorum flaps.
    assert!(observe(&mut log, 5, Phase::Voter, Quorum::Lost).is_empty());
    assert!(observe(&mut log, 6, Phase::Voter, Quorum::Ok).is_empty());
    assert!(observe(&mut log, 7, Phase::Voter, Quorum::Lost).is_empty());
    // The quorum stays lost.
    let later = 1 + 60_000;
    assert_eq!(observe(&mut log, later, Phase::Voter, Quorum::Lost), ["NoQuorum"]);
    assert_eq!(observe(&mut log, later + 1, Phase::Voter, Quorum::Ok), ["QuorumBack"]);
}

#[test]
fn a_removal_is_reported_with_its_cause() {
    assert_eq!(removal(13), Some(("MemberRemoved", Seat(3))));
    assert_eq!(removal(12), Some(("LearnerEvicted", Seat(2))));
    // The seat's own removal is reported afterwards, as `Left`.
    assert_eq!(removal(10), None);
    let mut empty = seen();
    empty.local = Reading::default();
    let own = Action::Remove { member: MemberId(10) };
    assert_eq!(
        event_of_step(&own, &empty, "").map(|event| event.reason.name()),
        Some("MemberReplaced")
    );
}

#[test]
fn events_are_deduplicated_per_member() {
    let (mut log, step) = (EventLog::default(), |member| Action::Remove { member });
    for member in [MemberId(13), MemberId(12)] {
        let event = event_of_step(&step(member), &seen(), "");
        assert!(log.step_done(&step(member), event.clone(), Time(0)).is_some());
        assert!(log.step_done(&step(member), event, Time(1)).is_none());
    }
}

#[test]
fn corrupt_data_is_reported_and_routine_steps_are_not() {
    let corrupt = event_of_step(&Action::Archive(ArchiveReason::Corrupt), &seen(), "it cannot be opened").unwrap();
    assert_eq!((corrupt.warning, corrupt.note.as_str()), (true, "it cannot be opened"));
    for step in [
        Action::NoteWal,
        Action::PruneArchives,
        Action::Start(StartPlan::Resume),
        Action::ReleaseHook { left: false },
        Action::MoveLeader { to: MemberId(11) },
    ] {
        assert_eq!(event_of_step(&step, &seen(), ""), None, "{step:?}");
    }
}

#[test]
fn another_cure_for_a_certificate_is_no_repeat() {
    let mut log = EventLog::default();
    let notes = ["issue them again", "issue them again", "restart the members"];
    let events = notes.map(|note| SeatEvent::warning(Seat(0), Reason::CertificateUnusable, note));
    let sent = events.map(|event| log.is_new(&event, Time(0)));
    assert_eq!(sent, [true, false, true]);
}
