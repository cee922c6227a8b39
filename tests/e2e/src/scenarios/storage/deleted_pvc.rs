//! A PVC is deleted under its pod, so that an eviction by the operator would lose the data.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::steps::{condition, keeps_its_pods, patch, ready, reason, run_offered};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "pvc-deleted",
    "the only PVC is deleted under its pod: that is reported, a rollout waits, and the offered command saves the data",
    pvc_deleted
)
.per_commit(&[Variant::Default])];

async fn pvc_deleted(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.apply(1).await?;
    let before = ready(&demo, 1).await?;
    demo.put_data("before").await?;
    let (pvc, pod) = (pvc_uid(&demo, 0).await?, demo.pod(0).await?.uid);
    cx.step("kubectl delete pvc data-demo-0");
    cx.kubectl.run_line("delete pvc data-demo-0 --wait=false").await?;
    cx.note(demo.says("VolumeTerminating", "data-demo-0", secs(10)).await?);
    let label = json!({ "podTemplate": { "metadata": { "labels": { "team": "a" } } } });
    patch(&demo, &label).await?;
    let held = reason(&demo, "Stalled", "RolloutHeld", 30).await?;
    keeps_its_pods(&demo).await?;
    ensure!(demo.pod(0).await?.uid == pod, "the only pod was replaced");
    let events = "get events --field-selector reason=VolumeTerminating --output name";
    ensure!(!cx.kubectl.run_line(events).await?.trim().is_empty(), "no Event");

    run_offered(cx, &held).await?;
    until("the member to move to a new volume", secs(180), async || {
        ensure!(pvc_uid(&demo, 0).await? != pvc, "it has the old PVC");
        let labelled = cx.kubectl.run_line("get pods --selector team=a --output name").await?;
        ensure!(labelled.lines().count() == 3, "{labelled}");
        Ok(())
    })
    .await?;
    let after = ready(&demo, 3).await?;
    ensure!(after["clusterID"] == before["clusterID"], "it is another cluster");
    ensure!(condition(&after, "VolumeTerminating").is_null(), "{after}");
    demo.check_data("before").await
}

async fn pvc_uid(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    let line = format!(
        "get pvc data-{} --output jsonpath={{.metadata.uid}}",
        cluster.seat(seat)
    );
    cluster.cx.kubectl.run_line(&line).await
}
