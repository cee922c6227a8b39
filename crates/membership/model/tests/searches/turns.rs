//! Every interleaving of pods that are deleted together.

use muster_membership_model::exhaustive::search;
use muster_membership_model::turns::{Bug, World};

fn keeps_its_quorum(members: usize, deletions: u8, elections: u8) {
    let states = search(World::serving(members, deletions, elections, None)).unwrap_or_else(|way| panic!("{way}"));
    assert!(states > 1_000, "hardly anything happened: {states} states");
}

#[test]
fn deleted_pods_restart_in_turn() {
    keeps_its_quorum(3, 4, 2);
    keeps_its_quorum(4, 4, 0);
    keeps_its_quorum(5, 3, 0);
}

#[test]
#[ignore = "a long search of `make model`"]
fn five_deleted_pods_restart_in_turn() {
    keeps_its_quorum(5, 5, 1);
}

#[test]
fn each_deliberate_bug_loses_the_quorum() {
    for bug in [Bug::NeverWaits, Bug::TrustsTheOrder, Bug::IgnoresLinks] {
        let way = search(World::serving(3, 2, 0, Some(bug))).unwrap_err();
        assert!(way.ends_with("the quorum is lost"), "{bug:?}: {way}");
    }
}

#[test]
fn a_defragmentation_keeps_the_quorum_beside_deletions_and_a_scale_down() {
    for world in [
        World::serving(3, 2, 1, None).defragmenting(2, false),
        World::serving(3, 0, 1, None).defragmenting(3, true),
        World::serving(4, 0, 1, None).defragmenting(2, true),
        World::serving(4, 2, 0, None).defragmenting(1, true),
        World::serving(5, 2, 0, None).defragmenting(1, false),
    ] {
        let states = search(world).unwrap_or_else(|way| panic!("{way}"));
        assert!(states > 1_000, "hardly anything happened: {states} states");
    }
}

#[test]
fn a_defragmentation_that_hides_its_claim_loses_the_quorum() {
    for (deletions, may_shrink) in [(1, false), (0, true)] {
        let world = World::serving(3, deletions, 0, Some(Bug::HidesDefragmentation));
        let way = search(world.defragmenting(1, may_shrink)).unwrap_err();
        assert!(way.ends_with("the quorum is lost"), "{way}");
    }
}
