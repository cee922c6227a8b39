//! Every interleaving of actions, faults and requests in a rollback, within small bounds. `make model` has wider ones.

use clap::ValueEnum as _;
use muster_membership_model::exhaustive::search;
use muster_membership_model::rollback::{Bug, World};

fn ends_in_one_cluster(members: usize, faults: u8, orders: u8) {
    match search(World::serving(members, faults, orders, None)) {
        Ok(states) => assert!(states > 1_000, "hardly anything happened: {states} states"),
        Err(way) => panic!("{way}"),
    }
}

#[test]
fn a_fault_at_any_step_ends_in_one_cluster() {
    ends_in_one_cluster(3, 1, 1);
}

#[test]
fn a_single_member_is_rolled_back_while_it_grows() {
    ends_in_one_cluster(1, 1, 1);
}

#[test]
fn a_second_request_replaces_the_first_or_follows_it() {
    ends_in_one_cluster(3, 0, 2);
}

#[test]
fn each_deliberate_bug_is_found() {
    for bug in Bug::value_variants() {
        let expected = match bug {
            Bug::WaitsForEver => "the cluster does not come back",
            Bug::TakesAnyStagedSnapshot => "data makes way for a snapshot that nobody ordered",
            Bug::TakesHalfPreparedData => "a rollback begins before its data is ready",
            _ => "a replaced cluster acknowledges writes",
        };
        let way = search(World::with_bug(*bug)).unwrap_err();
        assert!(way.ends_with(expected), "{bug:?}: {way}");
    }
}
