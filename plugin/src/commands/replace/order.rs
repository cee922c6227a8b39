//! Replaces a member that has a hung disk or no working node, through an order on the StatefulSet that the agents and the
//! operator carry out. Deleting the pod would not work: it stays until its node confirms the termination.

use anyhow::{Context as _, Result};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use muster_api::Names;
use muster_api::crd::conditions::STALLED;
use muster_api::protocol::names::{CLAIM_CLUSTER, CLUSTER_LABEL};
use muster_api::protocol::orders::replacement::{Order, REPLACE};
use serde_json::json;

use crate::kubernetes::ApiAccess;
use crate::look::ClusterLook;
use crate::objects::{ClusterObject, PodsBySeat, merge, pod_condition, pvc, stateful_set};
use crate::view::conditions::holds;

/// How a seat is replaced.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Way {
    /// Delete its PVC and pod.
    Delete,
    /// Delete its PVC and pod although the pod may not terminate, because an order is impossible for this reason.
    DeleteBecause(&'static str),
    /// Write this order.
    Order(Order),
}

/// Chooses how to replace a seat.
///
/// # Errors
/// The PVC cannot be read.
pub(super) async fn way(kubernetes: &ApiAccess, look: &ClusterLook, seat: u32) -> Result<Way> {
    let line = look.detail.seat(&look.names.pod(seat));
    let (answers, hangs) = line.map_or((false, false), |line| (line.etcd.is_some(), line.disk_hangs()));
    let Some(pod) = look
        .pods
        .get(&seat)
        .filter(|pod| hangs || (!answers && lacks_node(pod)))
    else {
        return Ok(Way::Delete);
    };
    if hangs && i64::from(seat) >= i64::from(look.cluster.spec.size) {
        // An order would leave the pod in place.
        return Ok(Way::DeleteBecause("a scale-down is removing the seat"));
    }
    let pvc = pvc(kubernetes, &look.names, seat).await?;
    // Kubernetes deletes a pod without a node at once, and a PVC without a volume holds no member.
    let is_unbound = |pvc: &PersistentVolumeClaim| pvc.spec.as_ref().is_some_and(|spec| spec.volume_name.is_none());
    if look.cluster.spec.storage.ephemeral.is_none() && pvc.as_ref().is_some_and(is_unbound) {
        return Ok(Way::Delete);
    }
    let is_marked = |pvc: &PersistentVolumeClaim| {
        pvc.labels().contains_key(CLUSTER_LABEL) && pvc.annotations().contains_key(CLAIM_CLUSTER)
    };
    let volume = match look.cluster.spec.storage.ephemeral {
        Some(_) => pod.uid(),
        None => pvc.filter(is_marked).and_then(|pvc| pvc.uid()),
    };
    Ok(order(&look.cluster, &look.names, &look.pods, seat, volume).map_or_else(Way::DeleteBecause, Way::Order))
}

/// Whether the pod is not scheduled, is past the end of its grace period, or is on a node that does not respond.
/// For such a node, the node controller changes `Ready`, and no kubelet changes `ContainersReady`.
fn lacks_node(pod: &Pod) -> bool {
    let is = |kind, status| pod_condition(pod, kind, status).is_some();
    let deadline = pod.metadata.deletion_timestamp.as_ref();
    is("PodScheduled", "False")
        || deadline.is_some_and(|deadline| deadline.0 <= Timestamp::now())
        || (is("Ready", "False") && is("ContainersReady", "True"))
}

/// Builds the order for a seat whose volume has this UID, or returns why an order would not be carried out.
fn order(
    cluster: &ClusterObject,
    names: &Names,
    pods: &PodsBySeat,
    seat: u32,
    volume: Option<String>,
) -> Result<Order, &'static str> {
    if cluster.spec.is_release {
        return Err("no operator runs this cluster");
    }
    let status = cluster.status.clone().unwrap_or_default();
    let mut conditions = status.conditions.iter();
    if cluster.spec.paused || conditions.any(|condition| condition.type_ == STALLED && holds(condition)) {
        return Err("the cluster is paused or stalled");
    }
    let entry = |seat: u32| status.seats.iter().find(|entry| entry.name == names.pod(seat));
    let revision = |name: &str| {
        pods.get(&names.seat_of_pod(name)?)?
            .labels()
            .get("controller-revision-hash")
    };
    if !(0..cluster.spec.seats()).all(|seat| status.has_supported_agent(&names.pod(seat), revision)) {
        return Err("an agent is from a release that is not supported, or has never reported");
    }
    let mut members = status.members.iter();
    let listed = members.find(|member| names.seat_of_peer_url(&member.peer_url) == Some(seat));
    let member = listed.map(|member| member.id).or_else(|| entry(seat)?.member_id);
    Ok(Order {
        seat,
        member: member.ok_or("the seat has no member")?,
        pvc_uid: volume.ok_or("its PVC is missing, or is not marked as one that the cluster has used")?,
        token: format!("manual-{}", Timestamp::now()),
    })
}

/// Writes the order, unless one exists for the same member and volume: a new one would restart the agents' wait.
///
/// # Errors
/// A different order exists, or a request failed.
pub(super) async fn write(kubernetes: &ApiAccess, names: &Names, order: &Order) -> Result<()> {
    let name = names.stateful_set();
    let set = stateful_set(kubernetes, names).await?;
    let set = set.with_context(|| format!("StatefulSet {name} does not exist"))?;
    if let Some(standing) = set.annotations().get(REPLACE) {
        let is_same =
            |other: Order| (other.seat, other.member, &other.pvc_uid) == (order.seat, order.member, &order.pvc_uid);
        anyhow::ensure!(
            standing.parse().is_ok_and(is_same),
            "StatefulSet {name} has another order, {standing}. Wait until the Healing condition is gone"
        );
        return Ok(());
    }
    let annotations = json!({ REPLACE: order.to_string() });
    let patch = json!({ "metadata": { "resourceVersion": set.resource_version(), "annotations": annotations } });
    let what = format!("annotate StatefulSet {name}");
    merge(&what, kubernetes.api::<StatefulSet>(), name, patch).await
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;
    use serde_json::Value;

    use super::*;

    #[test]
    fn a_pod_whose_etcd_merely_fails_has_its_node() {
        let lacks = |metadata: Value, conditions: &[(&str, &str)]| {
            let conditions = conditions
                .iter()
                .map(|(kind, status)| json!({ "type": kind, "status": status }));
            let pod = json!({ "metadata": metadata, "status": { "conditions": conditions.collect::<Vec<_>>() } });
            lacks_node(&serde_json::from_value(pod).unwrap())
        };
        let failing = [("Ready", "False"), ("ContainersReady", "False")];
        assert!(!lacks(json!({}), &failing));
        assert!(!lacks(json!({}), &[("Ready", "True"), ("ContainersReady", "True")]));
        assert!(lacks(json!({}), &[("Ready", "False"), ("ContainersReady", "True")]));
        assert!(lacks(json!({}), &[("PodScheduled", "False")]));
        assert!(lacks(json!({ "deletionTimestamp": "2001-01-01T00:00:00Z" }), &failing));
        assert!(!lacks(json!({ "deletionTimestamp": "9001-01-01T00:00:00Z" }), &failing));
    }

    #[test]
    fn no_order_is_written_that_would_not_be_carried_out() {
        let ordered = |volume: Option<&str>, change: fn(&mut Value)| {
            let seat = |seat| json!({ "name": format!("db-{seat}"), "phase": "Voter", "agentVersion": "0.6.0" });
            let url = "https://db-1.db-peer.ns.svc.cluster.local:2380";
            let member = json!({ "id": "aa", "peerURL": url, "role": "Voter", "started": true });
            let mut cluster = json!({
                "metadata": { "name": "db" }, "spec": { "size": 3 },
                "status": { "members": [member], "seats": [seat(0), seat(1), seat(2)] },
            });
            change(&mut cluster);
            let cluster = serde_json::from_value(cluster).unwrap();
            order(
                &cluster,
                &Names::new("db"),
                &PodsBySeat::new(),
                1,
                volume.map(str::to_owned),
            )
        };
        let order = ordered(Some("uid"), |_| ()).unwrap();
        assert_eq!((order.seat, order.member, &*order.pvc_uid), (1, HexId(0xaa), "uid"));
        assert_eq!(order.to_string().parse(), Ok(order));
        assert!(ordered(None, |_| ()).unwrap_err().contains("PVC"));
        let paused = ordered(Some("uid"), |cluster| cluster["spec"]["paused"] = true.into());
        assert!(paused.unwrap_err().contains("paused"));
        let old = ordered(Some("uid"), |cluster| {
            cluster["status"]["seats"][1]["agentVersion"] = "0.5.0".into()
        });
        assert!(old.unwrap_err().contains("release"));
    }
}
