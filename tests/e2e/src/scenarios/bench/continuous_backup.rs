//! The figures of continuous backup. Verdicts are printed and not asserted: tests/BENCHMARKS.md has the method.
//!
//! Only the loss needs Kubernetes. For the others, tests/tools/client-load runs etcd and the image's `muster-backup` by itself.

use std::env;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::backup_times::percent;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::Program;
use crate::procs;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::backups::age_folder;
use crate::scenarios::shared::contents::Contents;
use crate::scenarios::shared::steps::{self, etcd_of};
use crate::scenarios::shared::writers::{self, Write};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Bench,
        "archive-loss",
        "the time until a write is in the store, and the writes that are lost with all volumes",
        loss
    )
    .alone()
    .within(600),
    scenario!(
        Bench,
        "archive-restore",
        "a restore of 2 GB and a million revisions, beside the snapshot alone",
        restore
    )
    .alone()
    .within(1800)
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Bench,
        "archive-memory",
        "the archiver's memory, also with the store down until its buffer is full",
        memory
    )
    .alone()
    .within(900)
    .needs(&[Tool::Versitygw, Tool::ClientLoad]),
];

/// The default interval.
const INTERVAL: Duration = secs(10);
/// The time by which a write may be later than the interval.
const ALLOWANCE: Duration = secs(2);

async fn restore(cx: &Ctx) -> Result<()> {
    measure(cx, "restore").await
}

async fn memory(cx: &Ctx) -> Result<()> {
    measure(cx, "memory").await
}

async fn measure(cx: &Ctx, measure: &str) -> Result<()> {
    let (bed, version) = (&cx.world.bed, cx.world.versions.resolve(&cx.version)?);
    let setting = |name: &str, default: &str| env::var(name).unwrap_or_else(|_| default.to_owned());
    // Where images/build.sh leaves the program of the image.
    let built = bed.root().join(setting("CARGO_TARGET_DIR", "target"));
    let built = built.join(format!("{}-unknown-linux-gnu", env::consts::ARCH));
    let mut path = vec![
        built.join(setting("PROFILE", "release")),
        bed.call(&["etcd-dir", &version]).await?.into(),
        age_folder(cx).await?,
    ];
    if measure == "memory" {
        path.push(bed.call(&["s3-dir"]).await?.into());
    }
    let folder = bed.root().join("out").join(&cx.namespace);
    // The program removes its folder, unless it is killed.
    remove(&folder)?;
    let plan = json!({ "measure": measure, "path": path, "folder": folder, "percent": percent()? });
    cx.at_end("the benchmark's files", async move { remove(&folder) });
    until("a first sample", secs(20), async || {
        ensure!(cx.watch.samples() > 0, "there is none");
        Ok(())
    })
    .await?;
    cx.watch.pause(true);
    let figures = Program::start(cx, "archive", &plan).await?.finish().await?;
    figures.lines().for_each(|line| cx.note(line));
    Ok(())
}

fn remove(folder: &Path) -> Result<()> {
    if folder.exists() {
        std::fs::remove_dir_all(folder)?;
    }
    Ok(())
}

async fn loss(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.apply(3).await?;
    let archive = Archive::apply(&demo, INTERVAL).await?;
    demo.converged(3, secs(180)).await?;
    let timeline = Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    let segments = segments_of(cx, timeline["id"].as_str().unwrap_or_default())?;
    let length = (INTERVAL * 8 * percent()? / 100).max(INTERVAL * 2);
    cx.step(format!("writes for {} s", length.as_secs()));
    let work = async {
        let seen = observe(&segments, length).await?;
        Ok((seen, destroy(&demo, &archive).await?))
    };
    let ((seen, destroyed), writes) = writers::during(&demo, work).await?;

    let mut delays = delays(&writes, &seen);
    delays.sort_unstable();
    let p99 = *delays.get(delays.len() * 99 / 100).context("no write was stored")?;
    cx.note(format!(
        "from acknowledgement to the store, {} writes: median {:.1?}, p99 {p99:.1?}, longest {:.1?} {}",
        delays.len(),
        delays[delays.len() / 2],
        delays[delays.len() - 1],
        verdict(p99)
    ));

    let copy = cx.cluster("copy");
    steps::apply_restore(&copy, 1, &archive.restore(&json!({ "end": true }))).await?;
    let end = steps::ready(&copy, 1).await?["restoredFrom"]["revision"].as_i64();
    let keys = Contents::of(&copy, 0).await?.keys;
    let is_lost = |write: &&Write| !keys.contains_key(&write.key);
    let lost: Vec<_> = writes.iter().filter(is_lost).collect();
    let early = lost.iter().find(|write| Some(write.revision) <= end);
    ensure!(
        early.is_none(),
        "the restore reached revision {end:?}, but lacks {early:?}"
    );
    let span = lost
        .first()
        .map(|write| destroyed.saturating_duration_since(write.acknowledged));
    let span = span.unwrap_or_default();
    cx.note(format!(
        "all volumes destroyed: {} of {} writes are lost, those of the last {span:.1?} {}",
        lost.len(),
        writes.len(),
        verdict(span)
    ));
    Ok(())
}

fn verdict(time: Duration) -> String {
    let aim = INTERVAL + ALLOWANCE;
    format!("(aim: at most {aim:?}; {})", if time <= aim { "met" } else { "MISSED" })
}

/// The process of the archiver in the scenario's namespace.
fn archiver(cx: &Ctx) -> Result<procs::Process> {
    let cluster = format!("{}/demo", cx.namespace);
    let archives = |process: &procs::Process| {
        process.command.get(1).is_some_and(|word| word == "archive") && process.command.contains(&cluster)
    };
    let found = procs::find(archives)?.into_iter().min_by_key(|process| process.pid);
    found.context("the archiver does not run")
}

/// A timeline's folder in the store, through the archiver's mount.
fn segments_of(cx: &Ctx, timeline: &str) -> Result<PathBuf> {
    let folder = format!("root/backups/{}/demo/segments/{timeline}", cx.namespace);
    Ok(archiver(cx)?.folder().join(folder))
}

/// Notes when the store's last revision rises, from the files' names. After `length`, it continues until the worst moment for a
/// loss, just before the next segment.
async fn observe(segments: &Path, length: Duration) -> Result<Vec<(i64, Instant)>> {
    let (start, mut seen) = (Instant::now(), Vec::<(i64, Instant)>::new());
    let is_worst = |seen: &[(i64, Instant)]| seen.last().is_some_and(|(_, at)| at.elapsed() > INTERVAL * 9 / 10);
    while start.elapsed() < length || !is_worst(&seen) {
        let mut last = 0;
        for entry in std::fs::read_dir(segments).with_context(|| segments.display().to_string())? {
            // The name is FIRST-LAST-…, and has a # until the file is complete.
            let name = entry?.file_name().to_string_lossy().into_owned();
            let revision = name.split('-').nth(1).filter(|_| !name.contains('#'));
            last = last.max(revision.and_then(|text| text.parse().ok()).unwrap_or(0));
        }
        if seen.last().is_none_or(|(before, _)| last > *before) {
            seen.push((last, Instant::now()));
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(seen)
}

/// The time from each acknowledgement until the store had that revision, for the writes that it got.
fn delays(writes: &[Write], seen: &[(i64, Instant)]) -> Vec<Duration> {
    let delay = |write: &Write| {
        let (_, stored) = seen.iter().find(|(last, _)| *last >= write.revision)?;
        Some(stored.saturating_duration_since(write.acknowledged))
    };
    writes.iter().filter_map(delay).collect()
}

/// Stops the archiver and all members at once, and deletes their pods and volumes. Returns when that was.
async fn destroy(demo: &Cluster<'_>, archive: &Archive<'_>) -> Result<Instant> {
    let cx = demo.cx;
    let members = (0..3).map(|seat| etcd_of(demo, seat));
    let processes = members.chain([archiver(cx)]).collect::<Result<Vec<_>>>()?;
    // A process that is killed would be restarted, and the archiver would then catch up. One that is stopped stays so.
    for process in &processes {
        process.signal(Signal::STOP)?;
    }
    let destroyed = Instant::now();
    cx.watch.status_may_be_stale(true);
    let line = format!(
        "delete etcdbackupschedule/{} etcdcluster/demo --wait=false",
        archive.name()
    );
    cx.kubectl.run_line(&line).await?;
    let line = format!(
        "delete deployment/{}-archiver statefulset/demo --ignore-not-found",
        archive.name()
    );
    cx.kubectl.run_line(&line).await?;
    cx.kubectl
        .run_line("delete pods --all --grace-period=0 --force")
        .await?;
    cx.kubectl
        .run_line(&format!("delete persistentvolumeclaims --selector {}", demo.selector()))
        .await?;
    for process in &processes {
        process.signal(Signal::KILL)?;
    }
    Ok(destroyed)
}
