//! What a drain may evict: one broken member of a healthy cluster, but not the member that has the last copy of the data.

use anyhow::{Result, ensure};
use serde_json::json;

use super::quorum_loss::go_on_from;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "last-copy",
    "two of three lose their volumes: a drain cannot evict the third until the cluster is recovered, and the status says why",
    last_copy
)];

async fn last_copy(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    cluster.put_data("before").await?;
    one_is_broken(&cluster).await?;

    delete_volumes(&cluster, &[1, 2]).await?;
    unready(&cluster, 0).await?;
    cx.step("the survivor is evicted, as by kubectl drain");
    holds("the last copy to stay", secs(5), async || {
        let evicted = evict(&cluster, 0, false).await?;
        ensure!(!evicted, "demo-0 was evicted, and has the only copy of the data");
        Ok(())
    })
    .await?;
    cx.note(cluster.says("QuorumLost", "drains", secs(90)).await?);

    go_on_from(&cluster, 0).await?;
    cluster.converged(3, secs(180)).await?;
    cluster.check_data("before").await?;
    may_be_evicted(&cluster, 0).await
}

/// A member that is cut off from its peers does not block a drain, and the other two do.
async fn one_is_broken(cluster: &Cluster<'_>) -> Result<()> {
    cluster.lead_from(0).await?;
    let cut = format!("{} {}", cluster.end(&[2]), cluster.end(&[0, 1]));
    cluster.cx.fault_at_end(&format!("heal {cut}"));
    cluster.cx.fault(&format!("cut {cut}")).await?;
    unready(cluster, 2).await?;
    may_be_evicted(cluster, 2).await?;
    until("the budget to protect the other two", secs(10), async || {
        ensure!(!evict(cluster, 0, true).await?, "demo-0 may be evicted");
        Ok(())
    })
    .await?;
    cluster.cx.fault(&format!("heal {cut}")).await.map(drop)
}

async fn unready(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    until(&format!("{} to be unready", cluster.seat(seat)), secs(60), async || {
        ensure!(!cluster.pod(seat).await?.ready, "it is ready");
        Ok(())
    })
    .await
}

async fn may_be_evicted(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let what = format!("the budget to release {}", cluster.seat(seat));
    until(&what, secs(90), async || {
        ensure!(evict(cluster, seat, true).await?, "its eviction is refused");
        Ok(())
    })
    .await
}

/// Sends the request of `kubectl drain`, which would also cordon a node that other scenarios use. False if it has to wait.
async fn evict(cluster: &Cluster<'_>, seat: u32, dry_run: bool) -> Result<bool> {
    let pod = cluster.seat(seat);
    let path = format!("/api/v1/namespaces/{}/pods/{pod}/eviction", cluster.cx.namespace);
    let eviction = json!({
        "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": pod },
        "deleteOptions": { "dryRun": dry_run.then_some(["All"]) },
    });
    match cluster.cx.kubectl.post(&path, &eviction).await {
        Ok(_) => Ok(true),
        Err(error) if error.to_string().contains("disruption budget") => Ok(false),
        Err(error) => Err(error),
    }
}
