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
        /// The maximum number of faults on one path.
        #[arg(long, default_value_t = 1)]
        faults: u8,
        /// The maximum number of scalings on one path.
        #[arg(long, default_value_t = 1)]
        scalings: u8,
        /// The initial states.
        #[arg(long, default_value = "all")]
        from: From,
        /// The maximum number of states.
        #[arg(long, default_value_t = 20_000_000)]
        states: usize,
        /// Make a fair run from one in this many states.
        #[arg(long, default_value_t = 1)]
        fair_run_every: usize,
        #[command(flatten)]
        world: World,
        /// The deliberate bug to search with.
        #[arg(long)]
        bug: Option<Bug>,
    },
    /// Makes a random walk.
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
    /// Searches every state of the separate model of a recovery from quorum loss.
    Recovery {
        /// The maximum number of faults on one path.
        #[arg(long, default_value_t = 3)]
        faults: u8,
        /// The maximum number of recovery requests.
        #[arg(long, default_value_t = 1)]
        orders: u8,
        /// Also lose the birth record, and give seats the volumes of an unrelated cluster.
        #[arg(long)]
        mixes: bool,
    },
    /// Searches every state of the separate model of a rollback.
    Rollback {
        /// The initial number of members; the cluster grows to three.
        #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=3))]
        members: u8,
        /// The maximum number of faults on one path.
        #[arg(long, default_value_t = 2)]
        faults: u8,
        /// The maximum number of rollback requests.
        #[arg(long, default_value_t = 1)]
        orders: u8,
        /// The deliberate bug to search with.
        #[arg(long)]
        bug: Option<rollback::Bug>,
    },
}

/// The agents' environment.
#[derive(Debug, clap::Args)]
struct World {
    /// Use the health check of etcd 3.5.29 and earlier: every voter must be connected.
    #[arg(long)]
    old_health_rule: bool,
    /// The members' learner slots.
    #[arg(long, default_value = "one")]
    places: Places,
    /// Run without an operator.
    #[arg(long)]
    no_operator: bool,
    /// An agent's read of the API server may be older than its reads of etcd.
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
            health: if self.old_health_rule {
                HealthRule::Every
            } else {
                HealthRule::Quorum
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
        Command::Recovery { faults, orders, mixes } => {
            let start = recovery::World::serving(faults, orders);
            small(recovery::World { mixes, ..start }, faults, orders)
        }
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
