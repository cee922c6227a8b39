//! Tests of the messages in a healthy cluster of three, and of each reason to send none.

use super::*;
use crate::types::{Member, Seat};

fn identity(member: u64) -> Identity {
    Identity {
        member: MemberId(member),
        cluster: ClusterId(9),
    }
}

/// A member that follows member 1 in term 7.
fn responder(id: u64) -> Responder {
    let member = |id: u32| {
        let listed = Member {
            seat: Some(Seat(id)),
            name: format!("c-{id}"),
            peer_urls: Vec::new(),
            learner: false,
        };
        (MemberId(id.into()), listed)
    };
    let status = EtcdStatus {
        identity: identity(id),
        leader: Some(MemberId(1)),
        learner: false,
        applied: 100,
    };
    Responder {
        raft: RaftStatus {
            status,
            term: 7,
            committed: 100,
            version: Some((3, 6)),
        },
        list: MemberList {
            cluster: ClusterId(9),
            members: [1, 2, 3].map(member).into(),
        },
    }
}

fn brief(message: RaftMessage) -> (MessageKind, u64, u64, u64) {
    (message.kind, message.from.0, message.to.0, message.term)
}

const UNEXPECTED: [fn(&mut RaftStatus); 10] = [
    |it| it.committed = 101,
    |it| it.version = Some((3, 8)),
    |it| it.version = None,
    |it| it.term = 8,
    |it| it.term = 0,
    |it| it.status.leader = None,
    |it| it.status.leader = Some(MemberId(3)),
    |it| it.status.learner = true,
    |it| it.status.identity.cluster = ClusterId(8),
    |it| it.status.identity.member = MemberId(4),
];

#[test]
fn the_leader_hears_of_the_next_term_and_the_successor_campaigns_from_its_own() {
    let first = step_down(&responder(1), &responder(2), identity(2), 100).unwrap();
    assert_eq!(brief(first), (MessageKind::StepDown, 2, 1, 8));
    let second = campaign(&first, &responder(2)).unwrap();
    assert_eq!(brief(second), (MessageKind::Campaign, 1, 2, 7));
}

#[test]
fn an_unexpected_status_stops_every_step() {
    let first = step_down(&responder(1), &responder(2), identity(2), 100).unwrap();
    for change in UNEXPECTED {
        let (mut leader, mut successor) = (responder(1), responder(2));
        change(&mut leader.raft);
        change(&mut successor.raft);
        step_down(&leader, &responder(2), identity(2), 100).unwrap_err();
        step_down(&responder(1), &successor, identity(2), 100).unwrap_err();
        campaign(&first, &successor).unwrap_err();
        after_exit(identity(1), &[successor, responder(3)]).unwrap_err();
    }
}

#[test]
fn nothing_is_sent_while_a_membership_change_may_be_unapplied() {
    let (mut behind, mut differs) = (responder(2), responder(2));
    behind.raft.status.applied = 99;
    differs.list.members.remove(&MemberId(3));
    for successor in [behind, differs] {
        assert_eq!(step_down(&responder(1), &successor, identity(2), 100), Err(UNAPPLIED));
        assert_eq!(after_exit(identity(1), &[responder(3), successor]), Err(UNAPPLIED));
    }
}

#[test]
fn nothing_is_sent_with_term_zero_or_during_a_migration() {
    let changes: [fn(&mut Responder); 2] = [
        |it| it.raft.term = 0,
        |it| it.list.members.get_mut(&MemberId(3)).unwrap().seat = None,
    ];
    for change in changes {
        let mut all = [1, 2, 3].map(responder);
        all.iter_mut().for_each(change);
        step_down(&all[0], &all[1], identity(2), 100).unwrap_err();
        after_exit(identity(1), &all[1..]).unwrap_err();
    }
}

#[test]
fn after_an_exit_the_furthest_follower_campaigns_if_a_quorum_responds() {
    let mut ahead = responder(3);
    (ahead.raft.committed, ahead.raft.status.applied) = (101, 101);
    let message = after_exit(identity(1), &[responder(2), ahead]).unwrap();
    assert_eq!(brief(message), (MessageKind::Campaign, 1, 3, 7));
    for responding in [&[][..], &[2], &[2, 2], &[1, 2]] {
        after_exit(identity(1), &Vec::from_iter(responding.iter().copied().map(responder))).unwrap_err();
    }
}

#[test]
fn a_blocked_member_that_leads_hands_over_to_the_follower_with_the_most_entries() {
    let decide = |change: fn(&mut RaftStatus)| {
        let mut others = [responder(2).raft, responder(3).raft];
        others[1].committed += 1;
        change(&mut others[1]);
        from_blocked(identity(1), &others).map(|transfer| (transfer.successor.0, transfer.message.map(brief)))
    };
    assert_eq!(decide(|_| {}), Some((3, Some((MessageKind::Transfer, 3, 1, 7)))));
    assert_eq!(decide(|raft| raft.version = Some((3, 8))), Some((3, None)));
    assert_eq!(decide(|raft| raft.status.learner = true).unwrap().0, 2);
    let has_taken_over = |raft: &mut RaftStatus| {
        raft.term = 8;
        raft.status.leader = Some(MemberId(3));
    };
    assert_eq!(decide(has_taken_over), None);
    assert_eq!(from_blocked(identity(2), &[responder(1).raft, responder(3).raft]), None);
}
