//! Every interleaving of members that have resumed from different copies.

use muster_membership_model::exhaustive::search;
use muster_membership_model::other_data::{Bug, Events, World};

fn events(elections: u8, deletions: u8, size: Option<usize>) -> Events {
    Events {
        elections,
        deletions,
        losses: 0,
        size,
    }
}

fn holds(copies: &[u8], events: Events) {
    let states = search(World::restored(copies, events, None)).unwrap_or_else(|way| panic!("{way}"));
    assert!(states > 10, "hardly anything happened: {states} states");
}

#[test]
fn an_outvoted_member_rejoins_beside_elections_and_deletions() {
    holds(&[1, 0, 0], events(1, 2, None));
    holds(&[0, 0, 1], events(2, 1, None));
}

#[test]
fn an_outvoted_member_rejoins_while_the_cluster_is_scaled() {
    holds(&[1, 0, 0], events(1, 0, Some(4)));
    holds(&[1, 0, 0], events(1, 0, Some(2)));
    holds(&[0, 0, 1], events(1, 0, Some(2)));
}

#[test]
fn an_outvoted_member_rejoins_although_the_majority_is_replaced() {
    let events = Events {
        losses: 2,
        ..events(1, 0, None)
    };
    holds(&[1, 0, 0], events);
    holds(&[0, 0, 1], events);
}

#[test]
fn two_outvoted_members_of_five_go_one_at_a_time() {
    holds(&[1, 2, 0, 0, 0], events(0, 0, None));
    holds(&[0, 1, 0, 1, 0], events(1, 0, None));
}

#[test]
fn without_a_majority_no_data_is_discarded() {
    holds(&[0, 1], events(3, 0, None));
    holds(&[0, 1, 2], events(1, 1, None));
    holds(&[0, 0, 1, 1], events(1, 0, None));
}

#[test]
fn each_deliberate_bug_breaks_its_invariant() {
    for (bug, copies, events, broken) in [
        (Bug::HidesItsClaim, [1, 0, 0], events(0, 1, None), "the quorum is lost"),
        (
            Bug::TrustsEvents,
            [0, 1, 2],
            events(0, 0, None),
            "that no majority has outvoted",
        ),
        (
            Bug::HidesTheFinding,
            [1, 0, 0],
            events(0, 0, Some(4)),
            "other data than the majority's",
        ),
    ] {
        let way = search(World::restored(&copies, events, Some(bug))).unwrap_err();
        assert!(way.ends_with(broken), "{bug:?}: {way}");
    }
}
