//! Runs scenarios, each in a namespace of its own, and reports the results.

use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use futures::StreamExt as _;
use futures::stream;

use crate::ctx::Ctx;
use crate::evidence;
use crate::false_alarms;
use crate::namespace;
use crate::sampler;
use crate::scenario::Scenario;
use crate::selection::{Item, Selection};
use crate::world::World;

/// The outcome of a scenario.
struct Outcome {
    title: String,
    took: Duration,
    notes: Vec<String>,
    /// The longest time for which a status was ahead of the actual state.
    lag: Duration,
    problems: Vec<String>,
}

/// Runs the scenarios, `jobs` at a time, and then those that must run alone. Returns true if all passed.
pub(crate) async fn run(world: World, selection: &Selection, jobs: usize, keep: bool) -> Result<bool> {
    let items = selection.items()?;
    let resolve = |item: &Item| world.versions.resolve(&item.etcd);
    let versions: Vec<_> = items.iter().map(resolve).collect::<Result<_>>()?;
    let world = Rc::new(world);
    if world.guest.is_none() {
        world.operator_traffic.start_count().await?;
    }
    let (alone, together): (Vec<_>, Vec<_>) = items.iter().zip(versions).partition(|(item, _)| item.scenario.alone);
    let mut outcomes = Vec::new();
    for (items, jobs) in [(together, jobs.max(1)), (alone, 1)] {
        let mut results = stream::iter(items.iter())
            .map(|(item, version)| run_one(&world, item, version, keep, jobs))
            .buffer_unordered(jobs);
        while let Some(outcome) = results.next().await {
            print_outcome(&outcome);
            outcomes.push(outcome);
        }
    }
    let left_out = Vec::from_iter(selection.left_out()?);
    if !left_out.is_empty() {
        let (count, names) = (left_out.len(), left_out.join(", "));
        println!("\nNot run, because they are written for Muster's test cluster ({count}): {names}");
    }
    Ok(print_summary(&outcomes))
}

async fn run_one(world: &Rc<World>, item: &Item, version: &str, keep: bool, at_a_time: usize) -> Outcome {
    println!("=== {} (etcd {version}): {}", item.title, item.scenario.about);
    let mut cx = Ctx::new(Rc::clone(world), &item.title, version);
    cx.tls &= !item.plain;
    let start = Instant::now();
    let mut problems = Vec::new();
    match namespace::create(&cx).await {
        Ok(()) => problems.extend(watched(&cx, item.scenario, at_a_time).await),
        Err(error) => problems.push(format!("namespace {}: {error:#}", cx.namespace)),
    }
    let took = start.elapsed();
    if !problems.is_empty() {
        for problem in &problems {
            println!("  ✗ {problem}");
        }
        match evidence::collect(&cx, &problems).await {
            Ok(folder) => println!("  evidence: {}", folder.display()),
            Err(error) => println!("  evidence could not be collected: {error:#}"),
        }
    }
    problems.extend(
        cx.repair()
            .await
            .into_iter()
            .map(|failure| format!("putting things right: {failure}")),
    );
    if !keep && let Err(error) = namespace::remove(&cx).await {
        problems.push(format!("cleaning up: {error:#}"));
    }
    Outcome {
        title: item.title.clone(),
        took,
        notes: cx.notes(),
        lag: cx.watch.longest_lag(),
        problems,
    }
}

/// Runs the scenario while the sampler watches; returns what went wrong.
async fn watched(cx: &Ctx, scenario: &Scenario, at_a_time: usize) -> Vec<String> {
    let sampler = tokio::task::spawn_local(sampler::run(
        cx.world.client.clone(),
        cx.namespace.clone(),
        Rc::clone(&cx.watch),
        at_a_time,
    ));
    let limit = scenario.limit;
    let result = tokio::time::timeout(limit, (scenario.run)(cx))
        .await
        .unwrap_or_else(|_| {
            Err(anyhow!(
                "not done after {:.0} s; the last step was at {}",
                limit.as_secs_f64(),
                cx.last_step()
            ))
        });
    sampler.abort();
    let mut problems: Vec<_> = result.err().map(|error| format!("{error:#}")).into_iter().collect();
    problems.extend(
        cx.watch
            .violations()
            .into_iter()
            .map(|what| format!("invariant: {what}")),
    );
    problems.extend(false_alarms::find(cx).await);
    if cx.watch.samples() == 0 {
        problems.push("not a single sample was taken".to_owned());
    }
    if cx.world.guest.is_none()
        && let Err(error) = cx.world.operator_traffic.ensure_none().await
    {
        problems.push(format!("{error:#}"));
        if let Err(error) = cx.world.operator_traffic.start_count().await {
            problems.push(format!("{error:#}"));
        }
    }
    problems
}

/// A failure's line has its first problem, because the summary of a long log keeps only that line.
fn print_outcome(outcome: &Outcome) {
    let title = &outcome.title;
    let took = outcome.took.as_secs_f64();
    match outcome.problems.first() {
        None => println!("--- {title} passed in {took:.1} s"),
        Some(problem) => println!("--- {title} FAILED in {took:.1} s: {}", problem.replace('\n', " ")),
    }
}

fn print_summary(outcomes: &[Outcome]) -> bool {
    println!();
    for outcome in outcomes {
        let mark = if outcome.problems.is_empty() { "✓" } else { "✗" };
        println!(
            "{mark} {:32} {:6.1} s  {}",
            outcome.title,
            outcome.took.as_secs_f64(),
            outcome.notes.join("; ")
        );
        for problem in &outcome.problems {
            println!("    {problem}");
        }
    }
    if let Some(latest) = outcomes.iter().max_by_key(|outcome| outcome.lag) {
        let (lag, title) = (latest.lag.as_secs_f64(), &latest.title);
        println!("\nthe longest that a status overstated a cluster's health: {lag:.1} s ({title})");
    }
    let failed = outcomes.iter().filter(|outcome| !outcome.problems.is_empty()).count();
    println!();
    println!("{} passed, {failed} failed", outcomes.len() - failed);
    failed == 0
}
