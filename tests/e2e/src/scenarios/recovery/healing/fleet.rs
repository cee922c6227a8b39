//! The nodes of a scenario, and the placement of members on them.

use anyhow::Result;
use serde_json::{Value, json};

use crate::cluster::{CLUSTER_LABEL, Cluster};
use crate::ctx::Ctx;

/// The taint that keeps everything but members off the nodes that will fail.
const ADDED: &str = "e2e.test/added";

/// Adds a node, which is removed at the end.
pub(super) async fn add(cx: &Ctx, node: &'static str) -> Result<()> {
    let (bed, kubectl) = (cx.world.bed.clone(), cx.kubectl.clone());
    cx.at_end(&format!("remove-node {node}"), async move {
        bed.call(&["remove-node", node]).await?;
        // Kubernetes would take a minute.
        let pods = format!("delete pods --field-selector=spec.nodeName={node} --grace-period=0 --force --wait=false");
        kubectl.run_line(&format!("{pods} --ignore-not-found")).await.map(drop)
    });
    cx.step(format!("add-node {node}"));
    cx.world.bed.call(&["add-node", node]).await?;
    let taint = format!("taint node {node} {ADDED}:NoSchedule");
    cx.kubectl.run_line(&taint).await.map(drop)
}

/// Destroys a node with its volumes, and deletes its Node.
pub(super) async fn remove(cx: &Ctx, node: &str) -> Result<()> {
    cx.step(format!("remove-node {node}"));
    cx.world.bed.call(&["remove-node", node]).await.map(drop)
}

/// Lets a cluster's pods run on these nodes, too.
pub(super) async fn offer(cluster: &Cluster<'_>, nodes: &[&str]) -> Result<()> {
    let (kubectl, label) = (cluster.cx.kubectl.clone(), label(cluster));
    let line = format!("label node {} {label}=yes --overwrite", nodes.join(" "));
    cluster.cx.at_end("the labels of nodes", async move {
        kubectl.run_line(&format!("label node --all {label}-")).await.map(drop)
    });
    cluster.cx.kubectl.run_line(&line).await.map(drop)
}

/// The pod settings for one member on each node that was offered. Kubernetes gives up on a pod after 40 s, not 7 min.
pub(super) fn placement(cluster: &Cluster<'_>) -> Value {
    json!({
        "nodeSelector": { label(cluster): "yes" },
        "affinity": { "podAntiAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": [{
            "topologyKey": "kubernetes.io/hostname",
            "labelSelector": { "matchLabels": { CLUSTER_LABEL: cluster.name() } },
        }] } },
        "tolerations": [
            { "key": ADDED, "operator": "Exists", "effect": "NoSchedule" },
            { "key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 10 },
        ],
        "terminationGracePeriodSeconds": 30,
    })
}

fn label(cluster: &Cluster<'_>) -> String {
    format!("e2e.test/{}", cluster.name())
}
