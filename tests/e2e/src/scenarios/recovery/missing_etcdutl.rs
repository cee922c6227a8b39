//! Recovery with an etcd image like Kubernetes' own, which has no etcdutl, and a revision in its tag.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::quorum_loss::{go_on_from, outage};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::etcd_of;
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "no-etcdutl",
        "an image without etcdutl: a recovery is refused while etcd and its data stay, and works after spec.image is changed",
        with_volumes
    ),
    scenario!(
        Main,
        "no-etcdutl-ephemeral",
        "the same with ephemeral storage, where the surviving pod gets another image in place",
        ephemeral
    ),
];

async fn with_volumes(cx: &Ctx) -> Result<()> {
    let (plugin, cluster) = (Plugin::new(cx)?, cx.cluster("demo"));
    let before = create(&cluster, json!({ "size": "1Gi" })).await?;
    let diagnosis = String::from_utf8(plugin.run("doctor demo").await?.stdout)?;
    ensure!(diagnosis.contains("has no etcdutl"), "doctor says: {diagnosis}");

    delete_volumes(&cluster, &[1, 2]).await?;
    outage(&cluster, 0).await?;
    let refused = plugin.run("recover demo --from 0 --yes").await?;
    let said = String::from_utf8_lossy(&refused.stderr);
    ensure!(
        refused.status.code() == Some(1) && said.contains("spec.image"),
        "{said}"
    );
    is_refused_by_the_agent(&cluster).await?;

    cx.step("spec.image is removed");
    let patch = r#"patch etcdcluster demo --type merge -p {"spec":{"image":null}}"#;
    cx.kubectl.run_line(patch).await?;
    recover(&cluster, &before).await?;
    until("all pods to have the new image", secs(180), async || {
        let warning = cluster.condition("ImageIncomplete").await?;
        ensure!(warning.is_empty(), "{warning}");
        Ok(())
    })
    .await?;
    cluster.converged(3, secs(120)).await?;
    cluster.check_data("before").await
}

async fn ephemeral(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = create(&cluster, json!({ "ephemeral": {} })).await?;
    cx.step("two pods are deleted, and their data with them");
    let delete = "delete pod demo-1 demo-2 --grace-period=0 --force";
    cx.kubectl.run_line(delete).await?;
    outage(&cluster, 0).await?;

    cx.step("demo-0 gets another image in place");
    let change = format!(
        "set image pod/demo-0 etcd=gcr.io/etcd-development/etcd:v{}",
        version(cx)?
    );
    cx.kubectl.run_line(&change).await?;
    recover(&cluster, &before).await?;
    cluster.check_data("before").await
}

/// The etcd version of the test cluster's image without etcdutl.
fn version(cx: &Ctx) -> Result<String> {
    cx.world.versions.number("newest-3.6")
}

/// Creates a cluster of three with some data and without `spec.version`, and waits for the warning.
async fn create(cluster: &Cluster<'_>, storage: Value) -> Result<Settled> {
    let image = format!("registry.invalid/etcd:{}-0", version(cluster.cx)?);
    let mut manifest = cluster.manifest(3);
    let spec = manifest["spec"].as_object_mut().context("no spec")?;
    spec.remove("version");
    spec.extend([("image".into(), image.into()), ("storage".into(), storage)]);
    cluster.cx.kubectl.apply(&manifest).await?;
    let settled = cluster.converged(3, secs(120)).await?;
    cluster.put_data("before").await?;
    cluster.says("ImageIncomplete", "has no etcdutl", secs(30)).await?;
    Ok(settled)
}

/// Requests the recovery without the plugin, and checks that nothing comes of it.
async fn is_refused_by_the_agent(cluster: &Cluster<'_>) -> Result<()> {
    let etcd = etcd_of(cluster, 0)?.folder();
    go_on_from(cluster, 0).await?;
    let message = cluster.says("Stalled", "EtcdutlMissing", secs(60)).await?;
    ensure!(message.contains("spec.image"), "{message}");
    ensure!(etcd_of(cluster, 0)?.folder() == etcd, "etcd was restarted");
    let record = cluster.birth().await?;
    ensure!(
        !record.contains_key("predecessors"),
        "the record was claimed: {record:?}"
    );
    let address = cluster
        .pod(0)
        .await?
        .client_address()
        .context("seat 0 has no address")?;
    let kept = cluster
        .cx
        .world
        .etcd
        .range(&address, "data/before/", false)
        .await?
        .len();
    ensure!(kept == 20, "{kept} of 20 keys are readable");
    Ok(())
}

/// Waits until seat 0 has etcdutl, and recovers the cluster from its data.
async fn recover(cluster: &Cluster<'_>, before: &Settled) -> Result<()> {
    // Less than the 2 min for which the operator otherwise spares an unready pod.
    until("seat 0 to report an outage with the new image", secs(90), async || {
        let seat = cluster.seat_status(0).await?;
        ensure!(
            seat["missingPrograms"].is_null() && seat["outage"].is_string(),
            "{seat}"
        );
        Ok(())
    })
    .await?;
    go_on_from(cluster, 0).await?;
    let after = cluster.converged(3, secs(180)).await?;
    ensure!(after.cluster_id != before.cluster_id, "it is still the old cluster");
    Ok(())
}
