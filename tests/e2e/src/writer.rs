//! Runs a writer against a cluster's client Service, and checks at the end that every acknowledged write is there.

use std::time::{Duration, Instant};

use anyhow::Result;
use muster_test_support::{writer, written};

use crate::cluster::Cluster;
use crate::etcd::connect;
use crate::wait::{secs, until};

/// The pause between two writes.
pub(crate) const PAUSE: Duration = Duration::from_millis(15);

/// The shared writer, bound to an EtcdCluster.
pub(crate) struct Writer(writer::Writer);

/// The report of a writer.
#[derive(Debug, Clone)]
pub(crate) struct Report {
    /// Acknowledged writes, all of them read back.
    pub(crate) acknowledged: usize,
    /// Writes that failed and were tried again under another key.
    pub(crate) failed: usize,
    /// Those of them that ended with an error, and not for the time that a slow machine takes.
    pub(crate) errors: usize,
    /// The longest time without an acknowledged write.
    pub(crate) longest_gap: Duration,
    /// The time of that gap, from the writer's start.
    pub(crate) gap_at: Duration,
}

impl Writer {
    /// Starts to write through the cluster's client Service.
    pub(crate) async fn start(cluster: &Cluster<'_>) -> Result<Self> {
        Self::paced(cluster, PAUSE).await
    }

    /// The same with another pause between two writes.
    pub(crate) async fn paced(cluster: &Cluster<'_>, pause: Duration) -> Result<Self> {
        cluster.client().await?;
        let address = cluster.service_address().await?;
        let writer = writer::Writer::start(move |_| Ok(address.clone()), 1, pause);
        writer.next_write(secs(20)).await?;
        Ok(Self(writer))
    }

    /// Stops in the middle of a loss. Returns what was acknowledged more than a second before `lost`: it has reached every member
    /// by then.
    pub(crate) async fn stop(self, lost: Instant) -> Result<Vec<u64>> {
        let writes = self.0.stop().await?;
        let early = writes.times.partition_point(|time| *time + secs(1) < lost);
        Ok(writes.acknowledged[..early].to_vec())
    }

    /// Stops, and reads every acknowledged write back.
    pub(crate) async fn finish(self, cluster: &Cluster<'_>) -> Result<Report> {
        let writes = self.0.stop().await?;
        let address = cluster.service_address().await?;
        let found = until("all writes to be read", secs(20), async || {
            connect(&address).await?;
            cluster.cx.world.etcd.range(&address, written::PREFIX, true).await
        })
        .await?;
        written::nothing_is_lost(&writes.acknowledged, &found)?;
        let failures = &writes.failures;
        for (at, failure) in failures.iter().take(5) {
            cluster
                .cx
                .step(format!("writer, after {:.1} s: {failure}", at.as_secs_f64()));
        }
        let report = Report {
            acknowledged: writes.acknowledged.len(),
            failed: failures.len(),
            errors: failures
                .iter()
                .filter(|(_, words)| !words.starts_with(writer::TIMED_OUT))
                .count(),
            longest_gap: writes.longest_gap,
            gap_at: writes.gap_at,
        };
        cluster.cx.note(format!(
            "{} writes acknowledged and read back, {} failed, longest gap {} ms",
            report.acknowledged,
            report.failed,
            report.longest_gap.as_millis()
        ));
        Ok(report)
    }
}
