//! The upgrade from the last release: its timelines, login tokens, rollback orders and revisions.

use anyhow::{Result, ensure};
use serde_json::json;

use super::from_release::{install_present, start_with_earlier};
use super::version_skew::agents;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::application::Application;
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::contents::Contents;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::rollback::{order, phase};
use crate::scenarios::shared::steps::{self, patch};
use crate::scenarios::shared::users::{in_force, manifest, user};
use crate::wait::{secs, until_every};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Skew,
    "skew-data",
    "an earlier release's timelines, login tokens, rollback order and revisions stay valid through the upgrade",
    run
)
.alone()
.within(1_500)];

/// The lowest revision with 16 digits.
const SIXTEEN_DIGITS: i64 = 1_000_000_000_000_000;

async fn run(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo").with_tls());
    start_with_earlier(cx).await?;
    let declared = [user("shop", "Password")];
    cx.kubectl.apply(&manifest(&demo, 3, &declared)).await?;
    demo.converged(3, secs(240)).await?;
    in_force(&demo, 1, 180).await?;
    let archive = Archive::apply(&demo, secs(1)).await?;
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    let first = written(&demo, &archive, "first").await?;
    cx.watch.replaced(demo.name());
    let standing = order(&demo, &format!("to={}", first.revision)).await?;
    phase(&demo, &standing, &["Completed"]).await?;
    steps::ready(&demo, 3).await?;
    let second = written(&demo, &archive, "second").await?;
    let shop = Application::of(&demo, "demo-user-shop").await?;
    let (token, pods) = (shop.log_in().await?, demo.uids().await?);

    cx.step("the present release is installed");
    install_present(cx.world.bed.root()).await?;
    let third = written(&demo, &archive, "third").await?;
    ensure!(
        third.cluster_id == second.cluster_id,
        "the old order was carried out again"
    );
    ensure!(demo.uids().await? == pods, "the upgrade has replaced pods");
    keeps_token_through_rollout(&demo, &shop, &token).await?;

    cx.step("a rollback to the first timeline, whose revisions are small");
    cx.watch.replaced(demo.name());
    plugin
        .tell(&format!("rollback demo --to {} --yes", first.revision))
        .await?;
    steps::ready(&demo, 3).await?;
    let now = Contents::of(&demo, 0).await?;
    first.are_restored_as(&now)?;
    let is_long = |revision| revision >= SIXTEEN_DIGITS;
    ensure!(
        now.revision > third.revision && is_long(now.revision) == is_long(third.revision),
        "clients saw revision {}, and the cluster is at {}",
        third.revision,
        now.revision
    );
    Ok(())
}

/// Writes keys, and waits until the store has them.
async fn written(demo: &Cluster<'_>, archive: &Archive<'_>, tag: &str) -> Result<Contents> {
    demo.put_data(tag).await?;
    let contents = Contents::of(demo, 0).await?;
    contents.stored_in(archive).await?;
    Ok(contents)
}

/// Updates the agents. Requests may fail while a pod is replaced, but never because of the token.
async fn keeps_token_through_rollout(demo: &Cluster<'_>, shop: &Application<'_>, token: &str) -> Result<()> {
    patch(demo, &json!({ "agent": { "update": "Rolling" } })).await?;
    let mut refusals = Vec::new();
    until_every("every agent to be updated", secs(420), secs(1), async || {
        let said = format!("{:?}", shop.get_with(token, "/shop/a").await);
        if said.contains("auth") {
            refusals.push(said);
        }
        agents(demo, env!("CARGO_PKG_VERSION")).await
    })
    .await?;
    ensure!(refusals.is_empty(), "the token was refused: {refusals:?}");
    steps::ready(demo, 3).await?;
    shop.get_with(token, "/shop/a").await
}
