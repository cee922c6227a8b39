//! The stage of a restore: reads its Job and its source, and carries out the plan.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use kube::Resource as _;
use muster_api::crd::backup::EtcdBackupSpec;
use muster_api::protocol::names::BACKUP_OF;
use muster_api::values::version::Version;

use crate::backup::job::access::Access;
use crate::backup::job::observe;
use crate::backup::report::schedules::all_schedules;
use crate::backup::run::stored;
use crate::cluster::apply::Target;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::plan::restore::{self, RestoreInput, RestorePlan};
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::belongs_to;
use crate::k8s::patch::{create_job, delete_job};
use crate::runtime::context::Context;

/// Takes the next step of a restore. `version` is the cluster's initial etcd version. Returns a message if something
/// blocks the restore. A cluster without one costs no request.
///
/// # Errors
/// A request failed.
pub(super) async fn advance(
    context: &Context,
    observed: &ObservedCluster,
    set: &StatefulSet,
    version: Version,
) -> Result<Option<String>, ReconcileError> {
    let Some(mut input) = RestoreInput::new(&observed.cluster, observed.record.as_ref(), set, version) else {
        return Ok(None);
    };
    let access = Access::new(&observed.cluster, set);
    input.job = observe::job(context, &access.namespace, &input.job_name()).await?;
    if let Some(name) = input.backup_name() {
        input.backup = stored::find(&context.client, &access.namespace, name).await?;
    }
    if input.may_be_left_over(&access) {
        let schedules = all_schedules(context, &access.namespace, access.names.cluster()).await?;
        input.scheduled = schedules
            .iter()
            .map(|schedule| schedule.spec.backup(&access.inherited))
            .collect();
    }
    let settings = if input.builds_job() {
        observe::settings(context, &access, input.restore.job.as_ref()).await?
    } else {
        observe::unbounded(context, &access)
    };

    let mut plan = restore::plan(&input, &settings, Timestamp::now());

    if let Some(job) = plan.create_job.take() {
        match create_job(&context.client, &access.namespace, job).await {
            Err(error) if error.is_rejected_write() => plan = RestorePlan::rejected(&error.to_string()),
            created => created?,
        }
    }
    if let Some((record, resolved)) = observed.record.as_ref().zip(plan.resolved) {
        let target = Target::new(&context.client, &observed.cluster);
        target.record_resolved(record, &resolved).await?;
    }
    if plan.delete_job && access.pin.is_some() {
        set_compare_job(context, observed, &access, None).await?;
    } else if let Some(backups) = input.backups_elsewhere() {
        match set_compare_job(context, observed, &access, Some(backups)).await {
            Err(error) if error.is_rejected_write() => {
                plan.blocked = Some(RestorePlan::comparison_rejected(&error.to_string()));
            }
            created => created?,
        }
    }
    if let Some(job) = input.job.filter(|_| plan.delete_job) {
        delete_job(&context.client, &job.metadata).await?;
    }
    Ok(plan.blocked)
}

/// Creates the Job that lists the store of these `backups` for the restore Job, or deletes it if there are none.
async fn set_compare_job(
    context: &Context,
    observed: &ObservedCluster,
    access: &Access,
    backups: Option<&EtcdBackupSpec>,
) -> Result<(), ReconcileError> {
    let found = observe::job(context, &access.namespace, &access.names.compare_job()).await?;
    match (found, backups) {
        (Some(job), None) if belongs_to(&job.metadata, &observed.cluster.metadata, BACKUP_OF) => {
            delete_job(&context.client, &job.metadata).await
        }
        (None, Some(backups)) => {
            let settings = observe::settings(context, access, backups.job.as_ref()).await?;
            let job = settings.compare(observed.cluster.controller_owner_ref(&()).unwrap_or_default(), backups);
            create_job(&context.client, &access.namespace, job).await
        }
        _ => Ok(()),
    }
}
