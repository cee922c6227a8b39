//! A bad day without the operator: a crash loop, a failing disk, a lost quorum, and a deleted namespace.

use std::time::Instant;

use anyhow::{Result, ensure};
use etcd_client::PutOptions;

use super::release::Release;
use crate::ctx::Ctx;
use crate::namespace;
use crate::scenarios::shared::backups::{new_bucket, store_secret};
use crate::scenarios::shared::overwrites::overwrite;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::sick_member::both_policies;
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) async fn plain(cx: &Ctx) -> Result<()> {
    run(Release::new(cx, &[]).await?).await
}

pub(super) async fn with_password(cx: &Ctx) -> Result<()> {
    run(Release::new(cx, &[]).await?.with_password("first-secret")).await
}

pub(super) async fn sick_member(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &[]).await?;
    release.helm("install", "etcd.sickMemberPolicy=Report", true).await?;
    both_policies(&release.cluster, release.helm("upgrade", "", true)).await
}

async fn run(mut release: Release<'_>) -> Result<()> {
    release.install().await?;
    let (cluster, plugin) = (release.cluster, Plugin::new(release.cluster.cx)?);
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    commands(&release, &plugin).await?;
    writer.finish(&cluster).await?;
    lost_quorum(&release, &plugin).await?;
    deleted_namespace(&mut release).await?;
    crash_loop(&mut release).await
}

async fn commands(release: &Release<'_>, plugin: &Plugin<'_>) -> Result<()> {
    for (line, words) in [
        ("status", "shop-etcd"),
        ("status shop-etcd", "Ready, 3 of 3 ready"),
        ("snapshot shop-etcd saved.db", "hash verified"),
        ("usage shop-etcd", "data/"),
        ("doctor shop-etcd", "no problems found"),
    ] {
        let output = plugin.tell(line).await?;
        ensure!(output.contains(words), "{output}");
    }
    for (line, words) in [
        ("recover shop-etcd --yes", "has a quorum"),
        ("backup shop-etcd", "needs the operator"),
    ] {
        refuses(plugin, line, words).await?;
    }
    plugin.tell("defrag shop-etcd").await?;
    let before = release.cluster.converged(3, secs(30)).await?;
    plugin.tell("replace shop-etcd 0 --yes").await?;
    let after = release.cluster.converged(3, secs(180)).await?;
    ensure!(
        after.cluster_id == before.cluster_id && after.members != before.members,
        "{before:?} became {after:?}"
    );
    Ok(())
}

async fn refuses(plugin: &Plugin<'_>, line: &str, words: &str) -> Result<()> {
    let output = plugin.run(line).await?;
    let message = String::from_utf8_lossy(&output.stderr);
    ensure!(!output.status.success() && message.contains(words), "{message}");
    Ok(())
}

async fn lost_quorum(release: &Release<'_>, plugin: &Plugin<'_>) -> Result<()> {
    let cluster = &release.cluster;
    delete_volumes(cluster, &[0, 1]).await?;
    until("the status to show the outage", secs(120), async || {
        let status = plugin.tell("status shop-etcd").await?;
        ensure!(
            status.contains(": QuorumLost") && !status.contains("agent is not running") && !status.contains("Missing"),
            "{status}"
        );
        Ok(())
    })
    .await?;
    refuses(plugin, "replace shop-etcd 2 --yes", "cannot replace").await?;
    cluster.cx.watch.recovered(cluster.name());
    plugin.tell("recover shop-etcd --yes").await?;
    cluster.converged(3, secs(180)).await?;
    cluster.check_data("before").await
}

/// Makes the Secret of the store, and returns the values for it.
pub(super) async fn store(cx: &Ctx) -> Result<String> {
    store_secret(cx).await?;
    let url = format!("url={}", new_bucket());
    let values = [
        "enabled=true",
        &url,
        "existingSecret=store",
        "cronjob.schedule=0 0 29 2 *",
        "cronjob.snapshotHistoryLimit=1",
    ];
    Ok(values.map(|value| format!("etcd.disasterRecovery.{value}")).join(","))
}

/// Runs the CronJob once, and returns its log.
pub(super) async fn save(cx: &Ctx, job: &str) -> Result<String> {
    cx.kubectl
        .run_line(&format!("create job {job} --from=cronjob/shop-etcd-snapshotter"))
        .await?;
    cx.kubectl
        .run_line(&format!("wait job/{job} --for=condition=Complete --timeout=60s"))
        .await?;
    cx.kubectl.run_line(&format!("logs job/{job}")).await
}

/// Deletes the namespace with its volumes, and creates it again with the store's Secret.
pub(super) async fn lose_everything(cx: &Ctx) -> Result<()> {
    cx.step("the namespace is deleted");
    cx.kubectl.run_line("delete jobs --all").await?;
    namespace::remove(cx).await?;
    cx.watch.given_up("shop-etcd");
    namespace::create(cx).await?;
    store(cx).await.map(drop)
}

async fn deleted_namespace(release: &mut Release<'_>) -> Result<()> {
    let (cluster, cx) = (release.cluster, release.cluster.cx);
    release.upgrade(&store(cx).await?, 3).await?;
    save(cx, "first").await?;
    let mut client = cluster.client().await?;
    let lease = client.lease_grant(3_600, None).await?.id();
    client
        .put("leased", "", Some(PutOptions::new().with_lease(lease)))
        .await?;
    let log = save(cx, "second").await?;
    ensure!(log.contains("delet"), "retention kept the first snapshot: {log}");

    lose_everything(cx).await?;
    let start = Instant::now();
    release.values.push("etcd.startFromSnapshot.enabled=true".into());
    release.install().await?;
    cx.note(format!("restored {:.0?} after helm install", start.elapsed()));
    cluster.check_data("before").await?;
    let left = cluster.client().await?.lease_time_to_live(lease, None).await?.ttl();
    ensure!(left > 0, "the lease is gone");

    // Another Job finds the cluster running, and must neither restore nor wait.
    cluster.put_data("later").await?;
    release
        .upgrade("etcd.disasterRecovery.cronjob.podLabels.run=again", 3)
        .await?;
    cx.kubectl
        .run_line("wait jobs --all --for=condition=Complete --timeout=60s")
        .await?;
    cluster.check_data("later").await
}

async fn crash_loop(release: &mut Release<'_>) -> Result<()> {
    let (cluster, cx) = (release.cluster, release.cluster.cx);
    let before = cluster.converged(3, secs(30)).await?;
    // etcd reads these 45 MB of WAL into memory when it starts.
    overwrite(&cluster, 3_000_000, secs(15)).await?;
    cluster.put_data("last").await?;
    let small = "etcd.resources.requests.memory=48Mi,etcd.resources.limits.memory=48Mi";
    // A rollout would stop at the first pod.
    cx.kubectl
        .run_line("delete statefulset shop-etcd --cascade=foreground")
        .await?;
    release.helm("upgrade", small, false).await?;
    until("all members to crash", secs(180), async || {
        let pods = cluster.pods().await?;
        let crashing = pods
            .values()
            .filter(|pod| !pod.ready && pod.restarts_of("etcd") > 1)
            .count();
        ensure!(crashing == 3, "{crashing} do");
        Ok(())
    })
    .await?;
    let start = Instant::now();
    let after = release.upgrade("etcd.resources.limits.memory=1Gi", 3).await?;
    cx.note(format!(
        "the crash loop ended {:.0?} after helm upgrade",
        start.elapsed()
    ));
    ensure!(after == before, "{before:?} became {after:?}");
    cluster.check_data("last").await
}
