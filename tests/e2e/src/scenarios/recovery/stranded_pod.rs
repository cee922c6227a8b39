//! Healing must not replace a member whose pod is only stranded by a rollout.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::{condition, patch, ready, status};
use crate::wait::{holds, secs};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "rollout-not-healed",
    "a rollout strands a pod with a spread rule that no node meets: healing keeps its member and its PVC",
    rollout_not_healed
)
.within(720)];

async fn rollout_not_healed(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    let mut manifest = demo.manifest(3);
    manifest["spec"]["healing"] = json!({ "mode": "Automatic", "after": "2m" });
    cx.kubectl.apply(&manifest).await?;
    let before = ready(&demo, 3).await?;
    demo.put_data("before").await?;
    let rule = json!({ "maxSkew": 1, "topologyKey": "e2e.test/none", "whenUnsatisfiable": "DoNotSchedule" });
    let spread = json!({ "podTemplate": { "spec": { "topologySpreadConstraints": [rule] } } });
    patch(&demo, &spread).await?;
    cx.note(demo.says("Healing", "topology spread constraints", secs(90)).await?);
    // Twice `after`, when the order would be written.
    holds("healing to stay on hold", secs(250), async || {
        let status = status(&demo).await?;
        let healing = condition(&status, "Healing");
        ensure!(healing["reason"] == "HealingHeld", "{healing}");
        ensure!(status["replacement"].is_null(), "{status}");
        Ok(())
    })
    .await?;

    patch(&demo, &json!({ "podTemplate": null })).await?;
    let after = ready(&demo, 3).await?;
    ensure!(after["members"] == before["members"], "{before} became {after}");
    demo.check_data("before").await
}
