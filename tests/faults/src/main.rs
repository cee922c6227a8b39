//! Faults between every two steps: real agents and real etcd, no Kubernetes.
//!
//! ```text
//!   cli ── run ── cases/*       step x fault, and how one cell is played
//!                   │
//!  scaling          │               or 1→3→5→3→1 without faults
//!  defragmentation  │               or databases that are mostly free
//!  slow_disk        │               or the benchmark of slow disks
//!                   ├── cluster/*    pods with their volumes, a client, a judge
//!                   ├── fake_kubernetes/*   as much as an agent sees: API, names, kubelet
//!                   └── stage/*      namespaces, proxies, and the gate that all traffic passes
//! ```
//!
//! Whatever happens between two parts passes the gate, where a case can hold it,
//! strike, and let it go on or be lost. README.md tells more.

mod bench;
mod cases;
mod cli;
mod cluster;
mod defragmentation;
mod fake_kubernetes;
mod leader_change;
mod run;
mod scaling;
mod slow_disk;
mod stage;

use std::process::ExitCode;

use muster_test_support::wait;

fn main() -> ExitCode {
    // Started under etcd's name, or `etcdutl`'s, by a launcher: this is the door that their start passes.
    let name = std::env::args().next().unwrap_or_default();
    if let Some((_, program @ ("etcd" | "etcdutl"))) = name.rsplit_once('/') {
        return stage::door::knock(program);
    }
    match cli::main() {
        Ok(code) => code,
        Err(error) => {
            eprintln!("muster-faults: {error:#}");
            ExitCode::from(2)
        }
    }
}
