//! A rollback under a running kube-apiserver. It has no controllers, so the scenario does the namespace controller's work.

use std::time::Instant;

use anyhow::{Result, ensure};
use k8s_openapi::jiff::Timestamp;
use serde_json::json;

use crate::api_load;
use crate::ctx::Ctx;
use crate::scenarios::backup::restore_variants::objects;
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::contents::Contents;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps;
use crate::wait::{secs, until, until_every};

/// The objects in the namespace, as arguments of `kubectl create`.
const OBJECTS: [&str; 6] = [
    "configmap settings --from-literal=colour=green",
    "secret generic password --from-literal=password=secret",
    "serviceaccount shop",
    "role reader --verb=get --resource=configmaps",
    "service clusterip shop --tcp=80",
    "deployment shop --image=registry.invalid/shop",
];
const KINDS: &str = "configmaps,secrets,serviceaccounts,roles,services,deployments";

pub(super) async fn deleted_namespace(cx: &Ctx) -> Result<()> {
    let (plugin, demo, namespace) = (Plugin::new(cx)?, cx.cluster("demo"), &cx.namespace);
    demo.apply(3).await?;
    let archive = Archive::apply(&demo, secs(1)).await?;
    demo.converged(3, secs(180)).await?;
    // An archiver that starts after the API server would lack the revision that is awaited below.
    archive.reports(&json!("True")).await?;
    let url = api_load::serve(&demo).await?;
    let kubectl = async |line: &str| cx.kubectl.run_line(&format!("--server={url} {line}")).await;
    // From here on, only segments have the objects.
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    kubectl(&format!("create namespace {namespace}")).await?;
    for object in OBJECTS {
        kubectl(&format!("create {object}")).await?;
    }
    let (before, contents) = (objects(cx, Some(&url)).await?, format!("get {KINDS} -o json"));
    let stored = kubectl(&contents).await?;
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    // The whole second before the mistake must begin after the last object.
    tokio::time::sleep(secs(2)).await;

    cx.step("kubectl delete namespace, by mistake");
    let second_before = Timestamp::from_second(Timestamp::now().as_second() - 1)?;
    kubectl(&format!("delete namespace {namespace} --wait=false")).await?;
    kubectl(&format!("delete {KINDS} --all")).await?;
    let (file, path) = (
        plugin.folder.join("final.json"),
        format!("/api/v1/namespaces/{namespace}"),
    );
    let mut finalized: serde_json::Value = serde_json::from_str(&kubectl(&format!("get --raw {path}")).await?)?;
    finalized["spec"]["finalizers"] = json!([]);
    std::fs::write(&file, finalized.to_string())?;
    kubectl(&format!("replace --raw {path}/finalize -f {}", file.display())).await?;
    let left = kubectl(&format!("get namespace {namespace} --ignore-not-found")).await?;
    let left = left + &kubectl(&format!("get {KINDS} -o name")).await?;
    ensure!(left.is_empty(), "these were not deleted: {left}");
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;

    cx.watch.replaced(demo.name());
    let start = Instant::now();
    plugin
        .tell(&format!("rollback demo --to {second_before} --yes"))
        .await?;
    until_every("every object, with its UID", secs(180), secs(1), async || {
        // Version 0 is served from the watch cache, which has to list again.
        let cached = kubectl(&format!("get --raw {path}/configmaps?resourceVersion=0")).await?;
        ensure!(cached.contains("green"), "the watch cache has {cached}");
        let now = kubectl(&contents).await?;
        ensure!(now == stored, "{stored} became {now}");
        let now = objects(cx, Some(&url)).await?;
        let missing = before.iter().find(|(name, uid)| now.get(*name) != Some(uid));
        ensure!(missing.is_none(), "{missing:?} is missing");
        Ok(())
    })
    .await?;
    let (count, seconds) = (before.len(), start.elapsed().as_secs_f64());
    cx.note(format!("{count} objects are back {seconds:.1} s after the command"));
    steps::ready(&demo, 3).await?;
    // Admission refuses these while its cache has the namespace as terminating or gone.
    until("the namespace to take changes", secs(60), async || {
        kubectl("label configmap settings rolled=back --overwrite").await?;
        kubectl("create configmap later").await
    })
    .await
    .map(drop)
}
