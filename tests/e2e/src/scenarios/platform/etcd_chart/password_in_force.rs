//! Helm never succeeds while etcd is open or locked although the values have a password.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::corrections::insist;
use super::password::{logs, needs_password, with_secret};
use super::release::{PARENT, Release};
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::scenarios::shared::backups::secret;
use crate::scenarios::shared::replace::replace_pod;
use crate::scenarios::shared::steps::has_event;
use crate::scenarios::shared::stranger::stays_locked_out;
use crate::wait::{secs, until};

/// The length of `openssl rand -base64 64`.
const TOO_LONG: usize = 88;

pub(super) async fn from_the_start(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &[&format!("etcd.image.tag={}", cx.version)])
        .await?
        .with_password("first-secret");
    stays_locked_out(&release.cluster, release.install()).await?;
    let written = release.cluster.client().await?.put("key", "", None).await?;
    let revision = written.header().context("no header")?.revision();
    ensure!(
        revision == 2,
        "an empty cluster would pass for a restored one with revision {revision}"
    );
    release.helm.run("test", &[]).await
}

pub(super) async fn unusable_at_first(cx: &Ctx) -> Result<()> {
    let release = with_secret(Release::new(cx, &["etcd.replicaCount=1"]).await?, "root", "usable").await?;
    secret(cx, "root", &json!({ "etcd-root-password": "x".repeat(TOO_LONG) })).await?;
    stays_locked_out(&release.cluster, async {
        release.helm("install", "", false).await?;
        logs(cx, "shop-etcd-0 -c agent", "1 to 72 bytes").await?;
        has_event(cx, "AuthenticationUnsettled").await?;
        ensure!(!release.cluster.pod(0).await?.ready, "the pod is ready");
        secret(cx, "root", &json!({ "etcd-root-password": "usable" })).await?;
        // A change to a pod makes the kubelet update its Secrets at once.
        cx.kubectl.run_line("annotate pod shop-etcd-0 e2e/sync=now").await?;
        release.cluster.converged(1, secs(120)).await?;
        release.helm.run("test", &[]).await
    })
    .await
}

pub(super) async fn unusable_later(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    release.install_one().await?;
    secret(cx, "root", &json!({ "etcd-root-password": "x".repeat(TOO_LONG) })).await?;
    let values = "etcd.auth.rbac.create=true,etcd.auth.rbac.existingSecret=root";
    let upgraded = release.helm("upgrade", values, false).await;
    release.was_refused(upgraded, "more than 72 bytes").await?;
    // The check cannot see a Secret that comes with the release, as if it were skipped.
    release
        .upgrade(&format!("{values},etcd.upgradeCheck.override=true"), 1)
        .await?;
    release.helm.run("test", &[]).await.err().context("helm test passes")?;
    logs(cx, "shop-etcd-test-auth", "serves clients that have no password").await?;
    has_event(cx, "AuthenticationUnsettled").await
}

pub(super) async fn own_secret(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?.with_password("first-secret");
    release.install_one().await?;
    cx.step("the Secret loses its mark, as in stored format 5");
    cx.kubectl
        .run_line("annotate secret shop-etcd helm.sh/resource-policy-")
        .await?;
    release
        .upgrade(
            "etcd.auth.rbac.rootPassword=,etcd.auth.rbac.existingSecret=shop-etcd",
            1,
        )
        .await?;
    cx.kubectl
        .get("secret/shop-etcd")
        .await?
        .context("Helm has deleted the Secret")?;
    replace_pod(&release.cluster, 0).await
}

/// A lone member's password moves to the user's Secret, with Helm 3: under a mistyped name, empty, and then correctly.
pub(super) async fn moved_and_rolled_back(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?.with_password("first-secret");
    release.helm = Helm::of_version(cx, "3", "shop", PARENT).await?;
    let first = release.install_one().await?;
    let mistyped = [
        "--set=etcd.replicaCount=1,etcd.auth.rbac.create=true,etcd.auth.rbac.existingSecret=mistyped",
        "--render-subchart-notes",
        "--atomic",
        "--timeout=45s",
    ];
    cx.step("helm upgrade --atomic with a mistyped Secret");
    let error = release
        .helm
        .send("upgrade", &mistyped)
        .await
        .err()
        .context("it has succeeded")?;
    ensure!(format!("{error:#}").contains("has been rolled back"), "{error:#}");
    let notes = release.helm.output("get notes", &["--revision=2"]).await?;
    ensure!(notes.contains("Secret mistyped had no password"), "{notes}");
    ensure!(
        release.cluster.converged(1, secs(60)).await? == first,
        "it is another cluster"
    );

    let moved = "etcd.auth.rbac.rootPassword=,etcd.auth.rbac.existingSecret=root";
    secret(cx, "root", &json!({ "etcd-root-password": "" })).await?;
    let upgraded = release.helm("upgrade", moved, false).await;
    release
        .was_refused(upgraded, "has no text under the root password")
        .await?;
    secret(cx, "root", &json!({ "etcd-root-password": "first-secret" })).await?;
    release.helm("upgrade", moved, true).await?;
    release.helm.run("rollback", &["1", "--wait"]).await?;
    release.cluster.converged(1, secs(60)).await?;
    release.uninstall().await?;
    let kept = cx.kubectl.get("secret/shop-etcd").await?;
    kept.context("the uninstall has deleted the Secret").map(drop)
}

pub(super) async fn changed_by_parent(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &["etcd.auth.rbac.create=true"]).await?;
    for (verb, size, secret, password) in [
        ("install", 1, "root", "first"),
        ("upgrade", 1, "root", "second"),
        ("upgrade", 3, "root", "second"),
        ("upgrade", 3, "root", "third"),
        ("upgrade", 3, "renamed", "fourth"),
    ] {
        let values = format!(
            "password={password},etcd.podAnnotations.checksum={password},etcd.replicaCount={size},etcd.auth.rbac.existingSecret={secret}"
        );
        release.helm(verb, &values, true).await?;
        release.cluster = release.cluster.with_password(password);
        release.cluster.converged(size, secs(30)).await?;
    }
    needs_password(cx).await
}

pub(super) async fn leftover_partition(cx: &Ctx) -> Result<()> {
    resume_rollout(Release::new(cx, &[]).await?).await
}

pub(super) async fn resume_rollout(mut release: Release<'_>) -> Result<()> {
    let cx = release.cluster.cx;
    release.install_one().await?;
    let patch = json!({ "spec": { "updateStrategy": { "rollingUpdate": { "partition": 1 } } } });
    cx.kubectl
        .run_line(&format!("patch statefulset shop-etcd -p {patch}"))
        .await?;
    let release = release.with_password("first-secret");
    insist(&release, "", "would reach no running pod").await?;
    release.rolled_out().await?;
    until("authentication", secs(30), async || needs_password(cx).await).await
}
