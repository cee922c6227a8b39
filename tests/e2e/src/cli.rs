//! The command line.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, Parser, Subcommand};

use crate::bed::Bed;
use crate::bench;
use crate::churn;
use crate::guest::Guest;
use crate::runner;
use crate::selection::{self, Selection};
use crate::world::World;

/// End-to-end scenarios and benchmarks on the test cluster.
#[derive(Debug, Parser)]
#[command(version)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Print the scenarios of each area, with their tiers.
    List,
    /// Print the scenarios that `run` would run, in the order in which they start.
    Plan(Selection),
    /// Print the programs that these scenarios need, for hack/e2e-programs.sh.
    Programs(Selection),
    /// Print the namespaces of these scenarios, for hack/guest/e2e.sh.
    Namespaces(Selection),
    /// Run scenarios: those named, an area, or a suite.
    Run(Run),
    /// Measure the steps of scaling, beside the same pods without Muster.
    Bench(bench::Plan),
    /// Draw the times of a benchmark, for docs/reference/performance.md.
    BenchReadme {
        /// The results.
        #[arg(default_value = bench::RESULTS)]
        results: PathBuf,
    },
    /// Random scaling and faults under several clients, whose history is checked.
    Churn(Churn),
}

#[derive(Debug, Args)]
struct Run {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    host: Guest,
    /// Keep the namespaces.
    #[arg(long)]
    keep: bool,
    /// The number of scenarios at a time, of those that do not disturb others.
    #[arg(long, default_value_t = 1)]
    jobs: usize,
}

#[derive(Debug, Args)]
struct Churn {
    /// The length of scaling and faults, in minutes.
    #[arg(long, default_value_t = 5.0)]
    minutes: f64,
    /// The same seed makes the same schedule. Several, with commas: each on a cluster of its own, at the same time.
    #[arg(long, value_delimiter = ',', default_values_t = [1])]
    seed: Vec<u64>,
    /// The etcd version.
    #[arg(long, default_value = "default")]
    etcd: String,
    /// Use etcd's robustness checker, with two seeds at a time. Each seed picks its etcd version.
    #[arg(long, conflicts_with = "etcd")]
    robustness: bool,
    /// Keep the namespace.
    #[arg(long)]
    keep: bool,
}

/// Carries out the command line.
pub(crate) async fn run() -> Result<ExitCode> {
    let command = Cli::parse().command;
    let answer = match &command {
        Command::List => Some(selection::list()),
        Command::Plan(selection) => Some(selection.titles()?),
        Command::Programs(selection) => Some(selection.programs()?),
        Command::Namespaces(selection) => Some(selection.namespaces()?),
        _ => None,
    };
    if let Some(lines) = answer {
        // In one piece, because a reader such as `head` may stop early.
        print!("{}", lines.into_iter().map(|line| line + "\n").collect::<String>());
        return Ok(ExitCode::SUCCESS);
    }
    let guest = match &command {
        Command::Run(run) if run.selection.guest => Some(run.host.clone()),
        _ => None,
    };
    let bed = if guest.is_some() { Bed::absent() } else { Bed::find()? };
    if let Command::BenchReadme { results } = command {
        bench::write_chart(bed.root(), &results)?;
        return Ok(ExitCode::SUCCESS);
    }
    if guest.is_none() && !Bed::inside() {
        return Ok(exit_code(bed.enter().await? == 0));
    }
    let mut world = World::connect(bed, guest).await?;
    let good = match command {
        Command::List
        | Command::Plan(_)
        | Command::Programs(_)
        | Command::Namespaces(_)
        | Command::BenchReadme { .. } => true,
        Command::Run(run) => {
            world.tls = !run.selection.plain;
            runner::run(world, &run.selection, run.jobs, run.keep).await?
        }
        Command::Bench(plan) => {
            bench::run(world, &plan).await?;
            true
        }
        Command::Churn(churn) => {
            let Churn {
                minutes,
                seed,
                etcd,
                robustness,
                keep,
            } = churn;
            churn::run(
                world,
                &churn::Plan {
                    minutes,
                    seeds: seed,
                    etcd,
                    robustness,
                    keep,
                },
            )
            .await?
        }
    };
    Ok(exit_code(good))
}

fn exit_code(good: bool) -> ExitCode {
    if good { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
