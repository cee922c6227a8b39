//! What early compaction costs, beside a plain StatefulSet with room to spare. No write may be refused, and the archive may
//! have no gap. The ratios are printed and not asserted: tests/BENCHMARKS.md has the method.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use muster_test_support::etcd::connect;
use serde_json::json;
use tokio::time::sleep;

use super::backup_times::percent;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::plain;
use crate::procs::Process;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::overwrites::{archived_without_gap, overwrite_at_most};
use crate::scenarios::shared::steps::etcd_of;
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Bench,
        "history-small",
        "overwrites that fill a quota of 64 MiB every minute, with 1 and 3 members, beside plain StatefulSets",
        small
    )
    .alone()
    .within(1200),
    scenario!(
        Bench,
        "history-large",
        "overwrites of 5 MB/s with the default quota and a snapshot, beside a plain StatefulSet",
        large
    )
    .alone()
    .within(1200),
];

/// The number of writers of small values that measure a cluster's throughput, and for how long in each round.
const WRITERS: usize = 16;
const ROUND: Duration = Duration::from_secs(2);

/// A cluster of Muster, and a plain one of the same size.
struct Pair<'a> {
    muster: Cluster<'a>,
    plain: Cluster<'a>,
    size: u32,
    quota: u64,
}

impl<'a> Pair<'a> {
    async fn create(cx: &'a Ctx, names: [&str; 2], size: u32, quota: u64) -> Result<Self> {
        let [muster, plain] = names.map(|name| cx.cluster(name).without_tls());
        let mut manifest = muster.manifest(size);
        manifest["spec"]["storage"] = json!({ "size": "8Gi", "quota": format!("{}Mi", quota >> 20) });
        cx.kubectl.apply(&manifest).await?;
        plain::create(
            &plain,
            size,
            &["--quota-backend-bytes=8000000000", "--snapshot-count=10000"],
        )
        .await?;
        muster.converged(size, secs(180)).await?;
        plain.converged(size, secs(180)).await?;
        Ok(Self {
            muster,
            plain,
            size,
            quota,
        })
    }

    /// Overwrites in both. The archiver starts after `archiver_after`.
    async fn overwrite(&self, rate: u64, lasts: Duration, archiver_after: Duration) -> Result<()> {
        let archive = async {
            sleep(archiver_after).await;
            Archive::apply(&self.muster, secs(10)).await
        };
        let (muster, plain) = (
            overwrite_at_most(&self.muster, rate, lasts),
            overwrite_at_most(&self.plain, rate, lasts),
        );
        let (muster, plain, archive, ()) = tokio::try_join!(muster, plain, archive, self.note_peaks(lasts))?;
        self.muster.cx.note(format!(
            "size {}: {} overwrites, {:.2}x those of the plain StatefulSet; {} refused, {} failed; the file reached {}% of the quota",
            self.size,
            muster.acknowledged,
            f64::from(muster.acknowledged) / f64::from(plain.acknowledged),
            muster.refused,
            muster.failed,
            muster.largest_file.unsigned_abs() * 100 / self.quota
        ));
        ensure!(muster.refused == 0, "{muster:?}");
        archived_without_gap(&self.muster, &archive).await
    }

    /// Notes the largest WAL and the most memory of each cluster's first member.
    async fn note_peaks(&self, lasts: Duration) -> Result<()> {
        let (start, mut peaks) = (Instant::now(), [(0, 0); 2]);
        let members = [etcd_of(&self.muster, 0)?, etcd_of(&self.plain, 0)?];
        while start.elapsed() < lasts {
            sleep(secs(2)).await;
            for (etcd, peak) in members.iter().zip(&mut peaks) {
                let (wal, memory) = megabytes(etcd)?;
                *peak = (wal.max(peak.0), memory.max(peak.1));
            }
        }
        let ([(wal, memory), (plain_wal, plain_memory)], size) = (peaks, self.size);
        self.muster.cx.note(format!(
            "size {size}: WAL {wal} MB and memory {memory} MB; in the plain StatefulSet {plain_wal} MB and {plain_memory} MB"
        ));
        Ok(())
    }
}

/// The size of a member's WAL, and its anonymous memory.
fn megabytes(etcd: &Process) -> Result<(u64, u64)> {
    let files = std::fs::read_dir(etcd.folder().join("root/var/lib/etcd/data/member/wal"))?;
    let wal: u64 = files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len())).sum();
    let status = std::fs::read_to_string(etcd.folder().join("status"))?;
    let kib = status.split_whitespace().skip_while(|word| *word != "RssAnon:").nth(1);
    Ok((
        wal / 1_000_000,
        kib.context("no RssAnon")?.parse::<u64>()? * 1_024 / 1_000_000,
    ))
}

fn duration() -> Result<Duration> {
    Ok(secs(600) * percent()? / 100)
}

async fn small(cx: &Ctx) -> Result<()> {
    let (quota, lasts) = (64 << 20, duration()?);
    let pairs = [
        Pair::create(cx, ["one", "plain-one"], 1, quota).await?,
        Pair::create(cx, ["three", "plain-three"], 3, quota).await?,
    ];
    // The archiver has a cost of its own, so it starts when the throughput has been measured.
    let measured = async {
        sleep(secs(40)).await;
        throughput(&pairs, (lasts / 2).saturating_sub(secs(40))).await
    };
    let writes = try_join_all(pairs.iter().map(|pair| pair.overwrite(quota / 60, lasts, lasts / 2)));
    tokio::try_join!(writes, measured).map(drop)
}

async fn large(cx: &Ctx) -> Result<()> {
    let (pair, lasts) = (
        Pair::create(cx, ["three", "plain-three"], 3, 2 << 30).await?,
        duration()?,
    );
    let snapshot = async {
        sleep(lasts * 2 / 3).await;
        let leader = pair.muster.address(pair.muster.leader().await?).await?;
        let (start, mut bytes) = (Instant::now(), 0);
        let mut stream = connect(&leader).await?.snapshot().await?;
        while let Some(part) = stream.message().await? {
            bytes += part.blob().len();
        }
        let (megabytes, seconds) = (bytes / 1_000_000, start.elapsed().as_secs());
        cx.note(format!("a snapshot of {megabytes} MB from the leader took {seconds} s"));
        Ok(())
    };
    tokio::try_join!(pair.overwrite(5_000_000, lasts, Duration::ZERO), snapshot).map(drop)
}

/// Loads each cluster in turn with as many small writes as it takes, and compares the sums.
async fn throughput(pairs: &[Pair<'_>], lasts: Duration) -> Result<()> {
    let (start, mut sums) = (Instant::now(), vec![(0, 0); pairs.len()]);
    while start.elapsed() < lasts {
        for (pair, (muster, plain)) in pairs.iter().zip(&mut sums) {
            *muster += small_writes(&pair.muster).await?;
            *plain += small_writes(&pair.plain).await?;
        }
    }
    for (pair, (muster, plain)) in pairs.iter().zip(sums) {
        let (size, ratio) = (pair.size, f64::from(muster) / f64::from(plain));
        let note = format!("size {size}: {muster} small writes, {ratio:.2}x those of the plain StatefulSet");
        pair.muster.cx.note(note);
    }
    Ok(())
}

async fn small_writes(cluster: &Cluster<'_>) -> Result<u32> {
    let client = connect(&cluster.address(cluster.leader().await?).await?).await?;
    let start = Instant::now();
    let writer = async |number| {
        let (mut client, mut count) = (client.clone(), 0);
        while start.elapsed() < ROUND {
            client.put(format!("small/{number}"), "value", None).await?;
            count += 1;
        }
        anyhow::Ok(count)
    };
    Ok(try_join_all((0..WRITERS).map(writer)).await?.iter().sum())
}
