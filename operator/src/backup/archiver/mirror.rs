//! Copies the `Archiving` condition from a cluster's schedules to the EtcdCluster. The condition has its own field
//! manager there, and no other condition depends on it.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::runtime::events::EventType;
use muster_api::Reason;
use muster_api::crd::backup::continuous::is_failing;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::protocol::names::ARCHIVE_MANAGER;
use serde_json::json;

use super::condition::{reports_start, stored, warning};
use crate::backup::report::{self, schedules};
use crate::k8s::conditions::{ARCHIVING, previous};
use crate::k8s::error::ReconcileError;
use crate::k8s::events::{event, named_event};
use crate::k8s::patch::apply_status;
use crate::runtime::context::Context;

/// Brings the cluster's condition up to date, if the cluster exists. `is_archived` is whether the caller knows of a schedule
/// that has the condition.
///
/// # Errors
/// A request failed, or the cluster changed meanwhile.
pub(crate) async fn update(
    context: &Context,
    namespace: &str,
    cluster: &str,
    is_archived: bool,
) -> Result<(), ReconcileError> {
    let Some(cluster) = report::find(context, namespace, cluster).await? else {
        return Ok(());
    };
    let before = previous(&cluster, ARCHIVING);
    if !is_archived && before.is_none() {
        return Ok(());
    }
    let schedules = schedules::all_schedules(context, namespace, &cluster.name_any()).await?;
    let condition = of_schedules(&schedules, before, Timestamp::now());
    if condition.as_ref() == before {
        return Ok(());
    }
    let patch = json!({
        "metadata": { "resourceVersion": cluster.resource_version() },
        "status": { "conditions": Vec::from_iter(&condition) },
    });
    let what = "update the condition Archiving";
    apply_status(&context.client, &cluster, ARCHIVE_MANAGER, patch, what).await?;
    let has_warning =
        most_important(&schedules).is_some_and(|(schedule, own)| own.status == "True" && warning(schedule).is_some());
    if has_warning && let Some(condition) = &condition {
        let event = event(EventType::Warning, Reason::ArchiveWindowLarge, &condition.message);
        context.events.publish(&cluster, &[event]).await;
    }
    if let Some(condition) = condition.filter(|now| before.is_none_or(|before| before.reason != now.reason))
        && let Some(type_) = event_type(&condition)
    {
        let event = named_event(type_, &condition.reason, &condition.message);
        context.events.publish(&cluster, &[event]).await;
    }
    Ok(())
}

fn event_type(condition: &Condition) -> Option<EventType> {
    if is_failing(condition) {
        Some(EventType::Warning)
    } else {
        (condition.status == "True").then_some(EventType::Normal)
    }
}

/// The most important of the schedules' conditions: failing, then starting, running with a warning, running, and stopped on purpose.
fn most_important(schedules: &[EtcdBackupSchedule]) -> Option<(&EtcdBackupSchedule, &Condition)> {
    let present = schedules
        .iter()
        .filter(|schedule| schedule.metadata.deletion_timestamp.is_none());
    let conditions = present.filter_map(|schedule| Some((schedule, stored(schedule)?)));
    conditions.min_by_key(|(schedule, condition)| {
        let is_quiet = warning(schedule).is_none();
        (
            !is_failing(condition),
            !reports_start(condition),
            condition.status != "True",
            is_quiet,
        )
    })
}

/// The cluster's condition.
pub(super) fn of_schedules(
    schedules: &[EtcdBackupSchedule],
    before: Option<&Condition>,
    now: Timestamp,
) -> Option<Condition> {
    let (schedule, condition) = most_important(schedules)?;
    let before = before.filter(|before| before.status == condition.status);
    Some(Condition {
        message: format!("EtcdBackupSchedule {}: {}", schedule.name_any(), condition.message),
        // It is not rewritten for each generation of the cluster, and `kubectl wait` ignores a condition of an earlier one.
        observed_generation: None,
        last_transition_time: before.map_or(Time(now), |before| before.last_transition_time.clone()),
        ..condition.clone()
    })
}
