//! A model of the membership core's environment, and a model checker that runs the real core in it.
//!
//! `README.md` describes what is modeled, defines the terms, and shows how to read a counterexample.

pub mod bugs;
pub mod canonical;
pub mod decision_invariants;
pub mod etcd;
pub mod exhaustive;
pub mod explain;
pub mod healing;
pub mod intern;
pub mod kubernetes;
pub mod liveness;
pub mod look;
pub mod losses;
pub mod model;
pub mod moves;
pub mod other_data;
pub mod phrases;
pub mod recovery;
pub mod rollback;
pub mod search;
pub mod state;
pub mod steps;
pub mod time;
pub mod turns;
pub mod view;
pub mod walk;

use bugs::Bug;
use etcd::HealthRule;
use losses::Loss;
use model::Model;
use moves::Settings;
use search::{Bounds, Found, search};
use state::{Places, State};

/// Which initial states a search uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum From {
    /// Clusters that do not exist yet.
    Unborn,
    /// Clusters in steady state.
    Rest,
    /// Both kinds.
    All,
}

/// The initial states, for every cluster size.
pub fn starts(model: &mut Model, from: From, faults: u8, scalings: u8) -> Vec<State> {
    let most = u8::try_from(model.settings.seats).unwrap_or(u8::MAX);
    let mut starts = vec![];
    for replicas in 1..=most {
        if from != From::Rest {
            starts.push(model.unborn(replicas, true));
            starts.push(model.unborn(replicas, false));
        }
        if from != From::Unborn {
            starts.push(model.at_rest(replicas));
        }
    }
    for start in &mut starts {
        start.faults = faults;
        start.scalings = scalings;
    }
    starts
}

/// Searches for the counterexample of a deliberate bug.
#[must_use]
pub fn hunt(bug: Bug) -> (Model, Found) {
    let mut model = Model::new(Settings {
        seats: 3,
        health: HealthRule::Quorum,
        places: match bug {
            Bug::TakesPlacesForEven => Places::Mixed,
            _ => Places::One,
        },
        operator: true,
        stale_reads: false,
        etcd_defects: false,
        bug: Some(bug),
    });
    let starts = match bug {
        // This needs a race between a promotion, a removal and a partition.
        Bug::AsksAnybodyToRemove => vec![State {
            faults: 1,
            scalings: 1,
            ..model.with_learner(3, 1)
        }],
        // This needs many steps of one seat before the cluster exists.
        Bug::KeepsTheClaimItGaveBack => vec![State {
            faults: 2,
            ..model.unborn(1, true)
        }],
        Bug::RemovesOnTheOrderAlone | Bug::DeletesWithoutAnAnswer => {
            vec![losses::start(&mut model, Loss::ApiCutOff, 2, 0, 1)]
        }
        Bug::JoinsDespiteTheOrder | Bug::AnswersForTheMemberAlone | Bug::EndsTheOrderEarly => {
            vec![losses::start(&mut model, Loss::Joining, 2, 0, 1)]
        }
        Bug::TakesAnEarlierAnswer => vec![losses::start(&mut model, Loss::Joining, 2, 0, 2)],
        _ => starts(&mut model, From::All, 2, 1),
    };
    let bounds = Bounds {
        states: 3_000_000,
        fair_run_every: usize::from(bug == Bug::WaitsForItsOldMember),
    };
    let found = search(&mut model, &starts, bounds);
    (model, found)
}
