//! Lost volumes. A seat with an empty volume joins as a new member, and never reuses the previous member's identity.

use anyhow::{Context as _, Result, ensure};

use crate::agent;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::victim::victim;
use crate::scenarios::shared::volumes::{lose_volume, replaced};
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "founder-loses-volume",
        "the founding seat's volume is deleted: it comes back as a new member",
        founder
    )
    .portable()
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "empty-volume-isolated",
        "an empty volume while no peer answers: no second cluster",
        isolated
    )
    // etcd 3.5 joins members in another way.
    .per_commit(&[Variant::Etcd35]),
    scenario!(
        Hard,
        "node-lost",
        "a node is lost for good: its seat moves, without its volume",
        node_lost
    )
    .alone()
    .within(600),
    scenario!(
        Hard,
        "birth-record-deleted",
        "the birth record is deleted: it is published again, and scaling works",
        birth_deleted
    )
    .portable(),
];

async fn founder(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    lose_volume(&cluster, 0).await?;
    replaced(&cluster, &before, 0).await?;
    writer.finish(&cluster).await?;
    Ok(())
}

async fn isolated(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    for seat in [1, 2] {
        for container in ["etcd", "agent"] {
            cx.fault_at_end(&format!("cont {} {container}", cluster.path(seat)));
            cx.fault(&format!("stop {} {container}", cluster.path(seat))).await?;
        }
    }
    lose_volume(&cluster, 0).await?;
    holds("seat 0 without a cluster of its own", secs(20), async || {
        let Some(address) = cluster.pod(0).await?.client_address() else {
            return Ok(());
        };
        ensure!(
            cx.world.etcd.status(&address).await.is_err(),
            "etcd serves on an empty volume while nobody else answers"
        );
        Ok(())
    })
    .await?;
    let ip = cluster.pod(0).await?.ip.context("seat 0 has no address")?;
    cx.note(format!("meanwhile: {}", agent::status(&ip).await?["why"]));
    for seat in [1, 2] {
        for container in ["etcd", "agent"] {
            cx.fault(&format!("cont {} {container}", cluster.path(seat))).await?;
        }
    }
    replaced(&cluster, &before, 0).await
}

async fn node_lost(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let (seat, node) = victim(&cluster).await?;
    let writer = Writer::start(&cluster).await?;
    cx.fault_at_end(&format!("start-node {node}"));
    cx.fault(&format!("kill-node {node}")).await?;
    cx.step(format!("kubectl delete node {node}, and what was on it"));
    cx.kubectl.run_line(&format!("delete node {node}")).await?;
    let pod = cluster.seat(seat);
    cx.kubectl
        .run_line(&format!("delete persistentvolumeclaim data-{pod} --wait=false"))
        .await?;
    cx.kubectl
        .run_line(&format!("delete pod {pod} --grace-period=0 --force"))
        .await?;
    replaced(&cluster, &before, seat).await?;
    let moved = cluster.pod(seat).await?.node;
    ensure!(moved.as_ref() != Some(&node), "the seat is still on {node}");
    writer.finish(&cluster).await?;
    Ok(())
}

async fn birth_deleted(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(1).await?;
    cluster.put_data("before").await?;
    cx.step("kubectl delete configmap of the birth record");
    cx.kubectl
        .run_line(&format!("delete configmap {}-birth", cluster.name()))
        .await?;
    let after = cluster.scale(3, crate::cluster::By::Patch).await?;
    ensure!(
        after.cluster_id == before.cluster_id,
        "it is another cluster: {before:?}, {after:?}"
    );
    cluster.check_data("before").await?;
    until("the birth record to be back", secs(60), async || {
        let birth = cluster.birth().await?;
        ensure!(
            birth.get("clusterID") == Some(&format!("{:016x}", before.cluster_id)),
            "it is {birth:?}"
        );
        Ok(())
    })
    .await
}
