//! Backup and restore Jobs continue after they are killed.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use crate::ctx::Ctx;
use crate::procs::{self, Process};
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{completed, fill, object, volume};
use crate::wait::{secs, until, until_every};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "backup-killed",
    "a backup is killed while it writes, then the members that it may read from; a restore is killed twice: both complete with all data",
    killed
)
.within(600)];

/// How often 24 MB are written. etcd keeps the earlier revisions, so the snapshot has them all.
const REVISIONS: usize = 8;
/// The bytes after which a snapshot counts as started.
const BEGUN: u64 = 1_000_000;

async fn killed(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(3).await?;
    demo.put_data("before").await?;
    for _ in 0..REVISIONS {
        fill(&demo).await?;
    }
    demo.lead_from(0).await?;
    cx.step("kubectl apply an EtcdBackup");
    cx.kubectl.apply(&volume("1Gi")).await?;
    let backup = json!({ "clusterName": "demo", "store": { "claimName": "backups" } });
    cx.kubectl.apply(&object("EtcdBackup", "once", backup)).await?;
    let store = folder_of(cx, "backups").await?;

    writes(&store).await?;
    cx.step("its program is killed as it writes");
    working(cx, "save").await?.signal(Signal::KILL)?;
    writes(&store).await?;
    cx.step("the next one writes: all followers are killed, of which it reads one");
    for seat in [1, 2] {
        cx.fault(&format!("kill {} etcd", demo.path(seat))).await?;
    }
    completed(cx, "etcdbackup/once").await?;

    cx.step("kubectl apply an EtcdCluster that begins with it");
    let copy = cx.cluster("copy");
    let mut manifest = copy.manifest(3);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    cx.kubectl.apply(&manifest).await?;
    for pause in [0, 300] {
        let program = working(cx, "restore").await?;
        // The second process is killed after it has begun to send.
        tokio::time::sleep(Duration::from_millis(pause)).await;
        program.signal(Signal::KILL)?;
        cx.step("the program that brings the snapshot is killed");
    }
    copy.converged(3, secs(240)).await?;
    copy.check_data("before").await?;
    let (there, here) = (
        large(&demo.address(0).await?, cx).await?,
        large(&copy.address(0).await?, cx).await?,
    );
    ensure!(there == here, "of {there} large values {here} are there");
    demo.converged(3, secs(60)).await.map(drop)
}

async fn large(address: &str, cx: &Ctx) -> Result<i64> {
    let count = async |mut client: etcd_client::Client| {
        let options = etcd_client::GetOptions::new().with_prefix().with_count_only();
        Ok(client.get("large/", Some(options)).await?.count())
    };
    cx.world.etcd.ask(address, count).await
}

/// Waits for the program of a Job in the scenario's namespace.
async fn working(cx: &Ctx, task: &str) -> Result<Process> {
    let works = |process: &Process| {
        let mut words = process.command.iter();
        words.next().is_some_and(|program| program.ends_with("muster-backup"))
            && words.next().is_some_and(|word| word == task)
            && words.any(|word| word.contains(&cx.namespace))
    };
    procs::appears(&format!("muster-backup {task}"), secs(120), works).await
}

/// The folder of a PVC's volume.
async fn folder_of(cx: &Ctx, claim: &str) -> Result<PathBuf> {
    until("a volume for the backups", secs(60), async || {
        let volume = cx.kubectl.volume_of(claim).await?;
        let path = volume["spec"]["local"]["path"].as_str();
        Ok(path.context("no local volume")?.into())
    })
    .await
}

/// Waits until another snapshot is being written to a folder.
async fn writes(folder: &Path) -> Result<()> {
    let before = bytes_in(folder)?;
    until_every(
        "a part of a snapshot",
        secs(120),
        Duration::from_millis(3),
        async || {
            let now = bytes_in(folder)?;
            ensure!(now > before + BEGUN, "{} bytes", now.saturating_sub(before));
            Ok(())
        },
    )
    .await
}

fn bytes_in(folder: &Path) -> Result<u64> {
    let mut bytes = 0;
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        // A file is renamed when it is complete.
        let Ok(about) = entry.metadata() else { continue };
        bytes += if about.is_dir() {
            bytes_in(&entry.path())?
        } else {
            about.len()
        };
    }
    Ok(bytes)
}
