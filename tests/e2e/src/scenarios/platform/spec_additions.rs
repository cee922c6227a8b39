//! Labels, containers and other settings that the spec adds to a cluster's objects.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "additions",
    "pods, Services, PVCs and more have what the spec adds; a change to Muster's own parts is refused with a message",
    additions
)];

async fn additions(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").without_tls();
    refusals(cx, &cluster.manifest(1)).await?;
    let mut manifest = cluster.manifest(1);
    let image = format!("gcr.io/etcd-development/etcd:v{}", cx.version.trim_start_matches('v'));
    let watch = [
        "/usr/local/bin/etcdctl",
        "--endpoints=http://127.0.0.1:2379",
        "watch",
        "any",
    ];
    for (path, value) in [
        ("/spec/podTemplate/metadata/labels", json!({ "team": "storage" })),
        (
            "/spec/podTemplate/spec",
            json!({
                "terminationGracePeriodSeconds": 90,
                "dnsConfig": { "options": [{ "name": "ndots", "value": "2" }] },
                "hostAliases": [{ "ip": "192.0.2.7", "hostnames": ["etcd.corp.example"] }],
                "volumes": [{ "name": "more", "emptyDir": {} }],
                "containers": [
                    { "name": "watcher", "image": image, "command": watch },
                    { "name": "etcd", "env": [{ "name": "GOGC", "value": "80" }],
                        "volumeMounts": [{ "name": "more", "mountPath": "/more" }] },
                ],
            }),
        ),
        (
            "/spec/service",
            json!({ "metadata": { "annotations": { "e2e.test/team": "storage" } },
            "spec": { "type": "NodePort", "nodePort": 32379, "externalTrafficPolicy": "Local" } }),
        ),
        (
            "/spec/serviceAccount/metadata/annotations",
            json!({ "e2e.test/role": "none" }),
        ),
        ("/spec/storage/metadata/labels", json!({ "team": "storage" })),
        ("/spec/podDisruptionBudget/maxUnavailable", json!(0)),
        ("/spec/agent/logLevel", json!("Debug")),
    ] {
        put(&mut manifest, path, value);
    }
    cx.step("kubectl apply with additions to every object");
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, crate::wait::secs(90)).await?;
    are_there(cx).await
}

/// Checks each object for its addition.
async fn are_there(cx: &Ctx) -> Result<()> {
    for (object, path, expected) in [
        ("pod/demo-0", "/metadata/labels/team", json!("storage")),
        ("pod/demo-0", "/spec/terminationGracePeriodSeconds", json!(90)),
        ("pod/demo-0", "/status/containerStatuses/1/ready", json!(true)),
        ("pod/demo-0", "/spec/hostAliases/0/ip", json!("192.0.2.7")),
        ("service/demo", "/spec/type", json!("NodePort")),
        ("service/demo", "/spec/ports/0/nodePort", json!(32379)),
        ("service/demo", "/metadata/annotations/e2e.test~1team", json!("storage")),
        (
            "serviceaccount/demo-agent",
            "/metadata/annotations/e2e.test~1role",
            json!("none"),
        ),
        (
            "persistentvolumeclaim/data-demo-0",
            "/metadata/labels/team",
            json!("storage"),
        ),
        ("poddisruptionbudget/demo", "/spec/maxUnavailable", json!(0)),
    ] {
        let found = cx.kubectl.get(object).await?.with_context(|| format!("no {object}"))?;
        ensure!(found.pointer(path) == Some(&expected), "{object}{path}: {found}");
    }
    Ok(())
}

/// Additions that would replace a part of what Muster builds.
async fn refusals(cx: &Ctx, manifest: &Value) -> Result<()> {
    for (path, value, words) in [
        (
            "/spec/podTemplate/spec/containers",
            json!([{ "name": "etcd", "command": ["sh"] }]),
            "use spec.image",
        ),
        (
            "/spec/podTemplate/spec/containers",
            json!([{ "name": "agent" }]),
            "spec.agent",
        ),
        (
            "/spec/podTemplate/spec/volumes",
            json!([{ "name": "data", "emptyDir": {} }]),
            "are reserved",
        ),
    ] {
        let mut wrong = manifest.clone();
        put(&mut wrong, path, value);
        let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&wrong)).await?;
        ensure!(said.contains(words), "{path}: {said}");
    }
    Ok(())
}

/// Sets the value at a path, creating the objects above it.
fn put(object: &mut Value, path: &str, value: Value) {
    let place = path.split('/').skip(1).fold(object, |place, key| &mut place[key]);
    *place = value;
}
