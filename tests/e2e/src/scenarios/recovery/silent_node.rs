//! A node dies, and its member returns on another node with the same volume.

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::note_outage;
use crate::scenarios::shared::victim::victim;
use crate::wait::secs;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "node-silent",
    "the leader's node dies: the status says since when its seat is silent, and the same member comes back with its volume on another node",
    node_silent
)
.alone()];

async fn node_silent(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"]["storageClassName"] = json!("movable");
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(120)).await?;
    let (seat, node) = victim(&cluster).await?;
    cluster.lead_from(seat).await?;
    let writer = Writer::start(&cluster).await?;
    cx.fault_at_end(&format!("start-node {node}"));
    let start = Instant::now();
    cx.fault(&format!("kill-node {node}")).await?;
    let words = format!("{} has not reported since 20", cluster.seat(seat));
    let said = cluster.says("SeatsSilent", &words, secs(120)).await?;
    ensure!(said.contains("its node is not responding"), "{said}");
    cx.note(format!("after {:.1} s: {said}", start.elapsed().as_secs_f64()));
    let taint = format!("taint node {node} node.kubernetes.io/out-of-service=dead:NoExecute");
    cx.kubectl.run_line(&taint).await?;
    let kubectl = cx.kubectl.clone();
    cx.at_end("the node in service", async move {
        kubectl.run_line(&format!("{taint}-")).await.map(drop)
    });
    let after = cluster.converged(3, secs(180)).await?;
    note_outage(&cluster, "the leader's node dies", start.elapsed(), writer).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    cluster.ready_once_true(3).await?;
    ensure!(cluster.condition("SeatsSilent").await?.is_empty(), "the warning stays");
    Ok(())
}
