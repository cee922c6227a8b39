//! The `muster-agent` executable.

use std::process::ExitCode;

use clap::Parser;

fn main() -> ExitCode {
    muster_agent::run(muster_agent::Options::parse())
}
