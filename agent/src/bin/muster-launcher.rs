//! The program in etcd's container: its process 1, and its preStop hook.

use std::process::ExitCode;

fn main() -> ExitCode {
    muster_agent::run_beside_etcd()
}
