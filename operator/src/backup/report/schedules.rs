//! The schedules that are to back a cluster up. Client required.

use kube::ResourceExt;
use kube::api::{ListParams, Patch};
use muster_api::Reason;
use muster_api::backup::schedule::{EtcdBackupSchedule, EtcdBackupScheduleSpec, EtcdBackupScheduleStatus};
use serde_json::json;

use crate::k8s::decode::{decode, objects};
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::merging;
use crate::k8s::response_limits;
use crate::runtime::context::Context;

/// The words that the message of a blocked schedule begins with, and by which it is known.
pub(crate) const BLOCKED: &str = "Backups cannot be scheduled: ";
/// The words by which the sentence about a late schedule is known.
pub(crate) const LATE: &str = "has begun no backup in time";

/// Lists the schedules of a cluster that are not suspended, by name.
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

/// Lists all schedules of a cluster, by name.
///
/// # Errors
/// The request failed.
pub(crate) async fn all_schedules(
    context: &Context,
    namespace: &str,
    cluster: &str,
) -> Result<Vec<EtcdBackupSchedule>, ReconcileError> {
    let stored = objects::<EtcdBackupSchedule>(&context.client, namespace);
    let all = ListParams::default();
    let found = response_limits::list(&stored, &all, |schedule| {
        let schedule = schedule.into_inner();
        let spec = decode::<EtcdBackupScheduleSpec>("spec", &schedule.data["spec"]).ok()?;
        (spec.template.cluster_name == cluster).then(|| EtcdBackupSchedule {
            metadata: schedule.metadata,
            spec,
            status: decode::<EtcdBackupScheduleStatus>("status", &schedule.data["status"]).ok(),
        })
    });
    let mut found = found.await.map_err(ReconcileError::reading("EtcdBackupSchedules"))?;
    found.sort_by_key(ResourceExt::name_any);
    Ok(found)
}

/// Writes into the status of a schedule, if it is still there.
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
    match schedules.patch_status(schedule, &merging(), &patch).await {
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(()),
        written => written.map(drop).map_err(ReconcileError::writing(format!(
            "update the status of EtcdBackupSchedule {schedule}"
        ))),
    }
}

/// The sentence about a schedule that cannot start backups, if it cannot.
pub(crate) fn blocked(schedule: &EtcdBackupSchedule) -> Option<String> {
    let why = schedule.status.as_ref()?.message.as_ref()?.strip_prefix(BLOCKED)?;
    Some(format!(
        "EtcdBackupSchedule {} cannot start backups: {why}",
        schedule.name_any()
    ))
}

/// The reason and the sentence about a schedule that brings no backup, if it does not: it is blocked, the last one failed, or
/// none begins.
pub(super) fn complaint(schedule: &EtcdBackupSchedule) -> Option<(Reason, String)> {
    if let Some(blocked) = blocked(schedule) {
        return Some((Reason::ScheduleBlocked, blocked));
    }
    let status = schedule.status.as_ref()?;
    let late = status.message.as_ref().filter(|message| message.contains(LATE));
    let why = status.last_failure.as_ref().or(late)?;
    let name = schedule.name_any();
    let sentence = format!("EtcdBackupSchedule {name} is not producing backups: {why}");
    Some((Reason::BackupOverdue, sentence))
}
