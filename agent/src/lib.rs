//! The agent in every etcd pod.
//!
//! ```text
//!   agent container: muster-agent                etcd container: muster-launcher
//!   serve ── keeps running ── serve-worker       launch (PID 1) ── etcd
//!                              │      ▲ socket ▲       leave (preStop)
//!           observe ▶ decide ▶ act    └────────┴──────────┘
//! ```
//!
//! Two executables with the roles of the pod:
//!
//! - `sidecar`: the agent, its parent process, and the copy of the launcher for etcd's container;
//! - `launcher`: process 1 of etcd's container;
//! - `hook`: the preStop hook of etcd's container.
//!
//! `upgrade_check` is the etcd chart's Helm hook, which runs in a pod of its own.
//!
//! `socket` is between them, and `volume` is what all containers see. `flags` has etcd's start flags, `etcd` and
//! `kubernetes` are the edges, and `muster_membership` decides. `muster-launcher` is copied into each pod, so it is to be
//! small: the linker leaves out what the launcher and the hook do not use.

mod backoff;
mod certificates;
mod child;
mod cli;
mod client_auth;
mod config;
mod environment;
mod etcd;
mod etcd_image;
mod flags;
mod hook;
mod http_get;
mod kubernetes;
mod launcher;
mod logs;
mod one_line;
mod pod_metrics;
mod request_counts;
mod root_password;
mod runtime;
mod secure_get;
mod sidecar;
mod socket;
mod upgrade_check;
pub mod volume;
mod wording;

use std::process::ExitCode;

use cli::Command;
pub use cli::Options;
pub use launcher::program::run_beside_etcd;

/// Plays the role that the command line names, to its end.
#[must_use]
pub fn run(options: Options) -> ExitCode {
    logs::install(&options.log, options.log_format);
    logs::exit_code(start(options))
}

fn start(options: Options) -> anyhow::Result<ExitCode> {
    // Before any runtime: the parent stays as small as it can.
    if matches!(options.command, Command::Serve) {
        sidecar::supervise::supervise(&["serve-worker".into()])?;
        return Ok(ExitCode::SUCCESS);
    }
    runtime::run(play(options.command))?
}

async fn play(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Serve => {}
        Command::ServeWorker(config) => {
            use_ring()?;
            sidecar::run::run(*config).await?;
        }
        Command::CheckUpgrade(check) => {
            use_ring()?;
            return check.run().await;
        }
        Command::Install { target } => sidecar::install::install(&target)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Has every connection with TLS use the same cryptography.
fn use_ring() -> anyhow::Result<()> {
    let installed = rustls::crypto::ring::default_provider().install_default();
    installed.map_err(|_| anyhow::anyhow!("a TLS provider is already installed"))
}
