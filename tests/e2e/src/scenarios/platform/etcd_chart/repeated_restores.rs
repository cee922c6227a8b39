//! A release is installed again with the same source in `startFromSnapshot`, as in a staging refresh.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::password::logs;
use super::release::Release;
use super::snapshots_on_pvc::discard;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::{Helm, OPEN};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::backups::{named_volume, run_schedule, volume};
use crate::scenarios::shared::contents::Contents;
use crate::wait::{secs, until};

const RESTORE_JOBS: &str = "--selector etcd.etcd.io/backup-of=shop-etcd --ignore-errors";

/// Installs the cluster `origin` with the data `monday`, and returns the key of its snapshot on the PVC `backups`.
async fn install_origin(cx: &Ctx) -> Result<(Cluster<'_>, String)> {
    cx.kubectl.apply(&volume("1Gi")).await?;
    let values = [
        OPEN,
        "--set=fullnameOverride=origin,replicaCount=1,disasterRecovery.enabled=true",
        "--set=disasterRecovery.pvc.existingClaim=backups,disasterRecovery.cronjob.schedule=0 0 29 2 *",
    ];
    Helm::new(cx, "origin", "deploy/etcd-chart")
        .await?
        .apply("install", &values)
        .await?;
    let origin = cx.cluster("origin").without_tls();
    origin.put_data("monday").await?;
    Ok((origin, run_schedule(cx, "origin-snapshotter", "monday").await?))
}

/// A release of one member that saves to the PVC `store`, and starts from `source`.
async fn copy<'a>(cx: &'a Ctx, store: &str, source: &str) -> Result<Release<'a>> {
    let saving = format!("etcd.disasterRecovery.enabled=true,etcd.disasterRecovery.pvc.existingClaim={store}");
    let others =
        "etcd.replicaCount=1,etcd.startFromSnapshot.enabled=true,etcd.disasterRecovery.cronjob.schedule=0 0 29 2 *";
    Release::new(cx, &[&saving, others, source]).await
}

async fn restores(release: &Release<'_>, data: &str) -> Result<()> {
    release.helm("install", "", false).await?;
    release.cluster.converged(1, secs(75)).await?;
    release.cluster.check_data(data).await
}

pub(super) async fn of_another_cluster(cx: &Ctx) -> Result<()> {
    let (origin, _) = install_origin(cx).await?;
    let source = format!("etcd.startFromSnapshot.latestOf={}/origin", cx.namespace);
    let mut release = copy(cx, "backups", &source).await?;
    restores(&release, "monday").await?;
    run_schedule(cx, "shop-etcd-snapshotter", "first").await?;
    origin.put_data("tuesday").await?;
    run_schedule(cx, "origin-snapshotter", "tuesday").await?;
    discard(&release).await?;
    restores(&release, "tuesday").await?;

    cx.step("the origin is idle, as after a migration, and only saves again");
    run_schedule(cx, "shop-etcd-snapshotter", "second").await?;
    run_schedule(cx, "origin-snapshotter", "wednesday").await?;
    discard(&release).await?;
    release.helm("install", "", false).await?;
    logs(cx, RESTORE_JOBS, "has the later time, but may not have changed").await?;
    release.upgrade(&format!("{source} instead of any"), 1).await?;
    release.cluster.check_data("tuesday").await
}

pub(super) async fn with_two_stores(cx: &Ctx) -> Result<()> {
    let (_, key) = install_origin(cx).await?;
    let taken = cx
        .kubectl
        .run_line("get pods --selector job-name=monday -o jsonpath={.items[0].spec.nodeName}")
        .await?;
    let nodes = cx
        .kubectl
        .run_line("get nodes -o jsonpath={.items[*].metadata.name}")
        .await?;
    let other = nodes
        .split_whitespace()
        .find(|node| *node != taken)
        .context("only one node")?;
    let mut own = named_volume("own", "1Gi");
    own["metadata"]["annotations"] = json!({ "volume.kubernetes.io/selected-node": other });
    cx.kubectl.apply(&own).await?;
    let source = format!("etcd.startFromSnapshot.existingClaim=backups,etcd.startFromSnapshot.snapshotFilename={key}");
    let mut release = copy(cx, "own", &source).await?;
    restores(&release, "monday").await?;
    cx.kubectl
        .run_line("wait jobs --all --for=condition=Complete --timeout=60s")
        .await?;
    let later = run_schedule(cx, "shop-etcd-snapshotter", "later").await?;

    discard(&release).await?;
    release.helm("install", "", false).await?;
    logs(cx, RESTORE_JOBS, &format!("{key} instead of {later}")).await?;
    ensure!(!release.cluster.pod(0).await?.ready, "the old data is served");

    discard(&release).await?;
    cx.kubectl.run_line("delete pvc own").await?;
    release.helm("install", "", false).await?;
    until("the Job to say why it waits", secs(240), async || {
        let log = cx.kubectl.run_line(&format!("logs {RESTORE_JOBS}")).await?;
        ensure!(log.contains("cannot be checked for later data"), "{log}");
        Ok(())
    })
    .await?;
    ensure!(!release.cluster.pod(0).await?.ready, "the old data is served");
    release.upgrade(&format!("{source} instead of any"), 1).await?;
    release.cluster.check_data("monday").await
}

/// The source is an EtcdCluster whose last writes are only in segments.
pub(super) async fn of_a_continuous_backup(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    let archive = Archive::apply(&demo, secs(1)).await?;
    archive.reports(&json!("True")).await?;
    demo.put_data("archived").await?;
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    let source = format!("etcd.startFromSnapshot.latestOf={}/demo", cx.namespace);
    let identity = format!("etcd.disasterRecovery.existingSecret={}", archive.name());
    let others = "etcd.replicaCount=1,etcd.startFromSnapshot.enabled=true,etcd.startFromSnapshot.existingClaim=archive";
    restores(&Release::new(cx, &[&source, &identity, others]).await?, "archived").await
}
