//! A running cluster without an EtcdCluster gets one, and keeps its members.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::manifests;
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "manifest-taken-over",
        "a cluster of deploy/no-operator.yaml gets an EtcdCluster: nothing restarts, and it is scaled by it",
        manifest
    ),
    scenario!(
        Hard,
        "manifest-with-tls",
        "deploy/no-operator-tls.yaml with certificates of the operator's program: 1→3, and then it gets an EtcdCluster",
        manifest_with_tls
    ),
    scenario!(
        Hard,
        "orphans-taken-over",
        "the EtcdCluster is deleted with --cascade=orphan and made again with a smaller size: the members leave first",
        orphans
    ),
];

async fn manifest(cx: &Ctx) -> Result<()> {
    let cluster = manifests::apply(cx, "no-operator.yaml").await?.without_tls();
    cluster.converged(1, secs(90)).await?;
    let before = cluster.scale(3, By::StatefulSet).await?;
    cluster.put_data("before").await?;
    let pods = cluster.uids().await?;
    let writer = Writer::start(&cluster).await?;

    // The manifest's PVCs have a different size, which the adoption cannot change.
    cluster.apply(3).await?;
    let why = until("the EtcdCluster to name the storage that fits", secs(30), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let conditions = object["status"]["conditions"].to_string();
        let told = conditions.contains("spec.storage.size: 8Gi");
        told.then_some(conditions.clone()).context(conditions)
    })
    .await?;
    cx.step(why);
    cx.kubectl
        .run_line(&format!("delete etcdcluster {}", cluster.name()))
        .await?;

    // Without `spec.version`, the running version stays.
    cx.step("kubectl apply with what fits");
    let mut manifest = cluster.manifest(3);
    manifest["spec"] = json!({ "size": 3 });
    cx.kubectl.apply(&manifest).await?;
    taken_over(&cluster, &before, &pods).await?;
    cluster.scale(5, By::Patch).await?;
    let after = cluster.scale(3, By::Scale).await?;
    ensure!(after == before, "the membership changed: {before:?} became {after:?}");
    writer.finish(&cluster).await?;
    cluster.check_data("before").await
}

async fn manifest_with_tls(cx: &Ctx) -> Result<()> {
    cx.step("muster-operator certificates | kubectl apply -f -");
    let make = format!(
        "exec -n muster-system deployment/muster-operator -- /muster-operator certificates --namespace {}",
        cx.namespace
    );
    let secrets = cx.kubectl.run_line(&make).await?;
    let secrets = secrets.split("\n---\n").map(serde_saphyr::from_str::<Value>);
    for secret in secrets.collect::<Result<Vec<_>, _>>()? {
        cx.kubectl.apply(&secret).await?;
    }
    let cluster = manifests::apply(cx, "no-operator-tls.yaml").await?.with_tls();
    cluster.converged(1, secs(90)).await?;
    let writer = Writer::start(&cluster).await?;
    let before = cluster.scale(3, By::StatefulSet).await?;
    cx.step("kubectl apply of an EtcdCluster: its operator renews certificates, and pods are replaced to be told");
    let mut manifest = cluster.manifest(3);
    manifest["spec"] = json!({ "size": 3 });
    cx.kubectl.apply(&manifest).await?;
    ready(&cluster).await?;
    let same = cluster.converged(3, secs(60)).await?;
    ensure!(same == before, "the membership changed: {before:?} became {same:?}");
    let after = cluster.scale(1, By::Scale).await?;
    ensure!(after.cluster_id == before.cluster_id, "{before:?} became {after:?}");
    writer.finish(&cluster).await?;
    Ok(())
}

async fn orphans(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let pods = cluster.uids().await?;
    let writer = Writer::start(&cluster).await?;
    for size in [3, 1] {
        cx.step("kubectl delete etcdcluster --cascade=orphan");
        cx.kubectl
            .run_line(&format!("delete etcdcluster {} --cascade=orphan", cluster.name()))
            .await?;
        cluster.apply(size).await?;
        if size == 3 {
            taken_over(&cluster, &before, &pods).await?;
        }
    }
    let one = cluster.converged(1, secs(120)).await?;
    ensure!(
        before.members.get(&cluster.seat(0)) == one.members.get(&cluster.seat(0)),
        "seat 0 is another member: {before:?} became {one:?}"
    );
    cluster.reported(&one).await?;
    let events = cx
        .kubectl
        .run(&["get", "events", "--output=jsonpath={.items[*].reason}"])
        .await?;
    ensure!(
        events.contains("ShrinkStarted") && events.contains("ShrinkCompleted"),
        "the members did not leave before the pods: {events}"
    );
    writer.finish(&cluster).await?;
    cluster.check_data("before").await
}

async fn ready(cluster: &Cluster<'_>) -> Result<()> {
    until("the EtcdCluster to be ready", secs(180), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
        let ready = |one: &Value| one["type"] == "Ready" && one["status"] == "True";
        ensure!(conditions.iter().any(ready), "its conditions are {conditions:?}");
        Ok(())
    })
    .await
}

/// Waits until the EtcdCluster is ready, and checks that the cluster is what it was, in the same pods.
async fn taken_over(cluster: &Cluster<'_>, before: &Settled, pods: &BTreeMap<String, String>) -> Result<()> {
    ready(cluster).await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after == *before, "the membership changed: {before:?} became {after:?}");
    cluster.reported(&after).await?;
    let now = cluster.uids().await?;
    ensure!(now == *pods, "pods were replaced: {pods:?} became {now:?}");
    cluster.check_data("before").await
}
