//! Some seats hold a quorum of an earlier cluster than the one in the birth record, and pods restart.

use anyhow::{Result, ensure};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;

use super::two_clusters::{attach, claim, reports};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::installation::Installation;
use crate::scenarios::shared::steps::etcd_of;
use crate::wait::{holds, secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "earlier-cluster", "the volume of an earlier single member never starts beside the recorded cluster, whichever pods restart", restarts).within(600),
    scenario!(Hard, "chart-earlier-cluster", "the same with the etcd chart", restarts_in_chart).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-earlier-password", "such a volume with another password starts while the others are down, and stops when they return", other_password).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "late-successor", "a replaced majority does not start while its successor's pod is late", late_successor).within(600),
    scenario!(Hard, "chart-late-successor", "the same with the etcd chart", late_successor_in_chart).needs(&[Tool::Helm]).within(600),
];

/// Installs a cluster of three with the data `present`, whose seat 0 then gets the volume of an earlier single member with this `password`.
async fn mix(installation: &Installation<'_>, password: &str) -> Result<()> {
    let (cluster, cx) = (&installation.cluster, installation.cluster.cx);
    let values = format!(",replicaCount=1,auth.rbac.rootPassword={password}");
    installation.install_with(&values, json!({ "size": 1 })).await?;
    let first = match installation.helm {
        Some(_) => cluster.with_password(password),
        None => *cluster,
    };
    first.converged(1, secs(120)).await?;
    first.put_data("earlier").await?;
    // Its rule of one cluster ID does not hold from here on.
    cx.watch.pause(true);
    let earlier = installation.volumes().await?.remove(0);
    let retain = json!({ "persistentVolumeReclaimPolicy": "Retain" });
    installation.patch_volume(&earlier, retain).await?;
    installation.uninstall().await?;
    installation.lose("pvc,configmap").await?;
    if installation.helm.is_some() {
        installation.lose_password().await?;
    }

    installation.install().await?;
    cluster.converged(3, secs(180)).await?;
    cluster.put_data("present").await?;
    cluster.check_data("present").await?;
    installation.uninstall().await?;
    cx.kubectl
        .run_line(&format!("delete pvc data-{}", cluster.seat(0)))
        .await?;
    attach(installation, &earlier).await?;
    claim(cluster, 0, &earlier).await?;
    installation.install().await?;
    recorded_one_serves(cluster).await
}

async fn recorded_one_serves(cluster: &Cluster<'_>) -> Result<()> {
    until("only seats 1 and 2 to be ready", secs(90), async || {
        let ready = Vec::from_iter(cluster.list_pods().await?.iter().map(|pod| pod.ready));
        ensure!(ready == [false, true, true], "{ready:?}");
        Ok(())
    })
    .await
}

/// Sends the signal of this fault to both containers of each seat.
async fn signal(cluster: &Cluster<'_>, fault: &str, seats: &[u32]) -> Result<()> {
    for seat in seats {
        for container in ["agent", "etcd"] {
            let line = format!("{fault} {} {container}", cluster.path(*seat));
            cluster.cx.fault(&line).await?;
        }
    }
    Ok(())
}

async fn replace_pods(cluster: &Cluster<'_>, seats: &[u32]) -> Result<()> {
    let pods = Vec::from_iter(seats.iter().map(|seat| cluster.seat(*seat))).join(" ");
    let line = format!("delete pod {pods} --grace-period=1 --ignore-not-found");
    cluster.cx.step(&line);
    cluster.cx.kubectl.run_line(&line).await.map(drop)
}

async fn stay_stopped(cluster: &Cluster<'_>, seats: &[u32], seconds: u64) -> Result<()> {
    holds("the earlier cluster to stay stopped", secs(seconds), async || {
        for seat in seats {
            ensure!(etcd_of(cluster, *seat).is_err(), "the etcd of seat {seat} runs");
        }
        Ok(())
    })
    .await
}

/// Runs the first command that `doctor` offers.
async fn keep_the_recorded_one(installation: &Installation<'_>) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    let said = installation.doctor_says("the birth record names", 60).await?;
    cluster.cx.note(&said);
    plugin.follow_first(&said).await?;
    cluster.converged(3, secs(120)).await?;
    installation.is_healthy().await?;
    cluster.check_data("present").await
}

async fn restarts(cx: &Ctx) -> Result<()> {
    restart_pods(&Installation::by_operator(cx)?).await
}

async fn restarts_in_chart(cx: &Ctx) -> Result<()> {
    restart_pods(&Installation::by_chart(cx).await?).await
}

async fn restart_pods(installation: &Installation<'_>) -> Result<()> {
    let cluster = &installation.cluster;
    mix(installation, "secret").await?;
    signal(cluster, "stop", &[1, 2]).await?;
    replace_pods(cluster, &[0]).await?;
    stay_stopped(cluster, &[0], 25).await?;
    replace_pods(cluster, &[0, 1, 2]).await?;
    let mut random = StdRng::seed_from_u64(7);
    for _ in 0..14 {
        stay_stopped(cluster, &[0], random.random_range(1..6)).await?;
        let chosen: u32 = random.random_range(1..8);
        replace_pods(cluster, &Vec::from_iter((0..3).filter(|seat| chosen >> seat & 1 == 1))).await?;
    }
    stay_stopped(cluster, &[0], 10).await?;
    recorded_one_serves(cluster).await?;
    keep_the_recorded_one(installation).await
}

async fn other_password(cx: &Ctx) -> Result<()> {
    let installation = Installation::by_chart(cx).await?;
    let cluster = &installation.cluster;
    mix(&installation, "other").await?;
    signal(cluster, "stop", &[1, 2]).await?;
    replace_pods(cluster, &[0]).await?;
    until("the earlier cluster to start", secs(120), async || {
        etcd_of(cluster, 0).map(drop)
    })
    .await?;
    signal(cluster, "kill", &[1, 2]).await?;
    reports(cluster, 0, "etcd stays stopped").await?;
    recorded_one_serves(cluster).await?;
    keep_the_recorded_one(&installation).await
}

async fn late_successor(cx: &Ctx) -> Result<()> {
    return_early(&Installation::by_operator(cx)?).await
}

async fn late_successor_in_chart(cx: &Ctx) -> Result<()> {
    return_early(&Installation::by_chart(cx).await?).await
}

async fn return_early(installation: &Installation<'_>) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    installation.create().await?;
    cluster.check_data("before").await?;
    cluster.cx.watch.pause(true);
    signal(cluster, "stop", &[1, 2]).await?;
    installation.doctor_says("kubectl muster recover", 150).await?;
    let recover = format!("recover {} --from 0 --yes --force", cluster.name());
    plugin.tell(&recover).await?;
    until("the successor to take writes", secs(60), async || {
        cluster.put_data("after").await
    })
    .await?;

    signal(cluster, "stop", &[0]).await?;
    signal(cluster, "kill", &[1, 2]).await?;
    // The frozen processes need a moment to end.
    tokio::time::sleep(secs(2)).await;
    // This is longer than a seat waits under a record that may be stale.
    stay_stopped(cluster, &[1, 2], 80).await?;
    signal(cluster, "cont", &[0]).await?;
    cluster.converged(3, secs(180)).await?;
    installation.is_healthy().await?;
    cluster.check_data("after").await
}
