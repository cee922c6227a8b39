//! Replaces one pod or all of them, and waits until the cluster is healthy again.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use muster_api::values::flags::limits::TXN_OPS;

use crate::cluster::Cluster;
use crate::wait::{secs, until};

/// Deletes a pod, and waits until the cluster is healthy again.
pub(crate) async fn replace_pod(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let (pod, mut old) = (cluster.seat(seat), cluster.uids().await?);
    old.retain(|name, _| *name == pod);
    replace(cluster, &old, &format!("delete pod {pod} --wait=false")).await
}

/// Replaces all pods, and keeps the cluster's other flags. Each rollout needs another `round`.
pub(crate) async fn roll_out(cluster: &Cluster<'_>, round: u32) -> Result<()> {
    let read = format!(
        "get etcdcluster {} -o jsonpath={{.spec.etcdOptions[*]}}",
        cluster.name()
    );
    let present = cluster.cx.kubectl.run_line(&read).await?;
    let changed = format!("{}={}", TXN_OPS.flag, 256 + round);
    let kept = present
        .split_whitespace()
        .filter(|option| !option.starts_with(TXN_OPS.flag));
    let options: Vec<_> = kept.chain([changed.as_str()]).collect();
    set_options(cluster, &options).await
}

/// Sets `spec.etcdOptions` to a new value, and waits for the rollout.
pub(crate) async fn set_options(cluster: &Cluster<'_>, options: &[&str]) -> Result<()> {
    let patch = serde_json::json!({ "spec": { "etcdOptions": options } });
    let line = format!("patch etcdcluster {} --type=merge -p {patch}", cluster.name());
    replace(cluster, &cluster.uids().await?, &line).await
}

/// Runs kubectl, and waits until the pods with these UIDs are replaced and the cluster is healthy.
pub(crate) async fn replace(cluster: &Cluster<'_>, old: &BTreeMap<String, String>, kubectl: &str) -> Result<()> {
    let size = cluster.uids().await?.len().try_into()?;
    cluster.cx.step(format!("kubectl {kubectl}"));
    cluster.cx.kubectl.run_line(kubectl).await?;
    until("the pods to be replaced", secs(180) * cluster.slowness, async || {
        let now = cluster.uids().await?;
        let left = old
            .iter()
            .find(|(name, uid)| now.get(*name).is_none_or(|it| it == *uid));
        ensure!(left.is_none(), "not yet {left:?}");
        Ok(())
    })
    .await?;
    cluster.converged(size, secs(60) * cluster.slowness).await.map(drop)
}
