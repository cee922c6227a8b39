//! Reads the state of one cluster: its objects, its nodes' zones and each member's status, concurrently and with
//! timeouts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::Result;
use futures::future::join_all;
use k8s_openapi::api::core::v1::Node;
use kube::{Api, ResourceExt as _};
use muster_api::Names;
use muster_api::protocol::workload::{self, AuthWish};

use crate::etcd::all_figures;
use crate::kubectl::Kubectl;
use crate::kubernetes::{ApiAccess, ask};
use crate::objects::{ClusterObject, PodsBySeat, belongs, has_etcd, pods, stateful_set};
use crate::release::any_cluster;
use crate::view::cluster::ClusterLine;
use crate::view::detail::ClusterDetail;
use crate::view::seat::{LiveReadings, seats};

/// The pause between two polls.
const PAUSE: Duration = Duration::from_secs(1);

/// The current state of one cluster.
pub(crate) struct ClusterLook {
    pub(crate) cluster: ClusterObject,
    pub(crate) names: Names,
    pub(crate) pods: PodsBySeat,
    pub(crate) detail: ClusterDetail,
    /// Whether the agents are told to enable authentication. Unlike the status, this is known without a quorum.
    pub(crate) requests_auth: bool,
    pub(crate) kubectl: Kubectl,
}

/// Polls until the cluster passes a check.
///
/// # Errors
/// The cluster cannot be read, or still fails the check after `timeout`.
pub(crate) async fn look_until(
    kubernetes: &ApiAccess,
    name: &str,
    timeout: Duration,
    check: impl Fn(&ClusterDetail) -> Result<()>,
) -> Result<ClusterLook> {
    let start = Instant::now();
    loop {
        let look = look(kubernetes, name).await?;
        match check(&look.detail) {
            Ok(()) => return Ok(look),
            Err(missing) if start.elapsed() >= timeout => return Err(missing),
            Err(_) => tokio::time::sleep(PAUSE).await,
        }
    }
}

/// Reads the state of a cluster. A member that does not respond is marked, and is not an error.
///
/// # Errors
/// The cluster does not exist, or the API server refuses.
pub(crate) async fn look(kubernetes: &ApiAccess, name: &str) -> Result<ClusterLook> {
    let names = Names::new(name);
    let cluster = any_cluster(kubernetes, name).await?;
    let (pods, set) = tokio::try_join!(pods(kubernetes, &names), stateful_set(kubernetes, &names))?;
    let set = set.filter(|set| cluster.spec.is_release || belongs(&set.metadata, &cluster));
    let names = set.iter().fold(names, Names::as_in);
    let nodes: BTreeSet<_> = pods
        .values()
        .filter_map(|pod| pod.spec.as_ref()?.node_name.clone())
        .collect();
    let running: Vec<_> = pods.values().filter(|pod| has_etcd(pod)).collect();
    let (zones, figures) = tokio::join!(zones(kubernetes, nodes), all_figures(kubernetes, &running));
    let figures = figures
        .into_iter()
        .map(|(pod, answer)| (pod, answer.map_err(|error| format!("{error:#}"))));
    let asked = LiveReadings {
        zones,
        figures: figures.collect(),
    };
    let mut detail = ClusterDetail {
        cluster: ClusterLine::of(&cluster, set.as_ref()),
        seats: seats(&cluster, &names, &pods, &asked),
        conditions: cluster.status.clone().unwrap_or_default().conditions,
        users: cluster.status.clone().unwrap_or_default().users,
    };
    if let Some(leader) = detail.seats.iter().find(|seat| seat.role == Some("Leader")) {
        detail.cluster.leader = Some(leader.name.clone());
    }
    Ok(ClusterLook {
        cluster,
        names,
        pods,
        detail,
        requests_auth: set.is_some_and(|set| workload::auth(&set) == AuthWish::On),
        kubectl: kubernetes.kubectl.clone(),
    })
}

/// The zone of each node. Empty for the many users who lack permission to read nodes.
async fn zones(kubernetes: &ApiAccess, nodes: BTreeSet<String>) -> BTreeMap<String, String> {
    let api: Api<Node> = Api::all(kubernetes.client.clone());
    let zone = async |node: String| {
        let found = ask("read a node", api.get_metadata(&node)).await.ok()?;
        Some((node, found.labels().get(muster_api::crd::zones::LABEL)?.clone()))
    };
    join_all(nodes.into_iter().map(zone))
        .await
        .into_iter()
        .flatten()
        .collect()
}
