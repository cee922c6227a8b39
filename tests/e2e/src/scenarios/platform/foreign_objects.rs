//! Another application's objects have the cluster's name or labels, and neither side affects the other.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::endpoints_are;
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "foreign-labels",
        "another etcd has the well-known labels of the cluster's name: neither becomes a part of the other",
        foreign_labels
    ),
    scenario!(
        Main,
        "foreign-statefulset",
        "a StatefulSet of the cluster's name that is not ours is reported, not touched",
        foreign_set
    ),
];

/// As with a chart whose release has the EtcdCluster's name.
async fn foreign_labels(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let labels = json!({ "app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": cluster.name() });
    cx.kubectl.apply(&another_etcd(cx, &labels)).await?;
    let service = json!({ "apiVersion": "v1", "kind": "Service", "metadata": { "name": "another" },
        "spec": { "selector": labels, "ports": [{ "name": "client", "port": 2379 }] } });
    cx.kubectl.apply(&service).await?;
    let settled = cluster.create(2).await?;
    cluster.reported(&settled).await?;
    endpoints_are(cx, "another", &["another-0"]).await?;
    endpoints_are(cx, cluster.name(), &["demo-0", "demo-1"]).await?;

    until("the disruption budget to count two pods", secs(30), async || {
        let budget = cx.kubectl.get("poddisruptionbudget/demo").await?.context("no budget")?;
        let (generation, status) = (&budget["metadata"]["generation"], &budget["status"]);
        ensure!(
            status["observedGeneration"] == *generation && status["expectedPods"] == 2,
            "its status is {status}"
        );
        Ok(())
    })
    .await?;
    let path = format!(
        "/apis/etcd.etcd.io/v1alpha1/namespaces/{}/etcdclusters/demo/scale",
        cx.namespace
    );
    let scale: Value = serde_json::from_str(&cx.kubectl.run(&["get", "--raw", &path]).await?)?;
    let selector = scale["status"]["selector"].as_str().context("no selector")?;
    let selected = cx
        .kubectl
        .run(&["get", "pods", "--output=name", "--selector", selector])
        .await?;
    let mut selected: Vec<&str> = selected.split_whitespace().collect();
    selected.sort_unstable();
    ensure!(
        scale["status"]["replicas"] == 2 && selected == ["pod/demo-0", "pod/demo-1"],
        "{scale} selects {selected:?}"
    );
    Ok(())
}

/// An etcd of one member that Muster has nothing to do with.
fn another_etcd(cx: &Ctx, labels: &Value) -> Value {
    let confined = json!({ "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] } });
    let etcd = json!({
        "name": "etcd",
        "image": format!("gcr.io/etcd-development/etcd:{}", cx.version),
        "command": ["/usr/local/bin/etcd"],
        "args": [
            "--data-dir=/data/etcd", "--listen-client-urls=http://0.0.0.0:2379",
            "--advertise-client-urls=http://0.0.0.0:2379",
        ],
        "volumeMounts": [{ "name": "data", "mountPath": "/data" }],
        "securityContext": confined,
    });
    json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": { "name": "another", "labels": labels },
        "spec": {
            "serviceName": "another", "selector": { "matchLabels": labels },
            "template": { "metadata": { "labels": labels }, "spec": {
                "securityContext": { "runAsNonRoot": true, "runAsUser": 65532, "fsGroup": 65532,
                    "seccompProfile": { "type": "RuntimeDefault" } },
                "containers": [etcd],
                "volumes": [{ "name": "data", "emptyDir": {} }],
            } },
        },
    })
}

async fn foreign_set(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let labels = json!({ "app": "somebody-elses" });
    let foreign = json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": { "name": cluster.name() },
        "spec": {
            "replicas": 0,
            "serviceName": "somebody-elses",
            "selector": { "matchLabels": labels },
            "template": {
                "metadata": { "labels": labels },
                "spec": { "containers": [{ "name": "main", "image": "somebody/elses:1" }] },
            },
        },
    });
    cx.kubectl.apply(&foreign).await?;
    let look = || async {
        let set = cluster
            .stateful_set()
            .await?
            .context("the foreign StatefulSet is gone")?;
        anyhow::Ok((
            set.metadata.uid,
            set.metadata.generation,
            set.metadata.labels,
            set.metadata.annotations,
            set.metadata.owner_references,
        ))
    };
    let before = look().await?;
    cluster.apply(1).await?;
    let message = until("a condition that speaks of the StatefulSet", secs(30), async || {
        condition(&cluster, "StatefulSet").await
    })
    .await?;
    cx.note(message);
    holds("the foreign StatefulSet", secs(5), async || {
        let now = look().await?;
        ensure!(now == before, "it was touched: {before:?}, {now:?}");
        Ok(())
    })
    .await?;
    cx.step("the foreign StatefulSet goes: the cluster comes");
    cx.kubectl
        .run_line(&format!("delete statefulset {}", cluster.name()))
        .await?;
    let settled = cluster.converged(1, secs(90)).await?;
    cluster.reported(&settled).await
}

/// The first condition whose message contains `word`.
async fn condition(cluster: &Cluster<'_>, word: &str) -> Result<String> {
    let object = cluster.object().await?.context("no EtcdCluster")?;
    let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
    let messages: Vec<_> = conditions
        .iter()
        .map(|one| {
            format!(
                "{} {} {}: {}",
                one["type"],
                one["status"],
                one["reason"],
                one["message"].as_str().unwrap_or_default()
            )
        })
        .collect();
    messages
        .iter()
        .find(|text| text.contains(word))
        .cloned()
        .with_context(|| format!("conditions: {messages:?}"))
}
