//! Reads the local etcd's fsync histogram, and measures how long etcd waits for the CPU.
//!
//! Both use the metrics port, which is always plain HTTP and which `spec.etcdOptions` cannot move.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use muster_api::protocol::names::METRICS_PORT;
use tokio::time::sleep;

use super::latency::Histogram;
use crate::net::http_get::http_get;
use crate::net::pod_metrics::MetricsPage;
use crate::sidecar::context::Context;

const TIMEOUT: Duration = Duration::from_secs(5);
/// The number of requests whose median is the CPU delay.
const PROBES: usize = 9;
/// The longest delay before each probe. It is random, so that the requests fall anywhere in the 100 ms period of a CPU
/// limit.
const PROBE_SPREAD: Duration = Duration::from_millis(100);

/// Reads the histogram.
///
/// # Errors
/// etcd does not respond, or has no such metric.
pub(super) async fn read_histogram(ctx: &Context) -> Result<Histogram> {
    let page = ctx.etcd_metrics(TIMEOUT).await?;
    histogram(&page).context("etcd's metrics have no histogram of WAL fsyncs")
}

/// The median time that etcd takes to return a 404, for which it needs the CPU but no disk and no lock. The agent's
/// container cannot see the CPU statistics of etcd's.
///
/// # Errors
/// etcd does not respond.
pub(super) async fn cpu_delay(ctx: &Context) -> Result<Duration> {
    let metrics = ctx.local_host(METRICS_PORT);
    let mut delays = [Duration::ZERO; PROBES];
    for delay in &mut delays {
        sleep(PROBE_SPREAD.mul_f64(rand::random())).await;
        let begun = Instant::now();
        http_get(&metrics, "/", TIMEOUT).await?;
        *delay = begun.elapsed();
    }
    delays.sort();
    Ok(delays[PROBES / 2])
}

fn histogram(page: &MetricsPage) -> Option<Histogram> {
    Some(Histogram {
        started: page.sum("process_start_time_seconds", "").unwrap_or_default(),
        count: page.sum("etcd_disk_wal_fsync_duration_seconds_count", "")? as u64,
        seconds: page.sum("etcd_disk_wal_fsync_duration_seconds_sum", "")?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_histogram_is_that_of_the_wal() {
        let page = "# TYPE etcd_disk_wal_fsync_duration_seconds histogram\n\
            etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 1.2e+06\n\
            etcd_disk_wal_fsync_duration_seconds_sum 2400.5\n\
            etcd_disk_wal_fsync_duration_seconds_count 1.2e+06\n\
            etcd_snap_fsync_duration_seconds_count 7\n\
            process_start_time_seconds 1.79788753712e+09\n";
        let expected = Histogram {
            started: 1_797_887_537.12,
            count: 1_200_000,
            seconds: 2_400.5,
        };
        assert_eq!(histogram(&page.into()), Some(expected));
        assert_eq!(histogram(&"process_start_time_seconds 1\n".into()), None);
    }
}
