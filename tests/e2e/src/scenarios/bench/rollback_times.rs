//! How long writes stop in a rollback, beside a restart of all members with the same data. The verdict is printed and not
//! asserted: tests/BENCHMARKS.md has the method.

use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::backup_times::percent;
use super::recovery_times::fill;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{completed, object, volume};
use crate::scenarios::shared::rollback::{order, phase};
use crate::scenarios::shared::steps::etcd_of;
use crate::scenarios::shared::writers::{self, Write};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "rollback-times",
    "how long writes stop in a rollback of 2 GB, beside a restart of all members",
    times
)
.alone()
.within(1800)];

/// The size of the data in a full run.
const MEGABYTES: usize = 2_000;
/// The highest ratio that meets the aim.
const AIM: f64 = 1.5;

async fn times(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    let mut manifest = demo.manifest(3);
    manifest["spec"]["etcdOptions"] = json!(["--quota-backend-bytes=8000000000"]);
    manifest["spec"]["storage"] = json!({ "size": "10Gi", "whenDeleted": "Delete" });
    cx.kubectl.apply(&manifest).await?;
    demo.converged(3, secs(180)).await?;
    let megabytes = MEGABYTES * percent()? as usize / 100;
    fill(&demo, megabytes).await?;
    cx.kubectl.apply(&volume("10Gi")).await?;
    let backup = json!({ "clusterName": "demo", "store": { "claimName": "backups" } });
    cx.kubectl.apply(&object("EtcdBackup", "full", backup)).await?;
    completed(cx, "etcdbackup/full").await?;

    cx.step("all members are killed at once");
    let restart = longest_gap(&under_writes(&demo, restart(&demo)).await?);

    let old = cluster_id(&demo).await?;
    cx.watch.replaced(demo.name());
    let roll_back = async {
        let order = order(&demo, "backup=full").await?;
        phase(&demo, &order, &["Switching", "Completed"]).await?;
        phase(&demo, &order, &["Completed"]).await.map(drop)
    };
    let writes = under_writes(&demo, roll_back).await?;
    let switch = writers::switch(&writes, &old, &cluster_id(&demo).await?)?;
    let [restart, rollback, switch] = [restart, longest_gap(&writes), switch.outage].map(|time| time.as_secs_f64());
    let ratio = rollback / restart;
    cx.note(format!(
        "{megabytes} MB: writes stop for {restart:.1} s in a restart, and for {rollback:.1} s in a rollback (its switch: \
         {switch:.1} s): {ratio:.2}x, which {} the aim of {AIM}x",
        if ratio <= AIM { "meets" } else { "misses" }
    ));
    Ok(())
}

async fn cluster_id(demo: &Cluster<'_>) -> Result<String> {
    let status = demo.client().await?.status().await?;
    Ok(format!(
        "{:016x}",
        status.header().map_or(0, |header| header.cluster_id())
    ))
}

/// The quickest restart there is: the pods stay, and the kubelet restarts a container without a backoff the first time.
async fn restart(demo: &Cluster<'_>) -> Result<()> {
    let before = (0..3).map(|seat| etcd_of(demo, seat)).collect::<Result<Vec<_>>>()?;
    before.iter().try_for_each(|process| process.signal(Signal::KILL))?;
    until("every etcd to run again", secs(120), async || {
        for (seat, old) in (0..).zip(&before) {
            ensure!(etcd_of(demo, seat)?.pid != old.pid, "seat {seat} has not restarted");
        }
        Ok(())
    })
    .await
}

/// The writes from before `work` until all members serve again.
async fn under_writes(demo: &Cluster<'_>, work: impl Future<Output = Result<()>>) -> Result<Vec<Write>> {
    let whole = async {
        tokio::time::sleep(secs(8)).await;
        work.await?;
        demo.converged(3, secs(900)).await?;
        // So that the last gap has an end.
        tokio::time::sleep(secs(3)).await;
        Ok(())
    };
    Ok(writers::during(demo, whole).await?.1)
}

fn longest_gap(writes: &[Write]) -> Duration {
    let gaps = writes
        .windows(2)
        .map(|pair| pair[1].acknowledged - pair[0].acknowledged);
    gaps.max().unwrap_or_default()
}
