//! The benchmark: the time of each step, compared with the same pods without Muster, and the cost of an idle cluster.

mod chart;
mod report;
mod rest;
mod steps;

use std::path::{Path, PathBuf};
use std::rc::Rc;

use anyhow::{Context as _, Result};
use serde_json::json;

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::namespace;
use crate::wait::secs;
use crate::world::World;
use crate::writer::Writer;

use report::Results;
pub(crate) use report::Subject;

/// The file with the results of a run, in the repository.
pub(crate) const RESULTS: &str = "out/bench.json";
/// The chart of the performance page.
const CHART: &str = "docs/images/scaling-times.svg";
/// It is as long as a generated one, which makes logins as cheap.
const PASSWORD: &str = "the-password-of-root-in-the-benchmark";

/// The plan of a benchmark.
#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The number of times that each step is measured.
    #[arg(long, default_value_t = 3)]
    repeat: usize,
    /// The etcd versions.
    #[arg(long, value_delimiter = ',', default_values = ["default", "newest-3.7"])]
    etcd: Vec<String>,
    /// The DNS configurations.
    #[arg(long, value_delimiter = ',', default_value = "modern")]
    dns: Vec<String>,
    /// The only subject to measure.
    #[arg(long)]
    only: Option<Subject>,
    /// Measure only 1→5, and the creation of five plain pods.
    #[arg(long, conflicts_with = "only")]
    scale_up: bool,
    /// Give the operator's clusters TLS with only a password, in place of mutual TLS.
    #[arg(long)]
    password_only: bool,
    /// The seconds for which an idle cluster is measured; 0 measures only the steps.
    #[arg(long, default_value_t = 60)]
    rest: u64,
    /// The file for the results.
    #[arg(long, default_value = RESULTS)]
    json: PathBuf,
}

/// Measures, prints a table, and writes `out/bench.json`.
pub(crate) async fn run(world: World, plan: &Plan) -> Result<()> {
    let world = Rc::new(world);
    let before = world.bed.call(&["status"]).await.unwrap_or_default();
    let mut results = Results::default();
    let measured = measure(&world, plan, &mut results).await;
    // Restores the test cluster's configuration.
    if before
        .lines()
        .any(|line| line.starts_with("DNS") && line.ends_with("classic"))
    {
        world.bed.call(&["dns", "classic"]).await?;
    } else {
        world.bed.call(&["dns", "modern"]).await?;
    }
    measured?;
    println!("\n{}", results.table());
    let file = world.bed.root().join(&plan.json);
    std::fs::create_dir_all(file.parent().context("a file in a folder")?)?;
    std::fs::write(&file, format!("{:#}\n", results.json())).with_context(|| file.display().to_string())?;
    println!("written to {}", file.display());
    Ok(())
}

/// Draws the chart of the performance page from these results.
pub(crate) fn write_chart(root: &Path, results: &Path) -> Result<()> {
    let json = std::fs::read_to_string(root.join(results)).with_context(|| results.display().to_string())?;
    let chart = Results::read(&serde_json::from_str(&json)?)?.chart()?;
    std::fs::write(root.join(CHART), chart).context(CHART)
}

async fn measure(world: &Rc<World>, plan: &Plan, results: &mut Results) -> Result<()> {
    for dns in &plan.dns {
        world.bed.call(&["dns", dns]).await?;
        for name in &plan.etcd {
            let version = world.versions.resolve(name)?;
            let cx = Ctx::new(Rc::clone(world), &format!("bench-{dns}@{version}"), &version);
            namespace::create(&cx).await?;
            let done = measure_version(&cx, plan, dns, results).await;
            let removed = namespace::remove(&cx).await;
            done.with_context(|| format!("etcd {version}, {dns} DNS"))?;
            removed?;
        }
    }
    Ok(())
}

async fn measure_version(cx: &Ctx, plan: &Plan, dns: &str, results: &mut Results) -> Result<()> {
    for round in 1..=plan.repeat {
        cx.step(format!("round {round} of {}", plan.repeat));
        let mut record = |subject: Subject, step: &str, seconds: f64| {
            cx.step(format!("{subject}: {step}: {seconds:.2} s"));
            results.add(subject, dns, &cx.version, step, seconds);
        };
        let measures = |subject| plan.only.is_none_or(|only| only == subject);
        if measures(Subject::Floor) {
            for size in [1, 3, 5].into_iter().filter(|size| *size == 5 || !plan.scale_up) {
                for (step, seconds) in steps::floor(cx, &format!("floor{size}-{round}"), size).await? {
                    record(Subject::Floor, &step, seconds);
                }
            }
        }
        if measures(Subject::Muster) {
            let mut times = steps::walk(&cluster(cx, plan, &format!("five-{round}")).await?, &[5]).await?;
            if !plan.scale_up {
                times.extend(steps::walk(&cluster(cx, plan, &format!("walk-{round}")).await?, &[3, 5, 3, 1, 5]).await?);
                times.extend(steps::create_3(&cluster(cx, plan, &format!("three-{round}")).await?).await?);
                times.push(steps::chart(cx, &format!("chart-{round}")).await?);
            }
            for (step, seconds) in times {
                record(Subject::Muster, &step, seconds);
            }
        }
    }
    // What does not depend on DNS is measured once.
    if plan.rest > 0
        && plan.only.is_none_or(|only| only == Subject::Muster)
        && plan.dns.first().is_some_and(|first| first == dns)
    {
        results.add_gap(&cx.version, writing(&cluster(cx, plan, "written").await?).await?);
        let cluster = cluster(cx, plan, "rest").await?;
        steps::create(&cluster, 3).await?;
        results.add_rest(&cx.version, rest::watch(&cluster, secs(plan.rest)).await?);
        steps::remove(&cluster).await?;
    }
    Ok(())
}

/// A handle on a cluster of the operator, whose password's Secret exists if it needs one.
async fn cluster<'a>(cx: &'a Ctx, plan: &Plan, name: &str) -> Result<Cluster<'a>> {
    if !plan.password_only {
        return Ok(cx.cluster(name));
    }
    let metadata = json!({ "name": format!("{name}-etcd-root") });
    let secret =
        json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": { "password": PASSWORD } });
    cx.kubectl.apply(&secret).await?;
    Ok(cx.cluster(name).without_certificate().with_password(PASSWORD))
}

/// The longest write gap of 1→3→5→3→1, in milliseconds.
async fn writing(cluster: &Cluster<'_>) -> Result<u128> {
    steps::create(cluster, 1).await?;
    let writer = Writer::start(cluster).await?;
    for size in [3, 5, 3, 1] {
        cluster.scale(size, By::Patch).await?;
    }
    let report = writer.finish(cluster).await?;
    steps::remove(cluster).await?;
    Ok(report.longest_gap.as_millis())
}
