//! Checks the membership core: `check`, `walk`, `bugs`, `table`, `recovery`, `rollback`.

mod table;

use std::process::ExitCode;
use std::time::Instant;

use clap::{Parser, Subcommand, ValueEnum};
use muster_membership_model::bugs::Bug;
use muster_membership_model::etcd::HealthRule;
use muster_membership_model::model::Model;
use muster_membership_model::moves::{Settings, Trace};
use muster_membership_model::search::{Bounds, search};
use muster_membership_model::state::Places;
use muster_membership_model::{From, exhaustive, explain, recovery, rollback, starts, walk};

#[derive(Parser)]
#[command(about = "Checks the membership decisions against a model of etcd, Kubernetes and their faults")]
struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Searches every state within the bounds.
    Check {
        /// The number of seats.
        #[arg(long, default_value_t = 3)]
        seats: usize,
        /// The most faults on one way.
        #[arg(long, default_value_t = 1)]
        faults: u8,
        /// The most scalings on one way.
        #[arg(long, default_value_t = 1)]
        scalings: u8,
        /// The states where the search starts.
        #[arg(long, default_value = "all")]
        from: From,
        /// The most states.
        #[arg(long, default_value_t = 20_000_000)]
        states: usize,
        /// The number of states of which one is tried with a fair run.
        #[arg(long, default_value_t = 1)]
        fair_run_every: usize,
        #[command(flatten)]
        world: World,
        /// The deliberate bug to search with.
        #[arg(long)]
        bug: Option<Bug>,
    },
    /// Walks at random.
    Walk {
        /// The number of seats.
        #[arg(long, default_value_t = 5)]
        seats: usize,
        /// The number of moves.
        #[arg(long, default_value_t = 1_000_000)]
        steps: usize,
        /// The seed of the random moves.
        #[arg(long, default_value_t = 1)]
        seed: u64,
        #[command(flatten)]
        world: World,
    },
    /// Shows that each deliberate bug is found.
    Bugs,
    /// Runs the long searches and walks, and prints a table.
    Table {
        /// Only the searches with orders to replace a member.
        #[arg(long)]
        orders: bool,
    },
    /// Searches every state around a recovery from a lost quorum, in a model of its own.
    Recovery {
        /// The most faults on one way.
        #[arg(long, default_value_t = 3)]
        faults: u8,
        /// The most orders to go on from one seat.
        #[arg(long, default_value_t = 1)]
        orders: u8,
    },
    /// Searches every state around a rollback, in a model of its own.
    Rollback {
        /// The number of members at the beginning; the cluster grows to three.
        #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=3))]
        members: u8,
        /// The most faults on one way.
        #[arg(long, default_value_t = 2)]
        faults: u8,
        /// The most orders.
        #[arg(long, default_value_t = 1)]
        orders: u8,
        /// The deliberate bug to search with.
        #[arg(long)]
        bug: Option<rollback::Bug>,
    },
}

/// The world in which agents decide.
#[derive(Debug, clap::Args)]
struct World {
    /// etcd's health check is that of 3.5.29 and before: every voter must be connected.
    #[arg(long)]
    old_health_rule: bool,
    /// The places for learners that members have.
    #[arg(long, default_value = "one")]
    places: Places,
    /// Do without an operator.
    #[arg(long)]
    no_operator: bool,
    /// An agent may know something older from the API server than from etcd.
    #[arg(long)]
    stale_reads: bool,
    /// etcd has the defects that the core works around.
    #[arg(long)]
    etcd_defects: bool,
}

impl World {
    fn settings(&self, seats: usize, bug: Option<Bug>) -> Settings {
        Settings {
            seats,
            health: match self.old_health_rule {
                true => HealthRule::Every,
                false => HealthRule::Quorum,
            },
            places: self.places,
            operator: !self.no_operator,
            stale_reads: self.stale_reads,
            etcd_defects: self.etcd_defects,
            bug,
        }
    }
}

fn main() -> ExitCode {
    let began = Instant::now();
    let trace = match Args::parse().command {
        Command::Check {
            seats,
            faults,
            scalings,
            from,
            states,
            fair_run_every,
            world,
            bug,
        } => {
            let mut model = Model::new(world.settings(seats, bug));
            let starts = starts(&mut model, from, faults, scalings);
            let found = search(&mut model, &starts, Bounds { states, fair_run_every });
            println!(
                "{} states, {} moves, depth {}, {}; fair runs from {} states; {:.1} s",
                found.states,
                found.moves,
                found.depth,
                if found.complete { "complete" } else { "cut off" },
                found.fair_runs,
                began.elapsed().as_secs_f64(),
            );
            for (why, count) in &found.excused {
                println!("  {count} of them end otherwise: {why}");
            }
            show(&mut model, found.trace)
        }
        Command::Walk {
            seats,
            steps,
            seed,
            world,
        } => {
            let mut model = Model::new(world.settings(seats, None));
            let walked = walk::walk(&mut model, steps, seed);
            println!(
                "{} moves with {} faults; {} fair runs converged ({} after a rescue), {} were excused; {:.1} s",
                walked.moves,
                walked.faults,
                walked.converged,
                walked.rescued,
                walked.excused,
                began.elapsed().as_secs_f64(),
            );
            show(&mut model, walked.trace)
        }
        Command::Bugs => bugs(),
        Command::Table { orders } => table::print(orders),
        Command::Recovery { faults, orders } => small(recovery::World::serving(faults, orders), faults, orders),
        Command::Rollback {
            members,
            faults,
            orders,
            bug,
        } => small(
            rollback::World::serving(members.into(), faults, orders, bug),
            faults,
            orders,
        ),
    };
    if trace { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Searches a small model; true if it has a counterexample.
fn small(start: impl exhaustive::SmallWorld, faults: u8, orders: u8) -> bool {
    let began = Instant::now();
    let found = exhaustive::search(start);
    let took = began.elapsed().as_secs_f64();
    match &found {
        Ok(states) => println!("{faults} faults, {orders} orders: {states} states, complete; {took:.1} s"),
        Err(way) => println!("{way}"),
    }
    found.is_err()
}

fn show(model: &mut Model, trace: Option<Trace>) -> bool {
    match trace {
        Some(trace) => {
            println!("{}", explain::trace(model, &trace));
            true
        }
        None => false,
    }
}

fn bugs() -> bool {
    let mut missed = false;
    for bug in Bug::value_variants() {
        let began = Instant::now();
        let (mut model, found) = muster_membership_model::hunt(*bug);
        println!(
            "{bug:?}: {} states, {:.1} s",
            found.states,
            began.elapsed().as_secs_f64()
        );
        match found.trace {
            Some(trace) => println!("{}", explain::trace(&mut model, &trace)),
            None => {
                println!("  NOT FOUND\n");
                missed = true;
            }
        }
    }
    missed
}
