//! etcd's own robustness checker as the judge of a churn run (tests/robustness).

use anyhow::Result;
use serde_json::json;

use super::faults::Faults;
use super::schedule::Action;
use crate::cluster::Cluster;
use crate::go_client::{Program, certificates, member_urls, service_url};
use crate::wait::secs;

/// The etcd version and `spec.leaderChange` of a seed. Six seeds in a row have every combination.
pub(super) fn setting(seed: u64) -> (&'static str, &'static str) {
    (
        ["default", "newest-3.5", "newest-3.7"][(seed % 3) as usize],
        ["Standard", "Assisted"][(seed % 2) as usize],
    )
}

/// Starts the checker's traffic on an empty cluster.
pub(super) async fn start(cluster: &Cluster<'_>, seed: u64) -> Result<Program> {
    let endpoints = [vec![service_url(cluster)], member_urls(cluster, 0..3)].concat();
    let plan = json!({
        "certificates": certificates(cluster, "client").await?,
        "endpoints": endpoints,
        "namespace": cluster.cx.namespace,
        "kubernetes": seed % 4 >= 2,
    });
    let mut program = Program::start_as(cluster.cx, "robustness", &[], &plan).await?;
    program.answer::<String>().await?;
    Ok(program)
}

/// Stops the traffic, and waits for the verdict.
pub(super) async fn finish(cluster: &Cluster<'_>, mut program: Program) -> Result<()> {
    program.send("stop").await?;
    cluster.cx.note(program.finish().await?.trim());
    Ok(())
}

/// Kills the leader and deletes its pod in turn, without end, because the schedule's faults seldom hit it.
pub(super) async fn strike_leaders<T>(cluster: &Cluster<'_>, faults: &Faults) -> T {
    let mut kills = false;
    loop {
        tokio::time::sleep(secs(15)).await;
        let Ok(seat) = cluster.leader().await else { continue };
        let action = if kills {
            Action::Kill(seat, "etcd")
        } else {
            Action::DeletePod(seat)
        };
        kills = !kills;
        if let Err(error) = faults.apply(cluster, &action, &mut (seat + 1)).await {
            cluster.cx.step(format!("{action}: {error:#}"));
        }
    }
}
