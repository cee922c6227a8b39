//! The preStop hook of the etcd container: `muster-launcher leave`.
//!
//! [`leave`] notifies the agent and waits. [`without_agent`] is the fallback if the agent does not respond. Only the
//! fallback contacts etcd, and it uses [`etcdctl`] to transfer leadership.

mod etcdctl;
pub(crate) mod leave;
mod without_agent;

use std::path::PathBuf;

use self::leave::LeaveOutcome;

/// Runs the hook until the pod may terminate. `etcd` is the path of the etcd executable.
pub(crate) async fn run_hook(etcd: PathBuf) {
    let print_progress = |line: &str| eprintln!("{line}");
    let without_agent = || without_agent::keep_serving(etcdctl::Etcdctl::beside(&etcd));
    let end = leave::leave(leave::LeaveConfig::default(), print_progress, without_agent).await;
    match end {
        LeaveOutcome::Done { left, why } => tracing::info!(left, "the preStop hook has finished: {why}"),
        LeaveOutcome::WithoutAgent => tracing::info!("the preStop hook has finished without the agent"),
        LeaveOutcome::Deadline => tracing::info!("the preStop hook has reached its deadline"),
    }
}
