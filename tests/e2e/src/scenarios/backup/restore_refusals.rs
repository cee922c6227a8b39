//! An impossible restore reports its cause, and never starts a cluster with less data than requested.

use anyhow::{Context as _, Result, ensure};
use muster_bolt::sha256::Sha256;
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{back_up, fill};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::apply_version;
use crate::scenarios::shared::volumes::{folder_of, volume_shell};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "restore-refused",
    "a snapshot that is too new, corrupt, invalid or too large for the volume, and missing clones: each is reported, and no cluster starts",
    refused
)
.within(900)];

/// The version of the original.
const VERSION: &str = "newest-3.6";

async fn refused(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo"));
    apply_version(&demo, 1, Some(&cx.world.versions.number(VERSION)?)).await?;
    demo.converged(1, secs(120)).await?;
    demo.put_data("before").await?;
    fill(&demo).await?;
    plugin.tell("snapshot demo demo.db").await?;
    let from_file = json!({ "restore": { "fromFile": true } });

    let early = begin(cx, "early", "newest-3.5", &from_file).await?;
    not_taken(&plugin, &early, "cannot read it").await?;

    let cloned = begin(cx, "cloned", VERSION, &json!({ "volumes": {} })).await?;
    waits(&cloned, "all volumes are empty").await?;

    let copy = begin(cx, "copy", VERSION, &from_file).await?;
    let whole = std::fs::read(plugin.folder.join("demo.db"))?;
    std::fs::write(plugin.folder.join("junk.db"), junk(&whole)?)?;
    plugin.tell("restore copy junk.db").await?;
    waits(&copy, "waiting for another snapshot").await?;
    plugin.tell("restore copy demo.db").await?;
    copy.converged(1, secs(120)).await?;
    copy.check_data("before").await?;

    too_small(&plugin, cx, &from_file).await?;
    damaged(cx).await
}

/// A volume that is too small for the snapshot, then for the restored data beside it, and then large enough.
async fn too_small(plugin: &Plugin<'_>, cx: &Ctx, from_file: &Value) -> Result<()> {
    let small = begin(cx, "small", VERSION, from_file).await?;
    waits(&small, "to be uploaded").await?;
    // The test cluster's volumes are folders on one disk. This one becomes a tmpfs with the same contents.
    let on_node = volume_shell(cx, "data-small-0", &small.pod(0).await?.node.context("no node")?).await?;
    // A pod that uses the folder would remove the mount when it terminates.
    small.scale(0, By::Patch).await?;
    on_node(r#"cd "$1"; mount -t tmpfs -o size=10m tmpfs "$1"; cp -a . "$1""#).await?;
    cx.at_end("the small volume", on_node(r#"umount --lazy "$1""#));
    small.ask_size(1, By::Patch).await?;
    not_taken(plugin, &small, "No space left").await?;
    on_node(r#"mount -o remount,size=40m "$1""#).await?;
    plugin.tell("restore small demo.db").await?;
    waits(&small, "no space left").await?;
    on_node(r#"mount -o remount,size=400m "$1""#).await?;
    small.converged(1, secs(180)).await?;
    small.check_data("before").await
}

/// A snapshot with one bit flipped in the store.
async fn damaged(cx: &Ctx) -> Result<()> {
    back_up(cx).await?;
    let folder = format!("{}/{}/demo", folder_of(cx, "backups").await?, cx.namespace);
    let files = std::fs::read_dir(&folder).context(folder)?.flatten();
    let data = files.max_by_key(|file| file.metadata().map_or(0, |found| found.len()));
    let data = data.context("the store is empty")?.path();
    let mut bytes = std::fs::read(&data)?;
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&data, bytes)?;
    let cluster = begin(cx, "damaged", VERSION, &json!({ "restore": { "backupName": "once" } })).await?;
    until("the reason", secs(120), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        ensure!(object["status"]["reason"] == "RestoreHeldUp", "{}", object["status"]);
        Ok(())
    })
    .await?;
    waits(&cluster, "is corrupt in the store").await
}

/// Applies a cluster of size 1 with this `spec.bootstrap`.
async fn begin<'a>(cx: &'a Ctx, name: &str, version: &str, bootstrap: &Value) -> Result<Cluster<'a>> {
    cx.step(format!("kubectl apply {name} with {bootstrap}"));
    let cluster = cx.cluster(name);
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["version"] = json!(cx.world.versions.number(version)?);
    manifest["spec"]["bootstrap"] = bootstrap.clone();
    cx.kubectl.apply(&manifest).await.map(|_| cluster)
}

/// Uploads the valid snapshot, which must fail with this message.
async fn not_taken(plugin: &Plugin<'_>, cluster: &Cluster<'_>, words: &str) -> Result<()> {
    let output = plugin.run(&format!("restore {} demo.db", cluster.name())).await?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.code() == Some(1) && said.contains(words), "{said}");
    cluster.cx.note(said.lines().last().unwrap_or_default());
    waits(cluster, "to be uploaded").await
}

/// Waits until the status contains this text, and checks that no cluster has served.
async fn waits(cluster: &Cluster<'_>, words: &str) -> Result<()> {
    cluster.cx.note(cluster.says("Ready", words, secs(90)).await?);
    let served = cluster.cx.watch.cluster_ids(cluster.name());
    ensure!(served.is_empty(), "{} has served as {served:?}", cluster.name());
    Ok(())
}

/// A file with the two meta pages of `snapshot` and a hash that matches, and no database between them.
fn junk(snapshot: &[u8]) -> Result<Vec<u8>> {
    let (mut bytes, mut hash) = (snapshot[..8 << 10].to_vec(), Sha256::default());
    bytes.resize(snapshot.len() - 32, b'x');
    hash.update(&bytes);
    for digits in hash.hexadecimal().as_bytes().chunks(2) {
        bytes.push(u8::from_str_radix(str::from_utf8(digits)?, 16)?);
    }
    Ok(bytes)
}
