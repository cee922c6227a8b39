//! Clusters of three, and whose turn it is.

use muster_membership::{ClusterId, EtcdStatus, Identity};

use super::*;
use crate::etcd::EtcdVersion;

const MIB: u64 = 1 << 20;

/// A member whose database has this size and so much data, in MiB. The first one leads; the quota is 2 GiB.
fn member(id: u64, size: u64, used: u64) -> Candidate {
    let status = StatusAnswer {
        status: EtcdStatus {
            identity: Identity {
                member: MemberId(id),
                cluster: ClusterId(9),
            },
            leader: Some(MemberId(1)),
            learner: false,
            applied: 10_000 + id,
        },
        release: EtcdVersion {
            version: "3.6.16".into(),
            ..EtcdVersion::default()
        },
        usage: DatabaseUsage {
            size: size * MIB,
            used: used * MIB,
            ..DatabaseUsage::default()
        },
    };
    Candidate {
        id: MemberId(id),
        name: format!("db-{id}"),
        url: String::new(),
        status: Some(status),
        rested: None,
        compacted: false,
    }
}

fn large(id: u64) -> Candidate {
    member(id, 1_000, 100)
}

fn small(id: u64) -> Candidate {
    member(id, 110, 100)
}

fn turn(members: &[Candidate]) -> DefragStep {
    next(MemberId(1), Activity::default(), members, false)
}

#[test]
fn one_member_after_the_other_has_its_turn_and_the_leader_comes_last() {
    let defragment = |id| DefragStep::Defragment(MemberId(id));
    assert_eq!(turn(&[large(1), large(2), large(3)]), defragment(2));
    assert_eq!(turn(&[large(1), small(2), large(3)]), defragment(3));
    // Another member leads next, and its agent goes on.
    assert_eq!(turn(&[large(1), small(2), small(3)]), DefragStep::TransferLeadership);
    assert_eq!(turn(&[small(1), small(2), small(3)]), DefragStep::Idle);
}

#[test]
fn a_leader_that_is_silent_for_a_moment_only_keeps_its_place() {
    let turn = |members: &[Candidate]| next(MemberId(1), Activity::default(), members, true);
    assert_eq!(
        turn(&[large(1), small(2), small(3)]),
        DefragStep::Defragment(MemberId(1))
    );
    assert_eq!(
        turn(&[large(1), large(2), small(3)]),
        DefragStep::Defragment(MemberId(2))
    );
}

#[test]
fn a_database_has_its_turn_when_it_gives_back_much_or_what_is_needed() {
    let due = |size, used| turn(&[small(1), member(2, size, used), small(3)]) != DefragStep::Idle;
    assert!(due(100, 50) && !due(100, 60) && !due(99, 1));
    // With less than a fifth of the quota left, a fifth of the file is enough.
    assert!(!due(1_600, 1_200) && due(1_700, 1_300) && !due(1_700, 1_400));
    let mut full = member(2, 50, 30);
    full.status.as_mut().unwrap().usage.full = true;
    assert_eq!(turn(&[small(1), full, small(3)]), DefragStep::Defragment(MemberId(2)));
}

#[test]
fn a_database_that_soon_has_free_space_again_is_left_alone_unless_it_is_full() {
    let due = |size, used, full, hours: u64| {
        let mut member = member(2, size, used);
        member.rested = Some(Duration::from_secs(hours * 3_600));
        member.status.as_mut().unwrap().usage.full = full;
        turn(&[small(1), member, small(3)]) != DefragStep::Idle
    };
    assert!(!due(1_000, 100, false, 23) && due(1_000, 100, false, 24));
    assert!(!due(1_700, 1_300, false, 0) && due(1_700, 1_300, false, 1));
    assert!(due(1_000, 100, true, 0));
}

#[test]
fn a_full_database_that_forgot_is_due_whatever_it_says_and_the_leader_keeps_its_place() {
    let full = |id, compacted| {
        let mut member = member(id, 1_900, 1_890);
        member.status.as_mut().unwrap().usage.full = true;
        Candidate { compacted, ..member }
    };
    let defragment = |id| DefragStep::Defragment(MemberId(id));
    assert_eq!(turn(&[full(1, true), full(2, true), full(3, true)]), defragment(2));
    assert_eq!(turn(&[full(1, true), full(2, false), full(3, false)]), defragment(1));
    assert_eq!(
        turn(&[full(1, false), full(2, false), full(3, false)]),
        DefragStep::Idle
    );
}

#[test]
fn a_cluster_that_would_notice_is_left_alone() {
    assert_eq!(turn(&[large(1)]), DefragStep::Idle);
    assert_eq!(turn(&[large(1), large(2)]), DefragStep::Idle);
}

#[test]
fn one_or_two_members_are_defragmented_while_they_refuse_writes() {
    let full = |mut member: Candidate| {
        member.status.as_mut().unwrap().usage.full = true;
        member
    };
    let defragment = |id| DefragStep::Defragment(MemberId(id));
    assert_eq!(turn(&[full(large(1))]), defragment(1));
    assert_eq!(turn(&[full(large(1)), full(large(2))]), defragment(2));
    assert_eq!(turn(&[full(large(1)), full(small(2))]), defragment(1));
}

/// The sentence about a cluster that was changed so.
fn why(change: impl FnOnce(&mut [Candidate; 3], &mut Activity)) -> String {
    let (mut members, mut activity) = ([large(1), large(2), large(3)], Activity::default());
    change(&mut members, &mut activity);
    match next(MemberId(1), activity, &members, false) {
        DefragStep::Wait(why) => why,
        turn => panic!("{turn:?}"),
    }
}

#[test]
fn members_that_are_not_whole_come_first() {
    type Change = fn(&mut StatusAnswer);
    let cases: [(Change, &str); 5] = [
        (|it| it.status.learner = true, "db-3 is still a learner"),
        (|it| it.status.leader = None, "db-3 does not follow"),
        (|it| it.status.leader = Some(MemberId(2)), "db-3 does not follow"),
        (|it| it.status.applied -= 2_000, "db-3 is lagging"),
        // The others wait for it, too.
        (|it| it.status.applied += 2_000, "db-1 is lagging"),
    ];
    for (change, expected) in cases {
        let message = why(|members, _| change(members[2].status.as_mut().unwrap()));
        assert!(message.contains(expected), "{expected}: {message}");
    }
    let message = why(|members, _| members[2].status = None);
    assert!(
        message.contains("of db-2 is fragmented") && message.contains("db-3 is not responding"),
        "{message}"
    );
}

#[test]
fn a_cluster_that_is_changing_comes_first() {
    type Change = fn(&mut Activity);
    let cases: [(Change, &str); 5] = [
        (|it| it.corrupt = true, "CORRUPT"),
        (|it| it.elsewhere = true, "external members"),
        (|it| it.resizes = true, "joining or leaving"),
        (|it| it.rolls = true, "rolling update"),
        (|it| it.downgrades = true, "downgrade"),
    ];
    for (change, expected) in cases {
        let message = why(|_, activity| change(activity));
        assert!(message.contains(expected), "{expected}: {message}");
    }
}

#[test]
fn a_version_that_may_damage_its_data_is_left_alone() {
    let message = why(|members, _| members[1].status.as_mut().unwrap().release.version = "3.5.21".into());
    assert!(
        message.contains("can corrupt data in etcd 3.5.21") && message.contains("3.5.23"),
        "{message}"
    );
}

#[test]
fn the_volume_has_to_take_the_copy_and_no_snapshot_may_be_on_its_way() {
    let usage = large(2).status.unwrap().usage;
    let refusal = |free, sends| {
        let free = free * MIB;
        cramped(usage, VolumeStats { free, sends }).unwrap_or_default()
    };
    assert_eq!(refusal(381, 0), "");
    assert!(refusal(380, 0).contains("0.4 GiB"), "{}", refusal(380, 0));
    assert!(refusal(5_000, 1).contains("snapshot"));
}

#[test]
fn only_a_full_database_is_defragmented_outside_of_the_window() {
    let window = MaintenanceWindow {
        schedule: "0 2 * * *".into(),
        duration: "1h".into(),
    };
    let waits = |member: &Candidate, now: &str| untimely(&window, member, now.parse().unwrap()).is_some();
    let mut member = large(2);
    assert!(!waits(&member, "2027-01-01T02:30:00Z"));
    assert!(waits(&member, "2027-01-01T12:00:00Z"));
    member.status.as_mut().unwrap().usage.full = true;
    assert!(!waits(&member, "2027-01-01T12:00:00Z"));
}
