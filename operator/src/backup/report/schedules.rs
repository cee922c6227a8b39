//! Lists a cluster's EtcdBackupSchedules, and reads and writes their status for both controllers.

use kube::ResourceExt;
use kube::api::Patch;
use muster_api::Reason;
use muster_api::crd::backup::schedule::{EtcdBackupSchedule, EtcdBackupScheduleSpec, EtcdBackupScheduleStatus};
use serde_json::json;

use crate::k8s::decode::{decode, objects};
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::{merging, unless_gone};
use crate::k8s::read::list;
use crate::runtime::context::Context;

/// The prefix of a blocked schedule's message, by which that state is recognized.
pub(crate) const BLOCKED: &str = "Backups cannot be scheduled: ";

/// Lists the cluster's schedules that are not suspended, sorted by name.
///
/// # Errors
/// The request failed.
pub(crate) async fn schedules(
    context: &Context,
    namespace: &str,
    cluster: &str,
) -> Result<Vec<EtcdBackupSchedule>, ReconcileError> {
    let mut found = all_schedules(context, namespace, cluster).await?;
    found.retain(|schedule| !schedule.spec.suspend);
    Ok(found)
}

/// Lists all schedules of a cluster, sorted by name.
///
/// # Errors
/// The request failed.
pub(crate) async fn all_schedules(
    context: &Context,
    namespace: &str,
    cluster: &str,
) -> Result<Vec<EtcdBackupSchedule>, ReconcileError> {
    let stored = objects::<EtcdBackupSchedule>(&context.client, namespace);
    let found = list(&stored, None, "EtcdBackupSchedules", |schedule| {
        let spec = decode::<EtcdBackupScheduleSpec>("spec", &schedule.data["spec"]).ok()?;
        (spec.template.cluster_name == cluster).then(|| EtcdBackupSchedule {
            metadata: schedule.metadata,
            spec,
            status: decode::<EtcdBackupScheduleStatus>("status", &schedule.data["status"]).ok(),
        })
    });
    let mut found = found.await?;
    found.sort_by_key(ResourceExt::name_any);
    Ok(found)
}

/// Patches the status of a schedule, if the schedule still exists.
///
/// # Errors
/// The request failed.
pub(crate) async fn patch_status(
    context: &Context,
    namespace: &str,
    schedule: &str,
    status: serde_json::Value,
) -> Result<(), ReconcileError> {
    let schedules = objects::<EtcdBackupSchedule>(&context.client, namespace);
    let patch = Patch::Merge(json!({ "status": status }));
    let written = schedules.patch_status(schedule, &merging(), &patch).await;
    unless_gone(written, &format!("update the status of EtcdBackupSchedule {schedule}"))
}

/// Whether a schedule with this reason in its status needs a correction before it produces backups.
pub(crate) fn blocks_schedule(reason: &str) -> bool {
    let blocking = [
        Reason::ForeignObject,
        Reason::InvalidBackup,
        Reason::RefusedByKubernetes,
        Reason::ScheduleBlocked,
    ];
    blocking.iter().any(|blocks| blocks.name() == reason)
}

/// The message about a schedule that cannot start backups.
pub(crate) fn blocked(schedule: &EtcdBackupSchedule) -> Option<String> {
    let status = schedule.status.as_ref()?;
    if !blocks_schedule(status.reason.as_deref()?) {
        return None;
    }
    let why = status.message.as_ref()?.trim_start_matches(BLOCKED);
    Some(format!(
        "EtcdBackupSchedule {} cannot start backups: {why}",
        schedule.name_any()
    ))
}

/// The reason and the message for a schedule that produces no backups: it is blocked, its last backup failed, or it is
/// overdue.
pub(super) fn complaint(schedule: &EtcdBackupSchedule) -> Option<(Reason, String)> {
    if let Some(blocked) = blocked(schedule) {
        return Some((Reason::ScheduleBlocked, blocked));
    }
    let status = schedule.status.as_ref()?;
    let is_late = status.reason.as_deref() == Some(Reason::BackupOverdue.name());
    let late = if is_late { status.message.as_ref() } else { None };
    let why = status.last_failure.as_ref().or(late)?;
    let name = schedule.name_any();
    let message = format!("EtcdBackupSchedule {name} is not producing backups: {why}");
    Some((Reason::BackupOverdue, message))
}
