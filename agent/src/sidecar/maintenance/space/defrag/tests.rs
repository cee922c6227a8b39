//! Tests of which member is defragmented next, mostly in clusters of three.

use muster_api::protocol::status_report::RoomReport;
use muster_membership::{ClusterId, EtcdStatus, Identity, MemberId, Time};

use super::super::members::Details;
use super::*;
use crate::etcd::{EtcdVersion, MemberStatus};
use crate::net::pod_metrics::LastCompaction;

const MIB: u64 = 1 << 20;

/// A member with this file size and this much data in use, in MiB. Member 1 leads, and the quota is 2 GiB.
fn member(id: u64, size: u64, used: u64) -> Member {
    let status = MemberStatus {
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
    Member {
        id: MemberId(id),
        name: format!("db-{id}"),
        url: String::new(),
        status: Some(status),
        learner: false,
        details: Some(Ok(Details {
            free: 5_000 * MIB,
            sends: 0,
            compaction: LastCompaction {
                revision: None,
                running: false,
                any_finished: false,
            },
            removed: 0,
            heap: 0,
            room: RoomReport::default(),
        })),
    }
}

fn large(id: u64) -> Member {
    member(id, 1_000, 100)
}

fn small(id: u64) -> Member {
    member(id, 110, 100)
}

fn full(mut member: Member) -> Member {
    member.status.as_mut().unwrap().usage.full = true;
    member
}

fn facts(members: &[Member], minute: u64) -> DefragFacts<'_> {
    DefragFacts {
        me: MemberId(1),
        members,
        activity: Activity::default(),
        closed_window: None,
        batch: Batch::Unmeasured,
        now: Time(minute * 60_000),
    }
}

fn turn(members: &[Member]) -> DefragStep {
    Defragmenter::default().decide(&facts(members, 0))
}

fn defragment(id: u64) -> DefragStep {
    DefragStep::Defragment(MemberId(id), format!("db-{id}"))
}

/// An agent that has just finished defragmenting db-2, which took 1 s.
fn after_db_2(outcome: Result<Option<DatabaseUsage>, String>) -> Defragmenter {
    let mut plan = Defragmenter::default();
    plan.record(&facts(&[], 0), &defragment(2), outcome, Time(1_000));
    plan
}

#[test]
fn members_are_defragmented_one_at_a_time_and_the_leader_last() {
    assert_eq!(turn(&[large(1), large(2), large(3)]), defragment(2));
    assert_eq!(turn(&[large(1), small(2), large(3)]), defragment(3));
    // The new leader's agent continues.
    assert_eq!(turn(&[large(1), small(2), small(3)]), DefragStep::TransferLeadership);
    assert_eq!(turn(&[small(1), small(2), small(3)]), DefragStep::Idle);
}

#[test]
fn the_leader_keeps_leadership_if_defragmentation_is_brief() {
    let turn = |members: &[Member]| after_db_2(Ok(None)).decide(&facts(members, 1));
    assert_eq!(turn(&[large(1), small(2), small(3)]), defragment(1));
    assert_eq!(turn(&[large(1), small(2), large(3)]), defragment(3));
}

#[test]
fn a_database_is_due_if_much_space_or_needed_space_is_reclaimable() {
    let due = |size, used| turn(&[small(1), member(2, size, used), small(3)]) != DefragStep::Idle;
    assert!(due(100, 50) && !due(100, 60) && !due(99, 1));
    // With less than a fifth of the quota left, a fifth of the file is enough.
    assert!(!due(1_600, 1_200) && due(1_700, 1_300) && !due(1_700, 1_400));
}

#[test]
fn a_long_defragmentation_waits_until_the_file_has_half_of_the_quota() {
    assert_eq!(turn(&[small(1), member(2, 1_000, 200), small(3)]), DefragStep::Idle);
    assert_eq!(turn(&[small(1), member(2, 1_100, 200), small(3)]), defragment(2));
    // The leader hands over as part of its turn.
    assert_eq!(turn(&[member(1, 1_100, 200), small(2), small(3)]), defragment(1));
}

#[test]
fn a_defragmentation_that_did_not_shrink_the_file_is_repeated_only_if_there_is_more_to_gain() {
    let members = |size, used| [1, 2, 3].map(|id| member(id, size, used));
    let mut plan = Defragmenter::default();
    let after = member(2, 1_650, 1_650).usage();
    plan.record(
        &facts(&members(1_700, 1_300), 0),
        &defragment(2),
        Ok(Some(after)),
        Time(0),
    );
    let mut next_week = |size, used| plan.decide(&facts(&members(size, used), 7 * 24 * 60));
    assert_eq!(next_week(1_700, 1_300), DefragStep::Idle);
    assert_eq!(next_week(1_700, 1_100), defragment(2));
    assert_eq!(next_week(1_950, 1_300), defragment(2));
}

#[test]
fn a_database_that_soon_has_free_space_again_is_left_alone_unless_it_is_full() {
    let due = |member, hours: u64| {
        after_db_2(Ok(None)).decide(&facts(&[small(1), member, small(3)], hours * 60 + 1)) != DefragStep::Idle
    };
    assert!(!due(large(2), 23) && due(large(2), 24));
    assert!(!due(member(2, 1_700, 1_300), 0) && due(member(2, 1_700, 1_300), 1));
    assert!(due(full(member(2, 2_048, 100)), 0));
}

#[test]
fn a_failure_postpones_a_full_database_for_a_minute_and_others_for_an_hour() {
    let turn = |member, minute| after_db_2(Err("EIO".into())).decide(&facts(&[small(1), member, small(3)], minute));
    assert!(turn(large(2), 59).message().contains("EIO"));
    assert_eq!(turn(large(2), 61), defragment(2));
    assert!(turn(full(member(2, 2_048, 100)), 0).message().contains("EIO"));
    assert_eq!(turn(full(member(2, 2_048, 100)), 2), defragment(2));
}

#[test]
fn a_cluster_that_cannot_spare_a_member_is_not_defragmented() {
    assert_eq!(turn(&[large(1)]), DefragStep::Idle);
    assert_eq!(turn(&[large(1), large(2)]), DefragStep::Idle);
}

#[test]
fn one_or_two_members_are_defragmented_while_they_refuse_writes() {
    let [first, second] = [1, 2].map(|id| full(member(id, 2_048, 100)));
    assert_eq!(turn(std::slice::from_ref(&first)), defragment(1));
    assert_eq!(turn(&[first.clone(), second]), defragment(2));
    assert_eq!(turn(&[first, full(small(2))]), DefragStep::TransferLeadership);
}

#[test]
fn a_full_database_names_the_members_that_cannot_be_reached() {
    let mut members = [1, 2, 3].map(|id| full(large(id)));
    for member in &mut members[1..] {
        member.status = None;
        member.details = Some(Err(format!("cannot reach {}", member.name)));
    }
    let step = format!("{:?}", turn(&members));
    assert!(
        step.contains("responds; cannot reach db-2; cannot reach db-3"),
        "{step}"
    );
}

/// The message that explains why defragmentation is postponed after `change`.
fn why(change: impl FnOnce(&mut [Member; 3], &mut Activity)) -> String {
    let (mut members, mut activity) = ([large(1), large(2), large(3)], Activity::default());
    change(&mut members, &mut activity);
    match Defragmenter::default().decide(&DefragFacts {
        activity,
        ..facts(&members, 0)
    }) {
        DefragStep::Wait(why) => why,
        turn => panic!("{turn:?}"),
    }
}

#[test]
fn an_unhealthy_member_postpones_defragmentation() {
    type Change = fn(&mut MemberStatus);
    let cases: [(Change, &str); 5] = [
        (|it| it.status.learner = true, "db-3 is still a learner"),
        (|it| it.status.leader = None, "db-3 does not follow"),
        (|it| it.status.leader = Some(MemberId(2)), "db-3 does not follow"),
        (|it| it.status.applied -= 2_000, "db-3 is lagging"),
        // If one member is far ahead, the others are lagging.
        (|it| it.status.applied += 2_000, "db-1 is lagging"),
    ];
    for (change, expected) in cases {
        let message = why(|members, _| change(members[2].status.as_mut().unwrap()));
        assert!(message.contains(expected), "{expected}: {message}");
    }
    let message = why(|members, _| members[2].status = None);
    assert!(
        message.contains("of db-2 is postponed") && message.contains("db-3 is not responding"),
        "{message}"
    );
}

#[test]
fn a_cluster_change_postpones_defragmentation() {
    type Change = fn(&mut Activity);
    let cases: [(Change, &str); 4] = [
        (|it| it.comes_first = Some("CORRUPT"), "CORRUPT"),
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
fn defragmentation_needs_space_for_the_copy_and_no_snapshot_in_flight() {
    let turn = |mut member: Member, free, sends| {
        let details = member.details.as_mut().unwrap().as_mut().unwrap();
        (details.free, details.sends) = (free * MIB, sends);
        turn(&[small(1), member, small(3)])
    };
    assert_eq!(turn(large(2), 381, 0), defragment(2));
    assert!(turn(large(2), 380, 0).message().contains("spec.storage.size by 1Gi"));
    assert!(turn(large(2), 5_000, 1).message().contains("snapshot"));
    // A follower's own count is stale after the compaction of a full database.
    assert_eq!(turn(full(member(2, 2_048, 2_040)), 190, 0), defragment(2));
}

#[test]
fn only_a_full_database_is_defragmented_outside_of_the_window() {
    let turn = |member| {
        let (members, closed_window) = ([small(1), member, small(3)], Some("at night"));
        Defragmenter::default().decide(&DefragFacts {
            closed_window,
            ..facts(&members, 0)
        })
    };
    assert!(turn(large(2)).message().contains("window (at night)"));
    assert_eq!(turn(full(member(2, 2_048, 100))), defragment(2));
}

fn details_of(member: &mut Member) -> &mut Details {
    member.details.as_mut().unwrap().as_mut().unwrap()
}

#[test]
fn the_largest_batch_is_measured_unless_all_the_data_fits_beside_the_heap() {
    for (limit, heap, batch, expected) in [
        (Some(400), 100, Batch::Unmeasured, "Defragment("),
        (Some(400), 101, Batch::Unmeasured, "Measure"),
        (Some(400), 101, Batch::Unreadable, "cannot read its database"),
        (Some(400), 200, Batch::Bytes(50 * MIB), "Defragment("),
        (Some(400), 200, Batch::Bytes(51 * MIB), "memory limit by 1Gi"),
        (None, 0, Batch::Bytes(10 * MIB), "Defragment("),
    ] {
        let mut members = [small(1), large(2), small(3)];
        let details = details_of(&mut members[1]);
        details.heap = heap * MIB;
        details.room.memory_bytes = limit.map(|it| it * MIB);
        let step = Defragmenter::default().decide(&DefragFacts {
            batch,
            ..facts(&members, 0)
        });
        assert!(format!("{step:?}").contains(expected), "{expected}: {step:?}");
    }
}

#[test]
fn a_defragmentation_that_one_member_did_not_survive_is_not_tried_on_another() {
    let message = why(|members, _| details_of(&mut members[2]).room.defragmentation_was_fatal = true);
    assert!(message.contains("etcd in db-3 exited"), "{message}");
}

#[test]
fn a_restart_needs_space_for_the_largest_file_that_the_member_may_be_sent() {
    let turn = |leader_size, free| {
        let mut members = [member(1, leader_size, 200), member(2, 1_100, 200), member(3, 210, 200)];
        details_of(&mut members[1]).free = free * MIB;
        turn(&members)
    };
    let message = turn(1_100, 1_100).message();
    assert!(
        message.contains("leader's file") && message.contains("spec.storage.size by 1Gi"),
        "{message}"
    );
    assert_eq!(turn(1_100, 1_200), defragment(2));
    assert_eq!(turn(210, 600), defragment(2));
}

#[test]
fn a_restart_that_postpones_compaction_needs_a_quota_for_twice_the_history() {
    let turn = |used, awaits_periodic_compaction| {
        let members = [1, 2, 3].map(|id| member(id, 1_900, used));
        let activity = Activity {
            awaits_periodic_compaction,
            ..Activity::default()
        };
        Defragmenter::default().decide(&DefragFacts {
            activity,
            ..facts(&members, 0)
        })
    };
    let message = turn(1_000, true).message();
    assert!(message.contains("postpones etcd's periodic compaction"), "{message}");
    assert_eq!([turn(900, true), turn(1_000, false)], [defragment(2), defragment(2)]);
}
