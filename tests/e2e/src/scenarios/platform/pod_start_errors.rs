//! Errors that keep pods from running. The status shows a reason and a message within seconds, and clears them after the fix.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{CLUSTER_LABEL, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::{condition, patch, status};
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "mistakes-are-told",
    "no node, no StorageClass, no image, Pod Security, a quota, a second disruption budget: each is reported, and clears when it is fixed",
    mistakes
)
.within(900)];

/// The time within which a mistake must be reported.
pub(super) const TOLD: Duration = secs(15);
/// The time from the fix until the cluster is ready. Kubernetes' retry backoff has grown meanwhile.
const MENDED: Duration = secs(180);
/// The StorageClass that does not exist at first.
const CLASS: &str = "e2e-not-yet";

/// A mistake in the spec of a cluster of one member.
pub(super) struct Mistake {
    /// The name of its cluster.
    pub(super) cluster: &'static str,
    /// The fields of the spec.
    pub(super) spec: Value,
    /// The reason in the status.
    pub(super) reason: &'static str,
    /// A part of the error message of Kubernetes or etcd.
    pub(super) words: &'static str,
}

fn in_the_spec() -> Vec<Mistake> {
    let mistake = |cluster, reason, words, spec| Mistake {
        cluster,
        spec,
        reason,
        words,
    };
    // The namespace enforces the level restricted. The operator's own policy already refuses what baseline forbids.
    let capable = json!({ "name": "etcd", "securityContext": { "capabilities": { "add": ["CHOWN"] } } });
    vec![
        mistake(
            "no-node",
            "Unschedulable",
            "nodes are available",
            json!({ "podTemplate": { "spec": { "nodeSelector": { "e2e.test/no-node": "has-this" } } } }),
        ),
        mistake(
            "no-class",
            "ProvisioningFailed",
            "\"e2e-not-yet\" not found",
            json!({ "storage": { "size": "1Gi", "storageClassName": CLASS } }),
        ),
        mistake(
            "no-image",
            "ImagePullBackOff",
            "container etcd",
            // Nothing listens there, so the pull fails at once.
            json!({ "image": "127.0.0.1:1/etcd:v1" }),
        ),
        mistake(
            "unsafe",
            "FailedCreate",
            "violates PodSecurity",
            json!({ "podTemplate": { "spec": { "containers": [capable] } } }),
        ),
    ]
}

async fn mistakes(cx: &Ctx) -> Result<()> {
    let mistakes = in_the_spec();
    let start = Instant::now();
    for mistake in &mistakes {
        apply(cx, mistake).await?;
    }
    for mistake in &mistakes {
        let left = TOLD.saturating_sub(start.elapsed());
        told(&cx.cluster(mistake.cluster), mistake.reason, mistake.words, left).await?;
    }
    let clusters: Vec<_> = mistakes.iter().map(|mistake| mistake.cluster).collect();
    told_once(cx, &clusters).await?;

    cx.step("the mistakes are mended");
    class(cx).await?;
    for mistake in mistakes.iter().filter(|mistake| mistake.cluster != "no-class") {
        correct(cx, mistake).await?;
    }
    for mistake in &mistakes {
        mended(&cx.cluster(mistake.cluster), 1).await?;
    }
    second_budget(&cx.cluster("no-node")).await?;
    quota(cx).await
}

/// Creates the cluster of a mistake.
pub(super) async fn apply(cx: &Ctx, mistake: &Mistake) -> Result<()> {
    let mut manifest = cx.cluster(mistake.cluster).manifest(1);
    for (field, value) in mistake.spec.as_object().into_iter().flatten() {
        manifest["spec"][field] = value.clone();
    }
    cx.step(format!("kubectl apply {}: {}", mistake.cluster, mistake.spec));
    cx.kubectl.apply(&manifest).await.map(drop)
}

/// Takes the fields of a mistake out of the spec.
pub(super) async fn correct(cx: &Ctx, mistake: &Mistake) -> Result<()> {
    let fields = mistake.spec.as_object().into_iter().flatten();
    let without: serde_json::Map<_, _> = fields.map(|(field, _)| (field.clone(), Value::Null)).collect();
    patch(&cx.cluster(mistake.cluster), &json!(without)).await
}

/// A quota on limits requires limits on every container, and etcd's has none.
async fn quota(cx: &Ctx) -> Result<()> {
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "limits" },
        "spec": { "hard": { "limits.cpu": "10" } } });
    cx.kubectl.apply(&quota).await?;
    let cluster = cx.cluster("limited");
    cluster.apply(1).await?;
    told(&cluster, "FailedCreate", "must specify limits.cpu for: etcd", TOLD).await?;
    cx.step("kubectl delete resourcequota");
    cx.kubectl.run_line("delete resourcequota limits").await?;
    mended(&cluster, 1).await
}

/// The API server refuses to evict a pod with two disruption budgets, whatever they allow.
async fn second_budget(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    let labels = json!({ CLUSTER_LABEL: cluster.name() });
    let budget = json!({ "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": { "name": "second" },
        "spec": { "maxUnavailable": 1, "selector": { "matchLabels": labels } } });
    cx.kubectl.apply(&budget).await?;
    let annotations = json!({ "e2e.test/changed": "yes" });
    patch(
        cluster,
        &json!({ "podTemplate": { "metadata": { "annotations": annotations } } }),
    )
    .await?;
    told(cluster, "EvictionRefused", "more than one PodDisruptionBudget", TOLD).await?;
    cx.step("kubectl delete poddisruptionbudget second");
    cx.kubectl.run_line("delete poddisruptionbudget second").await?;
    until("the pod to be replaced", secs(90), async || {
        let pod = cx
            .kubectl
            .get(&format!("pod/{}", cluster.seat(0)))
            .await?
            .unwrap_or_default();
        let changed = &pod["metadata"]["annotations"]["e2e.test/changed"];
        ensure!(changed == "yes", "its annotation is {changed}");
        Ok(())
    })
    .await?;
    mended(cluster, 1).await
}

/// Waits until `kubectl get` shows the reason, and the conditions have the error of Kubernetes or etcd.
pub(super) async fn told(cluster: &Cluster<'_>, reason: &str, words: &str, limit: Duration) -> Result<()> {
    let (cx, start) = (cluster.cx, Instant::now());
    let what = format!("{} to say {reason}, and {words:?}", cluster.name());
    let message = until(&what, limit, async || {
        let status = status(cluster).await?;
        let degraded = condition(&status, "Degraded");
        let message = degraded["message"].as_str().unwrap_or_default();
        ensure!(
            degraded["status"] == "True" && degraded["reason"] == reason && message.contains(words),
            "Degraded is {degraded}, the pods' cluster {}",
            status["phase"]
        );
        ensure!(status["reason"] == reason, "the reason is {}", status["reason"]);
        Ok(message.to_owned())
    })
    .await?;
    let row = cx
        .kubectl
        .run(&["get", "etcdcluster", cluster.name(), "--no-headers"])
        .await?;
    ensure!(
        row.split_whitespace().any(|word| word == reason),
        "kubectl get does not show {reason}: {row}"
    );
    cx.note(format!(
        "{} after {:.1} s more: {reason}: {message}",
        cluster.name(),
        start.elapsed().as_secs_f64()
    ));
    Ok(())
}

/// Checks that Kubernetes' retries cause no writes to the EtcdClusters.
pub(super) async fn told_once(cx: &Ctx, clusters: &[&str]) -> Result<()> {
    let versions = || async {
        let mut versions = Vec::new();
        for cluster in clusters {
            let object = cx.cluster(cluster).object().await?.context("no EtcdCluster")?;
            versions.push((*cluster, object["metadata"]["resourceVersion"].clone()));
        }
        anyhow::Ok(versions)
    };
    let before = versions().await?;
    holds("every EtcdCluster as it is", secs(20), async || {
        let now = versions().await?;
        ensure!(now == before, "one was written: {before:?}, {now:?}");
        Ok(())
    })
    .await
}

/// Waits until the cluster is ready, and its status reports no problem.
pub(super) async fn mended(cluster: &Cluster<'_>, size: u32) -> Result<()> {
    let settled = cluster.converged(size, MENDED).await?;
    cluster.reported(&settled).await?;
    let what = format!("{} to be ready, without a reason", cluster.name());
    until(&what, secs(15), async || {
        let status = status(cluster).await?;
        let (ready, degraded) = (condition(&status, "Ready"), condition(&status, "Degraded"));
        ensure!(
            ready["status"] == "True" && degraded["status"] == "False" && status["reason"].is_null(),
            "{ready}, {degraded}, reason {}",
            status["reason"]
        );
        Ok(())
    })
    .await
}

/// Creates the missing StorageClass as a copy of the test cluster's.
async fn class(cx: &Ctx) -> Result<()> {
    let own = cx.kubectl.get("storageclass/local").await?.context("no StorageClass")?;
    let kubectl = cx.kubectl.clone();
    cx.at_end("the StorageClass goes", async move {
        let line = format!("delete storageclass {CLASS} --ignore-not-found");
        kubectl.run_line(&line).await.map(drop)
    });
    let mut class = json!({ "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": { "name": CLASS } });
    for field in ["provisioner", "volumeBindingMode", "reclaimPolicy"] {
        class[field] = own[field].clone();
    }
    cx.kubectl.apply(&class).await.map(drop)
}
