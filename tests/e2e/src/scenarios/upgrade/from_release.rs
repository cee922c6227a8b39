//! The upgrade from a released commit: its CRD, RBAC and operator create the clusters, and the current manifests replace them.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::version_skew::{EARLIER, EARLIER_DEPLOY, setting};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::manifests::{objects, replace_tag};
use crate::scenarios::shared::steps::patch;
use crate::wait::{holds, secs, until};
use crate::world::{OPERATOR, SYSTEM};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Skew,
    "skew-upgrade",
    "clusters of an earlier release keep their manifests, pods and data when Muster is upgraded, and can be changed and deleted afterwards",
    upgrade
)
.alone()
.within(900)];

/// The EtcdCluster with the fields of the earlier CRD.
fn manifest(cluster: &Cluster<'_>, size: u32, crd: &str) -> Value {
    let mut manifest = cluster.with_tls().manifest(size);
    let (spec, placement) = (
        &mut manifest["spec"],
        json!({ "nodeSelector": { "kubernetes.io/os": "linux" } }),
    );
    if crd.contains("whenDeleted") {
        spec["podTemplate"] = json!({ "spec": placement });
        spec["storage"]["whenDeleted"] = json!("Delete");
    } else {
        spec["scheduling"] = placement;
        spec["storage"]["retention"] = json!("Delete");
    }
    manifest
}

async fn upgrade(cx: &Ctx) -> Result<()> {
    let crd = std::fs::read_to_string(format!("{}/crd.yaml", setting(EARLIER_DEPLOY)?))?;
    start_with_earlier(cx).await?;
    let clusters = [(cx.cluster("one"), 1), (cx.cluster("three"), 3)];
    for (cluster, size) in &clusters {
        cx.kubectl.apply(&manifest(cluster, *size, &crd)).await?;
    }
    for (cluster, size) in &clusters {
        settled(cluster, *size).await?;
        etcdctl(cluster, 0, "put kept yes").await?;
    }

    let columns = "get pods --output custom-columns=UID:.metadata.uid,ENDS:.metadata.deletionTimestamp";
    let before = cx.kubectl.run_line(columns).await?;
    cx.step("the present release is installed");
    install_present(cx.world.bed.root()).await?;
    for (cluster, size) in &clusters {
        cx.kubectl.apply(&manifest(cluster, *size, &crd)).await?;
    }
    holds("the same pods, which serve", secs(20), async || {
        let now = cx.kubectl.run_line(columns).await?;
        ensure!(now == before, "{before} became {now}");
        etcdctl(&clusters[0].0, 0, "put meanwhile yes").await.map(drop)
    })
    .await?;

    for (cluster, size) in &clusters {
        let status = settled(cluster, *size).await?;
        ensure!(status["phase"] == "Ready", "{status}");
        cx.step(
            cluster
                .says("AgentsOutdated", "spec.agent.update: Rolling", secs(20))
                .await?,
        );
    }
    futures::try_join!(changes(&clusters[0].0, 3), changes(&clusters[1].0, 2))?;
    cx.kubectl.run_line("delete etcdclusters --all").await?;
    until("the PVCs to go with their clusters", secs(120), async || {
        let left = cx
            .kubectl
            .run_line("get persistentvolumeclaims,pods --output name")
            .await?;
        ensure!(left.is_empty(), "{left}");
        Ok(())
    })
    .await
}

/// Scales the cluster, and then replaces its pods.
async fn changes(cluster: &Cluster<'_>, size: u32) -> Result<()> {
    patch(cluster, &json!({ "size": size })).await?;
    let before = settled(cluster, size).await?;
    patch(cluster, &json!({ "agent": { "update": "Rolling" } })).await?;
    let after = until("every agent to be renewed", secs(300), async || {
        let status = settled(cluster, size).await?;
        let mut seats = status["seats"].as_array().into_iter().flatten();
        ensure!(
            seats.all(|seat| seat["agentVersion"] == env!("CARGO_PKG_VERSION")),
            "{status}"
        );
        Ok(status)
    })
    .await?;
    ensure!(after["members"] == before["members"], "{before} became {after}");
    for seat in 0..size {
        let kept = etcdctl(cluster, seat, "get kept --print-value-only").await?;
        let pod = cluster.cx.kubectl.get(&format!("pod/{}", cluster.seat(seat))).await?;
        let placement = &pod.context("no pod")?["spec"]["nodeSelector"];
        ensure!(
            kept == "yes" && placement["kubernetes.io/os"] == "linux",
            "{kept:?}, {placement}"
        );
    }
    Ok(())
}

/// Waits until the cluster is `Ready` for its present spec; returns its status. Pods of format version 1 lack the label by which
/// the harness finds pods, so etcd is asked from inside one.
async fn settled(cluster: &Cluster<'_>, size: u32) -> Result<Value> {
    until(&format!("{} to be Ready", cluster.name()), secs(180), async || {
        let mut object = cluster.object().await?.context("no EtcdCluster")?;
        let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
        let ready = conditions
            .find(|found| found["type"] == "Ready")
            .context("no condition Ready")?;
        let is_current = ready["observedGeneration"] == object["metadata"]["generation"];
        ensure!(ready["status"] == "True" && is_current, "{ready}");
        let members = etcdctl(cluster, 0, "member list").await?;
        ensure!(members.lines().count() == size as usize, "{members}");
        Ok(object["status"].take())
    })
    .await
}

async fn etcdctl(cluster: &Cluster<'_>, seat: u32, line: &str) -> Result<String> {
    let line = format!("exec {} -c etcd -- etcdctl {line}", cluster.seat(seat));
    cluster.cx.kubectl.run_line(&line).await
}

/// Replaces the installation with that of the earlier release, at most until the scenario ends.
pub(super) async fn start_with_earlier(cx: &Ctx) -> Result<()> {
    let (deploy, root) = (setting(EARLIER_DEPLOY)?, cx.world.bed.root().to_owned());
    cx.at_end("the present release again", async move { install_present(&root).await });
    cx.watch.status_may_be_stale(true);
    cx.step("the earlier release is installed");
    let (system, root) = (Kubectl::new(SYSTEM), cx.world.bed.root().display());
    system
        .run_line(&format!("delete --cascade=foreground deployment {OPERATOR}"))
        .await?;
    system
        .run_line(&format!(
            "delete -f {root}/deploy/policy.yaml -f {root}/deploy/crd.yaml"
        ))
        .await?;
    let read = format!("create --dry-run=client --output json -f {deploy}/install.yaml");
    for object in objects(&system.run_line(&read).await?)? {
        let text = object
            .to_string()
            .replace("docker.io/muster/", "registry.invalid/muster/");
        let mut object: Value = serde_json::from_str(&text)?;
        for image in ["/operator", "/agent", "/backup"] {
            replace_tag(&mut object, image, &setting(EARLIER)?);
        }
        system.apply_by_force(&object).await?;
    }
    system
        .run_line("wait --for=condition=Established crd/etcdclusters.etcd.etcd.io")
        .await?;
    system
        .run_line(&format!("rollout status deployment {OPERATOR} --timeout=90s"))
        .await
        .map(drop)
}

/// Upgrades as docs/getting-started/install.md says.
pub(super) async fn install_present(root: &Path) -> Result<()> {
    let (system, root) = (Kubectl::new(SYSTEM), root.display());
    system
        .run_line(&format!(
            "apply --server-side --force-conflicts -f {root}/deploy/install.yaml"
        ))
        .await?;
    system
        .run_line(&format!("rollout status deployment {OPERATOR} --timeout=90s"))
        .await
        .map(drop)
}
