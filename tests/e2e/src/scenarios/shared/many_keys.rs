//! Databases of many small keys, whose indexing and copying take time.

use anyhow::{Context as _, Result, ensure};
use etcd_client::DeleteOptions;
use serde_json::json;

use crate::agent;
use crate::cluster::Cluster;
use crate::go_client::{Program, client_certificates, member_urls};
use crate::wait::{secs, until};

const SPARE: &str = "/spare/";
/// The metrics with the size of a member's file, and with its bytes in use.
const FILE_BYTES: &str = "etcd_mvcc_db_total_size_in_bytes";
const BYTES_IN_USE: &str = "etcd_mvcc_db_total_size_in_use_in_bytes";
/// The metric with the number of hashes for which etcd has read its whole database.
pub(crate) const COMPUTED_HASHES: &str = "etcd_mvcc_hash_rev_duration_seconds_count";

/// Writes keys with random values through the leader.
pub(crate) async fn fill(cluster: &Cluster<'_>, prefix: &str, keys: u32, value_bytes: u32) -> Result<()> {
    cluster
        .cx
        .step(format!("{keys} keys of {value_bytes} bytes are written"));
    let members = member_urls(cluster, [cluster.leader().await?].into_iter());
    let certificates = client_certificates(cluster).await?;
    let plan = json!({ "certificates": certificates, "members": members, "prefix": prefix, "keys": keys, "valueBytes": value_bytes });
    Program::start(cluster.cx, "fill", &plan)
        .await?
        .finish()
        .await
        .map(drop)
}

/// Writes until the leader has compacted its Raft log, so that a member that is away needs a snapshot.
pub(crate) async fn fill_past_the_log(cluster: &Cluster<'_>) -> Result<()> {
    // Each hundred is one entry, and etcd 3.5 compacts its log only after 10,000.
    fill(cluster, "/live/", 1_100_000, 1).await
}

/// Writes `live` keys that stay, and `spare` for [`free_spare_keys`].
pub(crate) async fn fill_with_spare(cluster: &Cluster<'_>, live: u32, spare: u32, value_bytes: u32) -> Result<()> {
    fill(cluster, SPARE, spare, value_bytes).await?;
    fill(cluster, "/live/", live, value_bytes).await
}

/// Deletes the spare keys, compacts, and waits until a fifth of each of the three files is free. Clients must be writing, because etcd
/// counts its free pages when it commits.
pub(crate) async fn free_spare_keys(cluster: &Cluster<'_>, spare: u32) -> Result<()> {
    cluster.cx.step(format!("{spare} keys are deleted and compacted"));
    let mut client = cluster.client().await?;
    let mut revision = 0;
    for thousand in 0..spare.div_ceil(1_000) {
        let deleted = client
            .delete(
                format!("{SPARE}{thousand:05}"),
                Some(DeleteOptions::new().with_prefix()),
            )
            .await?;
        revision = deleted.header().context("no header")?.revision();
    }
    client.compact(revision, None).await?;
    for seat in 0..3 {
        let ip = cluster.pod(seat).await?.ip.context("no address")?;
        until("the compaction to free its pages", secs(400), async || {
            tokio::time::sleep(secs(1)).await;
            let share = metric(&ip, BYTES_IN_USE).await? / metric(&ip, FILE_BYTES).await?;
            ensure!(share < 0.8, "{share:.2} of the file of seat {seat} is in use");
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// The megabytes of the three files. It is an error if more than a tenth of one is free.
pub(crate) async fn small_files(cluster: &Cluster<'_>) -> Result<Vec<f64>> {
    let mut sizes = Vec::new();
    for pod in cluster.pods().await?.into_values() {
        let ip = pod.ip.context("no address")?;
        let size = metric(&ip, FILE_BYTES).await?;
        let used = metric(&ip, BYTES_IN_USE).await?;
        ensure!(used > 0.9 * size, "{} uses {used} of {size} bytes", pod.name);
        sizes.push((size / 1e6).round());
    }
    Ok(sizes)
}

/// A metric without labels, from the etcd at this address.
pub(crate) async fn metric(ip: &str, name: &str) -> Result<f64> {
    let page = agent::get(ip, 2381, "/metrics").await?;
    let value = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    Ok(value.with_context(|| format!("etcd has no metric {name}"))?.parse()?)
}
