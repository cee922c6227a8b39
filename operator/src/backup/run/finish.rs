//! Follows up on a finished backup: updates its schedule and its cluster, and deletes the EtcdBackups whose snapshots
//! were pruned. Every step is idempotent, because an interrupted operator starts again from the first.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::ResourceExt;
use kube::api::{DynamicObject, Patch};
use muster_api::crd::backup::{BackupPhase, EtcdBackup, EtcdBackupStatus};
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::names::{BACKUP_ENDED, BACKUP_MANUAL, BACKUP_RESULT, BACKUP_SCHEDULE};
use serde_json::json;

use crate::backup::job::observe::{JobView, is_job_of, schedule_of};
use crate::backup::report::{is_doubtful, report, schedules};
use crate::k8s::decode::objects;
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::{delete_preconditions, merging, unless_gone};
use crate::k8s::read::{list, namespaced};
use crate::runtime::context::Context;

/// The number of failed EtcdBackups to keep per schedule. Retention never deletes them, as they have no snapshot.
const FAILED_KEPT: usize = 3;

/// Reports a backup's result to its cluster and its schedule, and deletes the EtcdBackups whose snapshots it pruned.
///
/// # Errors
/// A request failed.
pub(super) async fn follow_up(
    context: &Context,
    cluster: &str,
    backup: &ObjectMeta,
    status: &EtcdBackupStatus,
    job: Option<&JobView>,
) -> Result<(), ReconcileError> {
    let Some(schedule) = schedule_of(backup) else {
        return report(context, cluster, backup, status).await;
    };
    let namespace = backup.namespace.as_deref().unwrap_or_default();
    let patch = match status.phase {
        Some(BackupPhase::Completed) if !is_doubtful(status) => {
            json!({ "lastCompletedAt": status.completed_at, "lastFailure": null })
        }
        _ => {
            let name = backup.name.as_deref().unwrap_or_default();
            json!({ "lastFailure": format!("{name}: {}", status.message.as_deref().unwrap_or_default()) })
        }
    };
    // Update the schedule first: the cluster's condition covers all failing schedules, and two backups may finish
    // together.
    schedules::patch_status(context, namespace, schedule, patch).await?;
    report(context, cluster, backup, status).await?;
    let pruned = match job.and_then(|job| job.result.as_ref()) {
        Some(BackupResult::Saved(saved)) => saved.pruned.as_slice(),
        _ => &[],
    };
    let backups = objects::<EtcdBackup>(&context.client, namespace);
    let of = format!("{BACKUP_SCHEDULE}={schedule},{BACKUP_ENDED},!{BACKUP_MANUAL}");
    let past = list(&backups, Some(&of), "EtcdBackups", |backup| {
        Some(PastBackup::new(&backup))
    });
    for past in outdated(past.await?, pruned) {
        match backups.delete(&past.name, &delete_preconditions(&past.uid, None)).await {
            Err(kube::Error::Api(status)) if status.is_not_found() || status.is_conflict() => {}
            deleted => drop(deleted.map_err(ReconcileError::writing(format!("delete EtcdBackup {}", past.name)))?),
        }
    }
    Ok(())
}

/// Labels a finished backup and its Job, which removes them from the watches. The Job goes first, so that it does not
/// get a new EtcdBackup if this one is deleted. The backup also gets a copy of its status: see [`super::repair`].
///
/// # Errors
/// A request failed.
pub(super) async fn forget(
    context: &Context,
    backup: &ObjectMeta,
    status: &EtcdBackupStatus,
) -> Result<(), ReconcileError> {
    let namespace = backup.namespace.as_deref().unwrap_or_default();
    let name = backup.name.as_deref().unwrap_or_default();
    let labels = json!({ BACKUP_ENDED: status.phase.map(BackupPhase::name) });
    let patch = Patch::Merge(json!({ "metadata": { "labels": labels } }));
    let jobs = namespaced::<Job>(&context.client, namespace);
    let found = jobs
        .get_metadata_opt(name)
        .await
        .map_err(ReconcileError::reading("Job"))?;
    if found.is_some_and(|job| is_job_of(&job.metadata, backup)) {
        let marked = jobs.patch_metadata(name, &merging(), &patch).await;
        unless_gone(marked, &format!("label Job {name}"))?;
    }
    let backups = objects::<EtcdBackup>(&context.client, namespace);
    let annotations = json!({ BACKUP_RESULT: json!(status).to_string() });
    let patch = Patch::Merge(json!({ "metadata": { "labels": labels, "annotations": annotations } }));
    let marked = backups.patch(name, &merging(), &patch).await;
    unless_gone(marked, &format!("label EtcdBackup {name}"))
}

/// A finished backup of a schedule.
#[derive(Debug, Clone, PartialEq)]
struct PastBackup {
    name: String,
    uid: String,
    created: i64,
    /// The key of its snapshot, if that is known.
    key: Option<String>,
    failed: bool,
}

impl PastBackup {
    fn new(stored: &DynamicObject) -> Self {
        let status = super::stored::status(stored);
        Self {
            name: stored.name_any(),
            uid: stored.uid().unwrap_or_default(),
            created: stored.creation_timestamp().map_or(0, |time| time.0.as_second()),
            failed: status.phase == Some(BackupPhase::Failed),
            key: status.snapshot.map(|snapshot| snapshot.key),
        }
    }
}

/// The backups to delete: those whose snapshots were pruned, and all but the newest failed ones.
fn outdated(mut past: Vec<PastBackup>, pruned: &[String]) -> Vec<PastBackup> {
    past.sort_by_key(|backup| std::cmp::Reverse(backup.created));
    let mut failed = 0;
    past.retain(|backup| match &backup.key {
        Some(key) => pruned.contains(key),
        None if !backup.failed => false,
        None => {
            failed += 1;
            failed > FAILED_KEPT
        }
    });
    past
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pruned_backups_and_the_oldest_failures_are_deleted() {
        let backup = |name: &str, created, key: Option<&str>| PastBackup {
            name: name.into(),
            uid: name.into(),
            created,
            key: key.map(str::to_owned),
            failed: key.is_none(),
        };
        let mut past = vec![backup("old", 1, Some("k1")), backup("new", 2, Some("k2"))];
        past.extend((0..5).map(|number| backup(&format!("failed-{number}"), number, None)));
        let names = |pruned: &[&str]| -> Vec<String> {
            let pruned: Vec<String> = pruned.iter().map(|key| (*key).to_owned()).collect();
            outdated(past.clone(), &pruned)
                .into_iter()
                .map(|backup| backup.name)
                .collect()
        };
        assert_eq!(names(&["k1", "k0"]), ["old", "failed-1", "failed-0"]);
        assert_eq!(names(&[]), ["failed-1", "failed-0"]);
    }
}
