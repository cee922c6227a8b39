//! Chooses the node that a scenario kills. Without the operator, the status would be stale until it runs on another node.

use anyhow::{Context as _, Result};

use crate::cluster::Cluster;
use crate::kubectl::Kubectl;
use crate::world::SYSTEM;

/// A seat that has a node to itself, without the operator and, if possible, without a DNS server; and that node.
pub(crate) async fn victim(cluster: &Cluster<'_>) -> Result<(u32, String)> {
    let nodes = "get pods -o jsonpath={.items[*].spec.nodeName}";
    let operator = Kubectl::new(SYSTEM).run_line(nodes).await?;
    let dns = format!("{nodes} -l k8s-app=kube-dns");
    let dns = Kubectl::new("kube-system").run_line(&dns).await?;
    let pods = cluster.pods().await?.into_values();
    let seats: Vec<_> = pods.filter_map(|pod| pod.seat().zip(pod.node)).collect();
    let alone = |node: &String| seats.iter().filter(|(_, other)| other == node).count() == 1;
    let fit = seats.iter().filter(|(_, node)| alone(node) && !operator.contains(node));
    let (seat, node) = fit
        .min_by_key(|(_, node)| dns.matches(node.as_str()).count())
        .context("each member shares its node with the operator or another member")?;
    if dns.contains(node) {
        cluster.cx.note(format!(
            "{node} also runs a DNS server, which may delay clients that reconnect (DNS runs on {dns})"
        ));
    }
    Ok((*seat, node.clone()))
}
