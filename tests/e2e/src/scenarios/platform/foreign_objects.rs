//! Objects that somebody else writes: what they break stays theirs.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::Api;
use kube::api::ListParams;
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, Variant, scenario};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "unreadable-object",
        "an EtcdCluster that the operator cannot decode is stored: it says so, and the others are looked after",
        unreadable_object
    )
    .alone()
    .per_commit(&[Variant::Pinned]),
    scenario!(
        Hard,
        "foreign-labels",
        "another etcd has the well-known labels of the cluster's name: neither becomes a part of the other",
        foreign_labels
    ),
];

const DEFINITION: &str = "customresourcedefinition/etcdclusters.etcd.etcd.io";
/// The bound that keeps such an object out, in the definition.
const BOUND: &str = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/podTemplate/properties/spec/properties/topologySpreadConstraints/items/properties/maxSkew/maximum";
/// More than the 32 bits that Kubernetes itself has for it.
const TOO_MUCH: i64 = 3_000_000_000;

async fn unreadable_object(cx: &Ctx) -> Result<()> {
    let (demo, odd) = (cx.cluster("demo"), cx.cluster("odd"));
    demo.create(1).await?;
    let mut manifest = odd.manifest(1);
    manifest["spec"]["podTemplate"]["spec"] = json!({ "topologySpreadConstraints": [{
        "maxSkew": TOO_MUCH, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {},
    }] });
    let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&manifest)).await?;
    cx.step(format!("with its bounds, the definition refuses it: {said}"));
    ensure!(said.contains("maxSkew"), "the message does not name the field: {said}");

    store(cx, &manifest).await?;
    let message = until("the EtcdCluster to say that it cannot be read", secs(30), async || {
        stalled(&odd).await
    })
    .await?;
    cx.note(message);
    // The API server stores this time, and the operator's types end a day before.
    cx.step("the last second of the year 9999 in the metadata of another EtcdCluster");
    let owner = json!({
        "manager": "m", "operation": "Update", "apiVersion": "etcd.etcd.io/v1alpha1", "time": "9999-12-31T23:59:59Z",
        "fieldsType": "FieldsV1", "fieldsV1": { "f:spec": { "f:size": {} } },
    });
    let patch = json!({ "metadata": { "annotations": { "a": "b" }, "managedFields": [owner] } }).to_string();
    let line = ["patch", "etcdcluster", demo.name(), "--type=merge", "-p", &patch];
    cx.kubectl.run(&line).await?;
    let line = format!("get etcdcluster {} --show-managed-fields -o json", demo.name());
    let stored = cx.kubectl.run_line(&line).await?;
    ensure!(stored.contains("9999-12-31"), "the API server has not kept the time");
    cx.stop_operator().await?;
    cx.start_operator().await?;
    demo.ask_size(3, By::Patch).await?;
    demo.converged(3, secs(120)).await?;

    cx.step("the number is corrected");
    odd.apply(1).await?;
    odd.converged(1, secs(90)).await?;
    Ok(())
}

/// Stores the object while the definition has no bound, as an older one had none.
async fn store(cx: &Ctx, manifest: &Value) -> Result<()> {
    let definition = cx.kubectl.get(DEFINITION).await?.context("no definition")?;
    let bound = definition
        .pointer(BOUND)
        .context("the definition has no bound")?
        .clone();
    cx.step("the definition loses its bound, the object is stored, and the bound is back");
    let back = cx.kubectl.clone();
    cx.at_end("the bound again", async move {
        patch(&back, json!({ "op": "add", "path": BOUND, "value": bound })).await
    });
    patch(&cx.kubectl, json!({ "op": "remove", "path": BOUND })).await?;
    until("the API server to store the object", secs(30), async || {
        cx.kubectl.apply(manifest).await
    })
    .await?;
    let bound = json!(i32::MAX);
    patch(&cx.kubectl, json!({ "op": "add", "path": BOUND, "value": bound })).await
}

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

/// Waits until a Service leads to these pods, all of them ready, and to no others.
async fn endpoints_are(cx: &Ctx, service: &str, pods: &[&str]) -> Result<()> {
    let api: Api<EndpointSlice> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    let slices = ListParams::default().labels(&format!("kubernetes.io/service-name={service}"));
    until(
        &format!("Service {service} to lead to {pods:?}"),
        secs(60),
        async || {
            let slices = api.list(&slices).await?;
            let endpoints = slices.items.iter().flat_map(|slice| &slice.endpoints);
            let named = endpoints.map(|endpoint| {
                let ready = endpoint.conditions.as_ref().and_then(|conditions| conditions.ready);
                let pod = endpoint.target_ref.as_ref().and_then(|pod| pod.name.clone());
                (pod.unwrap_or_default(), ready == Some(true))
            });
            let found: BTreeSet<(String, bool)> = named.collect();
            let wanted: BTreeSet<(String, bool)> = pods.iter().map(|pod| (pod.to_string(), true)).collect();
            ensure!(found == wanted, "it leads to {found:?}");
            Ok(())
        },
    )
    .await
}

async fn patch(kubectl: &Kubectl, step: Value) -> Result<()> {
    let patch = json!([step]).to_string();
    kubectl.run(&["patch", DEFINITION, "--type=json", "-p", &patch]).await?;
    Ok(())
}

/// The message of the condition Stalled, if it names the field.
async fn stalled(cluster: &Cluster<'_>) -> Result<String> {
    let object = cluster.object().await?.context("no EtcdCluster")?;
    let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
    let stalled = conditions
        .iter()
        .find(|one| one["type"] == "Stalled" && one["status"] == "True");
    let stalled = stalled.with_context(|| format!("conditions: {conditions:?}"))?;
    let message = stalled["message"].as_str().unwrap_or_default();
    ensure!(
        stalled["reason"] == "UnreadableObject" && message.contains("maxSkew") && message.contains("3000000000"),
        "{stalled}"
    );
    Ok(message.to_owned())
}
