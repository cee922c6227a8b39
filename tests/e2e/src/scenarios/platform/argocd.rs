//! An EtcdCluster in Git, under Argo CD with the manual's Application and health checks.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::application::Application;
use super::shell;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::{self, Settled};
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::steps;
use crate::wait::secs;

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
    commit_size(&application, &cluster, 3).await?;
    cluster.put_data("before").await?;
    steps::back_up(&cluster, "once").await?;
    cluster.put_data("after").await?;

    let mut manifest = cluster.manifest(3);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    write(&application, &manifest)?;
    application.commit().await?;
    ensure!(application.attempted().await?.is_some(), "bootstrap was accepted");

    application.turn_syncs_off().await?;
    application.terminate().await?;
    manifest["spec"]["bootstrap"] = json!({ "restore": steps::latest_of(&cluster) });
    write(&application, &manifest)?;
    application.commit().await?;
    let delete_data = shell::code(cx, "guides/restore.md", "kubectl delete pvc,configmap")?;
    let delete = format!("kubectl delete etcdcluster NAME && {delete_data}");
    application.shell.run(&delete.replace("NAME", "etcd")).await?;
    cx.watch.given_up(cluster.name());
    application.turn_syncs_on().await?;
    application.healthy(secs(240)).await?;
    cluster.check_data("before").await?;
    ensure!(cluster.check_data("after").await.is_err(), "the old data is served");
    Ok(())
}
