//! Overwrites one key at a steady rate, which fills a database with history and nothing else.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use tokio::time::{interval, timeout};

use super::archive::Archive;
use super::steps;
use crate::cluster::Cluster;
use crate::wait::{secs, until};

/// The size of the value.
const VALUE: usize = 200_000;

/// What became of the writes.
#[derive(Debug, Default)]
pub(crate) struct Overwrites {
    pub(crate) acknowledged: u32,
    /// Writes that etcd refused for lack of space.
    pub(crate) refused: u32,
    /// Writes that failed for another reason.
    pub(crate) failed: u32,
    /// The largest database file that a member reported, in bytes.
    pub(crate) largest_file: i64,
}

/// Writes `rate` bytes a second for `lasts`. A busy machine takes longer, and writes as much.
pub(crate) async fn overwrite(cluster: &Cluster<'_>, rate: u64, lasts: Duration) -> Result<Overwrites> {
    overwrite_while(cluster, rate, |bytes| bytes < rate * lasts.as_secs()).await
}

/// For benchmarks: stops after `lasts`, however much it has written.
pub(crate) async fn overwrite_at_most(cluster: &Cluster<'_>, rate: u64, lasts: Duration) -> Result<Overwrites> {
    let start = Instant::now();
    overwrite_while(cluster, rate, |_| start.elapsed() < lasts).await
}

/// Writes through the Service while `continues` accepts the bytes sent so far. A writer that has fallen behind catches up.
async fn overwrite_while(cluster: &Cluster<'_>, rate: u64, continues: impl Fn(u64) -> bool) -> Result<Overwrites> {
    let mut seen = Overwrites::default();
    let mut ticks = interval(Duration::from_secs_f64(VALUE as f64 / rate as f64));
    let mut client = cluster.client().await?;
    let mut value = vec![0; VALUE];
    rand::fill(&mut value[..]);
    while continues(u64::from(seen.acknowledged + seen.refused + seen.failed) * VALUE as u64) {
        ticks.tick().await;
        let write = async {
            client.put("overwritten", value.clone(), None).await?;
            client.status().await
        };
        match timeout(secs(3), write).await {
            Ok(Ok(status)) => {
                seen.acknowledged += 1;
                seen.largest_file = seen.largest_file.max(status.db_size());
            }
            Ok(Err(error)) if error.to_string().contains("database space exceeded") => seen.refused += 1,
            _ => {
                seen.failed += 1;
                client = cluster.client().await?;
            }
        }
    }
    Ok(seen)
}

/// Waits until the archive has the cluster's last revision, and checks that it has one timeline, without a gap.
pub(crate) async fn archived_without_gap(cluster: &Cluster<'_>, archive: &Archive<'_>) -> Result<()> {
    let status = steps::status(cluster).await?;
    let id = status["clusterID"].as_str().context("no cluster ID")?;
    // A compacted database is defragmented next, and a member answers nothing meanwhile.
    let revision = until("the revision", secs(180), async || steps::revision(cluster).await).await?;
    let timeline = archive.reaches(id, revision).await?;
    let count = |list: &Value| list.as_array().map_or(0, Vec::len);
    ensure!(
        count(&timeline["ranges"]) == 1 && count(&timeline["gaps"]) == 0,
        "{timeline}"
    );
    let timelines = &archive.catalog().await?["timelines"];
    ensure!(count(timelines) == 1, "{timelines}");
    Ok(())
}
