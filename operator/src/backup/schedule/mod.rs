//! The EtcdBackupSchedule controller. It applies the CronJob, creates an EtcdBackup for each of the CronJob's Jobs, and
//! reconciles the archiver.

use std::time::Duration;

use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;
use kube::api::{DynamicObject, Patch};
use kube::{Resource, ResourceExt};
use muster_api::Reason;
use muster_api::crd::backup::EtcdBackup;
use muster_api::crd::backup::continuous::is_failing;
use muster_api::crd::backup::schedule::{EtcdBackupSchedule, EtcdBackupScheduleSpec, EtcdBackupScheduleStatus};
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::protocol::names::{BACKUP_ENDED, BACKUP_MANUAL, BACKUP_SCHEDULE, BACKUP_SPEC, CLUSTER_LABEL};
use serde::Deserialize;
use serde_json::{Value, json};

use super::job::access::Reachability;
use super::job::observe;
use super::report::schedules::{self, BLOCKED};
use super::watch::place;
use super::{BackupCause, ScheduleKey, archiver, report};
use crate::k8s::decode::{decode, objects};
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::{belongs_to, controller};
use crate::k8s::patch::{apply, create, merge, merging};
use crate::k8s::read::{get, list, namespaced};
use crate::runtime::context::Context;
use crate::runtime::retry::Next;

mod blocked;
pub(crate) mod cron_job;
pub(crate) mod first_listing;
mod overdue;

/// The maximum size, in bytes, of an EtcdBackup's spec in a Job's annotation.
const LONGEST_SPEC: usize = 64 << 10;
/// The requeue delay of a schedule that waits for something that no watch reports.
const WAIT: Duration = Duration::from_secs(60);
/// The bounds of the requeue delay while a schedule's Job is not running yet.
const REQUEUE: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(30)];

/// Reconciles a schedule's CronJob and archiver, and creates the EtcdBackups of the Jobs that have started.
///
/// # Errors
/// A request failed, and the reconciliation has to be repeated.
pub(super) async fn reconcile(key: &ScheduleKey, context: &Context) -> Result<Next, ReconcileError> {
    let (namespace, name) = place(key);
    let schedules = objects::<EtcdBackupSchedule>(&context.client, &namespace);
    let Some(DynamicObject { metadata, data, .. }) = get(&schedules, &name, "EtcdBackupSchedule").await? else {
        return Ok(Next::default());
    };
    if metadata.deletion_timestamp.is_some() {
        return Ok(Next::default());
    }
    let before = decode::<EtcdBackupScheduleStatus>("status", &data["status"]).unwrap_or_default();
    let (begun, refusal) = record(context, &namespace, &name).await?;
    let generation = metadata.generation;
    let (mut conditions, mut poll) = (before.conditions.clone(), Next::default());
    let (cause, next) = match decode::<EtcdBackupScheduleSpec>("spec", &data["spec"]) {
        Err((_, problem)) => (
            Some(BackupCause::new(
                Reason::InvalidBackup,
                format!("This release cannot read {problem}."),
            )),
            Next::default(),
        ),
        Ok(spec) => {
            let schedule = EtcdBackupSchedule {
                metadata,
                spec,
                status: Some(before.clone()),
            };
            let active = begun.as_ref().map(|(job, _)| job.as_str());
            let timed = apply_cron_job(context, &namespace, &schedule, active).await?;
            let archiving = archiver::reconcile(context, &schedule).await?;
            (conditions, poll) = (Vec::from_iter(archiving.condition), archiving.poll);
            timed
        }
    };
    let cause = cause.or(refusal.map(|message| BackupCause::new(Reason::RefusedByKubernetes, message)));
    let (reason, message) = cause.map(|cause| (cause.reason, cause.message)).unzip();
    // A failing archiver sets no reason, because Argo CD and Flux would then fail the sync.
    let failing = conditions.iter().find(|condition| is_failing(condition));
    let message = message.or(failing.map(|condition| condition.message.clone()));
    let is_blocked = reason.as_deref().is_some_and(schedules::blocks_schedule);
    let mut next = if is_blocked { Next::refused() } else { next }.within(poll.after);
    next.refused |= poll.refused;
    let mut status = json!({});
    if (generation, &reason, &message) != (before.observed_generation, &before.reason, &before.message) {
        status = json!({ "observedGeneration": generation, "reason": reason, "message": message });
    }
    if let Some((backup, at)) = begun.filter(|(backup, _)| Some(backup) != before.last_backup.as_ref()) {
        status["lastBackup"] = backup.into();
        status["lastScheduledAt"] = json!(at);
    }
    if conditions != before.conditions {
        status["conditions"] = json!((!conditions.is_empty()).then_some(&conditions));
    }
    if status != json!({}) {
        schedules::patch_status(context, &namespace, &name, status).await?;
    }
    let cluster = key.labels().get(CLUSTER_LABEL).map_or("", String::as_str);
    report::blocked(context, &namespace, cluster, is_blocked).await?;
    archiver::mirror::update(context, &namespace, cluster, !conditions.is_empty()).await?;
    Ok(next)
}

/// Creates an EtcdBackup for each unfinished Job. Returns the newest Job's name and creation time, and a message if an
/// EtcdBackup was refused.
async fn record(
    context: &Context,
    namespace: &str,
    schedule: &str,
) -> Result<(Option<(String, Option<Time>)>, Option<String>), ReconcileError> {
    let jobs = namespaced::<Job>(&context.client, namespace);
    let of = format!("{BACKUP_SCHEDULE}={schedule},!{BACKUP_ENDED}");
    let mut jobs = list(&jobs, Some(&of), "Jobs", |job| Some(slim(job.metadata))).await?;
    let backups = objects::<EtcdBackup>(&context.client, namespace);
    jobs.sort_by_key(|job| job.creation_timestamp.clone());
    let mut refusal = None;
    for backup in jobs.iter().filter_map(recorded) {
        let what = format!("create EtcdBackup {}", backup.name_any());
        match create(&backups, backup, &what).await {
            Err(error) if error.is_already_there() => {}
            // A quota, or a name that is invalid for an EtcdBackup. Continue with the other Jobs.
            Err(error) if error.refused().is_some() => {
                refusal = Some(format!("A backup was started, but has no EtcdBackup: {error}."));
            }
            created => created?,
        }
    }
    let newest = jobs
        .pop()
        .map(|job| (job.name.unwrap_or_default(), job.creation_timestamp));
    Ok((newest, refusal))
}

/// Drops the metadata that is not read. Any user can give a Job the schedule's label and a megabyte of other metadata.
fn slim(job: ObjectMeta) -> ObjectMeta {
    let known = |label: &str| [BACKUP_SCHEDULE, CLUSTER_LABEL].contains(&label);
    let spec = |annotation: &str, text: &str| annotation == BACKUP_SPEC && text.len() <= LONGEST_SPEC;
    let mut labels = job.labels.unwrap_or_default();
    labels.retain(|label, _| known(label));
    let mut annotations = job.annotations.unwrap_or_default();
    annotations.retain(|annotation, text| spec(annotation, text));
    ObjectMeta {
        name: job.name,
        namespace: job.namespace,
        creation_timestamp: job.creation_timestamp,
        labels: Some(labels),
        annotations: Some(annotations),
        ..ObjectMeta::default()
    }
}

/// The EtcdBackup for a schedule's Job. Returns `None` if the Job has no annotation with its spec.
fn recorded(job: &ObjectMeta) -> Option<DynamicObject> {
    let mut spec: Value = serde_json::from_str(job.annotations.as_ref()?.get(BACKUP_SPEC)?).ok()?;
    // A stored schedule may have quantities that a new EtcdBackup would be refused for. The Job exists, so omit them.
    let is_refused = !muster_api::crd::bad_quantities::check("spec", &spec).is_empty();
    if is_refused && let Some(job) = spec.get_mut("job").and_then(Value::as_object_mut) {
        job.remove("resources");
    }
    let mut labels = job.labels.clone().unwrap_or_default();
    labels.retain(|label, _| [BACKUP_SCHEDULE, CLUSTER_LABEL].contains(&label.as_str()));
    let inherited = spec.get("inheritedMetadata").map(InheritedMetadata::deserialize);
    let metadata = inherited.and_then(Result::ok).unwrap_or_default().added_to(ObjectMeta {
        name: job.name.clone(),
        namespace: job.namespace.clone(),
        labels: Some(labels),
        ..ObjectMeta::default()
    });
    let backup = json!({
        "apiVersion": EtcdBackup::api_version(&()), "kind": EtcdBackup::kind(&()),
        "metadata": metadata, "spec": spec,
    });
    serde_json::from_value(backup).ok()
}

/// Applies the CronJob, or suspends it while the cluster cannot be backed up. Returns why no backups are taken, if so,
/// and the next requeue. `active` is the schedule's newest unfinished Job.
async fn apply_cron_job(
    context: &Context,
    namespace: &str,
    schedule: &EtcdBackupSchedule,
    active: Option<&str>,
) -> Result<(Option<BackupCause>, Next), ReconcileError> {
    let name = schedule.name_any();
    let cron_jobs = namespaced::<CronJob>(&context.client, namespace);
    let found = get(&cron_jobs, &name, "CronJob").await?;
    if found
        .as_ref()
        .is_some_and(|found| !belongs_to(&found.metadata, &schedule.metadata, BACKUP_SCHEDULE))
    {
        let message = format!(
            "{BLOCKED}CronJob {name} exists and does not belong to this schedule. Delete the CronJob, or use a \
             different schedule name."
        );
        let cause = BackupCause::new(Reason::ForeignObject, message);
        return Ok((Some(cause), Next::refused()));
    }
    if let Some(problem) = muster_api::crd::bad_quantities::fatal("spec.template", &schedule.spec.template) {
        return Ok((
            Some(BackupCause::new(Reason::InvalidBackup, format!("{BLOCKED}{problem}."))),
            Next::default(),
        ));
    }
    let access = match observe::reach(context, namespace, &schedule.spec.template.cluster_name).await? {
        Reachability::Open(access) => access,
        Reachability::Closed(cause) => {
            if let Some(patch) = found.and_then(|found| idle_patch(&found, schedule, &cause)) {
                merge(&cron_jobs, &name, &patch, &format!("suspend CronJob {name}")).await?;
            }
            // The watch of StatefulSets reports when a cluster wakes.
            let next = if cause.reason == Reason::Hibernated.name() {
                Next::default()
            } else {
                cause.poll(WAIT)
            };
            return Ok((Some(cause), next));
        }
    };
    let reason = schedule.status.as_ref().and_then(|status| status.reason.as_deref());
    // Without a CronJob, this is the first time that the schedule meets its cluster, unless that CronJob was rejected.
    let is_new = found.is_none() && reason != Some(Reason::RefusedByKubernetes.name());
    if is_new && !schedule.labels().contains_key(BACKUP_MANUAL) {
        first_listing::request(context, &access, &name).await?;
    }
    let setting = observe::settings(context, &access, schedule.spec.template.job.as_ref()).await?;
    let wanted = cron_job::build(schedule, &setting);
    match apply(&cron_jobs, &wanted, &format!("apply CronJob {name}")).await {
        Ok(cron_job) => check(context, namespace, schedule, &cron_job, active).await,
        Err(error) if error.is_rejected_write() => {
            // The CronJob keeps running with the last accepted spec, but `suspend` must still take effect.
            if found.is_some() && schedule.spec.suspend {
                let patch = Patch::Merge(json!({ "spec": { "suspend": true } }));
                let suspended = cron_jobs.patch(&name, &merging(), &patch).await;
                if let Err(error) = suspended {
                    tracing::warn!(namespace, name, %error, "cannot suspend a CronJob whose update was rejected");
                }
            }
            let cause = BackupCause::new(Reason::RefusedByKubernetes, format!("{BLOCKED}{error}."));
            Ok((Some(cause), Next::refused()))
        }
        Err(error) => Err(error),
    }
}

/// The patch for the CronJob of a cluster that cannot be backed up, if it needs one.
fn idle_patch(cron_job: &CronJob, schedule: &EtcdBackupSchedule, cause: &BackupCause) -> Option<Value> {
    let mut patch = json!({});
    // Backups of a paused cluster continue, unless the schedule is suspended.
    let rests = cause.reason != Reason::Paused.name() || schedule.spec.suspend;
    if rests && cron_job.spec.as_ref().is_some_and(|spec| spec.suspend != Some(true)) {
        patch["spec"]["suspend"] = true.into();
    }
    if controller(&cron_job.metadata).is_none() {
        let owners: Vec<_> = cron_job
            .owner_references()
            .iter()
            .cloned()
            .chain(schedule.controller_owner_ref(&()))
            .collect();
        patch["metadata"] = json!({ "resourceVersion": cron_job.resource_version(), "ownerReferences": owners });
    }
    (patch != json!({})).then_some(patch)
}

/// Checks whether a schedule with an up-to-date CronJob is overdue or blocked. It is not overdue while its Job runs,
/// but is if the Job's pod cannot start.
async fn check(
    context: &Context,
    namespace: &str,
    schedule: &EtcdBackupSchedule,
    cron_job: &CronJob,
    active: Option<&str>,
) -> Result<(Option<BackupCause>, Next), ReconcileError> {
    let now = Timestamp::now();
    let (mut late, mut next) = overdue::check(schedule, &cron_job.metadata, now);
    if schedule.spec.suspend {
        return Ok((None, next));
    }
    let job = match active {
        Some(name) => observe::job(context, namespace, name).await?,
        None => None,
    };
    if let Some(job) = job.as_ref().filter(|job| !job.works && job.end.is_none()) {
        next = Next::after((job.age(now) / 2).clamp(REQUEUE[0], REQUEUE[1]));
    }
    if let (Some(message), Some(_)) = (&late, active) {
        late = overdue::beside(message, job.as_ref());
    }
    let cause = blocked::cause(context, schedule, cron_job, job.as_ref(), now).await?;
    let Some(mut late) = late else {
        let blocked = |cause| BackupCause::new(Reason::ScheduleBlocked, format!("{BLOCKED}{cause}"));
        return Ok((cause.map(blocked), next));
    };
    if let Some(cause) = cause.filter(|_| job.is_none()) {
        late = format!("{late} {BLOCKED}{cause}");
    }
    let reported = schedule.status.as_ref().and_then(|status| status.message.as_ref());
    if Some(&late) != reported {
        report::overdue(context, namespace, &schedule.spec.template.cluster_name, &late).await?;
    }
    Ok((Some(BackupCause::new(Reason::BackupOverdue, late)), next))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::tests::{schedule, scheduled};

    #[test]
    fn a_scheduled_job_becomes_an_etcd_backup_with_the_spec_in_its_annotation() {
        let template = scheduled().spec.unwrap().job_template;
        let job = ObjectMeta {
            name: Some("nightly-1".into()),
            ..template.metadata.unwrap()
        };
        let backup = recorded(&job).unwrap();
        assert_eq!(backup.name_any(), "nightly-1");
        assert_eq!(backup.data["spec"], json!(schedule().spec.template));
        assert_eq!(backup.labels()[BACKUP_SCHEDULE], "nightly");
        assert_eq!(recorded(&ObjectMeta::default()), None, "somebody else's Job");
    }
}
