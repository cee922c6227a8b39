//! The preStop hook of etcd's container: `muster-launcher leave`.
//!
//! [`leave`] asks the agent and waits; [`without_agent`] is for when there is no agent to ask. Only the
//! latter speaks to etcd, by [`etcdctl`].

mod etcdctl;
pub(crate) mod leave;
mod without_agent;

use std::path::PathBuf;

use self::leave::LeaveEnd;

/// Asks the agent, or does without, until the pod may end. `etcd` is the path of its executable.
pub(crate) async fn play(etcd: PathBuf) {
    let say = |line: &str| eprintln!("{line}");
    let without_agent = || without_agent::serve_on(etcdctl::Etcdctl::beside(&etcd));
    let end = leave::leave(leave::LeaveConfig::default(), say, without_agent).await;
    match end {
        LeaveEnd::Done { left, why } => tracing::info!(left, "the preStop hook has finished: {why}"),
        LeaveEnd::WithoutAgent => tracing::info!("the preStop hook has finished without the agent"),
        LeaveEnd::Deadline => tracing::info!("the preStop hook has reached its deadline"),
    }
}
