//! Volumes that return under the same name, with their birth record, and lack the last writes.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::archive::Archive;
use crate::ctx::Ctx;
use crate::scenarios::shared::installation::Installation;
use crate::scenarios::shared::steps::revision;
use crate::wait::{holds, secs};
use crate::{namespace, page};

pub(super) async fn with_operator(cx: &Ctx) -> Result<()> {
    let setting = json!({ "spec": { "bootstrap": { "volumes": {} } } });
    restore_each_way(&Installation::by_operator(cx)?, ("EtcdCluster", "demo"), &setting).await
}

pub(super) async fn with_chart(cx: &Ctx) -> Result<()> {
    // This is what `adoptVolumes` renders.
    let setting = json!({ "data": { "adopts": "true" } });
    restore_each_way(
        &Installation::by_chart(cx).await?,
        ("ConfigMap", "etcd-birth"),
        &setting,
    )
    .await
}

/// `setting` is the patch for the object with this kind and name that makes a cluster adopt its volumes.
async fn restore_each_way(installation: &Installation<'_>, object: (&str, &str), setting: &Value) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    let (cx, (before, _)) = (cluster.cx, installation.create().await?);
    // An import reads only what etcd has committed to its database.
    tokio::time::sleep(secs(1)).await;
    let archive = Archive::of(cx).await?;
    cluster.put_data("after").await?;
    let seen = revision(cluster).await?;
    let restore = async |archive: &Archive| {
        namespace::remove(cx).await?;
        cx.watch.given_up(cluster.name());
        archive.restore(cx).await
    };
    let has_new_revisions = async || {
        let after = cluster.converged(3, secs(180)).await?;
        installation.is_healthy().await?;
        let now = revision(cluster).await?;
        ensure!(
            now > seen,
            "a client has seen revision {seen}, and the present one is {now}"
        );
        ensure!(after.cluster_id != before.cluster_id, "it is the same cluster");
        cluster.check_data("before").await
    };

    restore(&archive).await?;
    plugin.follow_first(&choices(installation).await?).await?;
    has_new_revisions().await?;

    let record = format!("{}-birth", cluster.name());
    restore(&archive.patched(("ConfigMap", &record), &manuals_patch(cx)?)).await?;
    has_new_revisions().await?;

    restore(&archive.patched(object, setting)).await?;
    has_new_revisions().await?;

    restore(&archive).await?;
    resume(installation).await?;
    ensure!(
        cluster.converged(3, secs(120)).await? == before,
        "it is another cluster"
    );
    cx.kubectl.run_line("delete pods --all").await?;
    ensure!(
        cluster.converged(3, secs(120)).await? == before,
        "it is another cluster"
    );
    cluster.check_data("before").await
}

/// Runs the command for volumes that are the originals.
pub(super) async fn resume(installation: &Installation<'_>) -> Result<()> {
    let said = choices(installation).await?;
    let line = said.lines().find(|line| line.contains(r#""uid""#));
    let plugin = &installation.plugin;
    plugin.follow(line.context("no second command")?, r#""uid""#).await
}

/// What `doctor` prints about the copies. No pod is ready meanwhile.
async fn choices(installation: &Installation<'_>) -> Result<String> {
    let cluster = &installation.cluster;
    let said = installation.doctor_says("restored copy", 120).await?;
    cluster.cx.note(&said);
    holds("no pod to be ready", secs(5), async || {
        let pods = cluster.list_pods().await?;
        ensure!(pods.iter().all(|pod| !pod.ready), "{pods:?}");
        Ok(())
    })
    .await?;
    Ok(said)
}

/// The patch in the manual's resource modifier.
fn manuals_patch(cx: &Ctx) -> Result<Value> {
    let guide = std::fs::read_to_string(cx.world.bed.root().join("docs/guides/restore-other-sources.md"))?;
    let modifier = page::code(&guide, "resourceModifierRules").context("the guide has no modifier")?;
    let modifier: Value = serde_saphyr::from_str(modifier)?;
    let patch = &modifier["resourceModifierRules"][0]["mergePatches"][0]["patchData"];
    Ok(serde_json::from_str(
        patch.as_str().context("the modifier has no patch")?,
    )?)
}
