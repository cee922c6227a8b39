//! A seat refuses a volume with another cluster's data, and leaves that data intact.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{By, CLUSTER_LABEL, Cluster};
use crate::ctx::Ctx;
use crate::judge;
use crate::scenario::{Scenario, scenario};
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "foreign-volume",
    "a volume with another cluster's data is refused and kept; the other seats join",
    foreign_volume
)
.within(600)];

async fn foreign_volume(cx: &Ctx) -> Result<()> {
    let other = cx.cluster("other");
    let others = other.create(1).await?;
    other.put_data("other").await?;
    cx.kubectl.run_line("delete etcdcluster other").await?;
    until("the other cluster's pods to go", secs(150), async || {
        ensure!(other.pods().await?.is_empty(), "still there");
        Ok(())
    })
    .await?;
    let demo = cx.cluster("demo");
    let one = demo.create(1).await?;
    demo.put_data("demo").await?;
    hand_over(cx, "data-other-0", "data-demo-1").await?;

    demo.ask_size(3, By::Patch).await?;
    let seats = [demo.seat(0), demo.seat(2)];
    let both = until("seats 0 and 2 to be members", secs(120), async || {
        judge::look_at(&demo, &seats).await
    })
    .await?;
    ensure!(both.cluster_id == one.cluster_id, "it is another cluster: {both:?}");
    let why = until("seat 1 to say that it refuses", secs(60), async || {
        seat_refuses(&demo, 1).await
    })
    .await?;
    cx.note(why);
    holds("seat 1 outside", secs(5), async || {
        judge::look_at(&demo, &seats).await.map(|_| ())
    })
    .await?;

    demo.ask_size(1, By::Patch).await?;
    demo.converged(1, secs(150)).await?;
    demo.check_data("demo").await?;
    cx.step("the volume goes back, and its cluster with it");
    hand_over(cx, "data-demo-1", "data-other-0").await?;
    other.apply(1).await?;
    let again = other.converged(1, secs(90)).await?;
    ensure!(again == others, "the other cluster changed: {others:?}, {again:?}");
    other.check_data("other").await
}

/// Binds the volume of one PVC to another.
async fn hand_over(cx: &Ctx, from: &str, to: &str) -> Result<()> {
    cx.step(format!("the volume of {from} becomes that of {to}"));
    let claim = cx
        .kubectl
        .get(&format!("persistentvolumeclaim/{from}"))
        .await?
        .with_context(|| format!("no claim {from}"))?;
    let volume = claim["spec"]["volumeName"]
        .as_str()
        .with_context(|| format!("{from} has no volume"))?;
    let patch = |patch: Value| async move {
        cx.kubectl
            .run(&[
                "patch",
                "persistentvolume",
                volume,
                "--type=merge",
                "-p",
                &patch.to_string(),
            ])
            .await
    };
    patch(json!({ "spec": { "persistentVolumeReclaimPolicy": "Retain" } })).await?;
    cx.kubectl
        .run_line(&format!("delete persistentvolumeclaim {from} --timeout=60s"))
        .await?;
    patch(json!({ "spec": { "claimRef": null } })).await?;
    let mut new = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": { "name": to, "labels": claim["metadata"]["labels"] },
        "spec": claim["spec"],
    });
    // The new PVC gets the label of the cluster in its name.
    let instance = to
        .trim_start_matches("data-")
        .rsplit_once('-')
        .map_or(to, |(name, _)| name);
    new["metadata"]["labels"][CLUSTER_LABEL] = json!(instance);
    cx.kubectl.apply(&new).await?;
    until(&format!("{to} to be bound"), secs(30), async || {
        let claim = cx
            .kubectl
            .get(&format!("persistentvolumeclaim/{to}"))
            .await?
            .unwrap_or_default();
        ensure!(claim["status"]["phase"] == "Bound", "its status is {}", claim["status"]);
        Ok(())
    })
    .await
}

/// The message of a seat that refuses its volume.
async fn seat_refuses(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    let (said, name) = (cluster.seat_status(seat).await?, cluster.seat(seat));
    ensure!(
        said["phase"] == "Refused",
        "{name} is {}: {}",
        said["phase"],
        said["why"]
    );
    Ok(format!("{name}: {}", said["why"].as_str().unwrap_or_default()))
}
