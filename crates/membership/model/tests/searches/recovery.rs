//! Every interleaving of actions, faults and requests in a recovery, within small bounds. `make model` has wider ones.

use muster_membership_model::exhaustive::search;
use muster_membership_model::recovery::{Bug, OLD, Record, SeatVolume, UNRELATED, World};

fn ends_in_one_cluster(faults: u8, orders: u8) {
    match search(World::serving(faults, orders)) {
        Ok(states) => assert!(states > 1_000, "hardly anything happened: {states} states"),
        Err(way) => panic!("{way}"),
    }
}

#[test]
fn two_faults_and_a_request_end_in_one_cluster() {
    ends_in_one_cluster(2, 1);
}

/// The second request abandons the recovery that the first has begun.
#[test]
fn a_fault_and_two_requests_end_in_one_cluster() {
    ends_in_one_cluster(1, 2);
}

#[test]
fn the_races_with_a_returning_quorum_are_found() {
    search(interrupted_recovery()).unwrap();
    for bug in [Bug::ArchivesFirst, Bug::IgnoresLateEntries] {
        let mut world = interrupted_recovery();
        world.bug = Some(bug);
        assert!(search(world).is_err(), "{bug:?} is not found");
    }
}

/// Seat 0 has claimed a recovery and restarted. Seat 1 is down, and seat 2 has lost its volume.
fn interrupted_recovery() -> World {
    let mut world = abandoned_recovery(&[2]);
    (world.record.abandoned, world.left) = (0, (1, 0));
    (world.seats[0].running, world.seats[1].running, world.seats[1].up) = (false, false, false);
    world
}

#[test]
fn an_upgraded_agent_continues_with_data_that_was_archived_before_begun() {
    let mut world = interrupted_recovery();
    let volume = &mut world.seats[0].volume;
    (volume.data, volume.kept) = (0, OLD + 1);
    search(world).unwrap();
}

#[test]
fn a_downgraded_agent_continues_with_data_that_is_in_place_after_begun() {
    let mut world = interrupted_recovery();
    (world.record.begun, world.bug) = (true, Some(Bug::ArchivesFirst));
    search(world).unwrap();
}

/// An abandoned recovery from seat 0, after which the volumes of `lost` are gone. Reaching this state takes three
/// faults.
fn abandoned_recovery(lost: &[usize]) -> World {
    let mut world = World::serving(0, 0);
    (world.clusters, world.volumes) = (OLD + 1, 6);
    world.seats[0].volume.claim = OLD + 1;
    world.record = Record {
        formed: false,
        cluster: OLD + 1,
        predecessor: OLD,
        abandoned: OLD + 1,
        ..world.record
    };
    for seat in lost {
        world.seats[*seat].running = false;
        world.seats[*seat].volume = SeatVolume {
            name: 3 + *seat as u8,
            ..SeatVolume::default()
        };
    }
    world
}

#[test]
fn an_abandoned_recovery_can_be_requested_again_or_ends_empty_once_all_volumes_are_lost() {
    for lost in [&[1, 2][..], &[0, 1, 2]] {
        search(abandoned_recovery(lost)).unwrap();
    }
}

#[test]
fn the_kept_database_of_an_abandoned_recovery_keeps_an_empty_cluster_from_starting() {
    let mut world = abandoned_recovery(&[1, 2]);
    let seat = &mut world.seats[0];
    (seat.running, seat.volume.data, seat.volume.kept) = (false, 0, OLD + 1);
    search(world).unwrap();
}

/// Seat 0 started the successor after the old leader's agent had withdrawn the claim.
#[test]
fn an_abandoned_successor_that_outlives_the_old_cluster_is_continued() {
    let mut world = abandoned_recovery(&[1, 2]);
    let volume = &mut world.seats[0].volume;
    (volume.data, volume.kept) = (OLD + 1, OLD + 1);
    world.served |= 1 << (OLD + 1);
    world.record = Record {
        formed: true,
        cluster: OLD,
        earlier: 1 << (OLD + 1),
        abandoned: OLD + 1,
        ..Record::default()
    };
    search(world).unwrap();
}

fn holds(world: World) {
    let states = search(world).unwrap_or_else(|way| panic!("{way}"));
    assert!(states > 100, "hardly anything happened: {states} states");
}

#[test]
fn volumes_that_have_outlived_the_record_end_in_one_cluster() {
    holds(World::reinstalled([0, 0, OLD], 1, 1));
    holds(World::reinstalled([0, OLD, UNRELATED], 1, 1));
    holds(World::reinstalled([OLD, OLD, UNRELATED], 1, 0));
}

#[test]
fn a_lost_record_and_a_strangers_volume_end_in_one_cluster() {
    holds(World {
        mixes: true,
        ..World::serving(2, 0)
    });
}

/// A new installation was recovered from the stranger's volume in seat 2. Seat 0 has yet to get its own, which makes a quorum with seat 1.
fn recovered_from_the_stranger() -> World {
    let successor = OLD + 1;
    let mut world = World::reinstalled([OLD, OLD, successor], 1, 1);
    (world.seats[0].up, world.seats[1].running, world.seats[2].running) = (false, true, true);
    world.record = Record {
        formed: true,
        cluster: successor,
        predecessor: UNRELATED,
        ..Record::default()
    };
    world.clusters = successor;
    world.served |= 1 << successor;
    world
}

#[test]
fn a_quorum_that_returns_beside_a_recovered_stranger_waits_or_is_waited_for() {
    holds(recovered_from_the_stranger());
}

#[test]
fn two_clusters_serve_if_the_seats_hide_their_cluster_or_their_start() {
    for bug in [Bug::HidesItsCluster, Bug::HidesItsStart] {
        let mut world = World::reinstalled([OLD, OLD, SINGLE], 0, 0);
        (world.clusters, world.bug) = (SINGLE, Some(bug));
        world.served |= 1 << SINGLE;
        let way = search(world.clone()).unwrap_err();
        // A split that lasts is found first.
        let is_split = way.ends_with("two clusters serve together") || way.ends_with("does not come back");
        assert!(is_split, "{bug:?}: {way}");
        search(World { bug: None, ..world }).unwrap();
    }
}

/// Clusters that one seat can serve by itself.
const SINGLE: u8 = OLD + 1;
const OTHER_SINGLE: u8 = OLD + 2;

fn naming(cluster: u8) -> Record {
    Record {
        cluster,
        ..Record::default()
    }
}

#[test]
fn restarts_never_give_the_service_to_an_earlier_cluster() {
    for data in [[SINGLE, OLD, OLD], [OLD, OLD, SINGLE]] {
        holds(World::restarting(data, naming(OLD), OLD));
    }
    let record = Record {
        abandoned: SINGLE,
        ..naming(OLD)
    };
    holds(World::restarting([SINGLE, OLD, OLD], record, OLD));
}

#[test]
fn restarts_change_the_history_once_towards_the_recorded_cluster() {
    holds(World::restarting(
        [UNRELATED, UNRELATED, SINGLE],
        naming(SINGLE),
        UNRELATED,
    ));
    holds(World::restarting([OLD, OLD, UNRELATED], naming(UNRELATED), OLD));
}

#[test]
fn a_replaced_majority_does_not_serve_however_late_its_successor_is() {
    let record = Record {
        predecessor: OLD,
        ..naming(SINGLE)
    };
    holds(World::restarting([OLD, OLD, SINGLE], record, SINGLE));
}

#[test]
fn restarts_do_not_alternate_between_two_clusters_that_the_record_does_not_name() {
    holds(World::restarting([OLD, OLD, SINGLE], naming(OTHER_SINGLE), OLD));
}
