//! A node that is lost, and the operator that orders the replacement of its member.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use muster_api::protocol::orders::replacement::{Order, State};
use muster_api::{EtcdClusterStatus, HexId, Names};

use crate::cluster::{Cluster, etcd, judge};
use crate::fake_kubernetes::CLUSTER;
use crate::wait::{secs, until};

/// The seat whose node is lost.
pub(crate) const SEAT: u32 = 2;
/// The time within which an order is answered. The agents wait 60 s, and a fault may restart that.
pub(crate) const LASTS: Duration = secs(150);

/// Loses the node, whose pod stays in the EndpointSlices, and gives the order.
pub(crate) async fn lose_node(cluster: &Cluster) -> Result<()> {
    let pod = cluster.pod(SEAT)?;
    let member = HexId(etcd::status(pod.address).await?.member_id);
    pod.kill().await?;
    cluster.gate.note("the node is lost, and the operator gives the order");
    cluster.objects.set_order(Some(Order {
        seat: SEAT,
        member,
        pvc_uid: "pvc-uid".into(),
        token: "first".into(),
    }));
    Ok(())
}

/// Brings the node back with its data, once its member is removed.
pub(crate) async fn bring_node_back(cluster: &Cluster) -> Result<()> {
    answered(cluster).await?;
    cluster.gate.note("the node returns");
    cluster.lose_pod(SEAT, |_| ()).await?;
    cluster.start_pod(SEAT)
}

/// Waits for the answer, checks it against etcd, replaces the PVC and the pod, and ends the order.
pub(crate) async fn replace_volume(cluster: &Rc<Cluster>) -> Result<()> {
    answered(cluster).await?;
    let view = until("a member list", secs(60), async || {
        etcd::fenced_view(cluster.pod(0)?.address).await
    })
    .await?;
    let names = Names::new(CLUSTER);
    let mut seats = view
        .members
        .iter()
        .map(|member| names.seat_of_peer_url(&member.peer_url));
    ensure!(
        !seats.any(|seat| seat == Some(SEAT)),
        "the PVC of a member would be deleted"
    );
    cluster
        .gate
        .note("the operator deletes the PVC and the pod, and ends the order");
    cluster.lose_pod(SEAT, |volumes| drop(volumes.lose(SEAT))).await?;
    cluster.objects.set_order(None);
    cluster.ensure_pods()
}

async fn answered(cluster: &Cluster) -> Result<()> {
    let order = cluster.objects.order().context("there is no order")?;
    until("the answer that the member is removed", LASTS, async || {
        let status: EtcdClusterStatus = serde_json::from_value(cluster.objects.etcd_cluster()["status"].take())?;
        let answer = status.answer_to(&order).context("there is no answer")?;
        ensure!(answer.state == State::Removed, "{}", answer.message);
        Ok(())
    })
    .await
}

/// Waits until the agent on the returned node says that the order holds it, which a fault may delay.
pub(crate) async fn is_held(cluster: &Cluster) -> Result<()> {
    until("the seat to wait for its new volume", secs(60), async || {
        let report = judge::agent_report(cluster.pod(SEAT)?.address).await?;
        ensure!(report["reason"] == "AwaitingNewVolume", "it says: {}", report["why"]);
        Ok(())
    })
    .await
}
