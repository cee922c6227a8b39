//! The last backup of a cluster, as its EtcdCluster tells it: the condition `BackedUp`, and the time of the last good one. Client
//! required.
//!
//! They have an owner of their own among the writers of the status, since a look at the cluster knows nothing of backups.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;
use kube::runtime::events::EventType;
use kube::{Resource, ResourceExt};
use muster_api::Reason;
use muster_api::backup::EtcdBackupStatus;
use muster_api::cluster::EtcdCluster;
use muster_api::names::BACKUP_MANAGER;
use muster_api::status::LastBackup;
use serde_json::json;

use super::active;
use super::observe::schedule_of;
use crate::k8s::conditions::{BACKED_UP, Finding};
use crate::k8s::decode;
use crate::k8s::error::ReconcileError;
use crate::k8s::events::event;
use crate::k8s::patch::apply_status;
use crate::runtime::context::Context;

/// Tells a cluster how its last backup ended, if the cluster is still there.
///
/// # Errors
/// A request failed.
pub(super) async fn report(
    context: &Context,
    cluster: &str,
    backup: &ObjectMeta,
    status: &EtcdBackupStatus,
) -> Result<(), ReconcileError> {
    if cluster.is_empty() {
        // A spec that names none.
        return Ok(());
    }
    let namespace = backup.namespace.as_deref().unwrap_or_default();
    let Some(cluster) = find(context, namespace, cluster).await? else {
        return Ok(());
    };
    let own = schedule_of(backup);
    let others = active::schedules(context, namespace, &cluster.name_any()).await?;
    let others = others.iter().filter(|schedule| Some(&schedule.name_any()) != own);
    let complaint = others.filter_map(active::complaint).next();
    let failed = status.snapshot.is_none() || is_doubtful(status);
    let ended = EndedBackup {
        name: backup.name.as_deref().unwrap_or_default(),
        status,
        complaint,
    };
    let (condition, last) = ended.told(&cluster, &Time(Timestamp::now()));
    if failed {
        let event = event(EventType::Warning, failure(status), &condition.message);
        context.events.publish(&cluster, &[event]).await;
    }
    context.vitals.metrics.backed_up(if failed { "failed" } else { "ok" });
    write(context, &cluster, &condition, last.as_ref()).await
}

/// True if the backup has a snapshot that no quorum confirmed. It counts as a failure wherever a good backup is asked for.
pub(crate) fn is_doubtful(status: &EtcdBackupStatus) -> bool {
    status.snapshot.as_ref().is_some_and(|snapshot| snapshot.doubtful)
}

/// The reason for a backup that is no good one.
fn failure(status: &EtcdBackupStatus) -> Reason {
    if is_doubtful(status) {
        Reason::SnapshotDoubtful
    } else {
        Reason::BackupFailed
    }
}

/// Tells a cluster that a schedule of it is late, if the cluster is still there.
///
/// # Errors
/// A request failed.
pub(super) async fn overdue(
    context: &Context,
    namespace: &str,
    cluster: &str,
    why: &str,
) -> Result<(), ReconcileError> {
    let Some(cluster) = find(context, namespace, cluster).await? else {
        return Ok(());
    };
    let last = cluster.status.as_ref().and_then(|status| status.last_backup.clone());
    let message = format!("{why} {}", good(last.as_ref()));
    let finding = Finding::new(BACKED_UP, false, Reason::BackupOverdue, message);
    let condition = finding.condition(&cluster, &Time(Timestamp::now()));
    let event = event(EventType::Warning, Reason::BackupOverdue, &condition.message);
    context.events.publish(&cluster, &[event]).await;
    write(context, &cluster, &condition, last.as_ref()).await
}

async fn find(context: &Context, namespace: &str, cluster: &str) -> Result<Option<EtcdCluster>, ReconcileError> {
    let found = decode::clusters(&context.client, namespace).get_opt(cluster).await;
    let found = found.map_err(ReconcileError::reading("EtcdCluster"))?;
    Ok(found.map(|found| match decode::read(found.into_inner()) {
        Ok(cluster) => cluster,
        Err(unreadable) => unreadable.cluster,
    }))
}

async fn write(
    context: &Context,
    cluster: &EtcdCluster,
    condition: &Condition,
    last: Option<&LastBackup>,
) -> Result<(), ReconcileError> {
    let patch = json!({
        "apiVersion": EtcdCluster::api_version(&()), "kind": "EtcdCluster",
        "status": { "conditions": [condition], "lastBackup": last },
    });
    let written = apply_status(&context.client, cluster, BACKUP_MANAGER, &patch).await;
    written
        .map(drop)
        .map_err(ReconcileError::writing("record the last backup in the status"))
}

/// A backup that has ended.
struct EndedBackup<'a> {
    name: &'a str,
    status: &'a EtcdBackupStatus,
    /// The sentence about another schedule of the cluster that brings no backups: a good one here does not make up for it.
    complaint: Option<String>,
}

impl EndedBackup<'_> {
    /// The condition, and the last good backup: the newest one, whichever ended last.
    fn told(self, cluster: &EtcdCluster, now: &Time) -> (Condition, Option<LastBackup>) {
        let Self {
            name,
            status,
            complaint,
        } = self;
        let before = cluster.status.as_ref().and_then(|status| status.last_backup.clone());
        let confirmed = status.snapshot.as_ref().filter(|snapshot| !snapshot.doubtful);
        let saved = confirmed.map(|snapshot| LastBackup {
            name: name.to_owned(),
            taken_at: snapshot.taken_at.clone(),
            revision: Some(snapshot.revision),
            cluster_id: Some(snapshot.cluster_id),
        });
        let last = before
            .into_iter()
            .chain(saved.clone())
            .max_by(|a, b| a.taken_at.cmp(&b.taken_at));
        let good = good(last.as_ref());
        let finding = match (saved, complaint) {
            (Some(_), None) => Finding::new(BACKED_UP, true, Reason::BackedUp, good),
            (Some(_), Some(complaint)) => {
                Finding::new(BACKED_UP, false, Reason::BackupOverdue, format!("{complaint} {good}"))
            }
            (None, _) => {
                let why = status.message.as_deref().unwrap_or_default();
                let outcome = if is_doubtful(status) { "is doubtful" } else { "failed" };
                let message = format!("EtcdBackup {name} {outcome}: {why} {good}");
                Finding::new(BACKED_UP, false, failure(status), message)
            }
        };
        (finding.condition(cluster, now), last)
    }
}

fn good(last: Option<&LastBackup>) -> String {
    match last {
        Some(last) => format!(
            "The last successful backup is {}, taken at {}.",
            last.name, last.taken_at
        ),
        None => "There is no successful backup yet.".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use muster_api::backup::schedule::EtcdBackupScheduleStatus;
    use muster_api::cluster::EtcdClusterSpec;
    use muster_api::status::EtcdClusterStatus;
    use serde_json::Value;

    use super::*;

    fn status(taken_at: Option<&str>) -> EtcdBackupStatus {
        let snapshot: Value = json!({
            "key": "k", "takenAt": taken_at, "revision": 1, "size": 1, "storedSize": 1, "sha256": "", "clusterID": "1",
            "etcdVersion": "3.6.16",
        });
        EtcdBackupStatus {
            snapshot: taken_at.and_then(|_| serde_json::from_value(snapshot).ok()),
            message: Some("The key is wrong.".into()),
            ..EtcdBackupStatus::default()
        }
    }

    fn told(
        cluster: &EtcdCluster,
        name: &str,
        status: &EtcdBackupStatus,
        now: &Time,
    ) -> (Condition, Option<LastBackup>) {
        let ended = EndedBackup {
            name,
            status,
            complaint: None,
        };
        ended.told(cluster, now)
    }

    #[test]
    fn a_good_backup_does_not_hide_a_schedule_that_fails() {
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let mut offsite = crate::backup::tests::schedule();
        assert_eq!(active::complaint(&offsite), None);
        offsite.status = Some(EtcdBackupScheduleStatus {
            last_failure: Some("nightly-1: the key is wrong.".into()),
            ..EtcdBackupScheduleStatus::default()
        });
        let status = status(Some("2027-01-02T00:00:00Z"));
        let ended = EndedBackup {
            name: "hourly-7",
            status: &status,
            complaint: active::complaint(&offsite),
        };
        let (condition, last) = ended.told(&cluster, &Time(Timestamp::UNIX_EPOCH));
        assert_eq!(
            (condition.status.as_str(), last.unwrap().name),
            ("False", "hourly-7".into())
        );
        let said = "EtcdBackupSchedule nightly is not producing backups: nightly-1: the key is wrong. The last \
             successful backup is hourly-7";
        assert!(condition.message.starts_with(said), "{condition:?}");
    }

    #[test]
    fn a_failure_does_not_hide_the_last_good_backup() {
        let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let now = Time(Timestamp::UNIX_EPOCH);
        let (condition, last) = told(&cluster, "a", &status(None), &now);
        assert_eq!((condition.status.as_str(), &last), ("False", &None));
        let (condition, last) = told(&cluster, "b", &status(Some("2027-01-02T00:00:00Z")), &now);
        assert_eq!(condition.status, "True");
        cluster.status = Some(EtcdClusterStatus {
            last_backup: last,
            ..EtcdClusterStatus::default()
        });
        let (condition, last) = told(&cluster, "c", &status(None), &now);
        assert!(
            condition
                .message
                .contains("The key is wrong. The last successful backup is b"),
            "{condition:?}"
        );
        assert_eq!(last.unwrap().name, "b");
        let (_, last) = told(&cluster, "d", &status(Some("2027-01-01T00:00:00Z")), &now);
        assert_eq!(last.unwrap().name, "b", "it was begun earlier and ended later");
    }

    #[test]
    fn a_doubtful_snapshot_is_no_good_backup() {
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let mut status = status(Some("2027-01-02T00:00:00Z"));
        status.snapshot.as_mut().unwrap().doubtful = true;
        let (condition, last) = told(&cluster, "b", &status, &Time(Timestamp::UNIX_EPOCH));
        assert_eq!((condition.status.as_str(), last), ("False", None));
        assert_eq!(condition.reason, Reason::SnapshotDoubtful.name());
    }
}
