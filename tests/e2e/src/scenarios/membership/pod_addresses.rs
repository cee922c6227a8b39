//! Pod addresses: a reused one that belongs to another cluster, and IPv6.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::agent;
use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::volumes::{lose_volume, replaced};
use crate::wait::{holds, secs};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "reused-address",
        "an old EndpointSlice and DNS name the pod of another cluster as seat 1, and seat 2 loses its volume",
        reused
    ),
    scenario!(
        Hard,
        "ipv6",
        "1→3→1 with Services of IPv6 alone, so that clients and members have no other addresses",
        ipv6
    ),
];

async fn ipv6(cx: &Ctx) -> Result<()> {
    let nodes = "get nodes -o jsonpath={.items[*].status.addresses[*].address}";
    let nodes = cx.kubectl.run_line(nodes).await?;
    ensure!(
        nodes.contains(':'),
        "the bed has no IPv6, as this machine's kernel has none: {nodes}"
    );
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["service"] = json!({ "spec": { "ipFamilies": ["IPv6"] } });
    cx.step("kubectl apply demo with the family IPv6");
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(90)).await?;
    let writer = Writer::start(&cluster).await?;
    cluster.scale(3, By::Scale).await?;
    let families = cx
        .kubectl
        .run_line("get endpointslices -o jsonpath={.items[*].addressType}")
        .await?;
    ensure!(
        families.split_whitespace().all(|family| family == "IPv6"),
        "there are slices of {families}"
    );
    cluster.scale(1, By::Scale).await?;
    writer.finish(&cluster).await?;
    Ok(())
}

async fn reused(cx: &Ctx) -> Result<()> {
    let (cluster, other) = (cx.cluster("demo"), cx.cluster("other"));
    let before = cluster.create(3).await?;
    let theirs = other.create(1).await?;
    cluster.put_data("before").await?;
    other.put_data("theirs").await?;
    cluster.lead_from(0).await?;
    let writer = Writer::start(&cluster).await?;
    let address = other.pod(0).await?.ip.context("the other cluster has no address")?;
    // A joining seat asks seat 1, and gets an answer from the other cluster.
    let seat = cluster.seat(1);
    cx.step(format!(
        "an EndpointSlice names {address} of the other cluster as {seat}"
    ));
    // This name sorts after Kubernetes' own, so a reader that keeps one address for each seat keeps this one.
    let stale = json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
        "metadata": {
            "name": "demo-stale",
            "labels": {
                "kubernetes.io/service-name": "demo-peer",
                "endpointslice.kubernetes.io/managed-by": "muster-e2e",
            },
        },
        "ports": [{ "name": "peer", "port": 2380, "protocol": "TCP" }],
        "endpoints": [{
            "addresses": [address], "hostname": seat, "conditions": { "ready": true },
            "targetRef": { "kind": "Pod", "namespace": cx.namespace, "name": seat, "uid": "gone" },
        }],
    });
    cx.kubectl.apply(&stale).await?;
    lose_volume(&cluster, 2).await?;
    // Seat 1 is unreachable, so seat 2's old member cannot be removed yet. The other cluster's answers must be ignored.
    let address = cluster.address(0).await?;
    holds("the members as they were", secs(20), async || {
        let members = cx.world.etcd.fenced_view(&address).await?.members;
        let same = members
            .iter()
            .all(|member| before.members.get(&member.name) == Some(&member.id));
        ensure!(same && members.len() == 3, "{before:?} became {members:?}");
        Ok(())
    })
    .await?;
    let ip = cluster.pod(2).await?.ip.context("seat 2 has no address")?;
    cx.note(format!("meanwhile: {}", agent::status(&ip).await?["why"]));
    cx.step("the EndpointSlice is deleted");
    cx.kubectl.run_line("delete endpointslice demo-stale").await?;
    replaced(&cluster, &before, 2).await?;
    writer.finish(&cluster).await?;
    let after = other.converged(1, secs(10)).await?;
    ensure!(after == theirs, "the other cluster changed: {theirs:?}, {after:?}");
    other.check_data("theirs").await
}
