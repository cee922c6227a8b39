//! Scales up and down with each command that a user has.

use anyhow::{Context as _, Result, ensure};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenario::{Scenario, scenario};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Main, "scale-1-3-1", "1→3→1 by kubectl apply", scale_1_3_1).every_version(),
    scenario!(
        Main,
        "scale-by-scale",
        "1→3→5→3→1 by kubectl scale etcdcluster",
        by_scale
    )
    .also_plain(),
    scenario!(
        Main,
        "scale-statefulset",
        "1→3→5→3→1 by kubectl scale statefulset, bypassing the operator",
        by_stateful_set
    ),
    scenario!(
        Main,
        "scale-gitops",
        "kubectl apply --server-side after the StatefulSet was scaled: no conflict; and with the policy Revert",
        gitops
    ),
    scenario!(
        Main,
        "scale-5-1",
        "5→1 in one step: by apply, by kubectl scale etcdcluster, by kubectl scale statefulset",
        from_5_to_1
    )
    .within(600),
    scenario!(
        Main,
        "scale-1-2-1",
        "an even size on the way: 1→2→1, and the founder never restarts",
        scale_1_2_1
    ),
];

async fn scale_1_3_1(cx: &Ctx) -> Result<()> {
    walk(cx, &[3, 1], By::Apply).await
}

async fn by_scale(cx: &Ctx) -> Result<()> {
    walk(cx, &[3, 5, 3, 1], By::Scale).await
}

async fn by_stateful_set(cx: &Ctx) -> Result<()> {
    walk(cx, &[3, 5, 3, 1], By::StatefulSet).await
}

async fn scale_1_2_1(cx: &Ctx) -> Result<()> {
    walk(cx, &[2, 1], By::Patch).await
}

/// Scales from 1 through these sizes. The remaining members keep their IDs, and their etcd never restarts.
async fn walk(cx: &Ctx, sizes: &[u32], by: By) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut before = cluster.create(1).await?;
    cluster.put_data("first").await?;
    for size in sizes {
        before = step(&cluster, &before, *size, by).await?;
    }
    Ok(())
}

/// A GitOps tool applies the manifest, while an administrator scales the StatefulSet directly.
async fn gitops(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(1);
    cx.step("kubectl apply --server-side with size 1");
    cx.kubectl.apply_server_side(&manifest).await?;
    cluster.converged(1, secs(100)).await?;
    cluster.ask_size(3, By::StatefulSet).await?;
    until("spec.size to follow and to be nobody's", secs(20), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let owners = object["metadata"]["managedFields"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        let owned = owners
            .iter()
            .any(|entry| entry["fieldsV1"]["f:spec"].get("f:size").is_some());
        ensure!(
            object["spec"]["size"] == 3 && !owned,
            "the size is {}, its owners are among {owners:?}",
            object["spec"]["size"]
        );
        Ok(())
    })
    .await?;
    cluster.converged(3, secs(100)).await?;
    manifest["spec"]["size"] = 2.into();
    cx.step("kubectl apply --server-side with size 2");
    cx.kubectl.apply_server_side(&manifest).await?;
    cluster.converged(2, secs(100)).await?;

    manifest["spec"]["size"] = 1.into();
    manifest["spec"]["statefulSetScalePolicy"] = "Revert".into();
    cx.step("kubectl apply --server-side with size 1 and Revert");
    cx.kubectl.apply_server_side(&manifest).await?;
    cluster.converged(1, secs(100)).await?;
    cluster.ask_size(2, By::StatefulSet).await?;
    until("the StatefulSet to have 1 replica again", secs(100), async || {
        let set = cluster.stateful_set().await?.context("no StatefulSet")?;
        let replicas = set.spec.and_then(|spec| spec.replicas);
        ensure!(replicas == Some(1), "it has {replicas:?}");
        Ok(())
    })
    .await?;
    cluster.converged(1, secs(100)).await?;
    let object = cluster.object().await?.context("no EtcdCluster")?;
    ensure!(object["spec"]["size"] == 1, "the size is {}", object["spec"]["size"]);
    Ok(())
}

async fn from_5_to_1(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut before = cluster.create(5).await?;
    cluster.put_data("first").await?;
    for by in [By::Apply, By::Scale, By::StatefulSet] {
        if before.members.len() == 1 {
            before = step(&cluster, &before, 5, By::Apply).await?;
        }
        before = step(&cluster, &before, 1, by).await?;
    }
    Ok(())
}

async fn step(cluster: &Cluster<'_>, before: &Settled, size: u32, by: By) -> Result<Settled> {
    let after = match by {
        // The EtcdCluster follows later, and stays ready until then.
        By::StatefulSet => cluster.scale(size, by).await?,
        By::Patch | By::Apply | By::Scale => {
            cluster.ask_size(size, by).await?;
            cluster.ready_once_true(size).await?;
            cluster.converged(size, secs(60)).await?
        }
    };
    ensure!(
        after.cluster_id == before.cluster_id,
        "the cluster ID changed: {before:?}, {after:?}"
    );
    for (seat, id) in &after.members {
        let same = before.members.get(seat).is_none_or(|earlier| earlier == id);
        ensure!(same, "{seat} is not the member it was: {before:?}, {after:?}");
    }
    cluster.check_data("first").await?;
    for pod in cluster
        .pods()
        .await?
        .values()
        .filter(|pod| before.members.contains_key(&pod.name))
    {
        ensure!(
            pod.restarts_of("etcd") == 0,
            "{}: etcd restarted {} times",
            pod.name,
            pod.restarts_of("etcd")
        );
    }
    // The EtcdCluster adopts the size of a StatefulSet that a user scaled.
    until("spec.size to say the same", secs(20), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        ensure!(
            object["spec"]["size"] == size,
            "spec.size is {}",
            object["spec"]["size"]
        );
        Ok(())
    })
    .await?;
    cluster.reported(&after).await?;
    Ok(after)
}
