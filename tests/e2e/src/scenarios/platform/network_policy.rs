//! A cluster's NetworkPolicy, enforced by kube-router.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::bed::Bed;
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::secret;
use crate::scenarios::shared::steps::patch;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "network-policy",
        "an enforced NetworkPolicy: 1→3→5→3; outsiders reach no peer port; only chosen clients connect; it can be disabled",
        network_policy
    )
    .alone()
    .needs(&[Tool::KubeRouter]),
    scenario!(
        Hard,
        "egress-denied",
        "the agents of a new cluster cannot reach the API server, and the status names its host and port",
        without_egress
    )
    .alone()
    .needs(&[Tool::KubeRouter]),
];

/// Time for a node to act on a changed policy.
const NOTICED: std::time::Duration = secs(20);

pub(super) async fn enforce(cx: &Ctx) -> Result<()> {
    cx.step("NetworkPolicies are enforced from now on");
    Bed::find()?.call(&["policies", "up"]).await?;
    cx.at_end("policies down", async {
        Bed::find()?.call(&["policies", "down"]).await?;
        Ok(())
    });
    Ok(())
}

async fn network_policy(cx: &Ctx) -> Result<()> {
    enforce(cx).await?;
    let (demo, other) = (cx.cluster("demo").without_tls(), cx.cluster("other").without_tls());
    demo.create(1).await?;
    other.create(1).await?;
    let unasked = cx.kubectl.get("networkpolicy/demo-members").await?;
    ensure!(unasked.is_none(), "an open cluster admits everybody unasked");
    let everybody = json!([{ "namespaceSelector": {} }, { "ipBlock": { "cidr": "0.0.0.0/0" } }]);
    set(cx, json!({ "clientsFrom": everybody })).await?;
    reached(
        &demo,
        &[(2379, true), (2381, true), (2382, true), (2380, false), (2383, false)],
    )
    .await?;
    for size in [3, 5, 3] {
        demo.scale(size, By::Scale).await?;
    }
    with_tls(cx).await?;
    cx.step("clients from the pods of the other cluster alone");
    let from = json!([{ "podSelector": { "matchLabels": { "etcd.etcd.io/cluster": "other" } } }]);
    set(cx, json!({ "clientsFrom": from, "metricsFrom": from })).await?;
    reached(&demo, &[(2379, false), (2381, false), (2382, false)]).await?;
    let endpoint = format!("--endpoints=demo.{}.svc:2379", cx.namespace);
    let health = [
        "exec", "other-0", "-c", "etcd", "--", "etcdctl", &endpoint, "endpoint", "health",
    ];
    until("an answer to the other cluster", NOTICED, async || {
        cx.kubectl.run(&health).await
    })
    .await?;
    cx.kubectl
        .run_line("wait --for=condition=Ready etcdcluster demo --timeout=30s")
        .await?;

    cx.step("spec.network.policy: Disabled");
    set(
        cx,
        json!({ "policy": "Disabled", "clientsFrom": null, "metricsFrom": null }),
    )
    .await?;
    reached(&demo, &[(2379, true), (2380, true), (2383, true)]).await?;
    let left = cx.kubectl.get("networkpolicy/demo-members").await?;
    ensure!(left.is_none(), "{left:?}");
    cx.step("spec.network.policy: Enabled");
    set(cx, json!({ "policy": "Enabled", "clientsFrom": everybody })).await?;
    reached(&demo, &[(2379, true), (2380, false)]).await?;
    cx.step("a policy that exists stays without clientsFrom");
    set(cx, json!({ "clientsFrom": null })).await?;
    cx.kubectl
        .run_line("wait --for=condition=Ready etcdcluster demo --timeout=30s")
        .await?;
    cx.kubectl
        .get("networkpolicy/demo-members")
        .await?
        .context("it is gone")
        .map(drop)
}

/// A cluster with every port that a member can have: its own pods reach them, and outsiders do not.
async fn with_tls(cx: &Ctx) -> Result<()> {
    let secure = cx.cluster("secure").with_tls();
    let mut manifest = secure.manifest(1);
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "plaintextClients": "Accepted" });
    manifest["spec"]["network"] = json!({ "metricsFrom": [{ "ipBlock": { "cidr": "0.0.0.0/0" } }] });
    cx.step("kubectl apply secure, with TLS and without");
    cx.kubectl.apply(&manifest).await?;
    secure.converged(1, secs(90)).await?;
    secure.scale(3, By::Scale).await?;
    reached(&secure, &[(2379, true), (2380, false), (2384, false), (2385, false)]).await?;
    set_on(&secure, json!({ "policy": "Disabled", "metricsFrom": null })).await?;
    reached(&secure, &[(2380, true), (2384, true), (2385, true)]).await
}

async fn without_egress(cx: &Ctx) -> Result<()> {
    enforce(cx).await?;
    let closed = cx.cluster("closed").without_tls();
    let policy = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "no-egress" },
        "spec": { "podSelector": { "matchLabels": { "etcd.etcd.io/cluster": "closed" } }, "policyTypes": ["Egress"] },
    });
    cx.kubectl.apply(&policy).await?;
    // A policy reaches a new pod with a delay, and leaves open connections alone. So the pod waits for a Secret first.
    let gate = json!({
        "name": "gate", "image": format!("gcr.io/etcd-development/etcd:{}", cx.version),
        "command": ["etcd", "--version"], "envFrom": [{ "secretRef": { "name": "gate" } }],
    });
    let mut manifest = closed.manifest(1);
    manifest["spec"]["podTemplate"] = json!({ "spec": { "initContainers": [gate] } });
    cx.kubectl.apply(&manifest).await?;
    until("an address", secs(60), async || closed.address(0).await).await?;
    tokio::time::sleep(NOTICED / 4).await;
    secret(cx, "gate", &json!({})).await?;
    cx.note(closed.says("Ready", "kubernetes.default.svc:443", secs(75)).await?);
    cx.kubectl.run_line("delete networkpolicy no-egress").await?;
    closed.converged(1, secs(120)).await?;
    // The agent's watches may still be backing off. It would then miss the namespace's deletion, and delay that.
    closed.scale(0, By::Patch).await.map(drop)
}

async fn set(cx: &Ctx, network: Value) -> Result<()> {
    set_on(&cx.cluster("demo"), network).await
}

async fn set_on(cluster: &Cluster<'_>, network: Value) -> Result<()> {
    patch(cluster, &json!({ "network": network })).await
}

/// Waits until a client that is not a pod reaches exactly the ports that should be open.
pub(super) async fn reached(cluster: &Cluster<'_>, ports: &[(u16, bool)]) -> Result<()> {
    let host = cluster.pod(0).await?.ip.context("no address")?;
    until("the policy to be enforced", NOTICED, async || {
        for (port, open) in ports {
            let connection = timeout(secs(1), TcpStream::connect((host.as_str(), *port))).await;
            let is_open = matches!(connection, Ok(Ok(_)));
            ensure!(is_open == *open, "port {port}: {connection:?}");
        }
        Ok(())
    })
    .await
}
