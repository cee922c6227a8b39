//! The cost of an idle cluster: memory, CPU and API requests.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use muster_test_support::meter::{Cost, Meter};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::procs::{self, Process};
use crate::wait::secs;
use crate::world::{OPERATOR, SYSTEM};

/// The cost of an idle cluster.
#[derive(Debug, Clone, Default)]
pub(super) struct Rest {
    /// The cost of each agent, its parent process included.
    pub(super) agents: Vec<Cost>,
    /// The cost of each launcher.
    pub(super) launchers: Vec<Cost>,
    /// Bytes of the agent's program, and of the launcher's, which each pod has a copy of.
    pub(super) programs: (u64, u64),
    pub(super) operator: Cost,
    /// API requests of one agent in a minute, on average.
    pub(super) agent_requests: f64,
    /// API requests of the operator in a minute.
    pub(super) operator_requests: f64,
    /// The number of requests, by kind.
    pub(super) requests: BTreeMap<String, usize>,
}

/// Measures an idle cluster.
pub(super) async fn watch(cluster: &Cluster<'_>, span: Duration) -> Result<Rest> {
    let cx = cluster.cx;
    cx.step("settling");
    // Agents poll less often after a minute.
    tokio::time::sleep(secs(75)).await;
    let mut agents = BTreeMap::new();
    for pod in cluster.pods().await?.into_keys() {
        let both = begin(|process| {
            let ours = process.is_agent_in(&cx.namespace) || process.is_agent_worker_in(&cx.namespace);
            ours && process.has("POD_NAME", &pod)
        })?;
        ensure!(
            both.len() == 2,
            "{pod} has {} processes of an agent, not two",
            both.len()
        );
        let etcd = procs::find(|process| process.is_etcd_of(&cx.namespace, &pod))?;
        let launcher = Meter::begin(etcd.first().context("etcd does not run")?.parent()?)?;
        agents.insert(pod, (both, launcher));
    }
    let host = format!("{OPERATOR}-");
    let operator = begin(|process| {
        let here = process.environment.iter().any(|one| {
            one.strip_prefix("HOSTNAME=")
                .is_some_and(|name| name.starts_with(&host))
        });
        here && process.command[0].ends_with("muster-operator")
    })?;
    let log = cx.world.bed.call(&["log", "audit"]).await?;
    let offset = fs::metadata(&log).with_context(|| log.clone())?.len();
    cx.step(format!(
        "{} agents at rest for {:.0} s",
        agents.len(),
        span.as_secs_f64()
    ));
    tokio::time::sleep(span).await;
    let mut rest = Rest::default();
    for (both, launcher) in agents.values() {
        rest.agents.push(Meter::sum(both)?);
        rest.launchers.push(launcher.cost()?);
        rest.programs = (both[0].program_bytes()?, launcher.program_bytes()?);
    }
    rest.operator = Meter::sum(&operator)?;
    rest.count_requests(&added(Path::new(&log), offset)?, &cx.namespace, span, agents.len());
    Ok(rest)
}

impl Rest {
    /// Counts the requests in these lines of the audit log, written during `span`.
    fn count_requests(&mut self, log: &str, namespace: &str, span: Duration, agents: usize) {
        let minutes = span.as_secs_f64() / 60.0;
        let agent = format!("system:serviceaccount:{namespace}:");
        let operator = format!("system:serviceaccount:{SYSTEM}:");
        for line in log.lines() {
            let Ok(entry) = serde_json::from_str::<Value>(line) else {
                continue;
            };
            let user = entry["user"]["username"].as_str().unwrap_or_default();
            let who = match user {
                _ if user.starts_with(&agent) => "agent",
                _ if user.starts_with(&operator) => "operator",
                _ => continue,
            };
            // The audit log has a watch twice: when it opens and when it closes.
            if entry["verb"] == "watch" && entry["stage"] == "ResponseStarted" {
                continue;
            }
            let what = format!(
                "{who} {} {}",
                entry["verb"].as_str().unwrap_or("?"),
                entry["objectRef"]["resource"].as_str().unwrap_or("?")
            );
            *self.requests.entry(what).or_default() += 1;
            match who {
                "agent" => self.agent_requests += 1.0 / minutes / agents as f64,
                _ => self.operator_requests += 1.0 / minutes,
            }
        }
    }
}

/// Begins to measure the processes that fit.
fn begin(fits: impl Fn(&Process) -> bool) -> Result<Vec<Meter>> {
    let found = procs::find(fits)?;
    found.iter().map(|process| Meter::begin(process.folder())).collect()
}

/// The text that was added to a file since it had this length.
fn added(path: &Path, offset: u64) -> Result<String> {
    let mut file = fs::File::open(path)?;
    let rotated = file.metadata()?.len() < offset;
    file.seek(SeekFrom::Start(if rotated { 0 } else { offset }))?;
    let mut text = Vec::new();
    file.read_to_end(&mut text)?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}
