//! The EtcdBackup controller. It creates a backup's Job, derives the status from it, and follows up when it finishes.

use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::{Resource, ResourceExt};
use muster_api::Reason;
use muster_api::crd::backup::{BackupPhase, EtcdBackup, EtcdBackupSpec, EtcdBackupStatus};
use muster_api::protocol::names::{BACKUP_ENDED, CLUSTER_LABEL, OPERATOR_MANAGER};
use serde_json::json;

use super::job::access::Reachability;
use super::job::observe::{self, JobView, is_job_of};
use super::job::sidecar;
use super::watch::place;
use super::{BackupCause, BackupKey};
use crate::k8s::decode::{decode, objects};
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::create_job;
use crate::k8s::read::get;
use crate::runtime::context::Context;
use crate::runtime::retry::Next;

mod finish;
pub(crate) mod repair;
pub(super) mod status;
pub(crate) mod stored;
mod summary;

/// The requeue delay while the cluster cannot be backed up.
const WAIT: Duration = Duration::from_secs(30);
/// The bounds of the requeue delay while a Job's pod is not running. Events give the cause, and they are not watched.
const REQUEUE: [Duration; 2] = [Duration::from_secs(3), Duration::from_secs(30)];

/// Advances a backup by one step: creates its Job, or updates the status from the Job.
///
/// # Errors
/// A request failed, and the reconciliation has to be repeated.
pub(super) async fn reconcile(key: &BackupKey, context: &Context) -> Result<Next, ReconcileError> {
    let (namespace, name) = place(key);
    let backups = objects::<EtcdBackup>(&context.client, &namespace);
    let Some(DynamicObject { metadata, data, .. }) = get(&backups, &name, "EtcdBackup").await? else {
        return Ok(Next::default());
    };
    let is_done = metadata.labels.iter().any(|labels| labels.contains_key(BACKUP_ENDED));
    if metadata.deletion_timestamp.is_some() || is_done {
        return Ok(Next::default());
    }
    let before = decode::<EtcdBackupStatus>("status", &data["status"]).unwrap_or_default();
    let job = observe::job(context, &namespace, &name).await?;
    let cluster = key.labels().get(CLUSTER_LABEL).map_or("", String::as_str);
    if before.phase.is_some_and(BackupPhase::is_final) {
        finish(context, cluster, &metadata, &before, job.as_ref()).await?;
        return Ok(Next::default());
    }
    let (status, next) = match (decode::<EtcdBackupSpec>("spec", &data["spec"]), &job) {
        (_, Some(job)) => advance(&metadata, job),
        (Err((_, problem)), None) => (invalid(&format!("This release cannot read {problem}")), Next::default()),
        (Ok(_), None) if before.started_at.is_some() => {
            (status::lost(&before, &name, Time(Timestamp::now())), Next::default())
        }
        (Ok(spec), None) => begin(context, &metadata, spec).await?,
    };
    let status = summary::add(status);
    if status != before {
        let patch = json!({ "apiVersion": EtcdBackup::api_version(&()), "kind": "EtcdBackup", "status": status });
        let parameters = PatchParams::apply(OPERATOR_MANAGER).force();
        let written = backups.patch_status(&name, &parameters, &Patch::Apply(&patch)).await;
        written.map_err(ReconcileError::writing("update the EtcdBackup status"))?;
    }
    // The status is written first, because the follow-up may take a while and is repeated after an interruption.
    if let Some(phase) = status.phase.filter(|phase| phase.is_final()) {
        tracing::info!(
            backup = format!("{namespace}/{name}"),
            phase = phase.name(),
            reason = status.reason,
            "backup finished"
        );
        finish(context, cluster, &metadata, &status, job.as_ref()).await?;
    } else if let Some(job) = job.filter(|job| is_job_of(&job.metadata, &metadata)) {
        sidecar::act(context, &job.metadata, job.sidecar.as_ref()).await?;
    }
    Ok(next)
}

/// Does what follows a final status. A Job that a sidecar keeps running is deleted only when nothing more is needed from its
/// pod, and while the backup is still watched.
async fn finish(
    context: &Context,
    cluster: &str,
    backup: &ObjectMeta,
    status: &EtcdBackupStatus,
    job: Option<&JobView>,
) -> Result<(), ReconcileError> {
    finish::follow_up(context, cluster, backup, status, job).await?;
    if let Some(job) = job.filter(|job| is_job_of(&job.metadata, backup)) {
        sidecar::act(context, &job.metadata, job.sidecar.as_ref()).await?;
    }
    finish::forget(context, backup, status).await
}

/// The status of a backup for which a Job with its name exists, and the next requeue.
fn advance(backup: &ObjectMeta, job: &JobView) -> (EtcdBackupStatus, Next) {
    let name = job.metadata.name.as_deref().unwrap_or_default();
    if !is_job_of(&job.metadata, backup) {
        let message = format!(
            "Job {name} exists and does not belong to this EtcdBackup. Delete the Job, or create an EtcdBackup with a \
             different name."
        );
        let cause = BackupCause::new(Reason::ForeignObject, message);
        return (status::pending(Some(cause)), Next::refused());
    }
    let now = Timestamp::now();
    let status = status::of_job(job, Time(now));
    let is_refused = job.obstacle.iter().any(|cause| cause.reason == Reason::FailedCreate);
    let next = match &job.sidecar {
        _ if job.works || job.end.is_some() => Next::default(),
        Some(_) => Next::after(REQUEUE[0]),
        None if is_refused => Next::refused(),
        None => Next::after((job.age(now) / 2).clamp(REQUEUE[0], REQUEUE[1])),
    };
    (status, next)
}

/// Creates the Job, if the cluster can be backed up.
async fn begin(
    context: &Context,
    metadata: &ObjectMeta,
    spec: EtcdBackupSpec,
) -> Result<(EtcdBackupStatus, Next), ReconcileError> {
    let namespace = metadata.namespace.as_deref().unwrap_or_default();
    if let Some(problem) = muster_api::crd::bad_quantities::fatal("spec", &spec) {
        return Ok((invalid(&problem), Next::default()));
    }
    let access = match observe::reach(context, namespace, &spec.cluster_name).await? {
        Reachability::Open(access) => access,
        Reachability::Closed(cause) => {
            let next = cause.poll(WAIT);
            return Ok((status::pending(Some(cause)), next));
        }
    };
    let setting = observe::settings(context, &access, spec.job.as_ref()).await?;
    let backup = EtcdBackup {
        metadata: metadata.clone(),
        spec,
        status: None,
    };
    let (name, owner) = (backup.name_any(), backup.controller_owner_ref(&()).unwrap_or_default());
    let job = setting.backup(&name, owner, &backup.spec);
    match create_job(&context.client, namespace, job).await {
        Ok(()) => Ok((status::pending(None), Next::after(REQUEUE[0]))),
        Err(error) if error.is_rejected_write() => {
            let cause = BackupCause::new(Reason::RefusedByKubernetes, format!("The Job was rejected: {error}."));
            Ok((status::pending(Some(cause)), Next::refused()))
        }
        Err(error) => Err(error),
    }
}

fn invalid(problem: &str) -> EtcdBackupStatus {
    let message = format!("{problem}. Create a new EtcdBackup.");
    EtcdBackupStatus {
        phase: Some(BackupPhase::Failed),
        completed_at: Some(Time(Timestamp::now())),
        ..status::pending(Some(BackupCause::new(Reason::InvalidBackup, message)))
    }
}
