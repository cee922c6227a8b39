//! The main model, within bounds that fit a test run. For other bounds, see `muster-membership-model check --help`.

use std::mem::discriminant;
use std::time::Instant;

use clap::ValueEnum;
use muster_membership::{Action, MemberId};
use muster_membership_model::bugs::Bug;
use muster_membership_model::etcd::HealthRule;
use muster_membership_model::model::Model;
use muster_membership_model::moves::{Move, Settings};
use muster_membership_model::search::{Bounds, search};
use muster_membership_model::state::{Places, State};
use muster_membership_model::{From, explain, hunt, starts, walk};

const SETTINGS: Settings = Settings {
    seats: 2,
    health: HealthRule::Quorum,
    places: Places::One,
    operator: true,
    stale_reads: false,
    etcd_defects: false,
    bug: None,
};

/// Searches all states within this budget, and makes a fair run from one in `fair_run_every`.
fn check(settings: Settings, faults: u8, scalings: u8, fair_run_every: usize) {
    check_from(From::All, settings, faults, scalings, fair_run_every);
}

fn check_from(from: From, settings: Settings, faults: u8, scalings: u8, fair_run_every: usize) {
    let mut model = Model::new(settings);
    let starts = starts(&mut model, from, faults, scalings);
    check_starts(&mut model, &starts, fair_run_every);
}

fn check_starts(model: &mut Model, starts: &[State], fair_run_every: usize) {
    let began = Instant::now();
    let bounds = Bounds {
        states: 12_000_000,
        fair_run_every,
    };
    let found = search(model, starts, bounds);
    println!(
        "{} states, {} moves, depth {}, {} fair runs, {:.1} s",
        found.states,
        found.moves,
        found.depth,
        found.fair_runs,
        began.elapsed().as_secs_f64(),
    );
    if let Some(trace) = &found.trace {
        panic!("{}", explain::trace(model, trace));
    }
    assert!(found.complete, "the bounds are too narrow to be complete");
    assert!(found.fair_runs > 1_000, "hardly any fair run was tried");
}

#[test]
fn one_seat_with_three_faults_and_two_scalings() {
    check(Settings { seats: 1, ..SETTINGS }, 3, 2, 1);
}

/// A second fault takes minutes, and is in `make model`.
#[test]
fn two_seats_with_a_fault_and_a_scaling() {
    check(SETTINGS, 1, 1, 1);
}

#[test]
fn two_seats_with_a_fault_and_a_scaling_while_api_reads_are_stale() {
    let settings = Settings {
        stale_reads: true,
        ..SETTINGS
    };
    check(settings, 1, 1, 8);
}

#[test]
fn two_seats_without_an_operator() {
    let settings = Settings {
        operator: false,
        ..SETTINGS
    };
    check(settings, 1, 1, 1);
}

#[test]
#[ignore = "takes minutes: `make model`"]
fn three_seats_with_a_scaling() {
    check(Settings { seats: 3, ..SETTINGS }, 0, 1, 16);
}

/// Bootstrapping three seats with a fault takes minutes, and is in `make model`.
#[test]
fn three_running_seats_with_a_fault() {
    check_from(From::Rest, Settings { seats: 3, ..SETTINGS }, 1, 0, 1);
}

/// Both settings need three seats to matter. The old health rule differs only when a seat joins two voters. Having no
/// operator matters when a seat without a volume needs the birth record, and the quorum does not. A second fault takes
/// minutes, and is in `make model`.
#[test]
fn three_running_seats_with_a_fault_the_old_health_rule_and_no_operator() {
    let settings = Settings {
        seats: 3,
        health: HealthRule::Every,
        operator: false,
        ..SETTINGS
    };
    check_from(From::Rest, settings, 1, 0, 1);
}

/// With several slots, seats may join at once. With mixed slots, one learner too many would crash a member. `make
/// model` has wider bounds for both.
#[test]
fn three_running_seats_with_several_and_with_mixed_learner_slots() {
    for places in [Places::Several, Places::Mixed] {
        let settings = Settings {
            seats: 3,
            places,
            ..SETTINGS
        };
        check_from(From::Rest, settings, 1, 0, 16);
    }
}

#[test]
fn a_stalled_learner_is_restarted_with_a_fault_and_a_scaling() {
    let mut model = Model::new(Settings {
        etcd_defects: true,
        ..SETTINGS
    });
    let starts = starts(&mut model, From::All, 1, 1);
    check_starts(&mut model, &starts, 1);
    assert!(model.workarounds.contains(&discriminant(&Action::RestartLearner)));
}

/// The leader counts seat 1 as disconnected, so it refuses to remove seat 2 while that runs.
#[test]
fn a_leader_that_miscounts_is_replaced_during_a_scaling() {
    let mut model = Model::new(Settings {
        seats: 3,
        etcd_defects: true,
        ..SETTINGS
    });
    let start = State {
        faults: 1,
        scalings: 1,
        ..model.at_rest(3)
    };
    let start = model.apply(&start, Move::Miscounts(0, 1)).unwrap().state;
    check_starts(&mut model, &[start], 1);
    let replace = Action::ReplaceLeader { to: MemberId(0) };
    assert!(model.workarounds.contains(&discriminant(&replace)));
}

/// Applies moves to a cluster at rest, and leaves it this many faults.
fn after(model: &mut Model, moves: &[Move], faults: u8) -> State {
    let seats = model.settings.seats.try_into().expect("few seats");
    let start = State {
        faults: 9,
        scalings: 9,
        ..model.at_rest(seats)
    };
    let end = moves.iter().fold(start, |state, next| {
        model.apply(&state, *next).expect("a possible move").state
    });
    State {
        faults,
        scalings: 0,
        ..end
    }
}

#[test]
fn two_deleted_pods_take_turns_beside_any_fault() {
    let mut model = Model::new(Settings { seats: 3, ..SETTINGS });
    let start = after(&mut model, &[Move::Evict(0), Move::Evict(1)], 1);
    check_starts(&mut model, &[start], 4);
}

#[test]
fn two_deleted_pods_take_turns_beside_a_scale_down() {
    let mut model = Model::new(Settings { seats: 4, ..SETTINGS });
    let moves = [Move::Scale(3), Move::Shrink(3)].map(|scaling| [scaling, Move::Evict(0), Move::Evict(1)]);
    let starts = moves.map(|moves| after(&mut model, &moves, 0));
    check_starts(&mut model, &starts, 1);
}

#[test]
fn five_seats_converge_in_random_walks() {
    let five = Settings {
        seats: 5,
        stale_reads: true,
        ..SETTINGS
    };
    let old = Settings {
        health: HealthRule::Every,
        ..five
    };
    let alone = Settings {
        operator: false,
        ..five
    };
    let several = Settings {
        places: Places::Several,
        ..five
    };
    let mixed = Settings {
        places: Places::Mixed,
        stale_reads: false,
        ..five
    };
    let defects = Settings {
        etcd_defects: true,
        ..five
    };
    for (seed, settings) in [(1, five), (2, old), (3, alone), (4, several), (5, mixed), (6, defects)] {
        let mut model = Model::new(settings);
        let walked = walk::walk(&mut model, 100_000, seed);
        println!("{walked:?}");
        if let Some(trace) = &walked.trace {
            panic!("{}", explain::trace(&mut model, trace));
        }
        assert!(walked.converged > 800 && walked.excused * 3 < walked.converged);
    }
}

#[test]
#[ignore = "takes minutes: `make model`"]
fn every_deliberate_bug_is_found() {
    for bug in Bug::value_variants() {
        let (mut model, found) = hunt(*bug);
        let trace = found.trace.unwrap_or_else(|| panic!("{bug:?} is not found"));
        let told = explain::trace(&mut model, &trace);
        println!("{bug:?}, in {} states:\n{told}", found.states);
        assert!(
            trace.broken.contains(bug.breaks()),
            "{bug:?} breaks something else:\n{told}"
        );
        assert!(told.lines().count() < 20, "a counterexample to read in one go");
    }
}

/// The lowest seat is down when up to four others should leave, and comes back at any time.
#[test]
fn five_seats_scale_down_to_any_size_with_a_wanted_seat_down() {
    let mut model = Model::new(Settings { seats: 5, ..SETTINGS });
    let mut start = model.at_rest(5);
    start.faults = 1;
    let mut start = model.apply(&start, Move::PodDies(0)).unwrap().state;
    start.scalings = 1;
    let walked = walk::walk_from(&mut model, start, 1_000, 60, 3);
    println!("{walked:?}");
    if let Some(trace) = &walked.trace {
        panic!("{}", explain::trace(&mut model, trace));
    }
    assert_eq!(walked.excused, 0);
}
