//! An EtcdCluster in Git, under Argo CD with the manual's Application and health checks.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::application::Application;
use super::shell::{self, GITOPS};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::{self, Settled};
use crate::page;
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::backups::{completed, new_bucket, schedule_to, store_secret};
use crate::scenarios::shared::steps;
use crate::wait::{holds, secs};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "argocd",
        "Argo CD takes a cluster from Git to Healthy, and through a second commit",
        two_commits
    )
    .needs(&[Tool::Argocd])
    .per_commit(&[Variant::Default]),
    scenario!(
        Main,
        "argocd-wake",
        "commits hibernate and wake a cluster, and a later sync wave waits for it",
        wake
    )
    .needs(&[Tool::Argocd]),
    scenario!(
        Main,
        "argocd-restore",
        "the guide's steps restore a snapshot over a cluster in Git, even after a commit that came too early",
        restore
    )
    .needs(&[Tool::Argocd])
    .within(600),
    scenario!(
        Hard,
        "argocd-restore-early",
        "the same without a further commit, so that only the guide's last step starts a sync",
        restore_early_commit
    )
    .needs(&[Tool::Argocd])
    .within(600),
    scenario!(
        Hard,
        "argocd-empty-start",
        "Argo CD fills a lost namespace again: the cluster waits beside its backups, and a commit restores them",
        lost_namespace
    )
    .needs(&[Tool::Argocd, Tool::Versitygw])
    .within(600),
];

const FOLDER: &str = "prod/etcd";

fn write(application: &Application<'_>, manifest: &Value) -> Result<()> {
    let kind = manifest["kind"].as_str().unwrap_or_default();
    application.write(&format!("{FOLDER}/{kind}.yaml"), manifest).map(drop)
}

/// Commits a size. When Argo CD says `Healthy`, etcd must have exactly those members.
async fn commit_size(application: &Application<'_>, cluster: &Cluster<'_>, size: u32) -> Result<Settled> {
    write(application, &cluster.manifest(size))?;
    application.commit().await?;
    application.healthy(secs(180)).await?;
    let seats: Vec<_> = (0..size).map(|seat| cluster.seat(seat)).collect();
    judge::look_at(cluster, &seats).await
}

async fn two_commits(cx: &Ctx) -> Result<()> {
    let application = Application::new(cx, FOLDER).await?;
    let cluster = cx.cluster("etcd");
    let first = commit_size(&application, &cluster, 1).await?;
    let second = commit_size(&application, &cluster, 2).await?;
    ensure!(second.cluster_id == first.cluster_id, "{first:?} became {second:?}");
    Ok(())
}

async fn wake(cx: &Ctx) -> Result<()> {
    let application = Application::new(cx, FOLDER).await?;
    let cluster = cx.cluster("etcd");
    let client = |state: &str| {
        let metadata = json!({ "name": "client", "annotations": { "argocd.argoproj.io/sync-wave": "1" } });
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": { "etcd": state } })
    };
    write(&application, &client("new"))?;
    let first = commit_size(&application, &cluster, 3).await?;
    cluster.put_data("before").await?;

    write(&application, &client("hibernated"))?;
    write(&application, &cluster.manifest(0))?;
    application.commit().await?;
    application.healthy(secs(120)).await?;
    ensure!(cluster.pods().await?.is_empty(), "a hibernated cluster has pods");

    write(&application, &client("awake"))?;
    let last = commit_size(&application, &cluster, 3).await?;
    ensure!(last == first, "{first:?} became {last:?}");
    cluster.check_data("before").await
}

async fn restore(cx: &Ctx) -> Result<()> {
    let application = Application::new(cx, FOLDER).await?;
    let cluster = cx.cluster("etcd");
    commit_too_early(&application, &cluster, &json!({ "backupName": "once" })).await?;
    commit_restore(&application, &cluster, &steps::latest_of(&cluster)).await?;
    delete_with_data(&application, &cluster).await?;
    application.turn_syncs_on().await?;
    is_restored(&application, &cluster).await
}

async fn restore_early_commit(cx: &Ctx) -> Result<()> {
    let application = Application::new(cx, FOLDER).await?;
    let cluster = cx.cluster("etcd");
    commit_too_early(&application, &cluster, &steps::latest_of(&cluster)).await?;
    delete_with_data(&application, &cluster).await?;
    application.turn_syncs_on().await?;
    holds("the cluster to stay deleted", secs(20), async || {
        ensure!(cluster.object().await?.is_none(), "Argo CD has synced by itself");
        Ok(())
    })
    .await?;
    let page = shell::read_page(cx, GITOPS)?;
    let (_, section) = page.split_once("## Keep a restore in Git").context("no such section")?;
    let sync = page::code(section, "argocd app sync").context("the steps have no sync")?;
    application.argocd(sync).await?;
    is_restored(&application, &cluster).await
}

async fn lost_namespace(cx: &Ctx) -> Result<()> {
    let application = Application::new(cx, FOLDER).await?;
    let cluster = cx.cluster("etcd");
    let schedule = schedule_to(&cluster, &new_bucket());
    store_secret(cx).await?;
    write(&application, &schedule)?;
    commit_size(&application, &cluster, 3).await?;
    cluster.put_data("before").await?;
    cx.kubectl.run_line("create job once --from=cronjob/yearly").await?;
    completed(cx, "etcdbackup/once").await?;
    cluster.put_data("after").await?;

    application.lose_namespace(&cluster).await?;
    steps::reason(&cluster, "Ready", "ClusterLost", 180).await?;
    let store = &schedule["spec"]["template"]["store"];
    let restore = json!({ "store": store, "latestOf": format!("{}/etcd", cx.namespace) });
    commit_restore(&application, &cluster, &restore).await?;
    is_restored(&application, &cluster).await
}

/// Backs a new cluster up, and commits a restore while it still exists. Then takes the guide's first step.
async fn commit_too_early(application: &Application<'_>, cluster: &Cluster<'_>, restore: &Value) -> Result<()> {
    commit_size(application, cluster, 3).await?;
    cluster.put_data("before").await?;
    steps::back_up(cluster, "once").await?;
    cluster.put_data("after").await?;
    commit_restore(application, cluster, restore).await?;
    ensure!(application.attempted().await?.is_some(), "bootstrap was accepted");
    application.turn_syncs_off().await?;
    application.terminate().await
}

async fn commit_restore(application: &Application<'_>, cluster: &Cluster<'_>, restore: &Value) -> Result<()> {
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["bootstrap"] = json!({ "restore": restore });
    write(application, &manifest)?;
    application.commit().await
}

async fn delete_with_data(application: &Application<'_>, cluster: &Cluster<'_>) -> Result<()> {
    let delete_data = shell::code(cluster.cx, "guides/restore.md", "kubectl delete pvc,configmap")?;
    let delete = format!("kubectl delete etcdcluster NAME && {delete_data}");
    application.shell.run(&delete.replace("NAME", cluster.name())).await?;
    cluster.cx.watch.given_up(cluster.name());
    Ok(())
}

async fn is_restored(application: &Application<'_>, cluster: &Cluster<'_>) -> Result<()> {
    application.healthy(secs(240)).await?;
    cluster.check_data("before").await?;
    ensure!(cluster.check_data("after").await.is_err(), "the old data is served");
    Ok(())
}
