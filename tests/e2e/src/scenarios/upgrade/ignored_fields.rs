//! `spec.revisionScale: Short` with agents that do not know it, and would start a restored cluster at a 16-digit revision.

use anyhow::{Result, ensure};
use serde_json::json;

use super::from_release::{install_present, start_with_earlier};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::rollback::{order, phase};
use crate::scenarios::shared::steps::{self, patch};
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Skew,
    "skew-ignored",
    "agents that ignore revisionScale are reported, a rollback and a recovery refuse to start, and their advice works without a quorum",
    refused_until_updated
)
.alone()
.within(1_200)];

const FIELD: &str = "spec.revisionScale";

async fn refused_until_updated(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo").with_tls());
    start_with_earlier(cx).await?;
    let before = demo.create(3).await?;
    demo.put_data("before").await?;
    steps::back_up(&demo, "first").await?;
    install_present(cx.world.bed.root()).await?;
    patch(&demo, &json!({ "revisionScale": "Short" })).await?;
    cx.step(demo.says("AgentsOutdated", FIELD, secs(60)).await?);

    refuses(&demo, &plugin, "rollback demo --to first --yes").await?;
    let message = phase(&demo, &order(&demo, "backup=first").await?, &["Failed"]).await?;
    ensure!(message.to_string().contains(FIELD), "{message}");
    steps::unchanged(&demo, &before).await?;

    delete_volumes(&demo, &[0, 1]).await?;
    steps::awaits_recovery(&demo, 2).await?;
    refuses(&demo, &plugin, "recover demo --from 2 --yes").await?;

    patch(&demo, &json!({ "agent": { "update": "Rolling" } })).await?;
    until("the survivor's agent to be updated", secs(420), async || {
        let status = demo.seat_status(2).await?;
        ensure!(status["agentVersion"] == env!("CARGO_PKG_VERSION"), "{status}");
        Ok(())
    })
    .await?;
    steps::awaits_recovery(&demo, 2).await?;
    cx.watch.replaced(demo.name());
    plugin.tell("recover demo --from 2 --yes").await?;
    steps::ready(&demo, 3).await?;
    let revision = steps::revision(&demo).await?;
    ensure!(revision < 10_i64.pow(14), "the cluster is at revision {revision}");
    demo.check_data("before").await
}

/// Checks that a command fails with the field and its cure, and orders nothing.
async fn refuses(demo: &Cluster<'_>, plugin: &Plugin<'_>, line: &str) -> Result<()> {
    let record = demo.birth().await?;
    let output = plugin.run(line).await?;
    let said = String::from_utf8_lossy(&output.stderr);
    demo.cx.step(said.trim());
    let explains = said.contains(FIELD) && said.contains("spec.agent.update: Rolling");
    ensure!(output.status.code() == Some(1) && explains, "{said}");
    ensure!(demo.birth().await? == record, "the birth record has changed");
    Ok(())
}
