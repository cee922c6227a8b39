//! The executable in the etcd container. It runs as PID 1 and as the preStop hook.

use std::process::ExitCode;

fn main() -> ExitCode {
    muster_agent::run_launcher()
}
