//! The settings, rounds and tables of `make bench-sick`.

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::sick_member::has_policy;
use super::steps::patch;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::procs;
use crate::sick::restarts;
use crate::wait::{secs, until};

pub(crate) const POLICIES: [&str; 2] = ["Restart", "Report"];

/// The Makefile's setting `name`, which is a positive number.
pub(crate) fn setting(name: &str, default: u32) -> Result<u32> {
    let text = std::env::var(format!("MUSTER_SICK_{name}")).unwrap_or_default();
    let number = if text.is_empty() {
        Some(default)
    } else {
        text.parse().ok()
    };
    number
        .filter(|it| *it > 0)
        .with_context(|| format!("{name} must be a positive whole number, not {text:?}"))
}

/// The cases that the Makefile's setting `CASE` names, or else all.
pub(crate) fn cases<T: Copy>(all: &[(&str, T)]) -> Result<Vec<T>> {
    let text = std::env::var("MUSTER_SICK_CASE").unwrap_or_default();
    let (known, chosen) = (
        Vec::from_iter(all.iter().map(|it| it.0)),
        Vec::from_iter(text.split_terminator(',')),
    );
    ensure!(
        chosen.iter().all(|it| known.contains(it)),
        "CASE takes {}, not {text:?}",
        known.join(", ")
    );
    Ok(all
        .iter()
        .filter(|it| chosen.is_empty() || chosen.contains(&it.0))
        .map(|it| it.1)
        .collect())
}

/// Sets the policy and the leader for a round.
pub(crate) async fn prepare(cluster: &Cluster<'_>, policy: &str, leader: u32) -> Result<()> {
    patch(cluster, &json!({ "sickMemberPolicy": policy })).await?;
    has_policy(cluster, policy == "Restart").await?;
    cluster.lead_from(leader).await
}

/// Waits for the member's return, and counts the round's restarts in all seats. An agent that made one is restarted itself, so
/// that its backoff does not reach into the next round.
pub(crate) async fn conclude(cluster: &Cluster<'_>) -> Result<u32> {
    cluster.converged(3, secs(120)).await?;
    let mut sum = 0;
    for seat in 0..3 {
        let count = until("the agent's metrics", secs(30), async || restarts(cluster, seat).await).await?;
        if count == 0 {
            continue;
        }
        sum += count;
        let (namespace, name) = (&cluster.cx.namespace, cluster.seat(seat));
        for worker in procs::find(|it| it.is_agent_worker_in(namespace) && it.has("HOSTNAME", &name))? {
            worker.signal(Signal::KILL)?;
        }
        until("a new agent", secs(60), async || {
            ensure!(restarts(cluster, seat).await? == 0, "it is the old one");
            Ok(())
        })
        .await?;
    }
    Ok(sum)
}

/// The median and the worst of these seconds. `None` stands for a client that did not resume within `window`.
pub(crate) fn median_and_worst(times: impl Iterator<Item = Option<f64>>, window: u64) -> String {
    let mut times = Vec::from_iter(times.map(|time| time.unwrap_or(f64::INFINITY)));
    times.sort_by(f64::total_cmp);
    let Some(&worst) = times.last() else {
        return "not measured".into();
    };
    let median = times[(times.len() - 1) / 2].midpoint(times[times.len() / 2]);
    let show = |time: f64| {
        if time.is_finite() {
            format!("{time:.1} s")
        } else {
            format!("> {window} s")
        }
    };
    format!("{} / {}", show(median), show(worst))
}

/// Prints a Markdown table, and saves it as `out/bench-sick/NAME.md`.
pub(crate) fn publish(cx: &Ctx, name: &str, header: &str, rows: &[String]) -> Result<()> {
    let rule = "---|".repeat(header.matches('|').count() - 1);
    let table = format!("\n{header}\n|{rule}\n{}\n", rows.join("\n"));
    println!("{table}");
    let folder = cx.world.bed.root().join("out/bench-sick");
    std::fs::create_dir_all(&folder)?;
    Ok(std::fs::write(folder.join(format!("{name}.md")), table)?)
}
