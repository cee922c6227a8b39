//! The life of a root password without TLS: it is turned on, changed, moved to another Secret, and lost.

use anyhow::{Context as _, Result, ensure};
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

/// An unreadable or empty store starts nothing. The snapshot has the first password, and root gets the second.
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

    release.upgrade("", 2).await?;
    needs_password(cx).await?;
    cluster.check_data("before").await
}

/// Creates a Secret as the guide does, and names it in the values.
pub(super) async fn with_secret<'a>(mut release: Release<'a>, name: &str, password: &'a str) -> Result<Release<'a>> {
    secret(release.cluster.cx, name, &json!({ "etcd-root-password": password })).await?;
    release.values.push(format!(
        "etcd.auth.rbac.create=true,etcd.auth.rbac.existingSecret={name}"
    ));
    release.cluster = release.cluster.with_password(password);
    Ok(release)
}

/// The password is lost with the namespace, and the same commands make another one.
pub(super) async fn lost(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &[&store(cx).await?]).await?;
    let release = with_secret(release, "root", "first-secret").await?;
    release.install().await?;
    release.cluster.put_data("before").await?;
    save(cx, "before").await?;
    lose_everything(cx).await?;

    let release = with_secret(release, "root", "second-secret").await?;
    let cluster = release.cluster;
    release
        .helm("install", "etcd.startFromSnapshot.enabled=true", false)
        .await?;
    until("the first member", secs(180), async || {
        ensure!(cluster.pod(0).await?.ready, "it is not ready");
        Ok(())
    })
    .await?;
    needs_password(cx).await?;
    let as_root = "exec shop-etcd-0 -c etcd -- /run/muster/muster-agent etcdctl get key";
    cx.kubectl.run_line(as_root).await?;
    cluster.converged(3, secs(180)).await?;
    cluster.check_data("before").await?;
    save(cx, "after").await.map(drop)
}

/// A new password comes in a new Secret, as immutable or generated Secrets require.
pub(super) async fn renamed(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &[&store(cx).await?]).await?;
    let release = with_secret(release, "root-1", "first-secret").await?;
    let (first, pods) = (release.install().await?, release.cluster.uids().await?);
    release.cluster.put_data("before").await?;

    let mut release = with_secret(release, "root-2", "second-secret").await?;
    for (more, words) in [
        ("", "etcd-root-password-previous"),
        (
            "etcd.auth.rbac.existingSecret=,etcd.auth.rbac.rootPassword=other",
            "previousRootPassword",
        ),
    ] {
        let upgraded = release.helm("upgrade", more, false).await;
        release.was_refused(upgraded, words).await?;
    }
    ensure!(release.cluster.uids().await? == pods, "pods were replaced");

    let both = json!({ "etcd-root-password": "second-secret", "etcd-root-password-previous": "first-secret" });
    secret(cx, "root-2", &both).await?;
    let last = release.upgrade("", 3).await?;
    ensure!(last == first, "{first:?} became {last:?}");
    release.cluster.check_data("before").await?;
    save(cx, "once").await?;
    let rolled_back = release.helm.run("rollback", &["1"]).await;
    release.was_refused(rolled_back, "etcd rejects the root password").await
}

/// Tries to move without the password in the other chart's Secret, and then follows the check's advice.
pub(super) async fn keep_other_secret(release: &mut Release<'_>) -> Result<()> {
    let cx = release.cluster.cx;
    let named = "etcd.auth.rbac.create=true,etcd.auth.rbac.existingSecret=shop-etcd";
    for values in ["etcd.adoptVolumes=true", named] {
        release.values.push(values.into());
        let upgraded = release.helm("upgrade", "", false).await;
        release
            .was_refused(upgraded, "auth.rbac.existingSecret=shop-etcd")
            .await?;
    }
    let log = cx.kubectl.run_line("logs job/shop-etcd-check").await?;
    let command = log.split('`').find_map(|it| it.strip_prefix("kubectl "));
    cx.kubectl.run_line(command.context("no command")?).await.map(drop)
}

pub(super) async fn needs_password(cx: &Ctx) -> Result<()> {
    let read = cx.kubectl.run_line("exec shop-etcd-0 -c etcd -- etcdctl get key").await;
    ensure!(format!("{read:?}").contains("user name is empty"), "{read:?}");
    Ok(())
}

pub(super) async fn logs(cx: &Ctx, source: &str, words: &str) -> Result<()> {
    until(&format!("{words:?} in the log"), secs(240), async || {
        let log = cx.kubectl.run_line(&format!("logs {source}")).await?;
        ensure!(log.contains(words), "{log}");
        Ok(())
    })
    .await
}
