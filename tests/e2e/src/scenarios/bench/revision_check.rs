//! What the agents' comparison of revisions costs an idle cluster.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use muster_test_support::meter::Meter;
use tokio::time::sleep;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::{agent, procs};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "revision-check-cost",
    "the CPU time of an idle cluster in a minute with two comparisons, and in one without",
    run
)
.alone()
.within(600)];

/// After a start, the agents compare at 15, 45, 105, 225 and 465 s. After a change of leader, they begin again.
const QUIET_AFTER: Duration = Duration::from_secs(270);
const WINDOW: Duration = Duration::from_secs(60);
const COMPARISONS_IN_WINDOW: f64 = 2.0;
const STEADY_INTERVAL: Duration = Duration::from_secs(900);

async fn run(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    cx.watch.pause(true);
    sleep(QUIET_AFTER).await;
    let quiet = measure(&cluster).await?;
    cluster.lead_from((cluster.leader().await? + 1) % 3).await?;
    let busy = measure(&cluster).await?;
    let reads = (busy.reads - quiet.reads) / COMPARISONS_IN_WINDOW;
    ensure!(
        (10.0..120.0).contains(&reads),
        "{reads} reads are not one comparison by each agent"
    );
    let cpu_seconds = (busy.millicores - quiet.millicores) / 1_000.0 * WINDOW.as_secs_f64() / COMPARISONS_IN_WINDOW;
    let millicores = cpu_seconds / STEADY_INTERVAL.as_secs_f64() * 1_000.0;
    cx.note(format!(
        "a comparison by all agents takes {reads:.0} reads and {cpu_seconds:.2} s of CPU; in steady state that is {millicores:.2} \
         millicores, or {:.1}% of the {:.0} that etcd and the agents use otherwise",
        100.0 * millicores / quiet.millicores,
        quiet.millicores
    ));
    Ok(())
}

/// The load of all etcd processes and agents in one window.
struct Load {
    millicores: f64,
    reads: f64,
}

async fn measure(cluster: &Cluster<'_>) -> Result<Load> {
    let namespace = &cluster.cx.namespace;
    let before = reads(cluster).await?;
    let is_etcd = |process: &procs::Process| (0..3).any(|seat| process.is_etcd_of(namespace, &cluster.seat(seat)));
    let processes = procs::find(|process| is_etcd(process) || process.is_agent_worker_in(namespace))?;
    let meters = processes.iter().map(|process| Meter::begin(process.folder()));
    let meters = meters.collect::<Result<Vec<_>>>()?;
    sleep(WINDOW).await;
    Ok(Load {
        millicores: Meter::sum(&meters)?.millicores,
        reads: reads(cluster).await? - before,
    })
}

/// The number of Range requests that all members have received.
async fn reads(cluster: &Cluster<'_>) -> Result<f64> {
    let mut sum = 0.0;
    for pod in cluster.list_pods().await? {
        let page = agent::get(&pod.ip.context("no address")?, 2381, "/metrics").await?;
        let mut lines = page.lines();
        let line = lines.find(|line| line.starts_with(r#"grpc_server_started_total{grpc_method="Range""#));
        let count = line
            .and_then(|line| line.rsplit(' ').next())
            .context("no count of reads")?;
        sum += count.parse::<f64>()?;
    }
    Ok(sum)
}
