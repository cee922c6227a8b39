//! Requests a rollback by annotation, and follows its phases.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::jiff::Timestamp;
use serde_json::Value;

use super::steps;
use crate::cluster::Cluster;
use crate::wait::{secs, until};

/// Orders a rollback of the current cluster, as docs/guides/rollback.md describes; returns the annotation's value.
pub(crate) async fn order(demo: &Cluster<'_>, source: &str) -> Result<String> {
    let status = steps::status(demo).await?;
    let id = status["clusterID"].as_str().context("no cluster ID")?;
    let order = format!("cluster={id},{source},ordered={:.0}", Timestamp::now());
    let line = format!("annotate etcdcluster demo --overwrite etcd.etcd.io/rollback={order}");
    demo.cx.step(format!("kubectl {line}"));
    demo.cx.kubectl.run_line(&line).await?;
    Ok(order)
}

/// Waits until the status has an order in one of these phases; returns its message.
pub(crate) async fn phase(demo: &Cluster<'_>, order: &str, phases: &[&str]) -> Result<Value> {
    until(&format!("the rollback to be {phases:?}"), secs(180), async || {
        let mut rollback = steps::status(demo).await?["rollback"].take();
        let is_there = phases.iter().any(|phase| rollback["phase"] == *phase);
        ensure!(rollback["order"] == order && is_there, "{rollback}");
        Ok(rollback["message"].take())
    })
    .await
}
