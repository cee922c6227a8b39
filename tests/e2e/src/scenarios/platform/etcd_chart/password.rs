//! The life of a root password without TLS: it is turned on, changed, and brought back by a restore.

use anyhow::{Result, ensure};
use serde_json::json;

use super::outages::{lose_everything, save, store};
use super::release::Release;
use crate::ctx::Ctx;
use crate::scenarios::shared::backups::secret;
use crate::wait::{secs, until};

pub(super) async fn run(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &[&store(cx).await?]).await?;
    release.install().await?;
    release.cluster.put_data("before").await?;
    let mut release = release.with_password("first-secret");
    release.upgrade("", 3).await?;
    needs_password(cx).await?;
    let off = release
        .helm(
            "upgrade",
            "etcd.auth.rbac.create=false,etcd.auth.rbac.rootPassword=",
            false,
        )
        .await;
    release.was_refused(off, "keep auth.rbac.create").await?;
    save(cx, "once").await?;

    let pods = release.cluster.uids().await?;
    let mut release = release.change_password("second-secret").await?;
    release.cluster.converged(3, secs(150)).await?;
    ensure!(release.cluster.uids().await? == pods, "pods were replaced");
    release
        .upgrade("etcd.upgradeCheck.timeoutSeconds=150,etcd.replicaCount=2", 2)
        .await?;
    let everything = format!(
        "logs --selector {} --all-containers --tail=-1",
        release.cluster.selector()
    );
    for line in [&everything, "get configmaps,pods,events,jobs --output=yaml"] {
        let text = cx.kubectl.run_line(line).await?;
        ensure!(
            !text.contains("first-secret") && !text.contains("second-secret"),
            "kubectl {line} shows a password"
        );
    }
    restore(release).await
}

/// An unreadable or empty store starts nothing. The snapshot then brings the first password back, which the agents do not know.
async fn restore(mut release: Release<'_>) -> Result<()> {
    let (cluster, cx) = (release.cluster, release.cluster.cx);
    lose_everything(cx).await?;
    release.values.push("etcd.startFromSnapshot.enabled=true".into());
    secret(cx, "store", &json!({ "AWS_SECRET_ACCESS_KEY": "mistyped" })).await?;
    release
        .helm("install", "etcd.startFromSnapshot.latestOf=no/such", false)
        .await?;
    logs(cx, "--selector etcd.etcd.io/backup-of", "SignatureDoesNotMatch").await?;
    store(cx).await?;
    logs(cx, "--selector etcd.etcd.io/backup-of", "no/such").await?;
    logs(cx, "shop-etcd-0 -c agent", "the release's restore Job").await?;
    ensure!(
        cluster.pods().await?.values().all(|pod| !pod.ready),
        "an empty cluster serves"
    );

    release.helm("upgrade", "", false).await?;
    logs(cx, "shop-etcd-0 -c agent", "set auth.rbac.previousRootPassword").await?;
    cluster
        .with_password("first-secret")
        .client()
        .await?
        .put("served", "", None)
        .await?;
    needs_password(cx).await?;
    release
        .upgrade("etcd.auth.rbac.previousRootPassword=first-secret", 2)
        .await?;
    cluster.check_data("before").await
}

async fn needs_password(cx: &Ctx) -> Result<()> {
    let read = cx.kubectl.run_line("exec shop-etcd-0 -c etcd -- etcdctl get key").await;
    ensure!(format!("{read:?}").contains("user name is empty"), "{read:?}");
    Ok(())
}

async fn logs(cx: &Ctx, source: &str, words: &str) -> Result<()> {
    until(&format!("{words:?} in the log"), secs(240), async || {
        let log = cx.kubectl.run_line(&format!("logs {source}")).await?;
        ensure!(log.contains(words), "{log}");
        Ok(())
    })
    .await
}
