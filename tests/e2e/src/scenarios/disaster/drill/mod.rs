//! The disaster drill: backups, restores, rollbacks, recoveries, lost volumes, cut members and re-created objects in a seeded
//! random order, under a continuous backup.
//!
//! After each move that ends `Ready`, etcd must hold exactly what `status.restoredFrom` says, plus the writes that it has
//! acknowledged since. `moves` draws the order, `player` makes the moves, `ledger` is the model, and `points` has the
//! targets in the continuous backup.

mod ledger;
mod moves;
mod player;
mod points;

use anyhow::{Context as _, Result};

use self::player::Player;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::plugin::Plugin;

/// The scenarios of this directory.
pub(crate) const SCENARIOS: &[Scenario] = &[scenario!(
    "drill",
    "random disasters, checked against a model of the acknowledged writes: make drill SEED=1,2 STEPS=30",
    drill
)
.within(7_200)];

/// Each seed gets a cluster of its own, and all run at the same time.
async fn drill(cx: &Ctx) -> Result<()> {
    let setting = |name: &str, default: &str| std::env::var(name).unwrap_or_else(|_| default.to_owned());
    let steps: usize = setting("MUSTER_DRILL_STEPS", "30").parse().context("STEPS")?;
    let seeds = setting("MUSTER_DRILL_SEEDS", "1");
    let seeds: Vec<u64> = seeds
        .split(',')
        .map(str::parse)
        .collect::<Result<_, _>>()
        .context("SEED")?;
    let plugin = Plugin::new(cx)?;
    let play = async |seed: u64| {
        let mut player = Player::start(cx.cluster(&format!("seed{seed}")), &plugin).await?;
        for (step, next) in moves::draw(seed, steps).into_iter().enumerate() {
            cx.step(format!("seed {seed}, step {step}: {next:?}"));
            let played = player.play(next).await;
            played.with_context(|| format!("seed {seed}, step {step}: {next:?}"))?;
        }
        cx.note(format!("seed {seed}: {}", player.summary()));
        anyhow::Ok(())
    };
    futures::future::try_join_all(seeds.into_iter().map(play))
        .await
        .map(drop)
}
