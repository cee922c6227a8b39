//! Reads what a backup or a restore depends on: its cluster, its Job, and the results of the Job's pods.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::{Job, JobCondition};
use k8s_openapi::api::core::v1::{LimitRange, Pod, ResourceQuota};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;
use kube::{Resource, ResourceExt};
use muster_api::Reason;
use muster_api::crd::backup::BackupJob;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::names::{BACKUP_MANUAL, BACKUP_OF, BACKUP_SCHEDULE};

use super::access::{Access, Reachability};
use super::build::JobSettings;
use super::pods;
use super::resources::ResourceBounds;
use super::sidecar::{Attempts, SidecarStep};
use crate::backup::BackupCause;
use crate::k8s::decode;
use crate::k8s::diagnose::Obstacle;
use crate::k8s::diagnose::read::{Events, of_job};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::ownership::controller;
use crate::k8s::read::{get, list, namespaced};
use crate::runtime::context::Context;

/// A Job and the results of its pods.
#[derive(Debug, Clone, Default)]
pub(crate) struct JobView {
    pub(crate) metadata: ObjectMeta,
    pub(crate) started: Option<Time>,
    /// Set once the work has finished. With a sidecar, Kubernetes may never finish the Job itself.
    pub(crate) end: Option<JobEnd>,
    /// Whether Muster's container is running.
    pub(crate) works: bool,
    /// The result in the termination message of the pod that succeeded, or else of the newest that has one.
    pub(crate) result: Option<BackupResult>,
    /// What keeps the newest pod from running, or has terminated it.
    pub(crate) obstacle: Option<Obstacle>,
    /// What the operator has to do because of a sidecar.
    pub(crate) sidecar: Option<SidecarStep>,
}

/// When and how a Job finished.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct JobEnd {
    pub(crate) at: Option<Time>,
    /// Kubernetes' message, if the Job has failed permanently.
    pub(crate) failure: Option<String>,
}

/// Reads whether a cluster can be backed up, and how its members are reached.
///
/// # Errors
/// A request failed.
pub(crate) async fn reach(context: &Context, namespace: &str, name: &str) -> Result<Reachability, ReconcileError> {
    let clusters = decode::clusters(&context.client, namespace);
    let sets = namespaced::<StatefulSet>(&context.client, namespace);
    let (cluster, set) = futures::try_join!(get(&clusters, name, "EtcdCluster"), get(&sets, name, "StatefulSet"))?;
    let cluster = cluster.filter(|cluster| cluster.meta().deletion_timestamp.is_none());
    let cluster = match cluster.map(decode::read).transpose() {
        Ok(cluster) => cluster,
        Err(unreadable) => {
            let message = format!("EtcdCluster {name}: {unreadable}.");
            return Ok(Reachability::Closed(BackupCause::new(
                Reason::UnreadableObject,
                message,
            )));
        }
    };
    Ok(Reachability::new(name, cluster.as_ref(), set.as_ref()))
}

/// Completes the settings of a Job. If `job` sets no resources, this reads the namespace's bounds for the defaults.
///
/// # Errors
/// A request failed.
pub(crate) async fn settings<'a>(
    context: &'a Context,
    access: &'a Access,
    job: Option<&BackupJob>,
) -> Result<JobSettings<'a>, ReconcileError> {
    let mut settings = unbounded(context, access);
    if job.is_none_or(|job| job.resources.is_none()) {
        let ranges = namespaced::<LimitRange>(&context.client, &access.namespace);
        let quotas = namespaced::<ResourceQuota>(&context.client, &access.namespace);
        let (ranges, quotas) = futures::try_join!(
            list(&ranges, None, "LimitRanges", Some),
            list(&quotas, None, "ResourceQuotas", Some),
        )?;
        settings.bounds = ResourceBounds::new(&ranges, &quotas);
    }
    Ok(settings)
}

/// The settings of a Job without the namespace's bounds.
pub(crate) fn unbounded<'a>(context: &'a Context, access: &'a Access) -> JobSettings<'a> {
    JobSettings {
        access,
        image: &context.backup_image,
        users: context.users,
        bounds: ResourceBounds::default(),
    }
}

/// Reads a Job and its pods, if the Job exists.
///
/// # Errors
/// A request failed.
pub(crate) async fn job(context: &Context, namespace: &str, name: &str) -> Result<Option<JobView>, ReconcileError> {
    let Some(job) = get(&namespaced::<Job>(&context.client, namespace), name, "Job").await? else {
        return Ok(None);
    };
    let of = format!("batch.kubernetes.io/job-name={name}");
    let owned = |pod: Pod| {
        let owner = pod.owner_references().first()?;
        (Some(&owner.uid) == job.metadata.uid.as_ref()).then(|| pods::slim(pod))
    };
    let mut pods = list(&namespaced(&context.client, namespace), Some(&of), "pods", owned).await?;
    pods.sort_by_key(|pod| std::cmp::Reverse(pod.creation_timestamp()));
    let now = Timestamp::now();
    let view = JobView::new(&job, &pods, now);
    let obstacle = if view.works || view.has_succeeded() {
        None
    } else {
        let events = Events::new(&context.client, namespace, named(&job));
        obstacle(&events, &job, pods.first(), now).await
    };
    Ok(Some(JobView { obstacle, ..view }))
}

/// Finds what keeps Muster's container from running, or has terminated it without a result.
async fn obstacle(events: &Events, job: &Job, newest: Option<&Pod>, now: Timestamp) -> Option<Obstacle> {
    if job.spec.as_ref().is_some_and(|spec| spec.suspend == Some(true)) {
        let clause = "the Job has spec.suspend: true, which a queueing controller or an administrator has set";
        return Some(Obstacle::new(Reason::FailedCreate, clause));
    }
    // If an attempt left a result, only the next pod can have an obstacle. The exit of a sidecar is not the cause.
    let newest = newest.filter(|pod| !pods::has_result(pod));
    let found = of_job(events, job, newest, now).await;
    found.or_else(|| pods::obstacle(newest?, now))
}

impl JobView {
    /// Builds the view from a Job and its pods, which are sorted newest first.
    pub(super) fn new(job: &Job, pods: &[Pod], now: Timestamp) -> Self {
        let status = job.status.clone().unwrap_or_default();
        let holds = |condition: &&JobCondition| condition.status == "True";
        let conditions = status.conditions.iter().flatten().filter(holds);
        let ended = conditions.filter_map(JobEnd::of).next();
        let sidecar = SidecarStep::of(job, pods, now).filter(|_| ended.is_none());
        let succeeded = pods.iter().find(|pod| pods::has_succeeded(pod));
        let end_of = |pod: Option<&Pod>, failure: Option<&str>| JobEnd {
            at: pod.and_then(pods::exit).and_then(|exit| exit.finished_at.clone()),
            failure: failure.map(str::to_owned),
        };
        let end = match (succeeded, &sidecar) {
            (Some(_), _) => Some(end_of(succeeded, None)),
            (None, Some(SidecarStep::DeleteJob)) => Some(end_of(pods.first(), Some("all attempts failed"))),
            (None, _) => ended,
        };
        let result = succeeded.into_iter().chain(pods).find_map(pods::last_result);
        Self {
            metadata: job.metadata.clone(),
            started: status.start_time,
            end,
            works: pods.first().is_some_and(pods::works),
            result: result.or_else(|| Attempts::of(job)?.result),
            obstacle: None,
            sidecar,
        }
    }

    /// The time since the Job was created.
    pub(crate) fn age(&self, now: Timestamp) -> Duration {
        let created = self.metadata.creation_timestamp.as_ref().map_or(now, |time| time.0);
        Duration::try_from(now.duration_since(created)).unwrap_or_default()
    }

    fn has_succeeded(&self) -> bool {
        self.end.as_ref().is_some_and(|end| end.failure.is_none())
    }
}

impl JobEnd {
    fn of(condition: &JobCondition) -> Option<Self> {
        let failure = match condition.type_.as_str() {
            "Complete" => None,
            "Failed" => Some(condition.message.clone().unwrap_or_default()),
            _ => return None,
        };
        Some(Self {
            at: condition.last_transition_time.clone(),
            failure,
        })
    }
}

/// Whether a Job belongs to a backup: the Job was created for the EtcdBackup, or the EtcdBackup for a schedule's Job. A
/// Muster Job with the backup's name and no owner was restored together with the backup.
pub(crate) fn is_job_of(job: &ObjectMeta, backup: &ObjectMeta) -> bool {
    let owned = job
        .owner_references
        .iter()
        .flatten()
        .any(|owner| Some(&owner.uid) == backup.uid.as_ref());
    let is_backup = job.labels.as_ref().is_some_and(|labels| labels.contains_key(BACKUP_OF));
    let orphaned = is_backup && controller(job).is_none() && schedule_of(job).is_none();
    owned || orphaned || (schedule_of(job).is_some() && schedule_of(job) == schedule_of(backup))
}

/// The schedule that started a backup or Job. A manual backup has none, so that it cannot hide a failing schedule.
pub(crate) fn schedule_of(object: &ObjectMeta) -> Option<&String> {
    let labels = object
        .labels
        .as_ref()
        .filter(|labels| !labels.contains_key(BACKUP_MANUAL))?;
    labels.get(BACKUP_SCHEDULE)
}

#[cfg(test)]
mod tests {
    use muster_api::protocol::backup_result::BackupFailure;
    use serde_json::{Value, json};

    use super::*;

    fn pod(state: Value, last: Value) -> Pod {
        let container = json!({ "name": "backup", "image": "i", "imageID": "", "ready": false, "restartCount": 1,
            "state": state, "lastState": last });
        serde_json::from_value(json!({ "metadata": {}, "status": { "containerStatuses": [container] } })).unwrap()
    }

    fn failed(reason: &str) -> Value {
        let failure = BackupResult::Failed(BackupFailure {
            reason: reason.into(),
            message: "No.".into(),
        });
        json!({ "terminated": { "exitCode": 1, "message": failure.to_message() } })
    }

    #[test]
    fn the_newest_result_counts_even_while_the_next_attempt_runs() {
        let working = pod(json!({ "running": {} }), failed("StoreFull"));
        let view = JobView::new(
            &Job::default(),
            &[working, pod(failed("StoreRefused"), json!({}))],
            Timestamp::UNIX_EPOCH,
        );
        assert!(view.works && view.end.is_none());
        assert!(matches!(view.result, Some(BackupResult::Failed(failure)) if failure.reason == "StoreFull"));
        let killed = json!({ "terminated": { "exitCode": 137, "reason": "OOMKilled" } });
        let view = JobView::new(
            &Job::default(),
            &[pod(killed, json!({})), pod(failed("StoreRefused"), json!({}))],
            Timestamp::UNIX_EPOCH,
        );
        assert!(matches!(view.result, Some(BackupResult::Failed(failure)) if failure.reason == "StoreRefused"));
    }

    #[test]
    fn a_job_is_finished_once_it_is_complete_or_failed() {
        let with = |kind: &str| {
            let condition = json!({ "type": kind, "status": "True", "message": "Job was active too long" });
            let job = json!({ "metadata": {}, "status": { "conditions": [condition] } });
            JobView::new(&serde_json::from_value(job).unwrap(), &[], Timestamp::UNIX_EPOCH).end
        };
        assert_eq!(with("Complete").unwrap().failure, None);
        assert_eq!(
            with("Failed").unwrap().failure.as_deref(),
            Some("Job was active too long")
        );
        assert_eq!(with("Suspended"), None);
    }

    #[test]
    fn a_manual_backup_was_not_started_by_the_schedule_whose_label_it_has() {
        let meta = |labels: Value| -> ObjectMeta { serde_json::from_value(json!({ "labels": labels })).unwrap() };
        let scheduled = meta(json!({ BACKUP_SCHEDULE: "nightly" }));
        assert_eq!(schedule_of(&scheduled).unwrap(), "nightly");
        assert_eq!(
            schedule_of(&meta(json!({ BACKUP_SCHEDULE: "nightly", BACKUP_MANUAL: "true" }))),
            None
        );
    }
}
