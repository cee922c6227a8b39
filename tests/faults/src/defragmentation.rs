//! Databases that are mostly free space: the agents defragment them, and no client notices.
//!
//! It is no case of the matrix: with the etcd that most cases have, agents defragment nothing.

use std::path::Path;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::CLIENT_PORT;
use muster_test_support::free_space::{LoyalWriter, leave_free_space, sizes_and_terms};
use tokio::time::{sleep, timeout};

use crate::cases::large::bytes;
use crate::cluster::writer::{check_writes, start_writer};
use crate::cluster::{Cluster, etcd, judge};
use crate::fake_kubernetes::pod::bring_programs;
use crate::run::{Kit, certificates, enter, etcdctl, keep_evidence};
use crate::stage::apart;
use crate::stage::gate::{Moment, Verdict};
use crate::wait::{secs, until};

const SIZE: u32 = 3;

/// The plan of a run.
#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// default, newest-3.5, newest-3.6 or newest-3.7.
    #[arg(long, default_value = "default")]
    etcd: String,
    /// Megabytes of each database before; a tenth of them is kept.
    #[arg(long, default_value_t = 300)]
    megabytes: u16,
    /// Kill a member in the middle of it, and then the agent that has it done.
    #[arg(long)]
    interrupted: bool,
}

/// Time from one look at a volume to the next: a small database is written anew in a tenth of a second.
const LOOK: Duration = Duration::from_millis(1);

/// Fills a cluster of three members, has it forget most of that, and waits until the databases are small.
pub(crate) fn shrink(plan: &Plan) -> Result<ExitCode> {
    if let Some(code) = enter(&[&plan.etcd])? {
        return Ok(code);
    }
    let own = std::env::current_exe()?;
    let folder = own.parent().context("a program in a folder")?;
    let programs = bring_programs(folder, &etcdctl(&plan.etcd)?)?;
    let kit = Rc::new(Kit::pack(&plan.etcd, true, certificates(false)?, programs)?);
    apart::make_mount_points()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    tokio::task::LocalSet::new().block_on(&runtime, async {
        let folder = Path::new(apart::ROOT).join("defragmentation");
        let cluster = Cluster::new(&kit, 1, folder, 1, &BirthRecord::unclaimed("", true)).await?;
        let watched = watch(&cluster, plan).await;
        let problems: Vec<_> = watched
            .as_ref()
            .err()
            .map(|error| format!("{error:#}"))
            .into_iter()
            .collect();
        keep_evidence(&cluster, "defragmentation", &problems)?;
        cluster.close().await?;
        watched
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn watch(cluster: &Rc<Cluster>, plan: &Plan) -> Result<()> {
    let megabytes = plan.megabytes;
    cluster.ensure_pods()?;
    for wanted in [1, SIZE] {
        cluster.scale(wanted)?;
        let what = format!("{wanted} members at rest");
        until(&what, secs(60), async || judge::look(cluster, wanted).await).await?;
    }
    let addresses = cluster
        .pods()
        .iter()
        .map(|pod| format!("{}:{CLIENT_PORT}", pod.address))
        .collect::<Vec<_>>();
    let (_, leader) = cluster.leader().await?;
    // Whoever writes by way of a member that is killed notices that.
    let loyal = addresses.iter().filter(|_| !plan.interrupted);
    let writers: Vec<_> = loyal.cloned().map(LoyalWriter::start).collect();
    let writer = start_writer(cluster);
    leave_free_space(&mut etcd::connect(leader).await?, megabytes.into()).await?;
    let before = sizes_and_terms(&addresses).await?;
    println!("megabytes and terms: {before:?}");
    if plan.interrupted {
        interrupt(cluster).await?;
    }
    let small = i64::from(megabytes) / 4;
    let after = until("small databases", secs(300), async || {
        let found = sizes_and_terms(&addresses).await?;
        ensure!(
            found.iter().all(|(size, _)| *size < small),
            "megabytes and terms: {found:?}"
        );
        Ok(found)
    })
    .await?;
    println!("megabytes and terms: {after:?}");
    for writer in writers {
        println!(
            "the longest write of a client took {} ms",
            writer.finish().await?.as_millis()
        );
    }
    let writes = check_writes(writer, cluster).await?;
    let (acknowledged, failed, gap) = (writes.acknowledged.len(), writes.failures.len(), writes.longest_gap);
    println!("{acknowledged} writes acknowledged, {failed} failed, longest gap {gap:?}");
    ensure!(
        plan.interrupted || after[0].1 <= before[0].1 + 1,
        "there was an election, and not only the leader's hand-over"
    );
    judge::look(cluster, SIZE).await.map(drop)
}

/// Kills etcd during one defragmentation, and the leader's agent during another.
async fn interrupt(cluster: &Rc<Cluster>) -> Result<()> {
    let seat = begun(cluster).await?;
    println!("the etcd of seat {seat} is killed while its database is written anew");
    let process = cluster.pod(seat)?.etcd_process().context("no etcd runs")?;
    process.kill().await?;
    until("all members to serve again", secs(60), async || {
        judge::look(cluster, SIZE).await
    })
    .await?;
    let left = bytes(cluster, seat, UNFINISHED)?;
    ensure!(
        left == 0,
        "{left} bytes of an unfinished database are left on the volume"
    );
    // After a failure, an agent waits for an hour. Its successor does not know of the failure, but must heed etcd's exit.
    kill_agent(cluster).await?;
    until("the agents to postpone the next attempt", secs(60), async || {
        ensure_postponed(cluster, seat).await
    })
    .await?;
    // As `kubectl muster defrag` does. The agents then continue with the other members.
    let mut client = etcd::connect(cluster.pod(seat)?.address).await?;
    let by_hand = async { client.defragment().await.context("cannot defragment by hand") };
    let (seat, _) = tokio::try_join!(begun(cluster), by_hand)?;
    println!("the agent beside the leader is killed while the database of seat {seat} is written anew");
    kill_agent(cluster).await
}

/// Checks that the leader's agent gives the exit of the etcd in `seat` as its reason to wait.
async fn ensure_postponed(cluster: &Cluster, seat: u32) -> Result<()> {
    let (_, leader) = cluster.leader().await?;
    let progress = judge::agent_report(leader).await?["defragmentation"].to_string();
    ensure!(
        progress.contains(&format!("-{seat} exited during the last one")),
        "the leader's agent reports {progress}"
    );
    Ok(())
}

/// The beginning of the name of a database that etcd writes anew.
const UNFINISHED: &str = "db.tmp";

/// Waits until a member's database is written anew.
async fn begun(cluster: &Rc<Cluster>) -> Result<u32> {
    let asked = cluster
        .gate
        .trap(|passage| passage.what == "Defragment" && passage.moment == Moment::Asked);
    let asked = timeout(secs(120), asked).await.context("no agent defragments")??;
    asked.release(Verdict::Pass);
    let started = async {
        loop {
            for seat in 0..SIZE {
                if bytes(cluster, seat, UNFINISHED)? > 0 {
                    return Ok(seat);
                }
            }
            sleep(LOOK).await;
        }
    };
    timeout(secs(20), started)
        .await
        .context("no database is written anew")?
}

/// Kills the agent beside the leader.
async fn kill_agent(cluster: &Rc<Cluster>) -> Result<()> {
    let (leader, _) = until("a leader", secs(20), async || cluster.leader().await).await?;
    cluster.pod(leader)?.worker().context("no agent runs")?.kill().await
}
