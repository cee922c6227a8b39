//! The operator with thousands of clusters: time, memory and requests after a restart, and at rest.
//!
//! ```text
//!   clusters     the EtcdClusters, and a change of one size
//!   failing      clusters that quotas refuse, and a terminating namespace
//!   large        large objects that somebody gives the operator's label
//!   stand_ins    what a StatefulSet controller, kubelets and agents would write
//!   operator     the operator as a process: CPU time, memory, idleness
//!   audit        the operator's requests, as the API server counts them
//! ```

mod audit;
mod clusters;
mod failing;
mod large;
mod operator;
mod stand_ins;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use clap::Parser;
use tokio::signal::unix::{SignalKind, signal};

use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use muster_test_support::api_server::{ApiServer, Settings};

use audit::Requests;
use clusters::Clusters;
use operator::Operator;

/// The operator's user: that of its ServiceAccount, so that its rights are those of the manifest.
const OPERATOR: &str = "system:serviceaccount:muster-system:muster-operator";
/// The manifests with the definition and with the operator's rights.
const MANIFESTS: &[&str] = &["deploy/crd.yaml", "deploy/namespace.yaml", "deploy/operator.yaml"];

/// Sizes that are changed while the operator starts.
const CHANGES: usize = 3;
/// The time from one change to the next, when sizes are changed for long.
const PACE: Duration = Duration::from_millis(500);

/// Measures a restart of the operator with many clusters.
#[derive(Debug, Parser)]
struct Plan {
    /// The number of EtcdClusters.
    #[arg(long, default_value_t = 1000)]
    clusters: usize,
    /// Clusters of one member whose pods are stand-ins. Without it, clusters of size 0.
    #[arg(long)]
    pods: bool,
    /// The number of ConfigMaps, and of pods, of 1 MiB that have the label of the first cluster.
    #[arg(long, default_value_t = 0)]
    large: usize,
    /// The number of clusters that quotas refuse, which are added at the end.
    #[arg(long, default_value_t = 0)]
    failing: usize,
    /// The time for which the operator is watched at rest, in seconds.
    #[arg(long, default_value_t = 60)]
    rest: u64,
    /// The time for which one size after another is changed at the end, in minutes.
    #[arg(long, default_value_t = 0)]
    changes: u32,
    /// A snapshot of the API server's etcd: the clusters of an earlier run, which take half an hour to make. It is written
    /// if there is no such file.
    #[arg(long)]
    snapshot: Option<PathBuf>,
    /// The operator's program.
    #[arg(long, default_value = "target/release/muster-operator")]
    operator: PathBuf,
    /// The folder with `kube` and `kubectl` (`testbed kubernetes-dir` prints it).
    #[arg(long)]
    kubernetes: PathBuf,
    /// The folder with `etcd` (`testbed etcd-dir VERSION` prints it).
    #[arg(long)]
    etcd: PathBuf,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    muster_http::crypto::install();
    let plan = Plan::parse();
    let mut terminate = signal(SignalKind::terminate())?;
    // Whatever ends this ends the processes that it has started.
    tokio::select! {
        done = measure(&plan) => done,
        _ = tokio::signal::ctrl_c() => bail!("interrupted"),
        _ = terminate.recv() => bail!("terminated"),
    }
}

async fn measure(plan: &Plan) -> Result<()> {
    step("starting etcd and the API server");
    let snapshot = plan.snapshot.as_deref();
    let earlier = snapshot.filter(|file| file.exists());
    let settings = Settings {
        snapshot: earlier,
        user: Some(("operator", OPERATOR)),
        manifests: MANIFESTS,
        flags: &[],
    };
    let server = ApiServer::start(&plan.kubernetes, &plan.etcd, &settings).await?;
    let clusters = Clusters::new(client(&server).await?, "bench", plan.clusters, i32::from(plan.pods));
    if earlier.is_none() {
        step(&format!("creating {} EtcdClusters", plan.clusters));
        clusters.create_namespaces().await?;
        clusters.create().await?;
    }
    make(plan, &server, &clusters, earlier.is_some()).await?;
    if let Some(file) = snapshot.filter(|_| earlier.is_none()) {
        server.save(file).await?;
    }
    if plan.large > 0 {
        step(&format!("writing {} large ConfigMaps and pods", plan.large));
        large::write(&clusters, plan.large).await?;
    }

    step("restart");
    let before = requests(&server)?;
    let mut second = Operator::start(&plan.operator, &server)?;
    let started = Instant::now();
    let changes = async {
        let mut slowest = Duration::ZERO;
        for index in 0..CHANGES {
            // Early in the list, in its middle, and late.
            let cluster = (2 * index + 1) * plan.clusters / (2 * CHANGES);
            slowest = slowest.max(clusters.change_size(cluster).await?);
        }
        Ok::<_, anyhow::Error>((slowest, started.elapsed()))
    };
    let (idle, changes) = tokio::join!(second.idle(&server), changes);
    let (slowest, changed) = changes.context("a size that was changed during the restart")?;
    print("restart", plan, &second, idle?, &requests(&server)?.since(&before))?;
    println!(
        "{:>14}   {CHANGES} sizes changed within the first {:.1} s; the slowest was acted on after {:.2} s",
        "",
        changed.as_secs_f64(),
        slowest.as_secs_f64()
    );

    rest(plan, &server, &second).await?;
    if plan.changes > 0 {
        step(&format!("{} minutes of changes", plan.changes));
        keep_changing(plan, &clusters, &second).await?;
    }
    if plan.failing > 0 {
        second = failing::measure(plan, &server, &clusters, second).await?;
    }
    second.stop().await?;
    server.stop().await
}

/// Prints what the idle operator uses.
async fn rest(plan: &Plan, server: &ApiServer, operator: &Operator) -> Result<()> {
    step(&format!("{} s at rest", plan.rest));
    let (before, cpu) = (requests(server)?, operator.cpu()?);
    tokio::time::sleep(Duration::from_secs(plan.rest)).await;
    let (requests, minutes) = (requests(server)?.since(&before), plan.rest as f64 / 60.0);
    println!(
        "{:>14}   {:.1} requests a minute ({}), {:.1} more for the Lease; {:.2} s of CPU; {:.0} MiB resident",
        "at rest",
        requests.total() as f64 / minutes,
        requests,
        requests.leases as f64 / minutes,
        (operator.cpu()? - cpu).as_secs_f64(),
        operator.resident_mib()?,
    );
    Ok(())
}

/// A client with all rights.
async fn client(server: &ApiServer) -> Result<Client> {
    let kubeconfig = Kubeconfig::read_from(server.kubeconfig())?;
    let config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
    Ok(Client::try_from(config)?)
}

/// The operator's requests so far.
fn requests(server: &ApiServer) -> Result<Requests> {
    Requests::read(&server.path("audit.log"))
}

/// Lets the operator make every cluster's objects. If they are `there` already, this is for the API server, which has just
/// started, too, and refuses watches for a while.
async fn make(plan: &Plan, server: &ApiServer, clusters: &Clusters, there: bool) -> Result<()> {
    step("first start: the operator makes every cluster's objects");
    let mut first = Operator::start(&plan.operator, server)?;
    let made = first.idle(server).await?;
    print("first start", plan, &first, made, &requests(server)?)?;
    if plan.pods && !there {
        step("writing what a StatefulSet controller, kubelets and agents would write");
        stand_ins::write(clusters).await?;
        first.idle(server).await?;
    }
    first.stop().await
}

/// Changes sizes all the while, and prints the operator's memory ten times.
async fn keep_changing(plan: &Plan, clusters: &Clusters, operator: &Operator) -> Result<()> {
    let (part, mut changed) = (Duration::from_secs(6) * plan.changes, 0);
    let mut pace = tokio::time::interval(PACE);
    for minutes in (1..=10).map(|parts| part.as_secs_f64() * f64::from(parts) / 60.0) {
        let started = Instant::now();
        while started.elapsed() < part {
            pace.tick().await;
            clusters.change_size(changed % plan.clusters).await?;
            changed += 1;
        }
        let resident = operator.resident_mib()?;
        println!("{minutes:>10.1} min   {changed} clusters grown and shrunk; {resident:.0} MiB resident");
    }
    Ok(())
}

fn print(what: &str, plan: &Plan, operator: &Operator, idle: Duration, requests: &Requests) -> Result<()> {
    println!(
        "{what:>14}   {} clusters: idle after {:.1} s; peak RSS {:.0} MiB; {:.1} s of CPU; {} requests ({requests})",
        plan.clusters,
        idle.as_secs_f64(),
        operator.peak_mib()?,
        operator.cpu()?.as_secs_f64(),
        requests.total(),
    );
    Ok(())
}

fn step(what: &str) {
    eprintln!("==> {what}");
}
