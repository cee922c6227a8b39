//! Pod settings that platforms need: init containers, volumes that ignore fsGroup, an autoscaler, and zones.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::volume_that_ignores_fs_group;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "init-containers",
        "an init container runs before the agent; a running pod gets the autoscaler's annotation without being replaced",
        init_containers
    ),
    scenario!(
        Main,
        "ignored-fs-group",
        "a hostPath volume cannot be written: the status says why, and runAsUser is a way out",
        ignored_fs_group
    ),
    scenario!(
        Main,
        "shared-zone",
        "a nodeAffinity keeps the spreading; a quorum in one zone is a warning, and doctor says which member to move",
        shared_zone
    )
    .alone(),
];

const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
const ZONE: &str = "topology.kubernetes.io/zone";

async fn first_pod(cx: &Ctx) -> Result<Value> {
    cx.kubectl.get("pod/demo-0").await?.context("no pod")
}

async fn init_containers(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(1);
    let image = format!("gcr.io/etcd-development/etcd:v{}", cx.version.trim_start_matches('v'));
    manifest["spec"]["podTemplate"]["spec"]["initContainers"] = json!([{
        "name": "agent", "image": image, "command": ["/usr/local/bin/etcdctl", "version"],
        "volumeMounts": [{ "name": "data", "mountPath": "/data" }],
    }]);
    let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&manifest)).await?;
    ensure!(said.contains("a name other than agent"), "{said}");
    manifest["spec"]["podTemplate"]["spec"]["initContainers"][0]["name"] = json!("first");
    cx.step("kubectl apply with an init container");
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(90)).await?;
    let pod = first_pod(cx).await?;
    let init = &pod["status"]["initContainerStatuses"];
    ensure!(
        init[0]["state"]["terminated"]["exitCode"] == 0 && init[1]["name"] == "agent",
        "{init}"
    );
    let annotations = &pod["metadata"]["annotations"];
    ensure!(annotations[SAFE_TO_EVICT] == "run", "{annotations}");
    Ok(())
}

async fn ignored_fs_group(cx: &Ctx) -> Result<()> {
    volume_that_ignores_fs_group(cx, "data-demo-0").await?;
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["storage"]["storageClassName"] = json!("host-path");
    cx.step("kubectl apply on a hostPath volume");
    cx.kubectl.apply(&manifest).await?;
    let said = cluster.says("Stalled", "may ignore fsGroup", secs(90)).await?;
    ensure!(said.contains("has owner 0:0"), "{said}");

    cx.step("the pods run as the owner of the volume");
    manifest["spec"]["podTemplate"]["spec"]["securityContext"] = json!({ "runAsUser": 0 });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(90)).await.map(drop)
}

async fn shared_zone(cx: &Ctx) -> Result<()> {
    let kubectl = cx.kubectl.clone();
    cx.at_end("the nodes have no zones", async move {
        kubectl.run_line(&format!("label nodes --all {ZONE}-")).await.map(drop)
    });
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    let pool = json!({ "matchExpressions": [{ "key": "kubernetes.io/hostname", "operator": "Exists" }] });
    manifest["spec"]["podTemplate"]["spec"]["affinity"]["nodeAffinity"] =
        json!({ "requiredDuringSchedulingIgnoredDuringExecution": { "nodeSelectorTerms": [pool] } });
    let nodes = cx
        .kubectl
        .run_line("get nodes -o jsonpath={.items[*].metadata.name}")
        .await?;
    for node in nodes.split_whitespace() {
        put_into(cx, node, node).await?;
    }
    cx.step("kubectl apply with a nodeAffinity, on nodes that each have a zone of their own");
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(120)).await?;
    let affinity = first_pod(cx).await?["spec"]["affinity"].clone();
    ensure!(
        affinity["nodeAffinity"].is_object() && affinity["podAntiAffinity"].to_string().contains(ZONE),
        "{affinity}"
    );
    no_warning(&cluster).await?;

    let first = cluster.pod(0).await?.node.context("no node")?;
    let last = cluster.pod(2).await?.node.context("no node")?;
    cx.step("the nodes of two members are in one zone");
    put_into(cx, &last, &first).await?;
    cluster
        .says("SharedZone", "demo-0 and demo-2 run in zone", secs(30))
        .await?;
    let doctor = Plugin::new(cx)?.run("doctor demo --output json").await?;
    let said = String::from_utf8_lossy(&doctor.stdout);
    ensure!(said.contains("kubectl muster replace demo demo-2"), "{said}");

    cx.step("all nodes are in one zone");
    cx.kubectl
        .run_line(&format!("label nodes --all --overwrite {ZONE}={first}"))
        .await?;
    no_warning(&cluster).await
}

async fn put_into(cx: &Ctx, node: &str, zone: &str) -> Result<()> {
    let line = format!("label node {node} --overwrite {ZONE}={zone}");
    cx.kubectl.run_line(&line).await.map(drop)
}

async fn no_warning(cluster: &Cluster<'_>) -> Result<()> {
    until("no SharedZone condition", secs(30), async || {
        let said = cluster.condition("SharedZone").await?;
        ensure!(said.is_empty(), "{said}");
        Ok(())
    })
    .await
}
