//! The disaster drill: backups, restores, rollbacks, recoveries, lost volumes, cut members and an administrator's mistakes in a
//! seeded random order. The cluster has authentication, users, healing, and two continuous schedules in one encrypted store.
//!
//! After each move that ends `Ready`, etcd must hold exactly what `status.restoredFrom` says, plus the writes that it has
//! acknowledged since, and must refuse every revoked login token.
//!
//! | Module | Job |
//! |---|---|
//! | `moves` | draws the order |
//! | `player` | makes the moves, with `disasters` and `mistakes` |
//! | `clients`, `ledger` | write, log in, and compare etcd with the model |
//! | `backups`, `points` | the store, and the targets in it |
//! | `chart` | the drill of the etcd chart, which shares only the seeds |

mod backups;
mod chart;
mod clients;
mod ledger;
mod moves;
mod player;
mod points;

use anyhow::{Context as _, Result, ensure};
use futures::StreamExt as _;

use self::player::Player;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::wait::secs;

/// The scenarios of this directory.
pub(crate) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "drill",
        "random disasters and mistakes, checked against a model of the acknowledged writes: make drill SEED=1,2 STEPS=30",
        drill
    )
    .within(14_400),
    scenario!(
        Hard,
        "chart-drill",
        "the etcd chart loses all but its values and its store, with new passwords and Secrets in between: make drill",
        chart_drill
    )
    .needs(&[Tool::Helm, Tool::Versitygw])
    .alone()
    .within(14_400),
];

async fn drill(cx: &Ctx) -> Result<()> {
    let plugin = Plugin::new(cx)?;
    let play = async |seed: u64, steps: usize| {
        let mut player = Player::start(cx.cluster(&format!("seed{seed}")).with_tls(), &plugin).await?;
        for (step, next) in moves::draw(seed, steps).into_iter().enumerate() {
            cx.step(format!("seed {seed}, step {step}: {next:?}"));
            let played = player.play(next).await;
            played.with_context(|| format!("step {step}: {next:?}"))?;
        }
        player.finish().await
    };
    each_seed(cx, play).await
}

async fn chart_drill(cx: &Ctx) -> Result<()> {
    let endpoint = cx.world.bed.call(&["s3", "up"]).await?;
    // While a password changes, each sample logs in again, which costs etcd a bcrypt hash.
    cx.watch.slow_down(secs(2));
    each_seed(cx, async |seed, steps| chart::play(cx, &endpoint, seed, steps).await).await
}

/// Each seed gets a cluster and a verdict of its own. The cluster of a failed seed stays, for the evidence.
async fn each_seed(cx: &Ctx, play: impl AsyncFn(u64, usize) -> Result<String>) -> Result<()> {
    let setting = |name: &str, default: &str| std::env::var(name).unwrap_or_else(|_| default.to_owned());
    let steps: usize = setting("MUSTER_DRILL_STEPS", "30").parse().context("STEPS")?;
    let at_a_time: usize = setting("MUSTER_DRILL_JOBS", "1").parse().context("JOBS")?;
    let seeds = setting("MUSTER_DRILL_SEEDS", "1");
    let seeds: Vec<u64> = seeds
        .split(',')
        .map(str::parse)
        .collect::<Result<_, _>>()
        .context("SEED")?;
    let verdict = async |seed: u64| {
        let played = play(seed, steps).await;
        cx.note(match &played {
            Ok(summary) => format!("seed {seed}: {summary}"),
            Err(error) => format!("seed {seed} failed: {error:#}"),
        });
        played.is_err().then_some(seed)
    };
    let verdicts = futures::stream::iter(seeds).map(verdict).buffer_unordered(at_a_time);
    let failed: Vec<u64> = verdicts.filter_map(std::future::ready).collect().await;
    ensure!(failed.is_empty(), "the seeds {failed:?} failed");
    Ok(())
}
