//! The upgrade guide's cure for 16-digit revisions, and a restore after it.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::rollback::{order, phase};
use crate::scenarios::shared::steps;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "restore-shortened",
    "after a rollback from 16-digit to 14-digit revisions, latestOf restores the newest backup, and not the highest revision",
    shortened
)
.within(600)];

async fn shortened(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    demo.put_data("before").await?;
    steps::back_up(&demo, "first").await?;
    for scale in ["Long", "Short"] {
        steps::patch(&demo, &json!({ "revisionScale": scale })).await?;
        steps::ready(&demo, 1).await?;
        cx.watch.replaced(demo.name());
        phase(&demo, &order(&demo, "backup=first").await?, &["Completed"]).await?;
        steps::ready(&demo, 1).await?;
        let revision = steps::revision(&demo).await?;
        ensure!((revision > 10_i64.pow(15)) == (scale == "Long"), "{scale}: {revision}");
        demo.put_data(scale).await?;
        steps::back_up(&demo, &scale.to_lowercase()).await?;
    }
    steps::discard(&demo).await?;
    let mut restore = steps::latest_of(&demo);
    restore["until"] = json!({ "end": true });
    steps::apply_restore(&demo, 1, &restore).await?;
    steps::ready(&demo, 1).await?;
    demo.check_data("Short").await
}
