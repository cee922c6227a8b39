//! With its default request, the operator keeps its Lease on a node whose CPUs another pod saturates.
//!
//! Run it with `PROFILE=dev`. With this much work, only the unoptimized operator loses its Lease at a request of 10m.

use std::path::Path;

use anyhow::{Result, ensure};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, scenario};
use crate::wait::{holds, secs};
use crate::world::{OPERATOR, SYSTEM};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "busy-node",
    "a pod saturates the CPUs of the operator's node: the operator keeps its Lease, creates 30 hibernated clusters, and scales another",
    busy_node
)
.alone()
.within(600)];

/// An operator with a single cluster needs so little CPU that any share is enough.
const HIBERNATED: u32 = 30;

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
    let others = (0..HIBERNATED).map(|n| cx.cluster(&format!("other-{n}")).manifest(0));
    let others = json!({ "apiVersion": "v1", "kind": "List", "items": Vec::from_iter(others) });
    cx.kubectl.apply(&others).await?;
    let keeps_lease = holds("the operator's Lease", secs(120), async || {
        tokio::time::sleep(secs(5)).await;
        let log = system
            .run_line(&format!("logs deployment/{OPERATOR} --since-time={begin:.0}"))
            .await?;
        ensure!(!log.contains("lost the leader Lease"), "it was lost");
        ensure!(cx.operators().await? == before, "the operator was restarted");
        Ok(())
    });
    tokio::try_join!(keeps_lease, cluster.scale(3, By::Patch))?;
    let sets = cx.kubectl.run_line("get statefulsets -o name").await?;
    ensure!(sets.lines().count() == HIBERNATED as usize + 1, "{sets}");
    cx.kubectl.run_line(runs).await.map(drop)
}
