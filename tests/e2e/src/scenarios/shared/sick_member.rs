//! Makes seat 0 of three sick, and checks what each `sickMemberPolicy` does about it.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::plugin::Plugin;
use super::steps::{etcd_of, has_event};
use crate::agent;
use crate::cluster::Cluster;
use crate::sick::{Sickness, restarts};
use crate::wait::{holds, secs, until};

/// Does `work` while seat 0 is sick. The one link is that to seat 1.
pub(crate) async fn during<T>(
    cluster: &Cluster<'_>,
    sickness: Sickness,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    let [begin, end] = sickness.commands(cluster, 0, &[1, 2]);
    cluster.cx.fault(&begin).await?;
    let result = work.await;
    cluster.cx.fault(&end).await?;
    result
}

/// Waits until the StatefulSet, which the agents watch, turns the rule on or off.
pub(crate) async fn has_policy(cluster: &Cluster<'_>, is_on: bool) -> Result<()> {
    until("the StatefulSet to have the policy", secs(60), async || {
        let set = json!(cluster.stateful_set().await?);
        let policy = &set["metadata"]["annotations"]["etcd.etcd.io/sick-member-policy"];
        ensure!((policy != "Report") == is_on, "it has {policy}");
        Ok(())
    })
    .await
}

/// Checks a cluster with `Report`, and again after `to_default`. In the other order, the backoff would hide an ignored `Report`.
pub(crate) async fn both_policies(cluster: &Cluster<'_>, to_default: impl Future<Output = Result<()>>) -> Result<()> {
    let (before, pods) = (cluster.converged(3, secs(180)).await?, cluster.pods().await?);
    cluster.put_data("before").await?;
    let first = etcd_of(cluster, 0)?.pid;
    cluster.lead_from(1).await?;
    during(cluster, Sickness::OneLink, stays(cluster, first, 0)).await?;
    cluster.converged(3, secs(60)).await?;

    to_default.await?;
    has_policy(cluster, true).await?;
    cluster.lead_from(1).await?;
    during(cluster, Sickness::CutOff, async {
        let second = until("etcd to be restarted", secs(60), async || {
            let pid = etcd_of(cluster, 0)?.pid;
            ensure!(pid != first, "it is the same process");
            Ok(pid)
        })
        .await?;
        has_event(cluster.cx, "SickMemberRestarted").await?;
        stays(cluster, second, 1).await
    })
    .await?;
    let (after, now) = (cluster.converged(3, secs(60)).await?, cluster.pods().await?);
    ensure!(after == before, "{before:?} became {after:?}");
    let same = pods
        .iter()
        .all(|(name, pod)| (&pod.uid, &pod.restarts) == (&now[name].uid, &now[name].restarts));
    ensure!(same, "a pod or a container was restarted: {pods:?} became {now:?}");
    for (seat, expected) in [(0, 1), (1, 0), (2, 0)] {
        let count = restarts(cluster, seat).await?;
        ensure!(count == expected, "seat {seat} counts {count} restarts");
    }
    cluster.check_data("before").await
}

/// Checks that seat 0 reports its trouble and keeps this etcd process, and that no status offers a recovery.
async fn stays(cluster: &Cluster<'_>, pid: i32, expected: u32) -> Result<()> {
    until(
        "seat 0 to be unready, and to report CannotServe",
        secs(60),
        async || {
            let pod = cluster.pod(0).await?;
            let report = agent::status(&pod.ip.context("no address")?).await?;
            ensure!(report["reason"] == "CannotServe", "{report}");
            ensure!(!pod.ready, "it is ready");
            Ok(())
        },
    )
    .await?;
    holds("no further restart, and no advice to recover", secs(10), async || {
        ensure!(etcd_of(cluster, 0)?.pid == pid, "etcd was restarted");
        let object = json!(cluster.object().await?).to_string();
        ensure!(!object.contains("muster recover"), "{object}");
        Ok(())
    })
    .await?;
    let count = restarts(cluster, 0).await?;
    ensure!(count == expected, "the agent counts {count} restarts");
    let status = Plugin::new(cluster.cx)?
        .tell(&format!("status {}", cluster.name()))
        .await?;
    ensure!(
        status.contains("cannot serve") && !status.contains("muster recover"),
        "{status}"
    );
    Ok(())
}
