//! The volumes are copied a few writes apart, as Velero and CSI snapshots do, and restored in place.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use tokio::process::Command;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::many_keys::metric;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::{folder_of, replaced};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "uneven-copies",
    "the newest of three restored volumes starts last, and cannot follow the leader: its status names the cause, and its command cures it",
    newest_starts_last
)
.every_version()
.within(720)];

const COMMITTED: &str = "etcd_server_proposals_committed_total";

async fn newest_starts_last(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let copies = cx.scratch("copies")?;
    for seat in 0..3 {
        cluster.put_data(&format!("copy-{seat}")).await?;
        cx.fault(&format!("stop {} etcd", cluster.path(seat))).await?;
        on_volume(&cluster, seat, &copies, r#"cp --archive "$1" "$2""#).await?;
        cx.fault(&format!("cont {} etcd", cluster.path(seat))).await?;
        cluster.converged(3, secs(60)).await?;
        // A leader that is stopped for its copy causes an election, and the last two copies must have the same term.
        cluster.lead_from(0).await?;
    }

    cx.step("all members stop, and their volumes are restored");
    cx.watch.pause(true);
    for seat in 0..3 {
        for container in ["agent", "etcd"] {
            cx.fault(&format!("stop {} {container}", cluster.path(seat))).await?;
        }
        let restore = r#"find "$1" -mindepth 1 -delete && cp --archive "$2/." "$1""#;
        on_volume(&cluster, seat, &copies, restore).await?;
    }
    cx.kubectl.run_line("delete pod demo-0 demo-1 --grace-period=1").await?;
    until("the older two to serve", secs(90), async || {
        let leader = cluster.address(cluster.leader().await?).await?;
        cx.world.etcd.range(&leader, "data/", true).await
    })
    .await?;
    let shared = committed(&cluster, 0).await?;
    // While the leader's log is the shorter one, etcd 3.6 sends snapshots instead, and one of those ends the conflict.
    for tag in ["after", "later"] {
        cluster.put_data(tag).await?;
    }
    cx.kubectl.run_line("delete pod demo-2 --grace-period=1").await?;

    let why = until("the cause", secs(300), async || {
        let why = cluster.seat_status(2).await?["why"].take();
        ensure!(why.to_string().contains("kubectl muster replace"), "{why}");
        Ok(why.as_str().unwrap_or_default().to_owned())
    })
    .await?;
    cx.note(&why);
    let own = committed(&cluster, 2).await?;
    cx.note(format!(
        "it has committed {own} entries, and the others resumed at {shared}"
    ));
    ensure!(own > shared, "its log is not the cause");
    cluster.says("Degraded", "different times", secs(30)).await?;
    Plugin::new(cx)?.follow(&why, "replace").await?;
    replaced(&cluster, &before, 2).await
}

/// Runs a script with the folder of a seat's volume as `$1`, and that of its copy as `$2`.
async fn on_volume(cluster: &Cluster<'_>, seat: u32, copies: &Path, script: &str) -> Result<()> {
    let folder = folder_of(cluster.cx, &format!("data-{}", cluster.seat(seat))).await?;
    let mut command = Command::new("sh");
    command
        .args(["-c", script, "sh", &folder])
        .arg(copies.join(seat.to_string()));
    let output = command.output().await?;
    ensure!(output.status.success(), "{output:?}");
    Ok(())
}

async fn committed(cluster: &Cluster<'_>, seat: u32) -> Result<f64> {
    metric(&cluster.pod(seat).await?.ip.context("no address")?, COMMITTED).await
}
