//! A node is lost, and the cluster is scaled down before it has healed.

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;

use super::subject::{PACE, Subject};
use super::{fleet, guard};
use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenarios::shared::steps::{ready, status};
use crate::wait::secs;

pub(super) async fn during_healing(cx: &Ctx) -> Result<()> {
    fleet::add(cx, "node4").await?;
    // Seat 0 starts alone, so that the lost member is one that stays.
    let cluster = cx.cluster("demo");
    fleet::offer(&cluster, &["node4"]).await?;
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["podTemplate"] = json!({ "spec": fleet::placement(&cluster) });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(120)).await?;
    let demo = Subject::create(cluster, "Automatic", &["node1", "node2", "node3", "node4"], PACE).await?;
    guard::play(cx, &[&demo], async {
        cluster.lead_from(1).await?;
        fleet::add(cx, "node5").await?;
        fleet::offer(&cluster, &["node5"]).await?;
        cx.fault("kill-node node4").await?;
        let start = Instant::now();
        let said = cluster.says("Degraded", "no connection to demo-0", secs(35)).await?;
        cx.note(format!("after {:.0} s: {said}", start.elapsed().as_secs_f64()));
        cluster.ask_size(3, By::Patch).await?;
        demo.until("healing as the reason", 150, async || {
            let reason = status(&cluster).await?["reason"].take();
            ensure!(reason == "HealingScheduled", "it is {reason}");
            Ok(())
        })
        .await?;
        demo.says("HealingStarted", secs(240)).await?;
        ready(&cluster, 3).await.map(drop)
    })
    .await
}
