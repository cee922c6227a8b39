//! The command line.

use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::cases::fault::FAULTS;
use crate::cases::matrix::cases;
use crate::cases::step::STEPS;
use crate::cases::table::table;
use crate::defragmentation::{self, shrink};
use crate::leader_change;
use crate::run::{Plan, run};
use crate::{scaling, slow_disk};

/// Faults between every two steps: real agents and real etcd, no Kubernetes.
#[derive(Debug, Parser)]
struct Options {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Plays cases, and prints the coverage table.
    Run(Plan),
    /// Scales a cluster through 1→3→5→3→1 under writes.
    Scaling,
    /// Leaves three members with databases that are mostly free, and waits until the agents have defragmented them.
    Defragmentation(defragmentation::Plan),
    /// Slows disks down, and measures when leadership moves and how long writes take.
    SlowDisk(slow_disk::Plan),
    /// Kills and starves leaders, with and without assisted leader changes.
    LeaderChange(leader_change::Plan),
    /// Prints the steps, the faults, and the cases' names.
    List,
    /// Prints the coverage table as it is meant.
    Table,
}

/// Parses the command line, and carries it out.
pub(crate) fn main() -> Result<ExitCode> {
    let Options { command } = Options::parse();
    match command {
        Command::Run(plan) => return run(plan),
        Command::Scaling => return scaling::run(),
        Command::Defragmentation(plan) => return shrink(&plan),
        Command::SlowDisk(plan) => return slow_disk::bench(&plan),
        Command::LeaderChange(plan) => return leader_change::bench(&plan),
        Command::List => list(),
        Command::Table => print!("{}", table(&[])),
    }
    Ok(ExitCode::SUCCESS)
}

fn list() {
    println!("Steps:");
    for step in STEPS {
        println!("  {:18} {}", step.name, step.about);
    }
    println!("\nFaults:");
    for fault in FAULTS {
        println!("  {:18} {}", fault.name(), fault.about());
    }
    println!("\nCases:");
    for case in cases() {
        println!("  {}", case.name());
    }
}
