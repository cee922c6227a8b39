//! The volumes are copied a few writes apart, as Velero and CSI snapshots do, and restored in place. The newest cannot follow the others.

use anyhow::{Context as _, Result, ensure};
use tokio::time::sleep;

use super::copies::{Copies, start, write};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::many_keys::metric;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::replaced;
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "uneven-copies",
        "the newest of three restored volumes starts last, and cannot follow the leader: after a restart of its pod, its status names the cause, and its command cures it",
        newest_starts_last
    )
    .every_version()
    .within(720),
    scenario!(
        Hard,
        "uneven-copies-ahead",
        "the newest is 1,000 writes ahead of an idle cluster: it leaves the Service, and its status names the cure",
        far_ahead
    )
    .every_version()
    .within(720),
];

const COMMITTED: &str = "etcd_server_proposals_committed_total";

async fn newest_starts_last(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let copies = Copies::new(cluster, 3)?;
    for seat in 0..3 {
        cluster.put_data(&format!("copy-{seat}")).await?;
        copies.take(seat).await?;
        // A leader that is stopped for its copy causes an election, and the last two copies must have the same term.
        cluster.lead_from(0).await?;
    }
    copies.restore_and_start(&[0, 1]).await?;
    let shared = seat_metric(&cluster, 0, COMMITTED).await?;
    // While the leader's log is the shorter one, etcd 3.6 sends snapshots instead, and one of those ends the conflict.
    write(&cluster, 0, 40).await?;
    start(&cluster, 2).await?;
    let own = until("its commit index", secs(30), async || {
        let own = seat_metric(&cluster, 2, COMMITTED).await?;
        ensure!(
            own > shared,
            "it has committed {own} entries, and the others resumed at {shared}"
        );
        Ok(own)
    })
    .await?;
    cx.note(format!(
        "it has committed {own} entries, and the others resumed at {shared}"
    ));
    cx.step("its pod is restarted, after which etcd exports no commit index");
    start(&cluster, 2).await?;
    follow_advice(&cluster, &before).await
}

async fn far_ahead(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    // With fewer entries, the leader has no snapshot to send.
    write(&cluster, 0, 110).await?;
    let copies = Copies::new(cluster, 3)?;
    copies.take(0).await?;
    copies.take(1).await?;
    cluster.lead_from(0).await?;
    write(&cluster, 0, 1_000).await?;
    copies.take(2).await?;
    copies.restore_and_start(&[0, 1]).await?;
    start(&cluster, 2).await?;
    sleep(secs(60)).await;
    holds("only the older two to be ready", secs(100), async || {
        let ready: Vec<_> = cluster.list_pods().await?.iter().map(|pod| pod.ready).collect();
        ensure!(ready == [true, true, false], "{ready:?}");
        Ok(())
    })
    .await?;
    follow_advice(&cluster, &before).await
}

/// Waits until seat 2 advises its replacement, and runs that command.
async fn follow_advice(cluster: &Cluster<'_>, before: &Settled) -> Result<()> {
    let why = until("the cause", secs(240), async || {
        let why = cluster.seat_status(2).await?["why"].take();
        ensure!(why.to_string().contains("kubectl muster replace"), "{why}");
        Ok(why.as_str().unwrap_or_default().to_owned())
    })
    .await?;
    cluster.cx.note(&why);
    cluster.says("Degraded", "different times", secs(30)).await?;
    Plugin::new(cluster.cx)?.follow(&why, "replace").await?;
    replaced(cluster, before, 2).await
}

async fn seat_metric(cluster: &Cluster<'_>, seat: u32, name: &str) -> Result<f64> {
    metric(&cluster.pod(seat).await?.ip.context("no address")?, name).await
}
