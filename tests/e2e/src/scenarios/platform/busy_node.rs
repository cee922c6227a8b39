//! With its default request, the operator keeps its Lease on a node whose CPUs another pod saturates.

use std::path::Path;
use std::time::Instant;

use anyhow::{Result, ensure};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, scenario};
use crate::wait::secs;
use crate::world::{OPERATOR, SYSTEM};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "busy-node",
    "a pod saturates the CPUs of the operator's node: the operator keeps its Lease, and scales a cluster for two minutes",
    busy_node
)
.alone()
.within(600)];

/// A pod that requests 70% of the node's CPUs, and uses them all. No test image has a shell, so it runs the node's.
fn hog(node: &str, cpus: u32) -> Value {
    let folders = ["usr", "lib", "lib64"]
        .into_iter()
        .filter(|name| Path::new("/").join(name).exists());
    let mount = |name| json!({ "name": name, "mountPath": format!("/{name}"), "readOnly": true });
    let volume = |name| json!({ "name": name, "hostPath": { "path": format!("/{name}") } });
    let (mounts, volumes): (Vec<_>, Vec<_>) = folders.map(|name| (mount(name), volume(name))).unzip();
    let script = "while :; do :; done & ".repeat(2 * cpus as usize) + "wait";
    let container = json!({
        "name": "hog", "image": "muster.testbed/pause:1", "command": ["/usr/bin/sh", "-c", script], "volumeMounts": mounts,
        "resources": { "requests": { "cpu": format!("{}m", 700 * cpus) } },
    });
    json!({ "apiVersion": "v1", "kind": "Pod", "metadata": { "name": "hog" }, "spec": {
        "nodeName": node, "restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "activeDeadlineSeconds": 600,
        "containers": [container], "volumes": volumes,
    } })
}

async fn busy_node(cx: &Ctx) -> Result<()> {
    let (system, cluster) = (Kubectl::new(SYSTEM), cx.cluster("demo"));
    cluster.create(1).await?;
    let (before, begin) = (cx.operators().await?, Timestamp::now());
    let node = system
        .run_line("get pods -o jsonpath={.items[0].spec.nodeName}")
        .await?;
    let cpus = system
        .run(&["get", "node", node.trim(), "-o=jsonpath={.status.capacity.cpu}"])
        .await?;
    let level = "pod-security.kubernetes.io/enforce=privileged";
    cx.kubectl
        .run(&["label", "--overwrite", "namespace", &cx.namespace, level])
        .await?;
    cx.kubectl.apply(&hog(node.trim(), cpus.trim().parse()?)).await?;
    let runs = "wait pod/hog --for=condition=Ready";
    cx.kubectl.run_line(runs).await?;
    let start = Instant::now();
    while start.elapsed() < secs(120) {
        cluster.scale(3, By::Patch).await?;
        cluster.scale(1, By::Patch).await?;
    }
    cx.kubectl.run_line(runs).await?;
    let log = system
        .run_line(&format!("logs deployment/{OPERATOR} --since-time={begin:.0}"))
        .await?;
    let troubles = Vec::from_iter(log.lines().filter(|line| line.contains("the leader Lease")));
    ensure!(troubles.is_empty(), "{troubles:#?}");
    ensure!(cx.operators().await? == before, "the operator was restarted");
    Ok(())
}
