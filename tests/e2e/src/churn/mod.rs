//! The churn run: several clients, random scaling and random faults. What the
//! clients saw is written down, and checked by a program that knows nothing
//! of Muster (tests/tools/churn-check).
//!
//! ```text
//!   seed ── schedule ── faults ──→ the cluster ←── clients ── history.jsonl ──┐
//!                                       ↑                                     ├─ churn-check
//!                                       └───────── watchers ── watch-*.jsonl ─┘
//! ```

mod clients;
mod faults;
mod history;
mod robustness;
mod schedule;
mod watchers;

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use futures::{StreamExt as _, stream};
use tokio::process::Command;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::evidence;
use crate::false_alarms;
use crate::judge::Settled;
use crate::namespace;
use crate::sampler;
use crate::sick::{self, Sickness};
use crate::wait::secs;
use crate::world::World;

use clients::Clients;
use faults::Faults;
use schedule::Schedule;
use watchers::Watchers;

/// The plan of a churn run.
pub(crate) struct Plan {
    /// The length of scaling and faults, in minutes.
    pub(crate) minutes: f64,
    /// The seeds of the schedules, each for a cluster of its own: the same seed makes the same schedule.
    pub(crate) seeds: Vec<u64>,
    pub(crate) etcd: String,
    /// True if etcd's checker is the judge.
    pub(crate) robustness: bool,
    /// True to keep the namespaces.
    pub(crate) keep: bool,
}

impl Plan {
    /// The number of seeds that run at a time. The traffic of one robustness run keeps two cores busy.
    fn jobs(&self) -> usize {
        if self.robustness { 1 } else { self.seeds.len() }
    }
}

/// Runs the churn; whether all is well.
pub(crate) async fn run(world: World, plan: &Plan) -> Result<bool> {
    let world = Rc::new(world);
    let judge = judge(&world);
    anyhow::ensure!(
        judge.is_file(),
        "{} is missing, and would be missed at the end: `make churn` builds it",
        judge.display()
    );
    world.operator_traffic.start_count().await?;
    let all = plan.seeds.iter().map(|seed| one(&world, plan, *seed));
    let mut good = true;
    for passed in stream::iter(all)
        .buffer_unordered(plan.jobs())
        .collect::<Vec<_>>()
        .await
    {
        good &= passed?;
    }
    if let Err(error) = world.operator_traffic.ensure_none().await {
        println!("{error:#}");
        good = false;
    }
    Ok(good)
}

/// Runs the schedule of one seed on a cluster of its own; whether all is well there.
async fn one(world: &Rc<World>, plan: &Plan, seed: u64) -> Result<bool> {
    let name = if plan.robustness {
        robustness::setting(seed).0
    } else {
        &plan.etcd
    };
    let version = &world.versions.resolve(name)?;
    let schedule = Schedule::new(seed, Duration::from_secs_f64(plan.minutes * 60.0));
    let cx = Ctx::new(Rc::clone(world), &format!("churn-{seed}"), version);
    let folder = world.bed.root().join(format!("out/churn/{seed}"));
    std::fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    std::fs::write(folder.join("schedule.txt"), schedule.to_string())?;
    cx.step(format!(
        "seed {seed}, {} events in {} min, etcd {version}",
        schedule.events.len(),
        plan.minutes
    ));

    namespace::create(&cx).await?;
    let sampler = tokio::task::spawn_local(sampler::run(
        world.client.clone(),
        cx.namespace.clone(),
        Rc::clone(&cx.watch),
        plan.jobs(),
    ));
    // Operator and API server go away all the time: the status is behind by right.
    cx.watch.status_may_be_stale(true);
    let result = if plan.robustness {
        under_robustness(&cx, &schedule).await
    } else {
        churn(&cx, &schedule, &folder).await
    };
    sampler.abort();
    let mut problems: Vec<_> = result.err().map(|error| format!("{error:#}")).into_iter().collect();
    problems.extend(
        cx.watch
            .violations()
            .into_iter()
            .map(|what| format!("invariant: {what}")),
    );
    problems.extend(false_alarms::find(&cx).await);
    if !problems.is_empty() {
        println!("  evidence: {}", evidence::collect(&cx, &problems).await?.display());
    }
    problems.extend(cx.repair().await);
    if !plan.keep {
        namespace::remove(&cx).await?;
    }
    println!();
    for line in cx.notes().iter().chain(&problems) {
        println!("{line}");
    }
    let verdict = if problems.is_empty() { "passed" } else { "FAILED" };
    println!("churn with seed {seed}: {verdict}");
    Ok(problems.is_empty())
}

fn manifest(cluster: &Cluster<'_>, schedule: &Schedule) -> serde_json::Value {
    let mut manifest = cluster.manifest(3);
    if schedule.has(Sickness::HungDisk) {
        manifest["spec"]["storage"] = sick::storage();
    }
    manifest
}

async fn churn(cx: &Ctx, schedule: &Schedule, folder: &Path) -> Result<()> {
    let cluster = cx.cluster("demo");
    cx.kubectl.apply(&manifest(&cluster, schedule)).await?;
    let first = cluster.converged(3, secs(180)).await?;
    let observation = Observation::start(&cluster, schedule.seed).await?;
    let faults = Faults::default();
    let size = play(&cluster, schedule, observation.start, &faults).await?;
    let settled = settle(&cluster, &first, size, &faults).await;
    let observed = observation.finish(&cluster, folder).await;
    settled.and(observed.map(drop))
}

async fn under_robustness(cx: &Ctx, schedule: &Schedule) -> Result<()> {
    let (cluster, change) = (cx.cluster("demo"), robustness::setting(schedule.seed).1);
    cx.note(format!("etcd {}, leaderChange: {change}", cx.version));
    let mut manifest = manifest(&cluster, schedule);
    manifest["spec"]["leaderChange"] = change.into();
    cx.kubectl.apply(&manifest).await?;
    let first = cluster.converged(3, secs(300)).await?;
    let (checker, faults) = (robustness::start(&cluster, schedule.seed).await?, Faults::default());
    let assisted = robustness::Assisted::default();
    let size = tokio::select! {
        size = play(&cluster, schedule, Instant::now(), &faults) => size?,
        never = robustness::strike_leaders(&cluster, &faults, &assisted) => never,
    };
    settle(&cluster, &first, size, &faults).await?;
    robustness::finish(&cluster, checker).await?;
    assisted.check(&cluster, change)
}

/// Undoes the faults, and waits until the same cluster is healthy.
async fn settle(cluster: &Cluster<'_>, first: &Settled, size: u32, faults: &Faults) -> Result<()> {
    let cx = cluster.cx;
    cx.step("no more faults");
    for failure in cx.repair().await {
        cx.step(failure);
    }
    cx.note(faults.summary());
    let last = cluster.converged(size, secs(300)).await?;
    anyhow::ensure!(
        last.cluster_id == first.cluster_id,
        "it is another cluster: {first:?}, {last:?}"
    );
    Ok(())
}

/// Clients and watch streams at work.
pub(crate) struct Observation {
    start: Instant,
    clients: Clients,
    watchers: Watchers,
}

impl Observation {
    /// Starts them on a cluster.
    pub(crate) async fn start(cluster: &Cluster<'_>, seed: u64) -> Result<Self> {
        let start = Instant::now();
        let watchers = Watchers::start(cluster).await?;
        let clients = Clients::start(cluster, start, seed).await?;
        Ok(Self {
            start,
            clients,
            watchers,
        })
    }

    /// Stops them, writes down what they saw, and has it judged; returns the longest time without a success.
    pub(crate) async fn finish(self, cluster: &Cluster<'_>, folder: &Path) -> Result<Duration> {
        std::fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
        let history = self.clients.finish().await?;
        history.write(&folder.join("history.jsonl"))?;
        cluster.cx.note(history.summary());
        self.watchers.finish(cluster, folder).await?;
        check(cluster.cx, folder).await?;
        Ok(history.longest_unavailability().0)
    }
}

/// Carries out the schedule; returns the size that was asked for last.
async fn play(cluster: &Cluster<'_>, schedule: &Schedule, start: Instant, faults: &Faults) -> Result<u32> {
    let mut size = 3;
    for event in &schedule.events {
        tokio::time::sleep(event.at.saturating_sub(start.elapsed())).await;
        if let Err(error) = faults.apply(cluster, &event.action, &mut size).await {
            // The target may be gone, or the API server down. The schedule continues.
            cluster.cx.step(format!("{}: {error:#}", event.action));
        }
    }
    tokio::time::sleep(schedule.length.saturating_sub(start.elapsed())).await;
    Ok(size)
}

/// The path of tests/tools/churn-check, once it is built.
fn judge(world: &World) -> PathBuf {
    world.bed.root().join("out/churn-check")
}

/// Runs tests/tools/churn-check over the history.
async fn check(cx: &Ctx, folder: &Path) -> Result<()> {
    let output = Command::new(judge(&cx.world))
        .arg(folder)
        .output()
        .await
        .context("churn-check")?;
    for line in String::from_utf8_lossy(&output.stdout).lines() {
        cx.note(line);
    }
    anyhow::ensure!(
        output.status.success(),
        "churn-check: {}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(())
}
