//! A member with a large database lets its clients go before it is defragmented.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use rustix::fs::FallocateFlags;
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::agent;
use crate::cgroup::Cgroup;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::{Helm, OPEN};
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::many_keys::{fill_with_spare, free_spare_keys, metric, small_files};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::replace::{replace, replace_pod};
use crate::scenarios::shared::steady::Load;
use crate::scenarios::shared::steps::{etcd_of, reason};
use crate::wait::{secs, until, until_every};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Main, "defrag-unnoticed", "without an operator, each member of a large database is defragmented while it has no clients and takes none", automatic)
        .every_version().alone().within(600).needs(&[Tool::ClientLoad, Tool::Helm]).per_commit(&[Variant::Default]),
    scenario!(Hard, "defrag-interrupted", "during the plugin's defragmentation etcd is killed, and later the other pods are deleted: they wait, and no write is lost", interrupted)
        .every_version().within(600).needs(&[Tool::ClientLoad]),
    scenario!(Hard, "defrag-price", "no restart without a gain or without space, and a member that is elected during its copy hands over, with TLS also under authentication", price)
        .also_plain().within(600).needs(&[Tool::ClientLoad]),
    scenario!(Hard, "defrag-power-loss", "a volume loses its unsynced writes during the copy: the same member returns with all data", power_loss)
        .within(600).needs(&[Tool::ClientLoad]),
];

/// The number of live keys, which take 165 MB, and that of spare ones.
const LIVE: u32 = 120_000;
const SPARE: u32 = 130_000;

/// The folder of a seat's database, as its launcher sees it.
fn database_folder(cluster: &Cluster<'_>, seat: u32) -> Result<PathBuf> {
    Ok(etcd_of(cluster, seat)?
        .parent()?
        .join("root/var/lib/etcd/data/member/snap"))
}

fn has_copy(folder: &Path) -> Result<bool> {
    let mut files = std::fs::read_dir(folder)?.flatten();
    Ok(files.any(|file| file.file_name().to_string_lossy().starts_with("db.tmp")))
}

/// Returns as soon as a seat's etcd writes the copy of its database.
async fn copies(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let folder = database_folder(cluster, seat)?;
    let what = format!("seat {seat} to be defragmented");
    until_every(&what, secs(300), Duration::from_millis(20), async || {
        ensure!(has_copy(&folder)?, "it has no copy");
        Ok(())
    })
    .await
}

async fn copies_without_clients(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let ip = cluster.pod(seat).await?.ip.context("no address")?;
    copies(cluster, seat).await?;
    let mut connection = TcpStream::connect((ip.as_str(), 2379)).await?;
    let is_closed = matches!(timeout(secs(5), connection.read_u8()).await, Ok(Err(_)));
    ensure!(is_closed, "seat {seat} accepts clients");
    let watches = metric(&ip, "etcd_debugging_mvcc_watch_stream_total").await?;
    ensure!(watches < 1.0, "seat {seat} has {watches} watches");
    let report = agent::status(&ip).await?;
    ensure!(report["reason"] == "Defragmenting", "{report}");
    ensure!(report["unverified"] != true, "the copy blocks its comparison: {report}");
    Ok(())
}

async fn automatic(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").without_tls().of_chart();
    let values = format!("fullnameOverride=demo,image.tag={},replicaCount=3", cx.version);
    let quota = "extraEnvVars[0].name=ETCD_QUOTA_BACKEND_BYTES,extraEnvVars[0].value=600000000";
    let helm = Helm::new(cx, "demo", "deploy/etcd-chart").await?;
    helm.apply("install", &[OPEN, "--set", &values, "--set-string", quota])
        .await?;
    let before = cluster.converged(3, secs(180)).await?;
    fill_with_spare(&cluster, LIVE, SPARE, 1_000).await?;
    let mut load = Load::with_leases(&cluster, 100).await?;
    free_spare_keys(&cluster, SPARE).await?;
    try_join_all((0..3).map(|seat| copies_without_clients(&cluster, seat))).await?;
    let after = cluster.converged(3, secs(120)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    let sizes = small_files(&cluster).await?;
    let report = load.report().await?;
    cx.note(format!(
        "files of {sizes:?} MB; the longest pause was {:.1} s",
        report.pause()
    ));
    ensure!(report.lost_leases() == 0, "{report:?}");
    for pod in cluster.pods().await?.values() {
        ensure!(
            pod.restarts.iter().all(|(_, count)| *count == 0),
            "a container was restarted: {pod:?}"
        );
    }
    load.verify(cx).await
}

async fn interrupted(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["defragmentation"] = json!({ "mode": "Manual" });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    fill_with_spare(&cluster, LIVE, 0, 1_000).await?;
    cluster.lead_from(2).await?;
    let load = Load::with_leases(&cluster, 100).await?;
    let plugin = Plugin::new(cx)?;

    let kill = async {
        copies(&cluster, 0).await?;
        etcd_of(&cluster, 0)?.signal(Signal::KILL)
    };
    let (output, ()) = tokio::try_join!(plugin.run("defrag demo --all"), kill)?;
    let said = String::from_utf8_lossy(&output.stderr);
    cx.note(said.trim());
    ensure!(
        !output.status.success() && said.contains("stopped before defragmenting"),
        "{said}"
    );
    cluster.converged(3, secs(120)).await?;
    until("demo-0 to serve", secs(30), async || {
        let seat = cluster.seat_status(0).await?;
        ensure!(seat["reason"] == "Serving", "{seat}");
        Ok(())
    })
    .await?;
    later_hang_is_cured(&cluster).await?;

    let command = plugin.watch("defrag demo --all")?;
    copies(&cluster, 0).await?;
    // This makes the copy last.
    let etcd = etcd_of(&cluster, 0)?;
    etcd.signal(Signal::STOP)?;
    let said = command.interrupt().await?;
    ensure!(
        said.contains("demo-0: its agent finishes the defragmentation"),
        "{said}"
    );
    reason(&cluster, "Ready", "Defragmenting", 30).await?;
    reason(&cluster, "Degraded", "AsExpected", 5).await?;
    let others = cluster.uids().await?.split_off("demo-1");
    let resume = async {
        until("demo-1 to wait for demo-0", secs(30), async || {
            let seat = cluster.seat_status(1).await?.to_string();
            ensure!(seat.contains("serves until demo-0 is back"), "{seat}");
            Ok(())
        })
        .await?;
        etcd.signal(Signal::CONT)
    };
    tokio::try_join!(
        replace(&cluster, &others, "delete pods demo-1 demo-2 --wait=false"),
        resume
    )?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    ensure!(etcd.folder().exists(), "the defragmentation was cut short");
    load.verify(cx).await
}

async fn later_hang_is_cured(cluster: &Cluster<'_>) -> Result<()> {
    cluster
        .cx
        .step("the copy is gone, so a hang does not pass for a defragmentation");
    ensure!(
        !has_copy(&database_folder(cluster, 0)?)?,
        "the copy has outlived its etcd"
    );
    let hung = etcd_of(cluster, 0)?;
    hung.signal(Signal::STOP)?;
    until("the restart of the hung member", secs(20), async || {
        ensure!(!hung.folder().exists(), "it still hangs");
        Ok(())
    })
    .await?;
    cluster.converged(3, secs(120)).await.map(drop)
}

async fn price(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["defragmentation"] = json!({ "mode": "Manual" });
    manifest["spec"]["storage"] = json!({ "size": "2Gi", "quota": "300Mi", "storageClassName": "sized" });
    manifest["spec"]["etcdOptions"] = json!(["--auto-compaction-retention=24h", "--snapshot-catchup-entries=100"]);
    manifest["spec"]["auth"] = json!({ "enabled": cx.tls });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    fill_with_spare(&cluster, LIVE, 0, 1_000).await?;
    cluster.lead_from(2).await?;
    let load = Load::with_leases(&cluster, 100).await?;
    let plugin = Plugin::new(cx)?;
    let says = async |line: &str, words: &[&str]| {
        let output = plugin.run(line).await?;
        let said = String::from_utf8([output.stdout, output.stderr].concat())?;
        ensure!(words.iter().all(|words| said.contains(words)), "{said}");
        Ok(())
    };
    says("doctor demo", &["--snapshot-catchup-entries="]).await?;
    let etcd = etcd_of(&cluster, 0)?;
    says("defrag demo", &["postpone etcd's next compaction", "demo-2: skipped"]).await?;

    let filler = database_folder(&cluster, 0)?.with_file_name("filler");
    let file = std::fs::File::create(&filler)?;
    let disk = rustix::fs::fstatvfs(&file)?;
    rustix::fs::fallocate(
        &file,
        FallocateFlags::empty(),
        0,
        disk.f_bavail * disk.f_frsize - (200 << 20),
    )?;
    says("defrag demo --all", &["the leader's file", "spec.storage.size by 1Gi"]).await?;
    ensure!(etcd.folder().exists(), "etcd was restarted");
    drop(file);
    std::fs::remove_file(filler)?;

    let command = plugin.watch("defrag demo --all")?;
    copies(&cluster, 0).await?;
    command.end().await?;
    declines_leadership(&cluster).await?;
    cluster.converged(3, secs(120)).await?;
    load.verify(cx).await
}

/// Makes the copy of seat 0 last, and lets seat 2 transfer leadership to it, as an election would.
async fn declines_leadership(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    let cgroup = Cgroup::of(&etcd_of(cluster, 0)?)?;
    cgroup.limit_cpu(Some(60))?;
    let leader = cluster.address(2).await?;
    let ip = cluster.pod(2).await?.ip.context("no address")?;
    let changes = async || metric(&ip, "etcd_server_leader_changes_seen_total").await;
    let before = changes().await?;
    let members = cx.world.etcd.view(&leader).await?.members;
    let blocked = members.iter().find(|member| member.name == cluster.seat(0));
    cx.world
        .etcd
        .move_leader(&leader, blocked.context("no member")?.id)
        .await?;
    let start = Instant::now();
    until("the next leader change", secs(5), async || {
        ensure!(changes().await? >= before + 2.0, "seat 0 still leads");
        Ok(())
    })
    .await?;
    cx.note(format!("seat 0 led for {:.1?}", start.elapsed()));
    ensure!(
        has_copy(&database_folder(cluster, 0)?)?,
        "the copy was too quick to test anything"
    );
    cgroup.limit_cpu(None)
}

/// Shutting the file system down drops what etcd has not synced, as a power loss does.
async fn power_loss(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["defragmentation"] = json!({ "mode": "Manual" });
    manifest["spec"]["storage"] = json!({ "size": "2Gi", "quota": "512Mi", "storageClassName": "sized" });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    fill_with_spare(&cluster, LIVE, 0, 1_000).await?;
    cluster.lead_from(2).await?;
    let load = Load::with_leases(&cluster, 100).await?;

    let cut_power = async {
        copies(&cluster, 0).await?;
        let etcd = etcd_of(&cluster, 0)?;
        etcd.signal(Signal::STOP)?;
        cx.fault(&format!("fail-disk {}", cluster.path(0))).await?;
        etcd.signal(Signal::KILL)
    };
    let plugin = Plugin::new(cx)?;
    let (output, ()) = tokio::try_join!(plugin.run("defrag demo --all"), cut_power)?;
    ensure!(!output.status.success(), "the plugin reports success");
    replace_pod(&cluster, 0).await?;
    let after = cluster.converged(3, secs(120)).await?;
    ensure!(after == before, "{before:?} became {after:?}");

    load.verify(cx).await?;
    let revision = cluster.client().await?.put("last", "", None).await?;
    let revision = revision.header().context("no header")?.revision();
    let hashes = until("the members' hashes", secs(60), async || {
        let command = format!("exec demo-1 -c etcd -- etcdctl endpoint hashkv --cluster --rev={revision} -w json");
        let answers: Vec<Value> = serde_json::from_str(&cx.kubectl.run_line(&command).await?)?;
        Ok(Vec::from_iter(
            answers.iter().map(|answer| answer["HashKV"]["hash"].as_u64()),
        ))
    })
    .await?;
    ensure!(
        hashes[0].is_some() && hashes == [hashes[0]; 3],
        "the members' data differs: {hashes:?}"
    );
    Ok(())
}
