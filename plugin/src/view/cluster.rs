//! The one-line summary of a cluster.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use muster_api::HexId;
use muster_api::crd::endpoints::Endpoints;
use muster_api::crd::status::LastBackup;
use muster_api::protocol::rollback::order::{ROLLBACK, RollbackStatus};
use muster_api::protocol::snapshot_source::SnapshotSource;
use muster_api::protocol::workload;
use serde::Serialize;

use crate::objects::ClusterObject;
use crate::text::{BAD, Table, UNKNOWN, age, duration, paint, value_or};
use crate::view::conditions::phase_style;

/// A cluster as its EtcdCluster describes it.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterLine {
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) size: i32,
    pub(crate) ready: i32,
    pub(crate) leader: Option<String>,
    pub(crate) version: Option<String>,
    pub(crate) target_version: Option<String>,
    pub(crate) phase: Option<String>,
    pub(crate) reason: Option<String>,
    #[serde(rename = "clusterID")]
    pub(crate) cluster_id: Option<HexId>,
    pub(crate) created: Option<Timestamp>,
    /// The earliest expiry of a certificate. `None` without TLS.
    pub(crate) certificates_end: Option<Timestamp>,
    /// The last successful backup, if any.
    pub(crate) last_backup: Option<LastBackup>,
    /// The snapshot that the cluster was restored from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) restored_from: Option<SnapshotSource>,
    /// The rollback in progress, or the one that the annotation requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) rollback: Option<RollbackStatus>,
    /// Where clients connect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) endpoints: Option<Endpoints>,
}

impl ClusterLine {
    /// Builds the summary from the EtcdCluster and its StatefulSet.
    pub(crate) fn of(cluster: &ClusterObject, set: Option<&StatefulSet>) -> Self {
        let status = cluster.status.clone().unwrap_or_default();
        Self {
            namespace: cluster.namespace().unwrap_or_default(),
            name: cluster.name_any(),
            size: cluster.spec.size,
            ready: status.ready_replicas.unwrap_or_default(),
            leader: status.leader,
            version: status.version,
            target_version: status.target_version,
            phase: status.phase,
            reason: status.reason,
            cluster_id: status.cluster_id,
            created: cluster.creation_timestamp().map(|time| time.0),
            certificates_end: set.and_then(workload::certificates_end),
            last_backup: status.last_backup,
            restored_from: status.restored_from,
            rollback: status
                .rollback
                .filter(|it| it.phase.is_under_way() || cluster.annotations().get(ROLLBACK) == Some(&it.order)),
            endpoints: status.endpoints,
        }
    }

    /// The time since the last successful backup.
    fn backup_age(&self, now: Timestamp) -> String {
        let taken = self.last_backup.as_ref().map(|backup| backup.taken_at.parse().ok());
        taken.map_or_else(|| "-".into(), |taken| age(taken, now))
    }

    /// The time until the first certificate expires.
    fn certificates(&self, now: Timestamp) -> String {
        match self.certificates_end.map(|end| end.as_second() - now.as_second()) {
            None => "-".into(),
            Some(..=0) => paint(BAD, "expired"),
            Some(left) => duration(left),
        }
    }

    /// The phase, in its colour.
    pub(crate) fn coloured_phase(&self) -> String {
        let phase = self.phase.as_deref();
        paint(phase_style(phase), phase.unwrap_or(UNKNOWN))
    }
}

/// Formats clusters as a table.
pub(crate) fn overview(clusters: &[ClusterLine], everywhere: bool, wide: bool, now: Timestamp) -> String {
    let mut table = Table::of(clusters);
    if everywhere {
        table.column("NAMESPACE", |cluster| &cluster.namespace);
    }
    table.column("NAME", |cluster| &cluster.name);
    table.column("SIZE", |cluster| cluster.size);
    table.column("READY", |cluster| cluster.ready);
    table.column("LEADER", |cluster| cluster.leader.as_deref().unwrap_or("-"));
    table.column("VERSION", |cluster| cluster.version.as_deref().unwrap_or("-"));
    table.column("STATUS", ClusterLine::coloured_phase);
    table.column("REASON", |cluster| cluster.reason.as_deref().unwrap_or("-"));
    table.column("AGE", |cluster| age(cluster.created, now));
    if wide {
        table.column("TARGET", |cluster| cluster.target_version.as_deref().unwrap_or("-"));
        table.column("LAST BACKUP", |cluster| cluster.backup_age(now));
        table.column("CERTIFICATES", |cluster| cluster.certificates(now));
        table.column("CLUSTER ID", |cluster| value_or(cluster.cluster_id, "-"));
    }
    table.text()
}

#[cfg(test)]
mod tests {
    use k8s_openapi::jiff::SignedDuration;

    use super::*;
    use crate::view::golden::golden;
    use crate::view::tests::{NOW, cluster, degraded};

    #[test]
    fn the_overview_has_one_row_per_cluster() {
        let mut lines = [ClusterLine::of(&cluster(), None), ClusterLine::of(&degraded(), None)];
        lines[0].certificates_end = Some(NOW + SignedDuration::from_hours(77 * 24));
        golden("overview", &overview(&lines, false, false, NOW));
        golden("overview-wide", &overview(&lines, true, true, NOW));
    }
}
