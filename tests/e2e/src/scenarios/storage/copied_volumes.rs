//! Copies of volumes, as a clone, a volume snapshot or a backup tool makes them in another namespace.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::namespace;
use crate::scenario::{Scenario, scenario};
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "copied-volume",
        "a copy of a live member's volume in another namespace, with and without a recorded owner: it is refused, and the original is unaffected",
        copied_volume
    ),
    scenario!(
        Hard,
        "adopted-volume",
        "bootstrap.volumes on copies of two volumes: a new cluster has their data, and the original is unaffected",
        adopted_volume
    ),
];

async fn adopted_volume(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    let namespace = format!("{}-copy", cx.namespace);
    let there = Kubectl::new(&namespace);
    for seat in [0, 1] {
        copy_volume(cx, &there, &namespace, seat).await?;
    }
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["bootstrap"] = json!({ "volumes": {} });
    manifest["spec"]["tls"] = json!({ "mode": "Disabled" });
    cx.step(format!("kubectl apply demo in {namespace}, with bootstrap.volumes"));
    there.apply(&manifest).await?;
    until("three members there", secs(120), async || {
        let found = there.get("etcdcluster/demo").await?.context("no EtcdCluster")?;
        let members = found["status"]["members"].as_array().map_or(0, Vec::len);
        ensure!(
            members == 3 && found["status"]["phase"] == "Ready",
            "{}",
            found["status"]
        );
        Ok(())
    })
    .await?;
    let pod = there.get("pod/demo-2").await?.context("no pod")?;
    let address = format!("{}:2379", pod["status"]["podIP"].as_str().context("no address")?);
    let kept = cx.world.etcd.range(&address, "data/before/", true).await?.len();
    ensure!(kept == 20, "{kept} of 20 keys are there");
    let view = cx.world.etcd.view(&address).await?;
    ensure!(view.cluster_id != before.cluster_id, "it is the original's ID");
    let now = cluster.converged(3, secs(10)).await?;
    ensure!(now == before, "the original changed: {before:?}, {now:?}");
    writer.finish(&cluster).await?;
    Ok(())
}

async fn copied_volume(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    let writer = Writer::start(&cluster).await?;
    let namespace = format!("{}-copy", cx.namespace);
    let there = Kubectl::new(&namespace);
    let (volume, path) = copy_volume(cx, &there, &namespace, 0).await?;
    cx.step(format!("kubectl apply demo with size 1 in {namespace}, over {volume}"));
    there.apply(&cluster.manifest(1)).await?;
    let why = until("the copy to be refused", secs(90), async || refused(&there).await).await?;
    for namespace in [&cx.namespace, &namespace] {
        ensure!(
            why.contains(&format!("namespace {namespace}")),
            "the sentence does not name {namespace}: {why}"
        );
    }
    cx.note(why);
    holds("the original whole, and the copy refused", secs(10), async || {
        refused(&there).await?;
        let now = cluster.converged(3, secs(10)).await?;
        ensure!(now == before, "the original changed: {before:?}, {now:?}");
        Ok(())
    })
    .await?;
    forget_names(cx, &path).await?;
    let nameless = async || {
        let why = refused(&there).await?;
        ensure!(
            why.contains("has no recorded owner, and may be a copy"),
            "it says: {why}"
        );
        Ok(why)
    };
    cx.note(until("the copy without names to be refused", secs(60), nameless).await?);
    holds(
        "the original whole, and the nameless copy refused",
        secs(10),
        async || {
            nameless().await?;
            let now = cluster.converged(3, secs(10)).await?;
            ensure!(now == before, "the original changed: {before:?}, {now:?}");
            Ok(())
        },
    )
    .await?;
    writer.finish(&cluster).await?;
    Ok(())
}

/// Rewrites a volume's identity file as an earlier release wrote it, without namespace and cluster.
async fn forget_names(cx: &Ctx, path: &str) -> Result<()> {
    cx.step("the copy's identity loses its names");
    let (file, new) = (format!("{path}/identity.json"), format!("{path}/identity.new"));
    let mut identity: Value = serde_json::from_slice(&tokio::fs::read(&file).await?)?;
    let keys = identity.as_object_mut().context("no identity")?;
    ensure!(keys.remove("namespace").is_some(), "the identity names no namespace");
    keys.remove("cluster");
    tokio::fs::write(&new, serde_json::to_vec(&identity)?).await?;
    Ok(tokio::fs::rename(&new, &file).await?)
}

/// Copies a seat's volume, and binds the copy to the PVC of the same name in `namespace`; returns its name and folder.
async fn copy_volume(cx: &Ctx, there: &Kubectl, namespace: &str, seat: u32) -> Result<(String, String)> {
    let claim = format!("data-demo-{seat}");
    let original = cx.kubectl.volume_of(&claim).await?;
    let name = original["metadata"]["name"]
        .as_str()
        .context("a volume without a name")?;
    let path = original["spec"]["local"]["path"].as_str().context("no local volume")?;
    let (copy, copy_path) = (format!("{name}-copy"), format!("{path}-copy"));
    let back = (there.clone(), namespace.to_owned(), copy.clone(), copy_path.clone());
    cx.at_end("the copy goes", async move { remove(back).await });
    cx.step(format!("the volume {name} is copied"));
    let copied = Command::new("cp").args(["-a", path, &copy_path]).status().await?;
    ensure!(copied.success(), "cp: {copied}");
    there.apply(&namespace::manifest(namespace)).await?;
    let mut spec = original["spec"].clone();
    spec["local"]["path"] = json!(copy_path);
    spec["persistentVolumeReclaimPolicy"] = json!("Retain");
    spec["claimRef"] = json!({ "namespace": namespace, "name": claim });
    there
        .apply(&json!({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": { "name": copy }, "spec": spec,
        }))
        .await?;
    Ok((copy, copy_path))
}

async fn remove((there, namespace, volume, path): (Kubectl, String, String, String)) -> Result<()> {
    there
        .run_line("delete etcdcluster demo --ignore-not-found --timeout=60s")
        .await?;
    for line in [
        "delete pods --all --grace-period=1 --timeout=60s".to_owned(),
        format!("delete namespace {namespace} --ignore-not-found --timeout=120s"),
        format!("delete persistentvolume {volume} --ignore-not-found --timeout=60s"),
    ] {
        there.run_line(&line).await?;
    }
    tokio::fs::remove_dir_all(path).await?;
    Ok(())
}

/// The message with which seat 0 of the other namespace refuses its volume.
async fn refused(there: &Kubectl) -> Result<String> {
    let cluster: Value = there.get("etcdcluster/demo").await?.context("no EtcdCluster")?;
    let seat = &cluster["status"]["seats"][0];
    ensure!(seat["phase"] == "Refused", "seat 0 is {seat}");
    Ok(seat["why"].as_str().unwrap_or_default().to_owned())
}
