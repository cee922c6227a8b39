//! An invalid EtcdCluster is refused or reported where the user sees it, and nothing else is affected.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, Variant, scenario};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "refused-at-admission",
        "a size of 10, an unsupported version, a changed immutable field: each is refused with a message",
        refused
    )
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "unreadable-object",
        "a stored EtcdCluster that the operator cannot decode reports that, and the others are still reconciled",
        unreadable_object
    )
    .alone()
    .per_commit(&[Variant::Default]),
];

async fn refused(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let with = |path: &str, value: Value| {
        let mut manifest = cluster.manifest(1);
        if let Some(field) = manifest.pointer_mut(path) {
            *field = value;
        }
        manifest
    };
    for (path, value, word) in [
        ("/spec/size", json!(10), "size"),
        ("/spec/size", json!(-1), "size"),
        ("/spec/version", json!("3.4.30"), "version"),
    ] {
        let said = cx
            .kubectl
            .refused(&["apply", "-f", "-"], Some(&with(path, value.clone())))
            .await?;
        cx.step(format!("{path} = {value}: {said}"));
        ensure!(said.contains(word), "the message does not speak of {word}: {said}");
    }
    ensure!(cluster.object().await?.is_none(), "a refused EtcdCluster exists");
    let before = cluster.create(1).await?;
    let said = cx
        .kubectl
        .refused(
            &["apply", "-f", "-"],
            Some(&with("/spec/storage", json!({ "ephemeral": {} }))),
        )
        .await?;
    cx.step(&said);
    ensure!(
        said.contains("storage"),
        "the message does not speak of storage: {said}"
    );
    let said = cx
        .kubectl
        .refused(&["scale", "etcdcluster", "demo", "--replicas=10"], None)
        .await?;
    cx.step(&said);
    ensure!(said.contains("size"), "the message does not speak of the size: {said}");
    let after = cluster.converged(1, secs(10)).await?;
    ensure!(after == before, "the cluster changed: {before:?}, {after:?}");
    Ok(())
}

const DEFINITION: &str = "customresourcedefinition/etcdclusters.etcd.etcd.io";

/// The field of the CRD whose maximum refuses such an object.
const FIELD: &str = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/podTemplate/properties/spec/properties/topologySpreadConstraints/items/properties/maxSkew";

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

/// Stores the object while the CRD lacks the maximum, as an older CRD did. Kubernetes 1.37 enforces the format too.
async fn store(cx: &Ctx, manifest: &Value) -> Result<()> {
    let definition = cx.kubectl.get(DEFINITION).await?.context("no definition")?;
    let schema = |value: &Value| json!({ "op": "replace", "path": FIELD, "value": value });
    let bounded = schema(definition.pointer(FIELD).context("the CRD lacks the field")?);
    cx.step("the definition loses its bound, the object is stored, and the bound is back");
    let (back, again) = (cx.kubectl.clone(), bounded.clone());
    cx.at_end("the bound again", async move { patch(&back, again).await });
    patch(&cx.kubectl, schema(&json!({ "type": "integer" }))).await?;
    until("the API server to store the object", secs(30), async || {
        cx.kubectl.apply(manifest).await
    })
    .await?;
    patch(&cx.kubectl, bounded).await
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
