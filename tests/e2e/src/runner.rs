//! Runs scenarios, each in a namespace of its own, and says how they went.

use std::fmt::Write as _;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail};
use futures::StreamExt as _;
use futures::stream;

use crate::ctx::Ctx;
use crate::evidence;
use crate::namespace;
use crate::sampler;
use crate::scenario::Scenario;
use crate::scenarios;
use crate::world::World;

/// The version that every scenario is run with.
const PINNED: &str = "pinned";
/// The versions that some scenarios are run with as well.
const NEWEST: [&str; 3] = ["newest-3.5", "newest-3.6", "newest-3.7"];

/// The word in the place of a version that has a scenario run in plain text.
const PLAIN: &str = "plain";
/// The main scenarios that are run in plain text as well.
const IN_PLAIN_TEXT: [&str; 3] = ["create-3", "scale-by-scale", "restart-pod"];

/// The plan of a run.
pub(crate) struct Plan {
    /// Names of scenarios; all of the suite when empty.
    pub(crate) names: Vec<String>,
    /// The suite, when no scenario is named.
    pub(crate) suite: Suite,
    /// The etcd version to run with, instead of the usual ones.
    pub(crate) etcd: Option<String>,
    /// True to keep the namespaces.
    pub(crate) keep: bool,
    /// The number of scenarios at a time.
    pub(crate) jobs: usize,
}

/// A collection of scenarios.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Suite {
    /// The main scenarios: what a user does, and what happens to every cluster.
    Main,
    /// The hard scenarios: what breaks at the worst moment.
    Hard,
    /// The main scenarios and the hard ones.
    All,
    /// The suite of `make test`: a choice of both.
    Ci,
}

/// The choice of `make test`: each kind of change and of loss once, and the versions of etcd in turn. A quarter of an hour on 2
/// cores; the suites have the rest.
const CI: [&str; 31] = [
    "self-check",
    "create-3@newest-3.7",
    "create-3@plain",
    "scale-by-scale",
    "writes-1-3-5-3-1@newest-3.6",
    "no-operator",
    "restart-pod@newest-3.7",
    "kill-agent",
    "refused-at-admission",
    "foreign-volume",
    "crash-while-joining@newest-3.7",
    "leader-leaves@newest-3.6",
    "hook-killed",
    "founder-loses-volume@newest-3.6",
    "empty-volume-isolated",
    "corrupt-minority@newest-3.7",
    "quorum-lost-for-good",
    "backup-claim",
    "continuous-backup@newest-3.6",
    "manual-tutorial",
    "manual-backup",
    "restore-ambiguous",
    "restore-same-name@newest-3.7",
    "backup-s3@newest-3.7",
    "move-in@newest-3.7",
    "writes-without-operator",
    "drain-node",
    "unreadable-object",
    "unnoticed-3-5-3",
    "deleted-objects",
    "pvc-deleted",
];

impl Suite {
    fn scenarios(self) -> impl Iterator<Item = &'static Scenario> {
        let main = if self == Self::Hard { &[] } else { scenarios::MAIN };
        let hard = if self == Self::Main { &[] } else { scenarios::HARD };
        main.iter().chain(hard).copied().flatten()
    }
}

/// A scenario with a version.
struct Item {
    scenario: &'static Scenario,
    title: String,
    version: String,
    /// True if it is run in plain text, whatever the others have.
    plain: bool,
}

/// The outcome of a scenario.
struct Outcome {
    title: String,
    took: Duration,
    notes: Vec<String>,
    /// The longest time for which a status said more than was true.
    lag: Duration,
    problems: Vec<String>,
}

/// Runs the plan; true if everything passed.
pub(crate) async fn run(world: World, plan: &Plan) -> Result<bool> {
    let items = items(&world, plan)?;
    let world = Rc::new(world);
    world.operator_traffic.start_count().await?;
    let (alone, together): (Vec<_>, Vec<_>) = items.into_iter().partition(|item| item.scenario.alone);
    let mut outcomes = Vec::new();
    for (items, jobs) in [(together, plan.jobs.max(1)), (alone, 1)] {
        let mut results = stream::iter(items.iter())
            .map(|item| run_one(&world, item, plan.keep, jobs))
            .buffer_unordered(jobs);
        while let Some(outcome) = results.next().await {
            print_outcome(&outcome);
            outcomes.push(outcome);
        }
    }
    Ok(print_summary(&outcomes))
}

/// Prints the names and descriptions of all scenarios, in one piece: a reader such as `head` may stop early.
pub(crate) fn list() {
    let mut text = String::new();
    for (heading, suite) in [("main", Suite::Main), ("hard", Suite::Hard)] {
        let _ = writeln!(text, "{heading}:");
        for scenario in suite.scenarios() {
            let versions = if scenario.every_version {
                " (every etcd version)"
            } else {
                ""
            };
            let _ = writeln!(text, "  {:24} {}{versions}", scenario.name, scenario.about);
        }
    }
    print!("{text}");
}

/// The scenarios of a plan: names as on the command line, with a version behind the `@` if it is not the usual one.
fn titles(plan: &Plan, tls: bool) -> Vec<String> {
    if !plan.names.is_empty() {
        return plan.names.clone();
    }
    if plan.suite == Suite::Ci {
        // A version that is asked for takes the place of these.
        let chosen = |title| match named(title) {
            (name, Some(version)) if version != PLAIN && plan.etcd.is_some() => name,
            _ => title,
        };
        return CI.map(|title| chosen(title).to_owned()).to_vec();
    }
    let mut titles = Vec::new();
    for scenario in plan.suite.scenarios() {
        titles.push(scenario.name.to_owned());
        let newest = NEWEST.iter().filter(|_| scenario.every_version && plan.etcd.is_none());
        let plain = Some(&PLAIN).filter(|_| IN_PLAIN_TEXT.contains(&scenario.name) && tls);
        titles.extend(
            newest
                .chain(plain)
                .map(|version| format!("{}@{version}", scenario.name)),
        );
    }
    titles
}

fn items(world: &World, plan: &Plan) -> Result<Vec<Item>> {
    titles(plan, world.tls)
        .into_iter()
        .map(|title| {
            let (name, version) = named(&title);
            let Some(scenario) = scenarios::all().find(|scenario| scenario.name == name) else {
                bail!("there is no scenario {name}; `muster-e2e list` prints them");
            };
            let etcd = plan.etcd.as_deref();
            let plain = version == Some(PLAIN);
            Ok(Item {
                scenario,
                title: version
                    .or(etcd)
                    .map_or(name.to_owned(), |version| format!("{name}@{version}")),
                version: world
                    .versions
                    .resolve(version.filter(|_| !plain).or(etcd).unwrap_or(PINNED))?,
                plain,
            })
        })
        .collect()
}

/// The name of a scenario, and what it is to be run with, if that is said.
fn named(title: &str) -> (&str, Option<&str>) {
    title
        .split_once('@')
        .map_or((title, None), |(name, version)| (name, Some(version)))
}

async fn run_one(world: &Rc<World>, item: &Item, keep: bool, at_a_time: usize) -> Outcome {
    println!("=== {} (etcd {}): {}", item.title, item.version, item.scenario.about);
    let mut cx = Ctx::new(Rc::clone(world), &item.title, &item.version);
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
    if cx.watch.samples() == 0 {
        problems.push("not a single sample was taken".to_owned());
    }
    if let Err(error) = cx.world.operator_traffic.ensure_none().await {
        problems.push(format!("{error:#}"));
        if let Err(error) = cx.world.operator_traffic.start_count().await {
            problems.push(format!("{error:#}"));
        }
    }
    problems
}

fn print_outcome(outcome: &Outcome) {
    let verdict = if outcome.problems.is_empty() {
        "passed"
    } else {
        "FAILED"
    };
    println!("--- {} {verdict} in {:.1} s", outcome.title, outcome.took.as_secs_f64());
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
        println!("\nno status said more than was true for longer than {lag:.1} s ({title})");
    }
    let failed = outcomes.iter().filter(|outcome| !outcome.problems.is_empty()).count();
    println!();
    println!("{} passed, {failed} failed", outcomes.len() - failed);
    failed == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_make_test_chooses_exists() {
        for title in CI {
            let (name, version) = named(title);
            assert!(scenarios::all().any(|scenario| scenario.name == name), "{name}");
            assert!(version.is_none_or(|it| it == PLAIN || NEWEST.contains(&it)), "{title}");
        }
        let main: Vec<_> = Suite::Main.scenarios().map(|scenario| scenario.name).collect();
        assert!(IN_PLAIN_TEXT.iter().all(|name| main.contains(name)), "{main:?}");
    }
}
