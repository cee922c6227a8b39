//! Writes the operator's part of the status, and publishes and logs the Events for its changes.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kube::runtime::events::{Event, EventType};
use muster_api::Reason;
use muster_api::crd::cluster::{EtcdCluster, Retention};
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::names::OPERATOR_MANAGER;
use serde_json::json;
use tracing::Level;

use super::{ReconcileOutcome, is_current, operators_part, render, render_unreadable};
use crate::cluster::observe::ObservedCluster;
use crate::cluster::plan::retain::RetainPlan;
use crate::cluster::status::events;
use crate::k8s::conditions::STALLED;
use crate::k8s::decode::Unreadable;
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::patch::apply_status;
use crate::runtime::context::Context;

/// Writes the status if it has changed, and publishes Events for new conditions and for a completed restore.
///
/// # Errors
/// The status could not be written.
pub(crate) async fn report(
    context: &Context,
    observed: &ObservedCluster,
    outcome: &ReconcileOutcome<'_>,
) -> Result<(), ReconcileError> {
    let status = render(observed, outcome, &Time(Timestamp::now()));
    let source = status.restored_from.clone();
    publish(context, &observed.cluster, status).await?;
    let is_new = source != observed.published().restored_from && !super::origin::is_inherited(observed.record.as_ref());
    if let Some(source) = source.filter(|_| is_new) {
        let how = if source.is_of_volume() { "recovered" } else { "restored" };
        let note = format!("The cluster was {how} from {}.", source.describe());
        let kind = source.shortfall().map_or(EventType::Normal, |_| EventType::Warning);
        let event = crate::k8s::events::event(kind, Reason::Restored, &note);
        log(&named(&observed.cluster), &event, Level::INFO);
        context.events.publish(&observed.cluster, &[event]).await;
    }
    Ok(())
}

/// Writes the status after a failure to release the data that the spec retains. `observedGeneration` does not advance,
/// because users wait for it before they delete the EtcdCluster.
///
/// # Errors
/// The status could not be written.
pub(crate) async fn report_unreleased(
    context: &Context,
    observed: &ObservedCluster,
    outcome: ReconcileOutcome<'_>,
    error: &ReconcileError,
) -> Result<(), ReconcileError> {
    let status = render(observed, &outcome.unreleased(error), &Time(Timestamp::now()));
    let owned = !RetainPlan::plan(observed).pvcs.is_empty();
    let status = EtcdClusterStatus {
        observed_generation: observed.published().observed_generation,
        when_deleted: if owned {
            Some(Retention::Delete.name().to_owned())
        } else {
            status.when_deleted
        },
        ..status
    };
    publish(context, &observed.cluster, status).await
}

/// Changes `status.whenDeleted` from `Delete` to `Retain` once the data is released, and keeps the rest of the status.
/// This is for a reconciliation that stops without an outcome.
///
/// # Errors
/// The status could not be written.
pub(crate) async fn report_released(context: &Context, observed: &ObservedCluster) -> Result<(), ReconcileError> {
    let stored = observed.published();
    let reported = stored.when_deleted.as_deref() == Some(Retention::Delete.name());
    if !reported || observed.cluster.spec.storage.when_deleted() == Retention::Delete {
        return Ok(());
    }
    let status = EtcdClusterStatus {
        when_deleted: Some(Retention::Retain.name().to_owned()),
        ..operators_part(&stored)
    };
    publish(context, &observed.cluster, status).await
}

/// Writes the status of an EtcdCluster that this release cannot decode.
///
/// # Errors
/// The status could not be written.
pub(crate) async fn report_unreadable(context: &Context, unreadable: &Unreadable) -> Result<(), ReconcileError> {
    let status = render_unreadable(unreadable, &Time(Timestamp::now()));
    publish(context, &unreadable.cluster, status).await
}

async fn publish(context: &Context, cluster: &EtcdCluster, status: EtcdClusterStatus) -> Result<(), ReconcileError> {
    if is_current(cluster, &status) {
        return Ok(());
    }
    let patch = json!({ "status": status });
    apply_status(&context.client, cluster, OPERATOR_MANAGER, patch, "update the status").await?;
    let events = events::of_conditions(cluster, &status.conditions);
    for event in &events {
        log(&named(cluster), event, level(event, &status.conditions));
    }
    context.events.publish(cluster, &events).await;
    Ok(())
}

/// The log level of an Event. The documentation reserves `error` for what needs an administrator, as a `Stalled`
/// cluster does.
fn level(event: &Event, conditions: &[Condition]) -> Level {
    let stalled = |condition: &&Condition| condition.type_ == STALLED && condition.status == "True";
    let mut stalled = conditions.iter().filter(stalled);
    match event.type_ {
        _ if stalled.any(|condition| condition.reason == event.reason) => Level::ERROR,
        EventType::Warning => Level::WARN,
        EventType::Normal => Level::INFO,
    }
}

fn log(cluster: &str, event: &Event, level: Level) {
    let (reason, note) = (&event.reason, event.note.as_deref().unwrap_or_default());
    match level {
        Level::ERROR => tracing::error!(cluster, reason, "{note}"),
        Level::WARN => tracing::warn!(cluster, reason, "{note}"),
        _ => tracing::info!(cluster, reason, "{note}"),
    }
}

#[cfg(test)]
mod tests {
    use muster_api::Reason;
    use muster_api::crd::cluster::EtcdClusterSpec;

    use super::*;
    use crate::k8s::conditions::{DEGRADED, Finding, READY};

    #[test]
    fn a_cluster_that_waits_for_a_person_is_an_error_in_the_log() {
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
        let levels = |findings: &[(&'static str, Reason)]| {
            let condition = |(kind, reason): &(&'static str, Reason)| {
                Finding::new(kind, true, *reason, "").condition(&cluster, &Time(Timestamp::UNIX_EPOCH))
            };
            let conditions: Vec<Condition> = findings.iter().map(condition).collect();
            let events = events::of_conditions(&cluster, &conditions);
            events.iter().map(|event| level(event, &conditions)).collect::<Vec<_>>()
        };
        assert_eq!(levels(&[(READY, Reason::MembersReady)]), [Level::INFO]);
        assert_eq!(levels(&[(DEGRADED, Reason::Unschedulable)]), [Level::WARN]);
        assert_eq!(levels(&[(STALLED, Reason::InvalidSpec)]), [Level::ERROR]);
        let lost = Reason::ClusterLost;
        assert_eq!(levels(&[(DEGRADED, lost), (STALLED, lost)]), [Level::ERROR]);
    }
}
