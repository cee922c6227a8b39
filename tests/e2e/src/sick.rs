//! The faults that leave a member running but unable to serve, and its agent's count of restarts.

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::agent;
use crate::cluster::Cluster;

/// What keeps a member from serving.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sickness {
    /// It reaches none of its peers.
    CutOff,
    /// It does not reach one of them.
    OneLink,
    /// etcd gets SIGSTOP, and its launcher keeps running.
    Stopped,
    /// Writes to its volume block. The cluster needs [`storage`].
    HungDisk,
}

impl Sickness {
    pub(crate) const ALL: [Self; 4] = [Self::CutOff, Self::OneLink, Self::Stopped, Self::HungDisk];

    /// The `testbed fault` commands that begin and end it. The one link is that to the first of the `peers`.
    pub(crate) fn commands(self, cluster: &Cluster<'_>, seat: u32, peers: &[u32]) -> [String; 2] {
        let pod = cluster.path(seat);
        let cut = |peers: &[u32]| ["cut", "heal"].map(|verb| format!("{verb} pod:{pod} {}", cluster.end(peers)));
        match self {
            Self::CutOff => cut(peers),
            Self::OneLink => cut(&peers[..1]),
            Self::Stopped => [format!("stop {pod} etcd etcd"), format!("cont {pod} etcd")],
            Self::HungDisk => [format!("hang-disk {pod}"), format!("thaw-disk {pod}")],
        }
    }
}

/// The `spec.storage` of a cluster whose disks can hang.
pub(crate) fn storage() -> Value {
    json!({ "size": "3Gi", "storageClassName": "sized" })
}

/// How often a seat's agent has restarted its sick member, according to its metric.
pub(crate) async fn restarts(cluster: &Cluster<'_>, seat: u32) -> Result<u32> {
    let ip = cluster.pod(seat).await?.ip.context("the pod has no address")?;
    let metrics = agent::get(&ip, agent::PORT, "/metrics").await?;
    let count = metrics
        .lines()
        .find_map(|line| line.strip_prefix("muster_agent_sick_restarts_total "));
    Ok(count.context("the agent does not count restarts")?.parse()?)
}
