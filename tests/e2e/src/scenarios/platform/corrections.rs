//! Mistakes are taken back: by correcting the spec alone, or with the commands that the status then offers.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::pod_start_errors::{mended, told};
use crate::cluster::{By, CLUSTER_LABEL, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{patch, ready, reason};
use crate::wait::secs;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "corrected-class",
        "a new cluster names a StorageClass that does not exist: after the correction, the offered commands start it",
        class
    ),
    scenario!(
        Hard,
        "corrected-volume-size",
        "a ResourceQuota refuses a new cluster's PVC: after a smaller size, the offered command starts the cluster",
        volume_size
    ),
    scenario!(
        Hard,
        "corrected-account",
        "the agents' ServiceAccount is recreated, then 3→1: that is reported, and the offered restart goes first",
        account
    )
    .within(720),
    scenario!(
        Hard,
        "corrected-version",
        "a new cluster names a version without an image: it starts with an earlier minor version",
        version
    ),
    scenario!(
        Hard,
        "corrected-scheduler",
        "an unknown scheduler costs two members their quorum, then 2→1: the revert reaches the seat that is to leave",
        scheduler
    ),
    scenario!(
        Hard,
        "corrected-affinity",
        "a member's anti-affinity keeps new pods out even after its removal from the spec: the offered scale-down helps",
        affinity
    ),
];

/// Applies a cluster whose spec has this field.
async fn apply<'a>(cx: &'a Ctx, size: u32, field: &str, value: Value) -> Result<Cluster<'a>> {
    let cluster = cx.cluster("demo");
    cx.step(format!("kubectl apply with {field}: {value}"));
    let mut manifest = cluster.manifest(size);
    manifest["spec"][field] = value;
    cx.kubectl.apply(&manifest).await?;
    Ok(cluster)
}

/// Corrects `spec.storage`, and runs the commands that the status offers for all seats.
async fn correct_storage(cluster: &Cluster<'_>, size: u32, storage: Value) -> Result<()> {
    patch(cluster, &json!({ "storage": storage })).await?;
    cluster.says("VolumesOutdated", "replace", secs(30)).await?;
    let plugin = Plugin::new(cluster.cx)?;
    for seat in 0..size {
        let command = format!("replace demo {seat}");
        let message = cluster.says("Degraded", &command, secs(60)).await?;
        plugin.follow(&message, &command).await?;
    }
    mended(cluster, size).await
}

async fn class(cx: &Ctx) -> Result<()> {
    let cluster = apply(cx, 3, "storage", json!({ "size": "1Gi", "storageClassName": "absent" })).await?;
    told(&cluster, "ProvisioningFailed", "absent", secs(60)).await?;
    correct_storage(&cluster, 3, json!({ "storageClassName": "local" })).await
}

async fn volume_size(cx: &Ctx) -> Result<()> {
    cx.kubectl
        .run_line("create quota storage --hard=requests.storage=5Gi")
        .await?;
    cx.kubectl
        .run_line("wait quota/storage --for=jsonpath={.status.used}")
        .await?;
    let cluster = apply(cx, 1, "storage", json!({ "size": "1Ti" })).await?;
    told(&cluster, "FailedCreate", "exceeded quota", secs(60)).await?;
    correct_storage(&cluster, 1, json!({ "size": "1Gi" })).await?;
    let again = Plugin::new(cx)?.run("replace demo 0 --yes").await?;
    let said = String::from_utf8_lossy(&again.stderr);
    ensure!(said.contains("last copy"), "the same command must now refuse: {said}");
    Ok(())
}

async fn account(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    let writer = Writer::start(&cluster).await?;
    cx.step("kubectl delete serviceaccount demo-agent");
    cx.kubectl
        .run_line("delete serviceaccount demo-agent --wait=false")
        .await?;
    // The API server remembers a valid token for 10 s.
    tokio::time::sleep(secs(15)).await;
    cluster.ask_size(1, By::Patch).await?;
    cluster.says("Reconciling", "must leave", secs(30)).await?;
    let message = reason(&cluster, "Degraded", "ApiServerRefused", 30).await?;
    Plugin::new(cx)?.follow(&message, "restart").await?;
    // A rejected agent cannot learn whether its seat is wanted, so each pod takes its whole grace period.
    cluster.converged(1, secs(540)).await?;
    mended(&cluster, 1).await?;
    writer.finish(&cluster).await.map(drop)
}

async fn version(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["version"] = json!("3.7.99");
    // Nothing listens there, so the pull fails at once.
    manifest["spec"]["repository"] = json!("127.0.0.1:1/etcd");
    cx.kubectl.apply(&manifest).await?;
    told(&cluster, "ImagePullBackOff", "container etcd", secs(60)).await?;
    patch(&cluster, &json!({ "version": cx.version, "repository": null })).await?;
    mended(&cluster, 1).await
}

async fn scheduler(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(2).await?;
    cluster.put_data("before").await?;
    patch(
        &cluster,
        &json!({ "podTemplate": { "spec": { "schedulerName": "absent" } } }),
    )
    .await?;
    cluster.says("Degraded", "demo-1: no scheduler", secs(150)).await?;
    cluster.ask_size(1, By::Patch).await?;
    cluster.says("Reconciling", "scale", secs(30)).await?;
    patch(&cluster, &json!({ "podTemplate": null })).await?;
    mended(&cluster, 1).await?;
    cluster.check_data("before").await
}

async fn affinity(cx: &Ctx) -> Result<()> {
    let term =
        json!({ "topologyKey": "kubernetes.io/os", "labelSelector": { "matchLabels": { CLUSTER_LABEL: "demo" } } });
    let apart = json!({ "podAntiAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": [term] } });
    let cluster = apply(cx, 1, "podTemplate", json!({ "spec": { "affinity": apart } })).await?;
    ready(&cluster, 1).await?;
    cluster.put_data("before").await?;
    cluster.ask_size(3, By::Patch).await?;
    told(&cluster, "Unschedulable", "anti-affinity", secs(60)).await?;
    patch(&cluster, &json!({ "podTemplate": null })).await?;
    cluster
        .says("Degraded", "existing pods anti-affinity", secs(60))
        .await?;
    let message = cluster.says("Degraded", "--replicas=1", secs(60)).await?;
    Plugin::new(cx)?.follow(&message, "scale").await?;
    reason(&cluster, "Ready", "MembersReady", 120).await?;
    cluster.scale(3, By::Patch).await?;
    cluster.check_data("before").await
}
