//! The schedules that are to back a cluster up. Client required.

use kube::ResourceExt;
use kube::api::ListParams;
use muster_api::Reason;
use muster_api::backup::schedule::{EtcdBackupSchedule, EtcdBackupScheduleSpec, EtcdBackupScheduleStatus};

use super::blocked::BLOCKED;
use super::overdue::LATE;
use crate::k8s::decode::{decode, objects};
use crate::k8s::error::ReconcileError;
use crate::k8s::response_limits;
use crate::runtime::context::Context;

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
