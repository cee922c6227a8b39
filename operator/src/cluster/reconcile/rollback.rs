//! The stage of a rollback: reads its Job and its source, carries out the plan, and publishes the Events.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use kube::runtime::events::EventType;
use kube::{Resource, ResourceExt};
use muster_api::Reason;
use muster_api::crd::backup::EtcdBackup;
use muster_api::protocol::names::Names;
use muster_api::protocol::rollback::order::{Order, RollbackPhase, RollbackStatus, Source};
use muster_api::protocol::rollback::record::{HINT, Request};

use crate::backup::job::access::Access;
use crate::backup::job::observe::{self, JobView};
use crate::backup::job::rollback::{self as rollback_job, RollbackJob};
use crate::backup::report::schedules;
use crate::backup::run::stored;
use crate::cluster::apply::Target;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::plan::rollback::{self, RollbackPlan, Sources};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::events::event;
use crate::k8s::patch::{create_job, delete_job};
use crate::runtime::context::Context;

/// The polling interval during a rollback. This controller does not watch Jobs.
pub(super) const POLL: Duration = Duration::from_secs(2);

/// The result of the stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Advance {
    /// There is no rollback.
    Idle,
    /// Nothing was written, and the rollback has to be polled.
    Waiting,
    /// Something was written, so what was observed is outdated.
    Written,
}

/// Takes the next step of a rollback. A cluster without one costs no request.
///
/// # Errors
/// A request failed.
pub(super) async fn advance(context: &Context, observed: &ObservedCluster) -> Result<Advance, ReconcileError> {
    if !rollback::is_open(observed) {
        return Ok(Advance::Idle);
    }
    let cluster = &observed.cluster;
    let name = rollback_job::name(&Names::new(cluster.name_any()));
    let job = observe::job(context, &cluster.namespace().unwrap_or_default(), &name).await?;
    let sources = sources(context, observed).await?;
    let mut plan = rollback::plan(observed, job.as_ref(), &sources, Timestamp::now());
    if let Some(job) = plan.create_job.take() {
        match create(context, observed, &job).await {
            Err(error) if error.is_rejected_write() => plan = plan.rejected(&error.to_string()),
            created => created?,
        }
    }
    write(context, observed, job.as_ref(), &plan).await
}

/// Reads the source of a new order.
async fn sources(context: &Context, observed: &ObservedCluster) -> Result<Sources, ReconcileError> {
    let namespace = observed.cluster.namespace().unwrap_or_default();
    let cluster = observed.cluster.name_any();
    let order = rollback::new_order(observed).and_then(|text| text.parse::<Order>().ok());
    let mut sources = Sources::default();
    match order.map(|order| order.source) {
        None => {}
        Some(Source::Point { .. }) => {
            sources.schedules = schedules::all_schedules(context, &namespace, &cluster).await?
        }
        Some(Source::Backup(name)) => {
            let found = stored::find(&context.client, &namespace, &name).await?;
            sources.backup = found.and_then(|found| {
                Some(EtcdBackup {
                    spec: found.spec.ok()?,
                    status: Some(found.status),
                    metadata: found.metadata,
                })
            });
        }
    }
    Ok(sources)
}

async fn create(context: &Context, observed: &ObservedCluster, job: &RollbackJob) -> Result<(), ReconcileError> {
    let Some(set) = &observed.set else { return Ok(()) };
    let access = Access::new(&observed.cluster, set);
    let settings = observe::settings(context, &access, Some(&job.settings)).await?;
    let owner = observed.cluster.controller_owner_ref(&()).unwrap_or_default();
    create_job(&context.client, &access.namespace, settings.rollback(owner, job)).await
}

/// The writes after the creation of the Job, in the plan's order.
async fn write(
    context: &Context,
    observed: &ObservedCluster,
    job: Option<&JobView>,
    plan: &RollbackPlan,
) -> Result<Advance, ReconcileError> {
    let target = Target::new(&context.client, &observed.cluster);
    let request = plan.request.as_ref().map(Request::to_json);
    let record = observed
        .own_record()
        .filter(|_| observed.rollback_request() != request.as_ref());
    let set = observed
        .own_set()
        .filter(|set| set.annotations().get(HINT) != plan.hint.as_ref());
    let job = job.filter(|_| plan.delete_job);
    let before = observed.published().rollback;
    let report = plan
        .report
        .as_ref()
        .filter(|(_, status)| Some(status) != before.as_ref());
    if let Some(record) = record {
        target.request_rollback(record, request.as_deref()).await?;
    }
    if let Some(set) = set {
        target.hint_rollback(set, plan.hint.as_deref()).await?;
    }
    if let Some(job) = job {
        delete_job(&context.client, &job.metadata).await?;
    }
    if let Some((reason, status)) = report {
        target.report_rollback(&observed.cluster, status).await?;
        if before.is_none_or(|before| (&before.order, before.phase) != (&status.order, status.phase)) {
            announce(context, observed, *reason, status).await;
        }
    }
    let written = record.is_some() || set.is_some() || job.is_some() || report.is_some();
    Ok(if written { Advance::Written } else { Advance::Waiting })
}

async fn announce(context: &Context, observed: &ObservedCluster, reason: Reason, status: &RollbackStatus) {
    let (cluster, note) = (named(&observed.cluster), &status.message);
    let type_ = if status.phase == RollbackPhase::Failed {
        tracing::warn!(cluster, order = status.order, "{note}");
        EventType::Warning
    } else {
        tracing::info!(cluster, order = status.order, "{note}");
        EventType::Normal
    };
    let events = [event(type_, reason, note)];
    context.events.publish(&observed.cluster, &events).await;
}
