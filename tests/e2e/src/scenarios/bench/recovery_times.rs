//! The time that a cluster of three needs after each fault: until it accepts writes, and until it is healthy. No time is
//! asserted: tests/BENCHMARKS.md has the method.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _};
use serde_json::json;

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::note_outage;
use crate::scenarios::shared::volumes::lose_volume;
use crate::wait::{secs, until_every};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Bench,
        "recovery-times",
        "how long writes stop, and how long the cluster is degraded, after each of six faults",
        times
    )
    .within(600),
    scenario!(
        Bench,
        "recovery-times-large",
        "the same when a volume with 1 GB is lost, and one with 8 GB; it takes 45 GB of disk",
        large
    )
    .within(3600),
];

/// The bytes of a value: etcd keeps 15,000 entries in its memory, and sends a joiner the database only when it has had more.
const VALUE: usize = 50_000;
/// The concurrent writes that fill a database.
const FILLERS: usize = 32;
/// The time for which the leader is cut off: longer than an election.
const CUT: Duration = secs(10);

/// A fault that strikes one seat.
#[derive(Debug, Clone, Copy)]
enum Strike {
    Kill(&'static str),
    /// Its pod is deleted without a grace period.
    Delete,
    LoseVolume,
}

async fn times(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    for (what, strike, leads) in [
        ("the leader's etcd is killed", Strike::Kill("etcd"), true),
        ("the leader's agent is killed", Strike::Kill("agent"), true),
        ("the leader's pod is deleted by force", Strike::Delete, true),
        ("a follower's pod is deleted by force", Strike::Delete, false),
        ("a follower's volume is lost", Strike::LoseVolume, false),
    ] {
        measure(&cluster, what, strike, leads).await?;
    }
    cut_off(&cluster).await
}

async fn large(cx: &Ctx) -> Result<()> {
    for gigabytes in [1, 8] {
        let cluster = cx.cluster(&format!("large-{gigabytes}"));
        let mut manifest = cluster.manifest(1);
        manifest["spec"]["etcdOptions"] = json!(["--quota-backend-bytes=12000000000", "--snapshot-count=10000"]);
        manifest["spec"]["storage"] = json!({ "size": "20Gi", "whenDeleted": "Delete" });
        cx.kubectl.apply(&manifest).await?;
        cluster.converged(1, secs(120)).await?;
        fill(&cluster, gigabytes * 1_000).await?;
        cluster.ask_size(3, By::Patch).await?;
        if gigabytes > 1 {
            cx.note(cluster.says("Ready", "MB/s", secs(300)).await?);
        }
        cluster.converged(3, secs(1200)).await?;
        let what = format!("a follower's volume of {gigabytes} GB is lost");
        measure(&cluster, &what, Strike::LoseVolume, false).await?;
        cx.kubectl.run(&["delete", "etcdcluster", cluster.name()]).await?;
    }
    Ok(())
}

async fn measure(cluster: &Cluster<'_>, what: &str, strike: Strike, leads: bool) -> Result<()> {
    // Lets the cluster become idle before each fault.
    tokio::time::sleep(secs(8)).await;
    let leader = cluster.leader().await?;
    let seat = if leads { leader } else { (leader + 1) % 3 };
    let state = async || {
        let pod = cluster.pods().await?.remove(&cluster.seat(seat));
        anyhow::Ok(pod.map(|pod| (pod.uid, pod.restarts)))
    };
    let before = state().await?;
    let writer = Writer::start(cluster).await?;
    let start = Instant::now();
    match strike {
        Strike::Kill(container) => {
            let kill = format!("kill {} {container}", cluster.path(seat));
            cluster.cx.fault(&kill).await?;
        }
        Strike::Delete => {
            let delete = format!("delete pod {} --grace-period=0 --force", cluster.seat(seat));
            cluster.cx.kubectl.run_line(&delete).await?;
        }
        Strike::LoseVolume => lose_volume(cluster, seat).await?,
    }
    until_every(
        "the fault to be seen",
        secs(60),
        Duration::from_millis(50),
        async || {
            let now = state().await?;
            ensure!(now.is_some() && now != before, "nothing has changed");
            Ok(())
        },
    )
    .await?;
    cluster.converged(3, secs(600)).await?;
    note_outage(cluster, what, start.elapsed(), writer).await
}

async fn cut_off(cluster: &Cluster<'_>) -> Result<()> {
    tokio::time::sleep(secs(8)).await;
    let leader = cluster.leader().await?;
    let others: Vec<_> = (0..3).filter(|seat| *seat != leader).collect();
    let cut = format!("{} {}", cluster.end(&[leader]), cluster.end(&others));
    cluster.cx.fault_at_end(&format!("heal {cut}"));
    let writer = Writer::start(cluster).await?;
    cluster.cx.fault(&format!("cut {cut}")).await?;
    tokio::time::sleep(CUT).await;
    cluster.cx.fault(&format!("heal {cut}")).await?;
    let healed = Instant::now();
    cluster.converged(3, secs(120)).await?;
    let what = "the leader is cut off from its peers (whole: since that ended)";
    note_outage(cluster, what, healed.elapsed(), writer).await
}

/// Fills the database to a size that a busy control plane has.
pub(super) async fn fill(cluster: &Cluster<'_>, megabytes: usize) -> Result<()> {
    cluster.cx.step(format!("{megabytes} MB are written"));
    let client = connect(&cluster.address(0).await?).await?;
    let values = futures::stream::iter(0..megabytes * 1_000_000 / VALUE).map(Ok);
    let put = async |n| {
        let mut client = client.kv_client();
        let put = client.put(format!("large/{n}"), vec![b'x'; VALUE], None);
        put.await.map(drop).with_context(|| format!("value {n}"))
    };
    values.try_for_each_concurrent(FILLERS, put).await
}
