//! etcd's own robustness checker as the judge of a churn run (tests/tools/robustness).

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;

use super::faults::Faults;
use super::schedule::Action;
use crate::cluster::Cluster;
use crate::go_client::{Program, certificates, member_urls, service_url};
use crate::wait::{secs, until_every};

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

/// The leader changes in which an agent has logged its assistance.
#[derive(Debug, Default)]
pub(super) struct Assisted {
    planned: Cell<u32>,
    after_crash: Cell<u32>,
}

impl Assisted {
    /// Checks that the run has tested its setting. An agent that always fell back to etcd's own way would pass the checker too.
    pub(super) fn check(&self, cluster: &Cluster<'_>, setting: &str) -> Result<()> {
        let (planned, after_crash) = (self.planned.get(), self.after_crash.get());
        let counts = format!("{planned} planned leader changes and {after_crash} after a crash were assisted");
        cluster.cx.note(&counts);
        // One kind may be missing, because the agents rightly hold back while the schedule's other faults are in force.
        ensure!((planned + after_crash > 0) == (setting == "Assisted"), "{counts}");
        Ok(())
    }
}

/// Kills the leader and deletes its pod in turn, without end, because the schedule's faults seldom hit it.
pub(super) async fn strike_leaders<T>(cluster: &Cluster<'_>, faults: &Faults, assisted: &Assisted) -> T {
    let mut kills = false;
    loop {
        tokio::time::sleep(secs(12)).await;
        while faults.is_reserved.get() {
            tokio::time::sleep(secs(1)).await;
        }
        let Ok(seat) = cluster.leader().await else { continue };
        let (action, line, count) = if kills {
            (
                Action::Kill(seat, "etcd"),
                "asked a follower to campaign",
                &assisted.after_crash,
            )
        } else {
            (
                Action::DeletePod(seat),
                "asked the successor to campaign",
                &assisted.planned,
            )
        };
        kills = !kills;
        if let Err(error) = faults.apply(cluster, &action, &mut (seat + 1)).await {
            cluster.cx.step(format!("{action}: {error:#}"));
        }
        let command = format!("logs {} --container agent --since 10s", cluster.seat(seat));
        let logged = until_every(line, secs(4), Duration::from_millis(700), async || {
            ensure!(cluster.cx.kubectl.run_line(&command).await?.contains(line));
            Ok(())
        });
        count.set(count.get() + u32::from(logged.await.is_ok()));
    }
}
