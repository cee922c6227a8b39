//! The settings of etcd in these tests, and etcd's tools.

use std::path::Path;

use muster_test_support::local_etcd::{LocalEtcd, LocalEtcdBuilder, programs};
use tokio::process::Command;

fn builder(size: usize) -> LocalEtcdBuilder {
    let heartbeat = if size == 1 { 10 } else { 50 };
    LocalEtcd::builder(programs())
        .members(size)
        .heartbeat(heartbeat)
        .flags(["--bcrypt-cost=4"])
}

/// An empty cluster that serves.
pub(crate) async fn start_etcd(size: usize) -> LocalEtcd {
    builder(size).start().await.unwrap()
}

/// One member with the data of a snapshot, which `etcdutl snapshot restore` has checked.
pub(crate) async fn restore_etcd(snapshot: &Path) -> LocalEtcd {
    builder(1).snapshot(snapshot, &[]).start().await.unwrap()
}

/// One of etcd's programs.
pub(super) fn program(name: &str) -> Command {
    let mut command = Command::new(programs().join(name));
    command.env_clear();
    command
}

/// Runs a command that has to succeed, and returns what it prints.
pub(crate) async fn output(command: &mut Command) -> String {
    muster_test_support::process::output(command).await.unwrap()
}
