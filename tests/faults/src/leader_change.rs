//! The benchmark of unplanned leader changes. Two clusters run side by side: in one the agents assist, and the other is left to etcd.

use std::process::ExitCode;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::select_ok;
use muster_api::crd::leader_change::LeaderChange;
use rustix::process::Signal;
use tokio::time::{sleep, timeout};

use crate::bench::{SIZE, start, term, throttle, with_kit};
use crate::cluster::writer::{check_writes, start_writer};
use crate::cluster::{Cluster, etcd, judge};
use crate::run::keep_evidence;
use crate::wait::{secs, until};

/// The plan of a run.
#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// default, pinned, newest-3.5, newest-3.6 or newest-3.7.
    #[arg(long, default_value = "default")]
    etcd: String,
    /// How often each cluster's leader is killed.
    #[arg(long, default_value_t = 50)]
    kills: usize,
    /// How long the leaders are starved of CPU afterwards.
    #[arg(long, default_value_t = 30)]
    minutes: u64,
}

pub(crate) fn bench(plan: &Plan) -> Result<ExitCode> {
    with_kit(&plan.etcd, async |kit| {
        let (standard, assisted) = tokio::try_join!(start(kit, 1), start(kit, 2))?;
        assisted.objects.set_leader_change(LeaderChange::Assisted);
        let result = tokio::try_join!(
            measure(&standard, "Standard", plan),
            measure(&assisted, "Assisted", plan)
        );
        keep_evidence(&assisted, "leader-change", &[])?;
        tokio::try_join!(standard.close(), assisted.close())?;
        if let (Some(standard), Some(assisted)) = result? {
            println!("ratio of the medians: {:.2}", assisted.div_duration_f64(standard));
        }
        Ok(())
    })
}

/// Returns the median pause.
async fn measure(cluster: &Rc<Cluster>, name: &str, plan: &Plan) -> Result<Option<Duration>> {
    let writer = start_writer(cluster);
    let mut pauses = Vec::new();
    for _ in 0..plan.kills {
        sleep(secs(2)).await;
        pauses.push(kill_leader(cluster).await?);
        until("three members", secs(60), async || judge::look(cluster, SIZE).await).await?;
    }
    pauses.sort();
    let median = pauses.get(pauses.len() / 2).copied();
    println!(
        "{name}: median pause {:.2?} of {pauses:.2?}",
        median.unwrap_or_default()
    );

    let (first, mut lines) = (term(cluster).await?, cluster.lines.subscribe());
    let process = cluster
        .pod(cluster.leader().await?.0)?
        .etcd_process()
        .context("no etcd runs")?;
    let campaign = async { while !lines.recv().await.is_ok_and(|line| line.text.contains("to campaign")) {} };
    let asked = throttle(process, timeout(secs(60 * plan.minutes), campaign))
        .await
        .is_ok();
    ensure!(!asked, "an agent started an election although no etcd had exited");
    println!(
        "{name}: {} elections in {} min of starvation",
        term(cluster).await? - first,
        plan.minutes
    );
    check_writes(writer, cluster).await?;
    Ok(median)
}

/// Returns the time until a write succeeds. One starts every 10 ms, because those that go to the dead leader hang.
async fn kill_leader(cluster: &Cluster) -> Result<Duration> {
    let (leader, _) = cluster.leader().await?;
    let mut client = etcd::connect(cluster.pod((leader + 1) % SIZE)?.address)
        .await?
        .kv_client();
    client.put("probe", "", None).await?;
    cluster
        .pod(leader)?
        .etcd_process()
        .context("no etcd runs")?
        .signal(Signal::KILL);
    let killed = Instant::now();
    let writes = (1..1_000).map(|n| {
        let mut client = client.clone();
        Box::pin(async move {
            sleep(Duration::from_millis(10) * n).await;
            client.put("probe", "", None).await
        })
    });
    select_ok(writes).await?;
    Ok(killed.elapsed())
}
