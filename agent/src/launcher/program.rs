//! `muster-launcher`: the command line of the program in etcd's container.
//!
//! Each pod has a copy of this program, so it is to be small: it has no parser of arguments, and no TLS. The pod template
//! starts it, with one word.

use std::process::ExitCode;

use super::config::LaunchConfig;
use super::launch::launch;
use crate::{hook, logs, runtime};

/// The exit code for a wrong command line.
const USAGE: u8 = 2;

/// Plays the role that the command line names, to its end.
///
/// # Errors
/// The role cannot be played.
pub fn run_beside_etcd() -> anyhow::Result<ExitCode> {
    logs::install_text(&std::env::var("MUSTER_LOG").unwrap_or_default());
    let config = LaunchConfig::from_env();
    match std::env::args().nth(1).as_deref() {
        Some("launch") => return Ok(runtime::run(launch(config))??.into()),
        Some("--version") => println!("muster-launcher {}", env!("CARGO_PKG_VERSION")),
        Some("leave") => runtime::run(hook::play(config.etcd))?,
        _ => {
            eprintln!(
                "usage: muster-launcher launch (runs etcd in the pod) | leave (the pod's preStop hook) | --version"
            );
            return Ok(USAGE.into());
        }
    }
    Ok(ExitCode::SUCCESS)
}
