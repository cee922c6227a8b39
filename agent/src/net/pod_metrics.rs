//! Reads a pod's Prometheus metrics, for facts that no other API provides.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use muster_http::StatusCode;
use muster_membership::busy::{Counters, Work};

use crate::net::address::host_of;
use crate::net::http_get::http_get;

/// The revision of the last compaction; -1 before the first.
const FORGOTTEN: &str = "etcd_debugging_mvcc_compact_revision";
/// The numbers of compactions that etcd has begun and finished since it started. The first counts a compaction only once its index
/// is compacted, which takes seconds with a million keys.
const BEGUN: &str = "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count";
const FINISHED: &str = "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count";

/// The gauges of work during which etcd serves no reads.
const LONG_WORK: [(&str, Work); 3] = [
    ("etcd_disk_defrag_inflight", Work::Defragmenting),
    ("etcd_server_snapshot_apply_in_progress_total", Work::LoadingSnapshot),
    ("etcd_network_snapshot_receive_inflights_total", Work::ReceivingSnapshot),
];

/// The scraped metrics of one process.
pub(crate) struct MetricsPage(String);

/// The state of etcd's last compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LastCompaction {
    /// The compacted revision; `None` if etcd has never compacted.
    pub(crate) revision: Option<i64>,
    /// Whether etcd is still deleting revisions.
    pub(crate) running: bool,
    /// Whether etcd has finished a compaction since it started.
    pub(crate) any_finished: bool,
}

impl MetricsPage {
    /// Scrapes `port` on the host of this client URL.
    ///
    /// # Errors
    /// The request fails.
    pub(crate) async fn read(url: &str, port: u16, within: Duration) -> Result<Self> {
        Self::at(&format!("{}:{port}", host_of(url)?), within).await
    }

    /// Scrapes this host and port.
    ///
    /// # Errors
    /// The request fails.
    pub(crate) async fn at(address: &str, within: Duration) -> Result<Self> {
        let answer = http_get(address, "/metrics", within)
            .await
            .context(address.to_owned())?;
        ensure!(answer.status() == StatusCode::OK, "{address}: {}", answer.status());
        Ok(Self(String::from_utf8_lossy(answer.body()).into_owned()))
    }

    /// The sum of a metric's samples that have this label; `None` if there are none.
    pub(crate) fn sum(&self, name: &str, label: &str) -> Option<f64> {
        let samples = self.0.lines().filter_map(|line| {
            let (labels, value) = line.strip_prefix(name)?.rsplit_once(' ')?;
            // Go writes large numbers with an exponent.
            let value: f64 = value.parse().ok()?;
            labels.contains(label).then_some(value)
        });
        samples.reduce(|sum, value| sum + value)
    }

    /// The state of this etcd's last compaction.
    pub(crate) fn last_compaction(&self) -> LastCompaction {
        let revision = self.sum(FORGOTTEN, "").filter(|value| *value > 0.0);
        LastCompaction {
            revision: revision.map(|revision| revision as i64),
            running: self.count(BEGUN, "") > self.count(FINISHED, ""),
            any_finished: self.count(FINISHED, "") > 0,
        }
    }

    /// A value that changes whenever etcd loads its database again: its start time, and the number of snapshots that it has received.
    pub(crate) fn database_epoch(&self) -> (u64, u64) {
        (
            self.count("process_start_time_seconds", ""),
            self.count("etcd_network_snapshot_receive_success", ""),
        )
    }

    /// Whether this etcd has received and loaded a snapshot from the leader since it started.
    pub(crate) fn has_applied_snapshot(&self) -> bool {
        self.count("etcd_network_snapshot_receive_success", "") > 0
            && self.count("etcd_server_proposals_applied_total", "") > 0
            && self.count("etcd_server_snapshot_apply_in_progress_total", "") == 0
    }

    /// The bytes of the keys and values that this etcd has stored since it started. `None` once it has received the leader's snapshot.
    pub(crate) fn bytes_put(&self) -> Option<u64> {
        let has_own_data = self.count("etcd_network_snapshot_receive_success", "") == 0;
        has_own_data.then(|| self.count("etcd_debugging_mvcc_total_put_size_in_bytes", ""))
    }

    /// The number of snapshots that this etcd is sending to clients and to other members.
    pub(crate) fn snapshots(&self) -> u64 {
        let streams = |name| self.count(name, r#"grpc_method="Snapshot""#);
        let to_clients = streams("grpc_server_started_total").saturating_sub(streams("grpc_server_handled_total"));
        to_clients + self.count("etcd_network_snapshot_send_inflights_total", "")
    }

    /// Whether a watcher of this etcd has yet to be sent past revisions.
    pub(crate) fn has_slow_watchers(&self) -> bool {
        self.count("etcd_debugging_mvcc_slow_watcher_total", "") > 0
    }

    /// The counters that show whether this etcd makes progress.
    pub(crate) fn progress(&self) -> Counters {
        Counters {
            applied: self.count("etcd_server_proposals_applied_total", ""),
            committed: self.count("etcd_server_proposals_committed_total", ""),
            snapshots: self.count("etcd_network_snapshot_receive_success", ""),
            has_leader: self.count("etcd_server_has_leader", "") > 0,
            commits: self.count("etcd_disk_backend_commit_duration_seconds_count", ""),
            long_work: LONG_WORK
                .into_iter()
                .find_map(|(gauge, work)| (self.count(gauge, "") > 0).then_some(work)),
        }
    }

    /// The bytes of etcd's heap: its Raft log, its index, and garbage of up to 2 min.
    pub(crate) fn heap(&self) -> u64 {
        self.count("go_memstats_heap_alloc_bytes", "")
    }

    /// The number of live keys.
    pub(crate) fn keys(&self) -> u64 {
        self.count("etcd_debugging_mvcc_keys_total", "")
    }

    /// The number of revisions that compactions have removed since this etcd started.
    pub(crate) fn removed_revisions(&self) -> u64 {
        self.count("etcd_debugging_mvcc_db_compaction_keys_total", "")
    }

    fn count(&self, name: &str, label: &str) -> u64 {
        self.sum(name, label).unwrap_or(0.0) as u64
    }
}

#[cfg(test)]
impl From<&str> for MetricsPage {
    fn from(text: &str) -> Self {
        Self(text.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_in_flight_until_its_stream_closes_with_any_code() {
        let sends = |ended: u32| {
            let text = format!(
                "# TYPE grpc_server_started_total counter\n\
                 grpc_server_started_total{{grpc_method=\"Range\",grpc_type=\"unary\"}} 1.5e+07\n\
                 grpc_server_started_total{{grpc_method=\"Snapshot\",grpc_type=\"server_stream\"}} 3\n\
                 grpc_server_handled_total{{grpc_code=\"Canceled\",grpc_method=\"Snapshot\"}} 1\n\
                 grpc_server_handled_total{{grpc_code=\"OK\",grpc_method=\"Snapshot\"}} {ended}\n"
            );
            MetricsPage::from(text.as_str()).snapshots()
        };
        assert_eq!((sends(1), sends(2), MetricsPage::from("").snapshots()), (1, 0, 0));
    }

    /// The metrics are from etcd 3.5.21 and 3.7.3.
    #[test]
    fn a_running_compaction_is_distinguished_from_a_finished_one() {
        let page = |revision: &str, begun: u32, finished: u32| {
            let text =
                format!("# TYPE {FORGOTTEN} gauge\n{FORGOTTEN} {revision}\n{BEGUN} {begun}\n{FINISHED} {finished}\n");
            let found = MetricsPage::from(text.as_str()).last_compaction();
            (found.revision, found.running, found.any_finished)
        };
        assert_eq!(page("-1", 0, 0), (None, false, false));
        assert_eq!(page("3", 1, 0), (Some(3), true, false));
        assert_eq!(page("1.234567e+06", 2, 2), (Some(1_234_567), false, true));
    }

    #[test]
    fn a_member_that_gets_the_log_or_is_in_the_middle_of_a_snapshot_has_applied_none() {
        for (received, applying, applied, done) in [
            (0, 0, 50, false),
            (1, 0, 0, false),
            (1, 1, 50, false),
            (1, 0, 128, true),
        ] {
            let page = format!(
                "etcd_network_snapshot_receive_success{{From=\"a0\"}} {received}\n\
                 etcd_server_snapshot_apply_in_progress_total {applying}\n\
                 etcd_server_proposals_applied_total {applied}\n"
            );
            assert_eq!(MetricsPage::from(page.as_str()).has_applied_snapshot(), done, "{page}");
        }
    }
}
