//! Reads a member's free disk space and running snapshots from its pod's metrics, since Status has neither.

use std::time::Duration;

use anyhow::{Context as _, Result};
use muster_api::protocol::names::{AGENT_PORT, METRICS_PORT};

use super::turn::VolumeStats;
use crate::pod_metrics::MetricsPage;

const FREE: &str = "muster_agent_volume_free_bytes";

/// Reads the metrics of the agent and the etcd in the pod with this client URL.
///
/// # Errors
/// One of them does not respond, or the agent cannot measure the volume.
pub(super) async fn figures(url: &str, within: Duration) -> Result<VolumeStats> {
    let (agent, etcd) = tokio::try_join!(
        MetricsPage::read(url, AGENT_PORT, within),
        MetricsPage::read(url, METRICS_PORT, within)
    )?;
    read(&agent, &etcd).context("the agent does not report the volume's free space")
}

fn read(agent: &MetricsPage, etcd: &MetricsPage) -> Option<VolumeStats> {
    Some(VolumeStats {
        free: agent.sum(FREE, "")? as u64,
        sends: etcd.snapshots(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_on_its_way_until_its_stream_has_ended_somehow() {
        let agent = &MetricsPage::from(
            "# TYPE muster_agent_volume_free_bytes gauge\nmuster_agent_volume_free_bytes 1234567\n# EOF\n",
        );
        let etcd = |ended: u32| {
            let text = format!(
                "# TYPE grpc_server_started_total counter\n\
                 grpc_server_started_total{{grpc_method=\"Range\",grpc_type=\"unary\"}} 1.5e+07\n\
                 grpc_server_started_total{{grpc_method=\"Snapshot\",grpc_type=\"server_stream\"}} 3\n\
                 grpc_server_handled_total{{grpc_code=\"Canceled\",grpc_method=\"Snapshot\"}} 1\n\
                 grpc_server_handled_total{{grpc_code=\"OK\",grpc_method=\"Snapshot\"}} {ended}\n"
            );
            MetricsPage::from(text.as_str())
        };
        let figures = |free, sends| Some(VolumeStats { free, sends });
        assert_eq!(read(agent, &etcd(1)), figures(1_234_567, 1));
        assert_eq!(read(agent, &etcd(2)), figures(1_234_567, 0));
        assert_eq!(read(agent, &"".into()), figures(1_234_567, 0));
        assert_eq!(read(&"# EOF\n".into(), &etcd(2)), None);
    }
}
