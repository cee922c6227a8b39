//! The agent in every etcd pod.
//!
//! ```text
//!   agent container: muster-agent                etcd container: muster-launcher
//!   serve ── keeps running ── serve-worker       launch (PID 1) ── etcd
//!                              │      ▲ socket ▲       leave (preStop)
//!           observe ▶ decide ▶ act    └────────┴──────────┘
//! ```
//!
//! Four folders are programs:
//!
//! - `sidecar`: the agent itself, which observes, asks `muster_membership`, and acts;
//! - `launcher`: PID 1 of etcd's container;
//! - `hook`: the preStop hook of that container;
//! - `upgrade_check`: the etcd chart's Helm hook, which runs in a pod of its own. So does `password_test`.
//!
//! They share the others. `etcd`, `kubernetes`, `net` and `volume` do the I/O, and `socket` connects the pod's
//! containers. `pod` reads the pod's settings, `process` has the runtime and the log, and `wording` fits advice to
//! its reader.
//!
//! `muster-launcher` is copied into each pod, so it must stay small. The linker leaves out what the launcher and the
//! hook do not use.

mod cli;
mod etcd;
mod hook;
mod kubernetes;
mod launcher;
mod net;
mod password_test;
mod pod;
mod process;
mod sidecar;
mod socket;
mod upgrade_check;
pub mod volume;
mod wording;

use std::process::ExitCode;

use cli::Command;
pub use cli::Options;
pub use launcher::program::run_launcher;
use process::{logs, runtime};

/// Runs the `muster-agent` subcommand in `options`.
pub fn run(options: Options) -> ExitCode {
    logs::install(&options.log, options.log_format);
    logs::exit_code(start(options))
}

fn start(options: Options) -> anyhow::Result<ExitCode> {
    // The supervisor starts no async runtime, to save memory.
    if matches!(options.command, Command::Serve) {
        sidecar::supervise::supervise(&["serve-worker".into()])?;
        return Ok(ExitCode::SUCCESS);
    }
    runtime::run(run_command(options.command))?
}

async fn run_command(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Serve => {}
        Command::ServeWorker(config) => {
            muster_http::crypto::install();
            sidecar::run::run(*config).await?;
        }
        Command::CheckUpgrade(check) => {
            muster_http::crypto::install();
            return check.run().await;
        }
        Command::CheckPassword(test) => {
            muster_http::crypto::install();
            test.run().await?;
        }
        Command::Install { target } => sidecar::install::install(&target)?,
    }
    Ok(ExitCode::SUCCESS)
}
