//! End-to-end scenarios on a real Kubernetes.
//!
//! ```text
//!   cli ── runner ── scenarios/AREA/  declared with `scenario`, chosen by `selection`
//!            │           ├── cluster, kubectl, bed    commands and faults
//!            │           ├── judge, etcd, agent       checks against etcd itself
//!            │           └── writer                   a client that verifies its acknowledged writes
//!            ├── monitoring        a real Prometheus that scrapes the pods
//!            ├── sampler           invariants, checked several times a second
//!            ├── false_alarms      warnings about the data or the certificates that no scenario caused
//!            ├── operator_traffic  packets from the operator to etcd: dropped and counted
//!            ├── guest             a run from a pod in somebody else's cluster
//!            └── evidence          the logs and objects of a failed scenario
//! ```
//!
//! Success is judged from etcd (the member list of every member, linearizable
//! reads) and from Kubernetes, never from what Muster says about itself.

mod agent;
mod api_load;
mod bed;
mod bench;
mod cgroup;
mod churn;
mod cli;
mod cluster;
mod ctx;
mod evidence;
mod false_alarms;
mod go_client;
mod guest;
mod helm;
mod injector;
mod judge;
mod kubectl;
mod monitoring;
mod namespace;
mod operator_traffic;
mod page;
mod plain;
mod pods;
mod procs;
mod runner;
mod sampler;
mod scenario;
mod scenarios;
mod selection;
mod sick;
mod svg;
mod world;
mod writer;

use std::process::ExitCode;

use muster_test_support::{etcd, wait};

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    muster_http::crypto::install();
    match tokio::task::LocalSet::new().run_until(cli::run()).await {
        Ok(code) => code,
        Err(error) => {
            eprintln!("muster-e2e: {error:#}");
            ExitCode::from(2)
        }
    }
}
