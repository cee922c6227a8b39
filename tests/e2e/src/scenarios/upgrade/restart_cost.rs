//! What the replacement of pods costs with the present agents, beside those of an earlier release.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use muster_test_support::meter::Meter;
use tokio::time::sleep;

use super::version_skew::{EARLIER, setting};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::{Helm, OPEN};
use crate::procs;
use crate::scenario::{Scenario, Tool, scenario};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "restart-cost",
    "the time to replace a follower's pod and all pods under writes, and the agents' memory, beside an earlier release",
    run
)
.alone()
.needs(&[Tool::Helm])
.within(1_800)];

const ROUNDS: usize = 10;

async fn run(cx: &Ctx) -> Result<()> {
    let earlier = setting(EARLIER)?;
    let clusters = ["present", "earlier"].map(|name| cx.cluster(name).of_chart().without_tls());
    for (cluster, tag) in clusters.iter().zip(["", &earlier]) {
        let values = format!("fullnameOverride={},agent.image.tag={tag}", cluster.name());
        let helm = Helm::new(cx, cluster.name(), "deploy/etcd-chart").await?;
        helm.apply("install", &["--set-string", &values, OPEN]).await?;
        cluster.converged(3, secs(60)).await?;
    }
    cx.watch.pause(true);
    for (what, all) in [("a follower's pod", false), ("all pods", true)] {
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..ROUNDS {
            for (cluster, times) in clusters.iter().zip(&mut times) {
                times.push(replace(cluster, all).await?.as_secs_f64());
            }
        }
        for (cluster, mut times) in clusters.iter().zip(times) {
            times.sort_by(f64::total_cmp);
            let (name, mean) = (cluster.name(), times.iter().sum::<f64>() / ROUNDS as f64);
            cx.note(format!(
                "{name}: replacing {what} takes {mean:.2} s on average: {times:.1?}"
            ));
        }
    }
    sleep(secs(20)).await;
    for cluster in &clusters {
        let is_its = |process: &procs::Process| (0..3).any(|seat| process.has("HOSTNAME", &cluster.seat(seat)));
        let workers = procs::find(|process| process.is_agent_worker_in(&cx.namespace) && is_its(process))?;
        ensure!(workers.len() == 3, "{} agents were found", workers.len());
        let meters = workers.iter().map(|process| Meter::begin(process.folder()));
        let cost = Meter::sum(&meters.collect::<Result<Vec<_>>>()?)?;
        let (name, pss, anonymous) = (cluster.name(), cost.pss_mib / 3.0, cost.anonymous_mib / 3.0);
        cx.note(format!(
            "{name}: an agent has {pss:.2} MiB PSS, of which {anonymous:.2} are anonymous"
        ));
    }
    Ok(())
}

/// Deletes a follower's pod or `all` under writes, and returns the time until their successors are ready.
async fn replace(cluster: &Cluster<'_>, all: bool) -> Result<Duration> {
    let writer = Writer::start(cluster).await?;
    let seats = if all {
        vec![0, 1, 2]
    } else {
        vec![(cluster.leader().await? + 1) % 3]
    };
    let names = Vec::from_iter(seats.iter().map(|seat| cluster.seat(*seat)));
    let before = cluster.uids().await?;
    let began = Instant::now();
    let delete = format!("delete pod {} --wait=false", names.join(" "));
    cluster.cx.kubectl.run_line(&delete).await?;
    until("the new pods to be ready", secs(120), async || {
        let pods = cluster.pods().await?;
        let is_new = |name| pods.get(name).is_some_and(|pod| pod.ready && pod.uid != before[name]);
        ensure!(names.iter().all(is_new), "some are not");
        Ok(())
    })
    .await?;
    let took = began.elapsed();
    cluster.converged(3, secs(30)).await?;
    writer.finish(cluster).await?;
    Ok(took)
}
