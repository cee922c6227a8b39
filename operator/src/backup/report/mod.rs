//! Reports backups on the EtcdCluster: the `BackedUp` condition, and the last successful backup.
//!
//! These fields have their own field manager, because the cluster's reconciler knows nothing about backups.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::runtime::events::EventType;
use muster_api::Reason;
use muster_api::crd::backup::EtcdBackup;
use muster_api::crd::backup::EtcdBackupStatus;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::status::LastBackup;
use muster_api::protocol::names::BACKUP_MANAGER;
use serde_json::json;

use super::job::observe::schedule_of;
use crate::k8s::conditions::{BACKED_UP, Finding, previous};
use crate::k8s::decode;
use crate::k8s::error::ReconcileError;
use crate::k8s::events::event;
use crate::k8s::patch::apply_status;
use crate::k8s::read::{get, list};
use crate::runtime::context::Context;

pub(crate) mod schedules;

/// Reports the result of a backup on its cluster, if the cluster still exists.
///
/// # Errors
/// A request failed.
pub(super) async fn report(
    context: &Context,
    cluster: &str,
    backup: &ObjectMeta,
    status: &EtcdBackupStatus,
) -> Result<(), ReconcileError> {
    let namespace = backup.namespace.as_deref().unwrap_or_default();
    let Some(cluster) = find(context, namespace, cluster).await? else {
        return Ok(());
    };
    let own = schedule_of(backup);
    let others = schedules::schedules(context, namespace, &cluster.name_any()).await?;
    // If the update of a schedule's CronJob was rejected, the CronJob keeps running with the old spec.
    let counts =
        |schedule: &&EtcdBackupSchedule| Some(&schedule.name_any()) != own || schedules::blocked(schedule).is_some();
    let others = others.iter().filter(counts);
    let complaint = others.filter_map(schedules::complaint).next();
    let failed = status.snapshot.is_none() || is_doubtful(status);
    let name = backup.name.as_deref().unwrap_or_default();
    let (condition, last) = after_backup(&cluster, name, status, complaint, &Time(Timestamp::now()));
    if failed {
        let event = event(EventType::Warning, failure(status), &condition.message);
        context.events.publish(&cluster, &[event]).await;
    }
    context.vitals.metrics.backed_up(if failed { "failed" } else { "ok" });
    write(context, &cluster, Some(&condition), last.as_ref(), None).await
}

/// Whether the backup has a snapshot that no quorum confirmed. Such a backup never counts as successful.
pub(crate) fn is_doubtful(status: &EtcdBackupStatus) -> bool {
    status.snapshot.as_ref().is_some_and(|snapshot| snapshot.doubtful)
}

/// The reason for an unsuccessful backup.
fn failure(status: &EtcdBackupStatus) -> Reason {
    if is_doubtful(status) {
        Reason::SnapshotDoubtful
    } else {
        Reason::BackupFailed
    }
}

/// Reports an overdue schedule on its cluster, if the cluster still exists.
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
    write(context, &cluster, Some(&condition), last.as_ref(), None).await
}

/// Sets `BackedUp` to false while a schedule of the cluster is blocked, and reverts that once none is. `is_blocked` is
/// whether the caller knows of a blocked schedule.
///
/// # Errors
/// A request failed, or the cluster changed meanwhile.
pub(super) async fn blocked(
    context: &Context,
    namespace: &str,
    cluster: &str,
    is_blocked: bool,
) -> Result<(), ReconcileError> {
    let Some(cluster) = find(context, namespace, cluster).await? else {
        return Ok(());
    };
    let before = previous(&cluster, BACKED_UP);
    if !is_blocked && before.is_none_or(|before| before.reason != Reason::ScheduleBlocked.name()) {
        return Ok(());
    }
    let schedules = schedules::schedules(context, namespace, &cluster.name_any()).await?;
    let was_blocked = before.is_some_and(|before| before.reason == Reason::ScheduleBlocked.name());
    let is_corrected = was_blocked && schedules.iter().find_map(schedules::blocked).is_none();
    let ended = if is_corrected {
        last_ended(context, namespace, &cluster.name_any()).await?
    } else {
        None
    };
    let condition = with_schedules(&cluster, &schedules, ended, &Time(Timestamp::now()));
    if condition.as_ref().map(|condition| &condition.message) == before.map(|before| &before.message) {
        return Ok(());
    }
    let last = cluster.status.as_ref().and_then(|status| status.last_backup.as_ref());
    write(context, &cluster, condition.as_ref(), last, cluster.resource_version()).await?;
    if let Some(condition) = condition.filter(|condition| condition.reason == Reason::ScheduleBlocked.name()) {
        let event = event(EventType::Warning, Reason::ScheduleBlocked, &condition.message);
        context.events.publish(&cluster, &[event]).await;
    }
    Ok(())
}

/// The name and the status of the cluster's EtcdBackup that finished last.
async fn last_ended(
    context: &Context,
    namespace: &str,
    cluster: &str,
) -> Result<Option<(String, EtcdBackupStatus)>, ReconcileError> {
    let backups = decode::objects::<EtcdBackup>(&context.client, namespace);
    let ended = list(&backups, None, "EtcdBackups", |backup| {
        let status = decode::decode::<EtcdBackupStatus>("status", &backup.data["status"]).ok()?;
        let counts = backup.data["spec"]["clusterName"] == cluster && status.completed_at.is_some();
        counts.then(|| (backup.name_any(), status))
    });
    let ended = ended.await?;
    Ok(ended.into_iter().max_by_key(|(_, status)| status.completed_at.clone()))
}

/// The condition of a cluster with these active schedules. Once none is blocked any more, a failure of the `last_ended` backup
/// shows again.
fn with_schedules(
    cluster: &EtcdCluster,
    schedules: &[EtcdBackupSchedule],
    last_ended: Option<(String, EtcdBackupStatus)>,
    now: &Time,
) -> Option<Condition> {
    let last = cluster.status.as_ref().and_then(|status| status.last_backup.as_ref());
    let bad = |reason, why: String| Finding::new(BACKED_UP, false, reason, format!("{why} {}", good(last)));
    if let Some(why) = schedules.iter().find_map(schedules::blocked) {
        return Some(bad(Reason::ScheduleBlocked, why).condition(cluster, now));
    }
    let before = previous(cluster, BACKED_UP)?;
    if before.reason != Reason::ScheduleBlocked.name() {
        return Some(before.clone());
    }
    if let Some((name, status)) = &last_ended
        && (status.snapshot.is_none() || is_doubtful(status))
    {
        let (condition, _) = after_backup(cluster, name, status, None, now);
        return Some(condition);
    }
    let finding = match schedules.iter().find_map(schedules::complaint) {
        Some((reason, why)) => bad(reason, why),
        None => Finding::new(BACKED_UP, true, Reason::BackedUp, good(Some(last?))),
    };
    Some(finding.condition(cluster, now))
}

pub(super) async fn find(
    context: &Context,
    namespace: &str,
    cluster: &str,
) -> Result<Option<EtcdCluster>, ReconcileError> {
    if cluster.is_empty() {
        // The spec names no cluster.
        return Ok(None);
    }
    let found = get(&decode::clusters(&context.client, namespace), cluster, "EtcdCluster").await?;
    Ok(found.map(|found| match decode::read(found) {
        Ok(cluster) => cluster,
        Err(unreadable) => unreadable.cluster,
    }))
}

/// Writes the condition, or removes it. With `version`, only if the cluster still has that resource version.
async fn write(
    context: &Context,
    cluster: &EtcdCluster,
    condition: Option<&Condition>,
    last: Option<&LastBackup>,
    version: Option<String>,
) -> Result<(), ReconcileError> {
    let mut patch = json!({ "status": { "conditions": Vec::from_iter(condition) } });
    if let Some(last) = last {
        patch["status"]["lastBackup"] = json!(last);
    }
    if let Some(version) = version {
        patch["metadata"] = json!({ "resourceVersion": version });
    }
    let what = "record the last backup in the status";
    apply_status(&context.client, cluster, BACKUP_MANAGER, patch, what).await?;
    Ok(())
}

/// The condition after the backup `name` has finished, and the last successful backup: the one with the newest snapshot,
/// whichever finished last. `complaint` is the reason and the message for another schedule of the cluster that produces no
/// backups. A success here does not hide it.
fn after_backup(
    cluster: &EtcdCluster,
    name: &str,
    status: &EtcdBackupStatus,
    complaint: Option<(Reason, String)>,
    now: &Time,
) -> (Condition, Option<LastBackup>) {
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
        (Some(_), Some((reason, complaint))) => Finding::new(BACKED_UP, false, reason, format!("{complaint} {good}")),
        (None, _) => {
            let why = status.message.as_deref().unwrap_or_default();
            let outcome = if is_doubtful(status) { "is doubtful" } else { "failed" };
            let message = format!("EtcdBackup {name} {outcome}: {why} {good}");
            Finding::new(BACKED_UP, false, failure(status), message)
        }
    };
    (finding.condition(cluster, now), last)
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
    use muster_api::crd::backup::schedule::EtcdBackupScheduleStatus;
    use muster_api::crd::cluster::EtcdClusterSpec;
    use muster_api::crd::status::EtcdClusterStatus;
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

    fn outcome(
        cluster: &EtcdCluster,
        name: &str,
        status: &EtcdBackupStatus,
        now: &Time,
    ) -> (Condition, Option<LastBackup>) {
        after_backup(cluster, name, status, None, now)
    }

    #[test]
    fn a_successful_backup_does_not_hide_a_failing_schedule() {
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let mut offsite = crate::backup::tests::schedule();
        assert_eq!(schedules::complaint(&offsite), None);
        offsite.status = Some(EtcdBackupScheduleStatus {
            last_failure: Some("nightly-1: the key is wrong.".into()),
            ..EtcdBackupScheduleStatus::default()
        });
        let status = status(Some("2027-01-02T00:00:00Z"));
        let complaint = schedules::complaint(&offsite);
        let (condition, last) = after_backup(&cluster, "hourly-7", &status, complaint, &Time(Timestamp::UNIX_EPOCH));
        assert_eq!(
            (condition.status.as_str(), last.unwrap().name),
            ("False", "hourly-7".into())
        );
        let said = "EtcdBackupSchedule nightly is not producing backups: nightly-1: the key is wrong. The last \
             successful backup is hourly-7";
        assert!(condition.message.starts_with(said), "{condition:?}");
    }

    #[test]
    fn a_failure_does_not_hide_the_last_successful_backup() {
        let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let now = Time(Timestamp::UNIX_EPOCH);
        let (condition, last) = outcome(&cluster, "a", &status(None), &now);
        assert_eq!((condition.status.as_str(), &last), ("False", &None));
        let (condition, last) = outcome(&cluster, "b", &status(Some("2027-01-02T00:00:00Z")), &now);
        assert_eq!(condition.status, "True");
        cluster.status = Some(EtcdClusterStatus {
            last_backup: last,
            ..EtcdClusterStatus::default()
        });
        let (condition, last) = outcome(&cluster, "c", &status(None), &now);
        assert!(
            condition
                .message
                .contains("The key is wrong. The last successful backup is b"),
            "{condition:?}"
        );
        assert_eq!(last.unwrap().name, "b");
        let (_, last) = outcome(&cluster, "d", &status(Some("2027-01-01T00:00:00Z")), &now);
        assert_eq!(last.unwrap().name, "b", "it was begun earlier and ended later");
    }

    #[test]
    fn a_blocked_schedule_is_reported_until_it_is_corrected_and_hides_no_failure() {
        let now = Time(Timestamp::UNIX_EPOCH);
        let mut blocked = crate::backup::tests::schedule();
        blocked.status = Some(EtcdBackupScheduleStatus {
            reason: Some("ScheduleBlocked".into()),
            message: Some(format!("{}PVC backups does not exist.", schedules::BLOCKED)),
            ..EtcdBackupScheduleStatus::default()
        });
        let new = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let (saved, failed) = (status(Some("2027-01-02T00:00:00Z")), status(None));
        for backup in [None, Some(&saved), Some(&failed)] {
            let (before, last) = backup.map(|backup| outcome(&new, "b", backup, &now)).unzip();
            let with = |condition: &Option<Condition>| {
                let mut cluster = new.clone();
                cluster.status = Some(EtcdClusterStatus {
                    conditions: Vec::from_iter(condition.clone()),
                    last_backup: last.clone().flatten(),
                    ..EtcdClusterStatus::default()
                });
                cluster
            };
            let schedules = std::slice::from_ref(&blocked);
            let during = with_schedules(&with(&before), schedules, None, &now);
            let said = during.clone().unwrap();
            assert_eq!(
                (said.status.as_str(), said.reason.as_str()),
                ("False", "ScheduleBlocked")
            );
            let cause = "EtcdBackupSchedule nightly cannot start backups: PVC backups does not exist.";
            assert!(said.message.starts_with(cause), "{said:?}");
            assert_eq!(
                with_schedules(&with(&during), schedules, None, &now),
                during,
                "it is stable"
            );
            let ended = backup.map(|backup| ("b".to_owned(), backup.clone()));
            assert_eq!(with_schedules(&with(&during), &[], ended, &now), before);
        }
    }

    #[test]
    fn a_doubtful_snapshot_is_not_a_successful_backup() {
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let mut status = status(Some("2027-01-02T00:00:00Z"));
        status.snapshot.as_mut().unwrap().doubtful = true;
        let (condition, last) = outcome(&cluster, "b", &status, &Time(Timestamp::UNIX_EPOCH));
        assert_eq!((condition.status.as_str(), last), ("False", None));
        assert_eq!(condition.reason, Reason::SnapshotDoubtful.name());
    }
}
