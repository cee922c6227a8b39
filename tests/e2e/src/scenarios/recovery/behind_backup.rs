//! A recovery from a member that is behind the continuous backup.

use anyhow::{Result, ensure};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::contents::Contents;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps;
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "recover-archive",
    "kubectl muster recover says that the continuous backup has more than the survivor, and its advice brings those writes back",
    archive_has_more
)];

async fn archive_has_more(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo"));
    demo.apply(3).await?;
    let archive = Archive::apply(&demo, secs(1)).await?;
    demo.converged(3, secs(180)).await?;
    Contents::of(&demo, 2).await?.stored_in(&archive).await?;
    let cut = steps::cut_off(&demo, 2).await?;
    demo.put_data("archived").await?;
    let end = Contents::of(&demo, 0).await?;
    let timeline = end.stored_in(&archive).await?;
    delete_volumes(&demo, &[0, 1]).await?;
    steps::awaits_recovery(&demo, 2).await?;

    let refused = plugin.run("recover demo --from 2 --yes").await?;
    let said = String::from_utf8_lossy(&refused.stderr);
    cx.step(said.trim());
    let id = timeline["id"].as_str().unwrap_or_default();
    let rollback = format!("rollback demo --to end --timeline {id}");
    let names_it = said.contains(&format!("continuous backup has revision {} ", end.revision));
    ensure!(
        refused.status.code() == Some(1) && names_it && said.contains(&rollback),
        "{said}"
    );
    ensure!(!demo.birth().await?.contains_key("recover"), "a recovery was ordered");

    cx.watch.replaced(demo.name());
    plugin.tell("recover demo --from 2 --yes --force").await?;
    cx.fault(&format!("heal {cut}")).await?;
    steps::ready(&demo, 3).await?;
    let recovered = Contents::of(&demo, 0).await?.keys;
    ensure!(recovered.is_empty(), "the survivor had {recovered:?}");
    cx.watch.replaced(demo.name());
    plugin.tell(&format!("{rollback} --yes")).await?;
    steps::ready(&demo, 3).await?;
    end.are_restored_as(&Contents::of(&demo, 0).await?)
}
