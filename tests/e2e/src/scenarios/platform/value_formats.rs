//! Quantities, durations and etcd flags as users type them: each works as meant, or is refused with an example.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::patch;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "values-as-typed",
    "1GB, 512m, 2160h0m0s, a quota of 8Gi, a misspelled flag: accepted as meant, or refused before a pod is replaced",
    typed
)];

/// Spec fields with a mistake, and a part of the message that refuses each.
fn mistakes() -> Vec<(Value, &'static str)> {
    let memory = |value: &str| json!({ "resources": { "limits": { "memory": value } } });
    let size = |value: Value| json!({ "storage": { "size": value } });
    let options = |options: Value| json!({ "etcdOptions": options });
    vec![
        (memory("1GB"), "must be a size such as"),
        (memory("512m"), "512Mi"),
        (size(json!("8")), "without a unit is bytes"),
        (size(json!(8)), "8Gi"),
        (size(json!("8GB")), "8Gi"),
        (size(json!("8gi")), "8Gi"),
        (
            json!({ "agent": { "resources": { "limits": { "cpu": "500M" } } } }),
            "500m",
        ),
        (
            options(json!(["--quota-backend-bytes=3Gi"])),
            "--quota-backend-bytes=3221225472",
        ),
        (options(json!(["--snapshot-count", "5000"])), "in the same entry"),
    ]
}

fn with(cluster: &Cluster<'_>, fields: &Value) -> Value {
    let mut manifest = cluster.manifest(1);
    for (field, value) in fields.as_object().into_iter().flatten() {
        manifest["spec"][field] = value.clone();
    }
    manifest
}

async fn refused(cx: &Ctx, cluster: &Cluster<'_>) -> Result<()> {
    for (fields, words) in mistakes() {
        let manifest = with(cluster, &fields);
        let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&manifest)).await?;
        cx.step(format!("{fields}: {said}"));
        ensure!(said.contains(words), "the message lacks {words:?}: {said}");
    }
    Ok(())
}

async fn typed(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    refused(cx, &cluster).await?;
    let durations = json!({
        "tls": { "mode": "Auto", "certificateDuration": "2160h0m0s" },
        "defragmentation": { "window": { "schedule": "0 2 * * *", "duration": "1h30m" } },
        "storage": { "size": "1Gi" },
    });
    cx.kubectl.apply(&with(&cluster, &durations)).await?;
    cluster.converged(1, secs(90)).await?;
    let pods = async || {
        anyhow::Ok(
            cluster
                .pods()
                .await?
                .into_values()
                .map(|pod| pod.uid)
                .collect::<Vec<_>>(),
        )
    };
    let before = pods().await?;
    cx.note(cluster.says("QuotaExceedsVolume", "at least 3Gi", secs(15)).await?);
    refused(cx, &cluster).await?;

    patch(&cluster, &json!({ "etcdOptions": ["--snapshot-cuont=5000"] })).await?;
    cx.note(cluster.says("Stalled", "write --snapshot-count", secs(15)).await?);
    patch(&cluster, &json!({ "etcdOptions": null })).await?;
    until("the cluster not to be stalled", secs(15), async || {
        let stalled = cluster.condition("Stalled").await?;
        ensure!(stalled.is_empty(), "{stalled}");
        Ok(())
    })
    .await?;
    ensure!(pods().await? == before, "a pod was replaced");
    Ok(())
}
