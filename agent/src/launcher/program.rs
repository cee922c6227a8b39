//! The command line of `muster-launcher`.
//!
//! Each pod has a copy of this executable, so it has no argument parser and no TLS, to stay small. The pod template
//! passes a single subcommand.

use std::process::ExitCode;

use super::config::LaunchConfig;
use super::launch::launch;
use super::{defrag, etcdctl};
use crate::hook;
use crate::process::{logs, runtime};

/// The exit code for a wrong command line.
const USAGE: u8 = 2;
/// The exit code for a program that cannot be run, as in a shell.
const NOT_FOUND: u8 = 127;

/// Runs the `muster-launcher` subcommand that the command line names.
pub fn run_launcher() -> ExitCode {
    let variable = |name: &str| std::env::var(name).unwrap_or_default();
    let format = match variable("MUSTER_LOG_FORMAT").as_str() {
        "json" => logs::LogFormat::Json,
        _ => logs::LogFormat::Text,
    };
    logs::install(&variable("MUSTER_LOG"), format);
    logs::exit_code(run())
}

fn run() -> anyhow::Result<ExitCode> {
    let config = LaunchConfig::from_env();
    match std::env::args().nth(1).as_deref() {
        Some("launch") => return Ok(runtime::run(launch(config))??.into()),
        Some("--version") => println!("muster-launcher {}", env!("CARGO_PKG_VERSION")),
        Some("leave") => runtime::run(hook::run_hook(config.etcd))?,
        Some("defrag") => {
            if let Err(error) = runtime::run(defrag::request(config.socket))? {
                eprintln!("{error:#}");
                return Ok(ExitCode::FAILURE);
            }
        }
        Some("etcdctl") => {
            eprintln!("{}", etcdctl::exec(&config.etcd, std::env::args_os().skip(2)));
            return Ok(NOT_FOUND.into());
        }
        _ => {
            eprintln!(
                "usage: muster-launcher launch (runs etcd in the pod) | leave (the pod's preStop hook) | defrag | etcdctl ARGUMENTS | --version"
            );
            return Ok(USAGE.into());
        }
    }
    Ok(ExitCode::SUCCESS)
}
