//! Detects why a schedule cannot start backups although its CronJob was accepted. Otherwise the problem would go
//! unnoticed until the first backup is overdue, which may be a day or a month later.

use std::time::Duration;

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret, ServiceAccount};
use k8s_openapi::jiff::Timestamp;
use kube::api::PostParams;
use kube::{Resource, ResourceExt};
use muster_api::Reason;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;

use crate::backup::job::build::KEPT_SECONDS;
use crate::backup::job::observe::JobView;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::patch::as_operator;
use crate::k8s::read::namespaced;
use crate::k8s::watch::Kind;
use crate::runtime::context::Context;

/// How long a Job's pod may wait, for example for a new node or a volume, before its schedule counts as blocked.
const PATIENCE: Duration = Duration::from_secs(120);

/// Finds what blocks a schedule that is not suspended. `job` is its newest Job that has not finished.
///
/// # Errors
/// A request failed.
pub(super) async fn cause(
    context: &Context,
    schedule: &EtcdBackupSchedule,
    cron_job: &CronJob,
    job: Option<&JobView>,
    now: Timestamp,
) -> Result<Option<String>, ReconcileError> {
    if schedule.spec.never_fires() {
        return Ok(Some(format!(
            "spec.schedule {:?} never matches a date. Correct the day of month or the month.",
            schedule.spec.schedule
        )));
    }
    let (namespace, template) = (schedule.namespace().unwrap_or_default(), &schedule.spec.template);
    let account = template.job.as_ref().and_then(|job| job.service_account_name.as_ref());
    let (claim, secret, account) = futures::try_join!(
        missing::<PersistentVolumeClaim>(
            context,
            &namespace,
            "store.claimName",
            template.store.claim_name.as_ref()
        ),
        missing::<Secret>(
            context,
            &namespace,
            "store.secretName",
            template.store.secret_name.as_ref()
        ),
        missing::<ServiceAccount>(context, &namespace, "job.serviceAccountName", account),
    )?;
    match (claim.or(secret).or(account), job) {
        (Some(missing), _) => Ok(Some(missing)),
        (None, Some(job)) => Ok(stuck(job, now)),
        (None, None) => rejected(context, schedule, cron_job, now).await,
    }
}

/// The message about an object that `field` names, if it does not exist. Only metadata is read, so no credentials are.
async fn missing<K>(
    context: &Context,
    namespace: &str,
    field: &str,
    name: Option<&String>,
) -> Result<Option<String>, ReconcileError>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Kind,
{
    let Some(name) = name else { return Ok(None) };
    let api = namespaced::<K>(&context.client, namespace);
    // A value such as NAMESPACE/NAME would change the request's path.
    let is_name = name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name
            .chars()
            .all(|sign| sign.is_ascii_alphanumeric() || "-.".contains(sign));
    let found = if is_name {
        api.get_metadata_opt(name).await
    } else {
        Ok(None)
    };
    let state = match found.map_err(ReconcileError::reading("objects that the schedule names"))? {
        None => "does not exist in this namespace",
        Some(found) if found.metadata.deletion_timestamp.is_some() => "is being deleted",
        Some(_) => return Ok(None),
    };
    Ok(Some(format!(
        "{} {name} {state}. Create it, or correct spec.template.{field}.",
        K::kind(&())
    )))
}

/// The message about a Job whose pod is refused, or has long been waiting. The schedule starts no other Job meanwhile.
fn stuck(job: &JobView, now: Timestamp) -> Option<String> {
    let obstacle = job.obstacle.as_ref().filter(|_| job.end.is_none())?;
    let name = job.metadata.name.as_deref().unwrap_or_default();
    (obstacle.reason == Reason::FailedCreate || job.age(now) >= PATIENCE)
        .then(|| {
        format!(
            "the pod of Job {name} is not running: {}. A Job keeps its spec, so delete it if the fix is in the schedule or \
             the namespace's limits have changed.",
            obstacle.clause
        )
    })
}

/// Asks the API server, in a dry run, whether it would accept the CronJob's next Job.
async fn rejected(
    context: &Context,
    schedule: &EtcdBackupSchedule,
    cron_job: &CronJob,
    now: Timestamp,
) -> Result<Option<String>, ReconcileError> {
    let template = cron_job.spec.clone().unwrap_or_default().job_template;
    let mut job = Job {
        metadata: template.metadata.unwrap_or_default(),
        spec: template.spec,
        status: None,
    };
    job.metadata.name = Some(format!("{}-dry-run", schedule.name_any()));
    // Policies often exempt Jobs that a CronJob controls.
    job.metadata.owner_references = cron_job.owner_ref(&()).map(|mut owner| {
        owner.controller = Some(true);
        vec![owner]
    });
    let jobs = namespaced::<Job>(&context.client, &schedule.namespace().unwrap_or_default());
    let parameters = PostParams {
        dry_run: true,
        ..as_operator()
    };
    let tried = jobs.create(&parameters, &Lenient(job)).await;
    match tried.map_err(ReconcileError::writing("create the next Job")) {
        Ok(_) => Ok(None),
        Err(error) if error.is_already_there() || is_own_quota(schedule, &error.to_string(), now) => Ok(None),
        Err(error) if error.is_rejected_write() => Ok(Some(format!("{error}."))),
        Err(error) => Err(error),
    }
}

/// Whether a quota may be full only because of the schedule's last Job, which Kubernetes deletes after a while.
fn is_own_quota(schedule: &EtcdBackupSchedule, refusal: &str, now: Timestamp) -> bool {
    let completed = schedule
        .status
        .as_ref()
        .and_then(|status| status.last_completed_at.as_ref());
    let is_kept = completed.is_some_and(|at| now.duration_since(at.0).as_secs() < i64::from(KEPT_SECONDS));
    is_kept && refusal.contains("exceeded quota")
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;

    use super::*;
    use crate::backup::job::sidecar::tests::at;
    use crate::k8s::diagnose::Obstacle;

    #[test]
    fn a_refused_pod_blocks_a_schedule_at_once_and_a_waiting_one_after_a_while() {
        let with = |reason| {
            let mut job = JobView::default();
            job.metadata.name = Some("nightly-1".into());
            job.metadata.creation_timestamp = Some(Time(at(0)));
            job.obstacle = Some(Obstacle {
                reason,
                clause: "no".into(),
            });
            job
        };
        let said = stuck(&with(Reason::FailedCreate), at(4)).unwrap();
        assert!(
            said.starts_with("the pod of Job nightly-1 is not running: no."),
            "{said}"
        );
        assert_eq!(stuck(&with(Reason::Unschedulable), at(119)), None);
        assert!(stuck(&with(Reason::Unschedulable), at(120)).is_some());
    }
}
