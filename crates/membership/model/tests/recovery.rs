//! Every order of steps, faults and orders around a recovery, within these bounds; `make model` goes further.

use muster_membership_model::recovery::{World, search};

fn ends_in_one_cluster(faults: u8, orders: u8) {
    match search(World::serving(faults, orders)) {
        Ok(states) => assert!(states > 1_000, "hardly anything happened: {states} states"),
        Err(way) => panic!("{way}"),
    }
}

#[test]
fn two_faults_and_an_order_end_in_one_cluster() {
    ends_in_one_cluster(2, 1);
}

/// The second order gives up what the first one has begun.
#[test]
fn a_fault_and_two_orders_end_in_one_cluster() {
    ends_in_one_cluster(1, 2);
}
