//! Volumes that are gone while their nodes run: the status says so, and its command brings the cluster back.

use anyhow::{Context as _, Result, ensure};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{ready, without_quorum};
use crate::scenarios::shared::volumes::{delete_volumes, replaced};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "volumes-gone",
    "the path of a local volume disappears, and later two volumes come back empty: the commands in the status work",
    volumes_gone
)
.within(600)];

async fn volumes_gone(cx: &Ctx) -> Result<()> {
    let (plugin, cluster) = (Plugin::new(cx)?, cx.cluster("demo"));
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;

    cx.step("the node of demo-1 returns without the volume's path");
    let volume = cx.kubectl.volume_of("data-demo-1").await?;
    std::fs::remove_dir_all(volume["spec"]["local"]["path"].as_str().context("no local volume")?)?;
    cx.kubectl.run_line("delete pod demo-1 --grace-period=1").await?;
    let said = cluster.says("Degraded", "muster replace", secs(60)).await?;
    cx.note(&said);
    plugin.follow(&said, "replace").await?;
    replaced(&cluster, &before, 1).await?;

    delete_volumes(&cluster, &[0, 1]).await?;
    let said = cluster.says("QuorumLost", "are empty", secs(90)).await?;
    ensure!(said.contains("demo-0, demo-1 are empty"), "{said}");
    cx.note(&said);
    without_quorum(&cluster, 2).await?;
    cx.watch.recovered(cluster.name());
    plugin.follow(&said, "recover").await?;
    ready(&cluster, 3).await?;
    cluster.check_data("before").await
}
