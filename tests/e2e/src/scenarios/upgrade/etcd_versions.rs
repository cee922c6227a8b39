//! Upgrades and downgrades of etcd, and the record of the version that wrote the data, which outlives the EtcdCluster.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::steps::{apply_version, patch};
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "version-remembered",
        "EtcdCluster and StatefulSet are deleted and made again: the version rules hold, and no version means that of the data",
        remembered
    ),
    scenario!(
        Hard,
        "upgrades",
        "a quiet cluster goes back and forth within 3.5, to 3.6, and right after that to 3.7, which waits until it can read every log",
        upgrades
    ).needs(&[Tool::PinnedEtcd])
    .within(900),
    scenario!(
        Hard,
        "downgrades",
        "a cluster is downgraded from 3.7 to 3.6 and 3.5 under writes and grows meanwhile; a stuck upgrade is reverted",
        downgrades
    )
    .within(900),
];

async fn upgrades(cx: &Ctx) -> Result<()> {
    let version = |name: &str| cx.world.versions.number(name);
    let cluster = cx.cluster("demo");
    apply_version(&cluster, 3, Some(&version("newest-3.5")?)).await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    for release in [version("pinned")?, version("newest-3.5")?] {
        ask_version(&cluster, &release).await?;
        runs(&cluster, &release).await?;
    }
    cluster.ready_once_true(3).await?;
    ask_version(&cluster, &version("newest-3.6")?).await?;
    until("the first pod of 3.6", secs(60), async || {
        let versions = versions(&cluster).await?;
        ensure!(versions.contains(&version("newest-3.6")?), "they run {versions:?}");
        Ok(())
    })
    .await?;
    let newest = version("newest-3.7")?;
    ask_version(&cluster, &newest).await?;
    for cause in ["starts when all members run", "have cleared the etcd 3.5 log entries"] {
        cluster.says("Ready", cause, secs(120)).await?;
    }
    runs(&cluster, &newest).await?;
    let after = cluster.converged(3, secs(120)).await?;
    ensure!(after == before, "the membership changed: {before:?} became {after:?}");
    cluster.check_data("before").await
}

async fn downgrades(cx: &Ctx) -> Result<()> {
    let version = |name: &str| cx.world.versions.number(name);
    let (oldest, middle, newest) = (version("newest-3.5")?, version("newest-3.6")?, version("newest-3.7")?);
    let cluster = cx.cluster("demo");
    apply_version(&cluster, 3, Some(&newest)).await?;
    let before = cluster.converged(3, secs(180)).await?;
    let writer = Writer::start(&cluster).await?;
    ask_version(&cluster, &middle).await?;
    runs(&cluster, &middle).await?;
    // A seat that joins during the downgrade waits at most for the first member of the earlier version.
    ask_version(&cluster, &oldest).await?;
    cluster.ask_size(5, By::Patch).await?;
    runs(&cluster, &oldest).await?;
    let after = cluster.converged(5, secs(240)).await?;
    ensure!(after.cluster_id == before.cluster_id, "it is another cluster");

    // An image that is not there: no pod of 3.6 ever starts.
    patch(
        &cluster,
        &json!({ "version": middle, "repository": "muster.invalid/etcd" }),
    )
    .await?;
    cluster.says("Ready", "muster.invalid", secs(120)).await?;
    let ready = async || {
        let pods = cluster.pods().await?.into_values();
        anyhow::Ok(pods.filter(|pod| pod.ready).map(|pod| pod.uid).collect::<Vec<_>>())
    };
    let others = ready().await?;
    ensure!(others.len() == 4, "{} pods are ready", others.len());
    holds("no other pod is replaced", secs(20), async || {
        ensure!(ready().await? == others, "other pods are ready now");
        Ok(())
    })
    .await?;
    patch(&cluster, &json!({ "version": oldest, "repository": null })).await?;
    cluster.converged(5, secs(180)).await?;
    runs(&cluster, &oldest).await?;
    writer.finish(&cluster).await?;
    Ok(())
}

pub(super) async fn ask_version(cluster: &Cluster<'_>, version: &str) -> Result<()> {
    patch(cluster, &json!({ "version": version })).await
}

/// Waits until every member runs a version.
pub(super) async fn runs(cluster: &Cluster<'_>, version: &str) -> Result<()> {
    until(&format!("all members to run {version}"), secs(400), async || {
        let versions = versions(cluster).await?;
        ensure!(
            !versions.is_empty() && versions.iter().all(|runs| runs == version),
            "they run {versions:?}"
        );
        Ok(())
    })
    .await
}

/// The version that each seat's member runs.
pub(super) async fn versions(cluster: &Cluster<'_>) -> Result<Vec<String>> {
    let object = cluster.object().await?.context("no EtcdCluster")?;
    let seats = object["status"]["seats"].as_array().into_iter().flatten();
    let versions = seats.map(|seat| seat["version"].as_str().unwrap_or_default().to_owned());
    Ok(versions.collect())
}

async fn remembered(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(1).await?;
    cluster.put_data("before").await?;
    let ran = cx.version.trim_start_matches('v').to_owned();
    until("the birth record to know the version", secs(20), async || {
        let birth = cluster.birth().await?;
        ensure!(birth.get("version") == Some(&ran), "it has {birth:?}");
        Ok(())
    })
    .await?;
    until("etcd's version in the status", secs(20), async || {
        let seat = cluster.seat_status(0).await?;
        ensure!(seat["version"] == ran.as_str(), "the seat says {seat}");
        Ok(())
    })
    .await?;
    delete(&cluster).await?;

    let newest = cx.world.versions.resolve("newest-3.6")?;
    let newest = newest.trim_start_matches('v');
    let jump = if ran == newest { "3.5.37" } else { newest };
    apply_version(&cluster, 1, Some(jump)).await?;
    let refusal = async || {
        let said = cluster.condition("Stalled").await?;
        let named = ["spec.version", jump, &ran].iter().all(|part| said.contains(part));
        ensure!(named, "Stalled says {said:?}");
        Ok(())
    };
    until("the version to be refused", secs(30), refusal).await?;
    holds("nothing is started", secs(10), async || {
        ensure!(cluster.stateful_set().await?.is_none(), "there is a StatefulSet");
        refusal().await
    })
    .await?;

    // No `spec.version`, first in a new EtcdCluster and then with a new StatefulSet.
    cx.kubectl
        .run_line(&format!("delete etcdcluster {}", cluster.name()))
        .await?;
    apply_version(&cluster, 1, None).await?;
    unchanged(&cluster, &before, &ran).await?;
    let uid = async || anyhow::Ok(cluster.stateful_set().await?.context("no StatefulSet")?.metadata.uid);
    let old = uid().await?;
    cx.step("kubectl delete statefulset");
    cx.kubectl
        .run_line(&format!("delete statefulset {} --wait=false", cluster.name()))
        .await?;
    until("the operator to make it again", secs(60), async || {
        ensure!(uid().await? != old, "it is still the old one");
        ensure!(cluster.pod(0).await?.ready, "its pod is not ready");
        Ok(())
    })
    .await?;
    unchanged(&cluster, &before, &ran).await
}

async fn unchanged(cluster: &Cluster<'_>, before: &crate::judge::Settled, version: &str) -> Result<()> {
    let after = cluster.converged(1, secs(120)).await?;
    ensure!(after == *before, "the membership changed: {before:?} became {after:?}");
    cluster.check_data("before").await?;
    until("the seat to say what etcd runs", secs(20), async || {
        let seat = cluster.seat_status(0).await?;
        ensure!(seat["version"] == version, "the seat says {seat}");
        Ok(())
    })
    .await
}

async fn delete(cluster: &Cluster<'_>) -> Result<()> {
    cluster.cx.step("kubectl delete etcdcluster");
    cluster
        .cx
        .kubectl
        .run_line(&format!("delete etcdcluster {}", cluster.name()))
        .await?;
    until("the cluster's pods to go", secs(150), async || {
        let pods = cluster.pods().await?;
        ensure!(pods.is_empty(), "still there: {:?}", pods.keys());
        ensure!(cluster.stateful_set().await?.is_none(), "there is a StatefulSet");
        Ok(())
    })
    .await
}
