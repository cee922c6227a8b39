//! Finds out whether a longer Raft log would spare a restarted member the leader's snapshot, and whether it would fit into memory.

use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::Pod;
use muster_api::quantity;
use muster_api::values::flags::limits::catch_up_entries;

use crate::forward::{metric, metrics};
use crate::kubernetes::ApiAccess;
use crate::look::ClusterLook;
use crate::objects::{etcd_container, pod_condition};

/// The size of a database whose snapshot is too small for clients to notice.
const SMALL: u64 = 128 << 20;
/// The time between the two readings of the leader's metrics.
const SAMPLE: Duration = Duration::from_secs(3);
const TIMEOUT: Duration = Duration::from_secs(5);
/// A pod that became ready later than this after its creation has been unready in between.
const LONGEST_START_SECONDS: u64 = 600;
/// The assumed time of a restart for each GB, in case the pods started with less data.
pub(super) const SECONDS_PER_GB: u64 = 20;
/// The memory that the log may take if etcd has no limit.
const MEMORY_WITHOUT_LIMIT: u64 = 512 << 20;

/// What was measured of a cluster.
#[derive(Debug, Clone, Copy)]
pub(super) struct Readings {
    pub(super) writes_per_second: u64,
    pub(super) bytes_per_write: u64,
    pub(super) restart_seconds: u64,
    /// Whether those seconds follow from [`SECONDS_PER_GB`], and not from the start of a pod.
    pub(super) is_restart_assumed: bool,
    /// etcd's memory limit, in bytes.
    pub(super) memory: Option<u64>,
}

/// A longer log that would help and fit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LongerLog {
    pub(super) entries: u64,
    /// Its bytes in memory, including the room for Go's garbage collector.
    pub(super) memory: u64,
}

impl Readings {
    /// Applies the rule of docs/guides/restarts.md to a cluster with these etcd options.
    pub(super) fn longer_log(self, options: &[String]) -> Option<LongerLog> {
        let kept = catch_up_entries(options).of(options);
        let missed = self.writes_per_second * self.restart_seconds;
        let entries = (2 * missed).next_multiple_of(10_000);
        let memory = 2 * entries * self.bytes_per_write;
        let allowed = self.memory.map_or(MEMORY_WITHOUT_LIMIT, |limit| limit / 4);
        (missed > kept && memory <= allowed).then_some(LongerLog { entries, memory })
    }
}

/// The leader's counters since it started.
#[derive(Debug, Clone, Copy)]
struct Counters {
    at: Instant,
    entries: u64,
    puts: u64,
    wal_bytes: u64,
}

/// Takes the readings, which lasts some seconds. `None` for a small database, or if the leader's metrics cannot be read.
pub(super) async fn read(kubernetes: &ApiAccess, look: &ClusterLook) -> Option<Readings> {
    let (leader, status) = look.detail.answering().find(|(_, status)| status.leads())?;
    if status.database_bytes <= SMALL || look.pods.len() < 3 {
        return None;
    }
    let first = counters(kubernetes, &leader.name).await?;
    tokio::time::sleep(SAMPLE).await;
    let last = counters(kubernetes, &leader.name).await?;
    let entries = last.entries.checked_sub(first.entries)?;
    let recent_size = last.wal_bytes.checked_sub(first.wal_bytes)?.checked_div(entries)?;
    let started_in = look.pods.values().filter_map(start_seconds).min().unwrap_or(0);
    let assumed = status.database_bytes * SECONDS_PER_GB / 1_000_000_000;
    Some(Readings {
        writes_per_second: (entries as f64 / (last.at - first.at).as_secs_f64()) as u64,
        // Large values may be too rare for the sample.
        bytes_per_write: recent_size.max(last.wal_bytes.checked_div(last.puts).unwrap_or(0)),
        restart_seconds: started_in.max(assumed),
        is_restart_assumed: assumed > started_in,
        memory: look.pods.values().filter_map(memory_limit).min(),
    })
}

async fn counters(kubernetes: &ApiAccess, pod: &str) -> Option<Counters> {
    let page = metrics(kubernetes, pod, TIMEOUT).await.ok()?;
    Some(Counters {
        at: Instant::now(),
        entries: metric(&page, "etcd_server_proposals_committed_total")?,
        puts: metric(&page, "etcd_mvcc_put_total")?,
        wal_bytes: metric(&page, "etcd_disk_wal_write_bytes_total")?,
    })
}

/// The seconds from a pod's creation until it was ready.
fn start_seconds(pod: &Pod) -> Option<u64> {
    let ready_at = pod_condition(pod, "Ready", "True")?.last_transition_time.as_ref()?.0;
    let created_at = pod.metadata.creation_timestamp.as_ref()?.0;
    let seconds = u64::try_from(ready_at.as_second() - created_at.as_second()).ok()?;
    (seconds <= LONGEST_START_SECONDS).then_some(seconds)
}

fn memory_limit(pod: &Pod) -> Option<u64> {
    let etcd = etcd_container(pod)?;
    let limit = etcd.resources.as_ref()?.limits.as_ref()?.get("memory")?;
    quantity(&limit.0).map(|bytes| bytes as u64)
}

#[cfg(test)]
mod tests {
    use muster_api::values::flags::limits::{CATCH_UP_ENTRIES, OLD_CATCH_UP_ENTRIES};

    use super::*;

    #[test]
    fn a_longer_log_is_suggested_only_if_it_helps_and_fits() {
        let entries = |writes_per_second, bytes_per_write, memory, option: &str| {
            let readings = Readings {
                writes_per_second,
                bytes_per_write,
                restart_seconds: 45,
                is_restart_assumed: false,
                memory,
            };
            readings.longer_log(&[option.to_owned()]).map(|log| log.entries)
        };
        assert_eq!(entries(500, 1_000, None, ""), Some(50_000));
        assert_eq!(entries(500, 1_000, Some(1 << 30), ""), Some(50_000));
        assert_eq!(entries(100, 1_000, None, ""), None, "the default is enough");
        assert_eq!(entries(500, 1_000, Some(256 << 20), ""), None, "little memory");
        assert_eq!(entries(500, 100_000, None, ""), None, "large values");
        for flag in [CATCH_UP_ENTRIES.flag, OLD_CATCH_UP_ENTRIES.flag] {
            assert_eq!(entries(500, 1_000, None, &format!("{flag}=30000")), None, "{flag}");
            assert_eq!(
                entries(100, 1_000, None, &format!("{flag}=100")),
                Some(10_000),
                "{flag}"
            );
        }
    }
}
