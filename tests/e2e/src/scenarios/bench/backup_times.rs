//! The cost of a backup of 1 GB, compared with `etcdctl snapshot save` to the same disk, and the time of its restore. No time is
//! asserted: docs/reference/performance.md has the figures.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::process::Stdio;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use etcd_client::GetOptions;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::procs::{self, Process};
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{completed, object, volume};
use crate::scenarios::shared::steps;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "backup-times",
    "the time and memory of a backup of 1 GB beside etcdctl snapshot save, what writers notice, and the time of its restore",
    times
)
.within(1800)];

/// The bytes of a value, and the number of values: half of a value compresses.
const VALUE: usize = 1_000_000;
const VALUES: u32 = 1_000;
const ROUNDS: u32 = 3;
/// The CPU limit of a throttled backup.
const GENTLE: &str = "50m";
/// The memory that a backup may use, in MiB.
const MOST_MEMORY: f64 = 64.0;

/// The cost of one run.
struct Cost {
    seconds: f64,
    /// The largest resident set in MiB.
    memory: f64,
    /// Writes per second during the run.
    writes: f64,
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            seconds,
            memory,
            writes,
        } = self;
        write!(f, "{seconds:.1} s, {memory:.0} MiB, {writes:.0} writes a second")
    }
}

/// The size of a benchmark, in percent of the full one.
pub(super) fn percent() -> Result<u32> {
    let text = std::env::var("MUSTER_BENCH_PERCENT").unwrap_or_else(|_| "100".to_owned());
    let percent = text.parse().ok().filter(|percent| (1..=100).contains(percent));
    percent.with_context(|| format!("PERCENT must be a number from 1 to 100, not {text:?}"))
}

async fn times(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").without_tls();
    cx.kubectl.apply(&manifest(&cluster)).await?;
    cluster.converged(3, secs(180)).await?;
    fill(&cluster).await?;
    cx.kubectl.apply(&volume("10Gi")).await?;
    cx.watch.pause(true);
    for round in 0..ROUNDS {
        let follower = (cluster.leader().await? + 1) % 3;
        let idle = writes_during(&cluster, tokio::time::sleep(secs(10))).await?;
        cx.note(format!("without a backup: {:.0} writes a second", idle.1));
        cx.note(format!(
            "etcdctl snapshot save: {}",
            by_etcdctl(&cluster, follower).await?
        ));
        let cost = by_job(&cluster, &format!("backup-{round}"), json!({})).await?;
        cx.note(format!("EtcdBackup: {cost}"));
    }
    let job = json!({ "resources": { "requests": { "cpu": "10m" }, "limits": { "cpu": GENTLE } } });
    let cost = by_job(&cluster, "gentle", job).await?;
    cx.note(format!("EtcdBackup with a CPU limit of {GENTLE}: {cost}"));
    steps::delete(&cluster).await?;
    for round in 0..ROUNDS {
        restore(
            cx.cluster(&format!("copy-{round}")).without_tls(),
            &format!("backup-{round}"),
        )
        .await?;
    }
    Ok(())
}

fn manifest(cluster: &Cluster<'_>) -> Value {
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"] = json!({ "size": "10Gi", "whenDeleted": "Delete" });
    manifest
}

/// Times a restore from `kubectl apply` until the Service has all the keys, and until the cluster is ready.
async fn restore(copy: Cluster<'_>, backup: &str) -> Result<()> {
    let (mut manifest, start) = (manifest(&copy), Instant::now());
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": backup } });
    copy.cx.kubectl.apply(&manifest).await?;
    let count = until("a read", secs(600), async || {
        let all = GetOptions::new().with_prefix().with_count_only();
        Ok(copy.client().await?.get("large/", Some(all)).await?.count())
    });
    let (count, serves) = (count.await?, start.elapsed());
    ensure!(
        count == i64::from(VALUES * percent()? / 100),
        "{count} keys were restored"
    );
    steps::ready(&copy, 3).await?;
    copy.cx.note(format!(
        "a restore serves after {serves:.1?}, and has three members after {:.1?}",
        start.elapsed()
    ));
    steps::delete(&copy).await
}

async fn by_etcdctl(cluster: &Cluster<'_>, seat: u32) -> Result<Cost> {
    let file = cluster.cx.world.bed.root().join("out/backup-times.db");
    let mut etcdctl = Command::new(etcdctl(cluster.cx).await?);
    etcdctl
        .arg(format!("--endpoints=http://{}", cluster.address(seat).await?))
        .args(["snapshot", "save"])
        .arg(&file);
    let mut child = etcdctl
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()?;
    let saves = |process: &Process| process.command.get(2).is_some_and(|word| word == "snapshot");
    let cost = cost_of(cluster, saves).await?;
    let ended = child.wait().await?;
    ensure!(ended.success(), "etcdctl snapshot save: {ended}");
    std::fs::remove_file(&file)?;
    Ok(cost)
}

async fn by_job(cluster: &Cluster<'_>, name: &str, job: Value) -> Result<Cost> {
    let backup = json!({ "clusterName": "demo", "store": { "claimName": "backups" }, "job": job });
    cluster.cx.kubectl.apply(&object("EtcdBackup", name, backup)).await?;
    let saves = |process: &Process| process.command[0].ends_with("muster-backup");
    let cost = cost_of(cluster, saves).await?;
    completed(cluster.cx, &format!("etcdbackup/{name}")).await?;
    ensure!(cost.memory <= MOST_MEMORY, "{cost}");
    Ok(cost)
}

async fn etcdctl(cx: &Ctx) -> Result<String> {
    let version = cx.world.versions.resolve(&cx.version)?;
    let programs = cx.world.bed.call(&["etcd-dir", &version]).await?;
    Ok(format!("{programs}/etcdctl"))
}

/// Waits until a process starts and exits.
async fn cost_of(cluster: &Cluster<'_>, fits: impl Fn(&Process) -> bool) -> Result<Cost> {
    let process = procs::appears("the program", secs(60), fits).await?;
    let start = Instant::now();
    let mut memory = 0.0_f64;
    let work = async {
        while let Some(highest) = highest(&process) {
            memory = memory.max(highest);
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let ((), writes) = writes_during(cluster, work).await?;
    Ok(Cost {
        seconds: start.elapsed().as_secs_f64(),
        memory,
        writes,
    })
}

/// The peak resident set of a process, in MiB; none after it has exited.
fn highest(process: &Process) -> Option<f64> {
    let text = std::fs::read_to_string(process.folder().join("status")).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    let kib: f64 = line.split_whitespace().next()?.parse().ok()?;
    Some(kib / 1024.0)
}

/// Runs `work` while a client writes small values in sequence; also returns the writes per second.
async fn writes_during<T>(cluster: &Cluster<'_>, work: impl Future<Output = T>) -> Result<(T, f64)> {
    // The Service would choose another member each time.
    let client = connect(&cluster.address(cluster.leader().await?).await?).await?;
    let (count, failure) = (Rc::new(Cell::new(0_u32)), Rc::new(RefCell::new(None)));
    let (counted, failed) = (Rc::clone(&count), Rc::clone(&failure));
    let writer = tokio::task::spawn_local(async move {
        let mut client = client;
        while failed.borrow().is_none() {
            match client.put("small", "value", None).await {
                Ok(_) => counted.set(counted.get() + 1),
                Err(error) => *failed.borrow_mut() = Some(error),
            }
        }
    });
    let start = Instant::now();
    let done = work.await;
    let writes = f64::from(count.get()) / start.elapsed().as_secs_f64();
    writer.abort();
    let failure = failure.borrow_mut().take();
    match failure {
        Some(error) => Err(error.into()),
        None => Ok((done, writes)),
    }
}

async fn fill(cluster: &Cluster<'_>) -> Result<()> {
    let mut client = cluster.client().await?;
    let values = VALUES * percent()? / 100;
    for n in 0..values {
        let mut value = vec![b'x'; VALUE];
        rand::fill(&mut value[..VALUE / 2]);
        let put = client.put(format!("large/{n}"), value, None);
        put.await.with_context(|| format!("value {n} of {values}"))?;
    }
    Ok(())
}
