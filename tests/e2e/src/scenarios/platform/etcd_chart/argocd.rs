//! The guide's steps for the chart under Argo CD, apart from the cures.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::circumstances::ship_priority_class;
use super::outages::{save, store};
use super::release::Release;
use super::under_argocd::{ArgoCd, CHART};
use crate::agent;
use crate::ctx::Ctx;
use crate::scenarios::platform::shell::{self, CHART_GUIDE};
use crate::scenarios::shared::steps;
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) async fn handover(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    let application = &argocd.application;
    let release = Release::under_argocd(cx, &argocd).await?;
    let cluster = release.cluster;
    let first = release.install().await?;
    let writer = Writer::start(&cluster).await?;

    let stop_healing = shell::code(cx, CHART_GUIDE, "--self-heal=false")?;
    application.argocd(&stop_healing).await?;
    release.helm("upgrade", "etcd.handOver=true", false).await?;
    steps::ready(&cluster, 3).await?;
    let save = shell::code(cx, CHART_GUIDE, "> etcd.json")?.replace("etcdcluster etcd", "etcdcluster shop-etcd");
    let saved: Value = serde_json::from_str(&application.shell.run(&format!("{save}\ncat etcd.json")).await?)?;
    application.write(&format!("{CHART}/templates/etcd.yaml"), &saved)?;
    release.helm("upgrade", "etcd.enabled=false", false).await?;
    application.healthy(secs(120)).await?;
    application.turn_syncs_on().await?;

    let last = cluster.converged(3, secs(60)).await?;
    ensure!(last == first, "{first:?} became {last:?}");
    steps::keeps_its_pods(&cluster).await?;
    application.healthy(secs(10)).await?;
    writer.finish(&cluster).await.map(drop)
}

/// The refused version is in the Application's own values, which `retry.refresh` does not follow.
pub(super) async fn reverted(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    let application = &argocd.application;
    let release = Release::under_argocd(cx, &argocd).await?;
    release.install().await?;
    let cluster = release.cluster;
    let pods = cluster.uids().await?;
    let cut = release.cut_off_seat_0().await?;

    let mut changed = application.manifest.clone();
    let newer = json!({ "etcd": { "image": { "tag": cx.world.versions.resolve("newest-3.7")? } } });
    changed["spec"]["source"]["helm"]["valuesObject"] = newer;
    application.apply(&changed).await?;
    application.retries().await?;
    let log = cx.kubectl.run_line("logs job/shop-etcd-check").await?;
    ensure!(log.contains("a member is down"), "{log}");
    application.terminate().await?;
    application.apply(&application.manifest).await?;

    cx.fault(&format!("heal {cut}")).await?;
    // The first retries would come within this time.
    holds("the same pods", secs(90), async || {
        ensure!(cluster.uids().await? == pods, "pods were replaced");
        Ok(())
    })
    .await?;
    application.healthy(secs(30)).await
}

pub(super) async fn shipped_priority_class(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    let release = Release::under_argocd(cx, &argocd).await?;
    ship_priority_class(release).await
}

pub(super) async fn lost_namespace(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    let mut release = Release::under_argocd(cx, &argocd).await?;
    let cluster = release.cluster;
    release.values.push(store(cx).await?);
    release.install().await?;
    argocd.application.healthy(secs(60)).await?;
    cluster.put_data("before").await?;
    save(cx, "once").await?;

    argocd.application.lose_namespace(&cluster).await?;
    until("seat 0 to wait beside the backups", secs(180), async || {
        let report = agent::status(&cluster.pod(0).await?.ip.context("no address")?).await?;
        ensure!(report["reason"] == "ClusterLost", "{}", report["why"]);
        Ok(())
    })
    .await?;
    release.upgrade("etcd.startFromSnapshot.enabled=true", 3).await?;
    argocd.application.healthy(secs(120)).await?;
    cluster.check_data("before").await
}
