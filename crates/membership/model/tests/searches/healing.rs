//! Replacement orders, within bounds that fit a test run. `make model` has wider bounds.

use muster_membership_model::etcd::HealthRule;
use muster_membership_model::healing::Step;
use muster_membership_model::liveness::{Ending, FairRuns};
use muster_membership_model::losses::{self, Loss};
use muster_membership_model::model::Model;
use muster_membership_model::moves::{Move, Settings};
use muster_membership_model::search::{Bounds, search};
use muster_membership_model::state::{Places, Pvc, State};
use muster_membership_model::{explain, walk};

fn model(seats: usize, stale_reads: bool) -> Model {
    Model::new(Settings {
        seats,
        health: HealthRule::Quorum,
        places: Places::One,
        operator: true,
        stale_reads,
        etcd_defects: false,
        bug: None,
    })
}

fn check(model: &mut Model, start: State) {
    let bounds = Bounds {
        states: 3_000_000,
        fair_run_every: 16,
    };
    let found = search(model, &[start], bounds);
    println!("{} states, {} fair runs", found.states, found.fair_runs);
    if let Some(trace) = &found.trace {
        panic!("{}", explain::trace(model, trace));
    }
    assert!(found.complete, "the bounds are too narrow to be complete");
}

/// The searches would also pass if no order were ever carried out.
#[test]
fn a_seat_is_healed_without_its_node() {
    let mut model = model(3, false);
    let lost = losses::start(&mut model, Loss::NodeDown, 0, 0, 1);
    let ordered = model.apply(&lost, Move::Healing(Step::Order)).unwrap().state;
    assert!(model.apply(&ordered, Move::Healing(Step::DeletePvc)).is_none());
    let (ending, end) = FairRuns::default().run(&mut model, ordered);
    assert_eq!(ending, Ending::Converged);
    assert_eq!((end.healing.order, end.healing.pvc), (None, Pvc::Kept));
    // Only the founder's old volume has the bootstrap claim.
    assert_eq!((ordered.seats[0].claim, end.seats[0].claim), (1, 0));
}

#[test]
fn a_node_is_down_and_returns_at_any_step_with_a_second_failure() {
    let mut model = model(3, false);
    let start = losses::start(&mut model, Loss::NodeDown, 2, 1, 1);
    check(&mut model, start);
}

#[test]
fn an_order_is_repeated_after_any_loss() {
    for loss in [Loss::NodeDown, Loss::NodeCutOff, Loss::ApiCutOff, Loss::Joining] {
        let mut model = model(3, false);
        let start = losses::start(&mut model, loss, 2, 0, 2);
        check(&mut model, start);
    }
}

#[test]
fn an_order_races_with_a_join_while_api_reads_are_stale() {
    let mut model = model(3, true);
    let start = losses::start(&mut model, Loss::Joining, 2, 0, 1);
    check(&mut model, start);
}

#[test]
fn five_seats_converge_in_random_walks_after_losing_the_leaders_node() {
    let mut model = model(5, true);
    let start = State {
        scalings: 1,
        ..losses::start(&mut model, Loss::NodeDown, 0, 2, 2)
    };
    let walked = walk::walk_from(&mut model, start, 300, 120, 1);
    if let Some(trace) = &walked.trace {
        panic!("{}", explain::trace(&mut model, trace));
    }
    assert!(walked.converged > 150, "{walked:?}");
}
