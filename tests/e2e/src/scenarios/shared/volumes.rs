//! Deletes volumes, and waits for the new member that follows. Reaches a volume's folder on its node.

use anyhow::{Context as _, Result, ensure};
use futures::FutureExt as _;
use futures::future::LocalBoxFuture;
use serde_json::json;
use tokio::process::Command;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::procs;
use crate::wait::{secs, until};

pub(crate) async fn delete_volumes(cluster: &Cluster<'_>, seats: &[u32]) -> Result<()> {
    let (cx, names) = (
        cluster.cx,
        seats.iter().map(|seat| cluster.seat(*seat)).collect::<Vec<_>>(),
    );
    cx.step(format!("the volumes of seats {seats:?} are deleted, and their pods"));
    let claims: Vec<_> = names.iter().map(|name| format!("data-{name}")).collect();
    cx.kubectl
        .run_line(&format!(
            "delete persistentvolumeclaim {} --wait=false",
            claims.join(" ")
        ))
        .await?;
    cx.kubectl
        .run_line(&format!("delete pod {} --grace-period=0 --force", names.join(" ")))
        .await?;
    Ok(())
}

/// Deletes a seat's PVC and pod, and waits until it has new ones.
pub(crate) async fn lose_volume(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let (cx, name) = (cluster.cx, cluster.seat(seat));
    cx.step(format!("the volume of {name} is deleted"));
    let uid = |claim: &serde_json::Value| claim["metadata"]["uid"].as_str().map(str::to_owned);
    let claim = format!("persistentvolumeclaim/data-{name}");
    let old = cx
        .kubectl
        .get(&claim)
        .await?
        .as_ref()
        .and_then(uid)
        .with_context(|| format!("{claim} does not exist"))?;
    cx.kubectl.run_line(&format!("delete {claim} --wait=false")).await?;
    cx.kubectl
        .run_line(&format!("delete pod {name} --grace-period=1 --wait=false"))
        .await?;
    until(&format!("{name} on a new volume"), secs(90), async || {
        let new = cx
            .kubectl
            .get(&claim)
            .await?
            .as_ref()
            .and_then(uid)
            .context("no claim")?;
        ensure!(new != old, "it is still the old claim");
        ensure!(cluster.pod(seat).await?.ip.is_some(), "the pod has no address");
        Ok(())
    })
    .await
}

/// Waits until one seat has a new member, and only that one.
pub(crate) async fn replaced(cluster: &Cluster<'_>, before: &Settled, seat: u32) -> Result<()> {
    let after = cluster
        .converged(u32::try_from(before.members.len())?, secs(240))
        .await?;
    ensure!(
        after.cluster_id == before.cluster_id,
        "it is another cluster: {before:?}, {after:?}"
    );
    for (name, id) in &after.members {
        let same = before.members.get(name) == Some(id);
        ensure!(
            same != (*name == cluster.seat(seat)),
            "{name}: {before:?} became {after:?}"
        );
    }
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

/// The folder of a PVC's volume on this machine.
pub(crate) async fn folder_of(cx: &Ctx, claim: &str) -> Result<String> {
    let volume = cx.kubectl.volume_of(claim).await?;
    Ok(volume["spec"]["local"]["path"]
        .as_str()
        .context("no local volume")?
        .to_owned())
}

/// Returns a function that runs a script among the mounts of a node, with the folder of a PVC as `$1`.
pub(crate) async fn volume_shell(
    cx: &Ctx,
    pvc: &str,
    node: &str,
) -> Result<impl Fn(&str) -> LocalBoxFuture<'static, Result<()>> + use<>> {
    let (folder, node) = (folder_of(cx, pvc).await?, format!("--hostname-override={node}"));
    let kubelet = procs::appears("the kubelet", secs(5), |process| process.command.contains(&node)).await?;
    let mounts = format!("--mount={}", kubelet.folder().join("ns/mnt").display());
    Ok(move |script: &str| {
        let mut command = Command::new("nsenter");
        command.args([&mounts, "sh", "-ec", script, "sh", &folder]);
        let run = async move {
            ensure!(command.status().await?.success(), "{command:?} failed");
            Ok(())
        };
        run.boxed_local()
    })
}

/// Creates a hostPath volume of the class `host-path` for the PVC `claim`, and lets the namespace's pods run as root.
pub(crate) async fn volume_that_ignores_fs_group(cx: &Ctx, claim: &str) -> Result<()> {
    let level = "pod-security.kubernetes.io/enforce=baseline";
    let namespace = &cx.namespace;
    cx.kubectl
        .run_line(&format!("label namespace {namespace} --overwrite {level}"))
        .await?;
    let uid = cx
        .kubectl
        .run_line(&format!("get namespace {namespace} -o jsonpath={{.metadata.uid}}"))
        .await?;
    // The kubelet creates the directory for root, with mode 755. A node's /run is removed with the node.
    let volume = json!({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": { "name": namespace },
        "spec": {
            "capacity": { "storage": "1Gi" }, "accessModes": ["ReadWriteOnce"], "storageClassName": "host-path",
            "claimRef": { "namespace": namespace, "name": claim },
            "hostPath": { "path": format!("/run/e2e-{uid}"), "type": "DirectoryOrCreate" },
        },
    });
    cx.kubectl.apply(&volume).await.map(drop)
}
