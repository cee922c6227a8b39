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
    logs::exit_code(start(options.command))
}

fn start(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        // The supervisor starts no async runtime, to save memory.
        Command::Serve => sidecar::supervise::supervise(&["serve-worker".into()])?,
        Command::ServeWorker(config) => run_with_tls(sidecar::run::run(*config))?,
        Command::CheckUpgrade(check) => return run_with_tls(async move { check.run().await }),
        Command::CheckPassword(test) => run_with_tls(async move { test.run().await })?,
        Command::Install { target } => sidecar::install::install(&target)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn run_with_tls<T: Send + 'static>(
    work: impl Future<Output = anyhow::Result<T>> + Send + 'static,
) -> anyhow::Result<T> {
    muster_http::crypto::install();
    runtime::run(work)?
}
