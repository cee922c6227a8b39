//! The benchmark of slow disks: a slow leader is replaced once, and in no other situation does leadership move.
//!
//! A tracer holds back the result of each fsync, as `testbed fault slow-disk` does. Leader changes are counted by the raft term.

use std::process::ExitCode;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use muster_api::crd::slow_disk::SlowDiskPolicy;
use tokio::process::{Child, Command};
use tokio::time::sleep;

use crate::bench::{LEADER, SIZE, start, term, throttle, with_kit};
use crate::cluster::writer::{check_writes, start_writer};
use crate::cluster::{Cluster, etcd, judge};
use crate::fake_kubernetes::CLUSTER;
use crate::run::keep_evidence;
use crate::wait::{secs, until};

/// The milliseconds that a slow disk adds to each fsync.
const DELAY: u32 = 200;
/// The time in which the agents must react.
const LIMIT: Duration = secs(60);
/// The time in which they would have reacted, if they were going to.
const QUIET: Duration = secs(90);

/// The plan of a run.
#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The parts to run, one after the other.
    #[arg(default_values = ["leader", "off", "starved", "equal"])]
    parts: Vec<Part>,
    /// default, pinned, newest-3.5, newest-3.6 or newest-3.7.
    #[arg(long, default_value = "default")]
    etcd: String,
    /// The duration of the part `equal`.
    #[arg(long, default_value_t = 30)]
    minutes: u64,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum Part {
    /// The leader's disk is slow.
    Leader,
    /// The same, with the policy Report.
    Off,
    /// The leader's etcd gets a tenth of the time, as under a CPU limit.
    Starved,
    /// All three disks are equally slow.
    Equal,
}

/// Runs each part on a new cluster.
pub(crate) fn bench(plan: &Plan) -> Result<ExitCode> {
    with_kit(&plan.etcd, async |kit| {
        for (slot, part) in (1..).step_by(2).zip(&plan.parts) {
            let name = format!("slow-disk-{part:?}").to_lowercase();
            println!("=== {name}, etcd {}", plan.etcd);
            let cluster = start(kit, slot).await?;
            let result = async {
                let writer = start_writer(&cluster);
                match part {
                    Part::Leader => slow_leader(&cluster, slot + 1).await?,
                    Part::Off => turned_off(&cluster).await?,
                    Part::Starved => starved(&cluster).await?,
                    Part::Equal => equally_slow(&cluster, secs(60 * plan.minutes)).await?,
                }
                check_writes(writer, &cluster).await?;
                judge::look(&cluster, SIZE).await.map(drop)
            };
            let result = result.await;
            let problems = Vec::from_iter(result.as_ref().err().map(|error| format!("{error:#}")));
            keep_evidence(&cluster, &name, &problems)?;
            cluster.close().await?;
            result?;
        }
        Ok(())
    })
}

async fn slow_leader(cluster: &Rc<Cluster>, spare_slot: u8) -> Result<()> {
    let healthy = start(&cluster.kit, spare_slot).await?;
    let healthy_writer = start_writer(&healthy);
    let first = term(cluster).await?;
    let (_disk, begun) = (slow_down(cluster, LEADER, DELAY)?, Instant::now());
    sleep(secs(2)).await;
    compare("with the slow leader", cluster, &healthy, 10).await?;
    let next = replaced(cluster, LIMIT.saturating_sub(begun.elapsed())).await?;
    println!("leadership moved after {:.0} s", begun.elapsed().as_secs_f64());
    healthy.make_leader(next).await?;
    sleep(secs(10)).await;
    let (version, quiet) = (cluster.objects.list_version(), sleep(QUIET));
    let ratio = compare("afterwards", cluster, &healthy, 500).await?;
    healthy_writer.stop().await?;
    healthy.close().await?;
    quiet.await;
    let transfers = term(cluster).await? - first;
    println!("transfers: {transfers}; slow in the status: {:?}", slow_seats(cluster));
    ensure!(transfers == 1, "expected exactly one transfer");
    ensure!(
        ratio <= 1.5,
        "writes take more than 1.5 times as long as on healthy disks"
    );
    let named = slow_seats(cluster).into_iter().map(|(pod, _)| pod);
    ensure!(
        named.eq([format!("{CLUSTER}-{LEADER}")]),
        "the status must name the slow pod only"
    );
    // The leader's agent repeats its write of the members once.
    let writes = cluster.objects.list_version().parse::<u64>()? - version.parse::<u64>()?;
    ensure!(writes <= 1, "{writes} writes to the API server while nothing changed");

    let pod = cluster.pod(next)?;
    cluster.delete(pod.clone());
    until("the leader's pod to be replaced", LIMIT, async || {
        ensure!(cluster.pod(next)?.uid != pod.uid, "it is still there");
        judge::look(cluster, SIZE).await
    })
    .await?;
    let (last, transfers) = (cluster.leader().await?.0, term(cluster).await? - first);
    println!("after a restart of the leader's pod, seat {last} leads");
    ensure!(
        last != LEADER && transfers == 2,
        "a planned transfer chose the slow disk"
    );
    Ok(())
}

async fn turned_off(cluster: &Cluster) -> Result<()> {
    cluster.objects.set_slow_disk_policy(SlowDiskPolicy::Report);
    let _disk = slow_down(cluster, LEADER, DELAY)?;
    stays(cluster, QUIET, 1).await?;
    cluster.objects.set_slow_disk_policy(SlowDiskPolicy::TransferLeadership);
    let begun = Instant::now();
    replaced(cluster, LIMIT).await?;
    println!(
        "turned on: leadership moved after {:.0} s",
        begun.elapsed().as_secs_f64()
    );
    Ok(())
}

/// With 15 ms, no fsync ends within the 10 ms in which etcd runs, so etcd measures about 100 ms for each.
async fn starved(cluster: &Cluster) -> Result<()> {
    let _disk = slow_down(cluster, LEADER, 15)?;
    let process = cluster.pod(LEADER)?.etcd_process().context("no etcd runs")?;
    throttle(process, stays(cluster, QUIET, 0)).await
}

async fn equally_slow(cluster: &Cluster, time: Duration) -> Result<()> {
    let disks = (0..SIZE).map(|seat| slow_down(cluster, seat, DELAY));
    let _disks = disks.collect::<Result<Vec<_>>>()?;
    let load = try_join_all((0..2 * SIZE).map(async |client| -> Result<()> {
        let mut etcd = etcd::connect(cluster.pod(client % SIZE)?.address).await?;
        loop {
            etcd.put(format!("load/{client}"), "x", None).await?;
        }
    }));
    tokio::select! {
        result = stays(cluster, time, SIZE as usize) => result,
        failed = load => failed.map(drop).context("a write of the load"),
    }
}

/// Adds `milliseconds` to each fsync of a seat's etcd, until the result is dropped.
fn slow_down(cluster: &Cluster, seat: u32, milliseconds: u32) -> Result<Child> {
    let process = cluster.pod(seat)?.etcd_process().context("no etcd runs")?;
    Command::new("strace")
        .args(["-f", "-qq", "-o", "/dev/null", "-p", &process.0.to_string()])
        .args(["-e", "trace=fsync,fdatasync", "-e"])
        .arg(format!("inject=fsync,fdatasync:delay_exit={milliseconds}ms"))
        .kill_on_drop(true)
        .spawn()
        .context("strace (Debian: strace)")
}

/// Checks that leadership does not move for `time`, and that the status then names `slow` pods.
async fn stays(cluster: &Cluster, time: Duration, slow: usize) -> Result<()> {
    let (first, version) = (term(cluster).await?, cluster.objects.list_version());
    sleep(time).await;
    let (transfers, named) = (term(cluster).await? - first, slow_seats(cluster));
    let writes = cluster.objects.list_version().parse::<u64>()? - version.parse::<u64>()?;
    println!("in {time:?}: {transfers} transfers, {writes} writes to the API server; slow in the status: {named:?}");
    ensure!(transfers == 0, "leadership moved");
    ensure!(named.len() == slow, "expected {slow} slow pods in the status");
    Ok(())
}

/// Waits until another seat than [`LEADER`] leads, and returns it.
async fn replaced(cluster: &Cluster, within: Duration) -> Result<u32> {
    until("a leadership transfer", within, async || {
        let (leader, _) = cluster.leader().await?;
        ensure!(leader != LEADER, "seat {LEADER} still leads");
        Ok(leader)
    })
    .await
}

/// The pods that the status reports as slow, with their latency in milliseconds.
fn slow_seats(cluster: &Cluster) -> Vec<(String, u64)> {
    let object = cluster.objects.etcd_cluster();
    let seats = object["status"]["seats"].as_array().into_iter().flatten();
    let slow = seats.filter_map(|seat| Some((seat["name"].as_str()?.into(), seat["slowFsyncMilliseconds"].as_u64()?)));
    slow.collect()
}

/// Writes through seats 0 and 1 of both clusters in turn, so that a busy machine delays both alike. Returns the higher ratio
/// of the medians.
async fn compare(when: &str, cluster: &Cluster, healthy: &Cluster, rounds: usize) -> Result<f64> {
    let mut clients = Vec::new();
    for seat in [0, 1] {
        for cluster in [cluster, healthy] {
            clients.push((etcd::connect(cluster.pod(seat)?.address).await?, Vec::new()));
        }
    }
    for _ in 0..rounds {
        for (client, times) in &mut clients {
            sleep(Duration::from_millis(10)).await;
            let begun = Instant::now();
            client.put("measured", "x", None).await?;
            times.push(begun.elapsed());
        }
    }
    let medians = clients.into_iter().map(|(_, mut times)| {
        times.sort();
        times[rounds / 2].as_secs_f64() * 1e3
    });
    let mut worst = 0.0_f64;
    for (seat, pair) in medians.collect::<Vec<_>>().chunks(2).enumerate() {
        let (slow, fast, ratio) = (pair[0], pair[1], pair[0] / pair[1]);
        println!("{when}, through seat {seat}: {slow:.1} ms, against {fast:.1} ms on healthy disks ({ratio:.2}x)");
        worst = worst.max(ratio);
    }
    Ok(worst)
}
