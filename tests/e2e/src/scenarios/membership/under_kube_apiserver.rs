//! A kube-apiserver that stores its objects in the cluster sees no failed request during scaling or an assisted rollout.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::api_load::ApiLoad;
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::replace::roll_out;
use crate::scenarios::shared::steps::patch;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "unnoticed-3-5-3",
        "5→3→5→3 under an API server that keeps its objects in the cluster: no request fails, also of new members",
        unnoticed_scaling
    )
    .alone(),
    scenario!(
        Hard,
        "unnoticed-rollout",
        "rollouts under an API server that uses the cluster: only dropped writes fail, and with assisted leader changes none",
        unnoticed_rollout
    )
    .alone(),
];

async fn unnoticed_scaling(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    // The API server connects to every member when it starts, and so to those that leave a moment later.
    cluster.scale(5, By::Scale).await?;
    let load = ApiLoad::start(&cluster).await?;
    cluster.scale(3, By::Scale).await?;
    cluster.scale(5, By::StatefulSet).await?;
    cluster.scale(3, By::StatefulSet).await?;
    let failures = load.finish(&cluster).await?;
    ensure!(failures.is_empty(), "{} requests failed", failures.len());
    Ok(())
}

/// The errors that docs/integrations/clients.md names for a write that arrives during a standard leadership transfer.
const DROPPED: [&str; 2] = ["raft proposal dropped", "etcdserver: request timed out"];

async fn unnoticed_rollout(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    for failure in failures_in_rollout(&cluster, 1).await? {
        let write = ["create", "patch", "delete"].map(|verb| format!(": {verb}: "));
        ensure!(
            write.iter().any(|verb| failure.contains(verb)) && DROPPED.iter().any(|error| failure.contains(error)),
            "this is not a dropped write: {failure}"
        );
    }
    patch(&cluster, &json!({ "leaderChange": "Assisted" })).await?;
    let failures = failures_in_rollout(&cluster, 2).await?;
    ensure!(failures.is_empty(), "{} requests failed", failures.len());
    Ok(())
}

/// The API server's requests that fail while every pod is replaced.
async fn failures_in_rollout(cluster: &Cluster<'_>, round: u32) -> Result<Vec<String>> {
    let load = ApiLoad::start(cluster).await?;
    roll_out(cluster, round).await?;
    load.finish(cluster).await
}
