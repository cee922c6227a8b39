//! Checks the snapshot Jobs of the etcd chart, whose failures nothing else reports.

use anyhow::Result;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::batch::v1::{CronJob, Job, JobCondition};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use kube::api::ListParams;

use super::checks::Diagnosis;
use crate::backup_jobs::{cause, cron_job_of, saves};
use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;
use crate::output::tell;

/// How long a Job may have no running pod. Kubernetes fails it only after 2 h, and starts no other until then.
const TIME_TO_START: SignedDuration = SignedDuration::from_mins(5);

/// Reports the newest snapshot Job if it has failed or cannot start.
///
/// # Errors
/// A request fails, other than for lack of permission.
pub(super) async fn examine(kubernetes: &ApiAccess, look: &ClusterLook) -> Result<Option<Diagnosis>> {
    let cluster = look.names.cluster();
    let schedules: Vec<CronJob> = list(kubernetes, &ListParams::default()).await?;
    let Some(schedule) = cron_job_of(schedules, cluster) else {
        return Ok(None);
    };
    let ours = ListParams::default().labels("app.kubernetes.io/name=muster-backup");
    let mut jobs: Vec<Job> = list(kubernetes, &ours).await?;
    jobs.retain(|job| job.spec.as_ref().is_some_and(|spec| saves(&spec.template, cluster)));
    let now = Timestamp::now();
    let Some((job, state)) = failing(&schedule, &jobs, now) else {
        return Ok(None);
    };
    let name = job.name_any();
    let pods = list(kubernetes, &ListParams::default().labels(&format!("job-name={name}"))).await?;
    let cause = cause(&pods).map(|cause| format!(": {cause}")).unwrap_or_default();
    let describe = look.kubectl.command(&format!("describe job {name}"));
    let retry = format!(
        "create job snapshot-{} --from=cronjob/{}",
        now.as_second(),
        schedule.name_any()
    );
    Ok(Some(Diagnosis::problem(
        format!(
            "Snapshots are not being saved. Job {name} {state}{}.",
            cause.trim_end_matches('.')
        ),
        format!(
            "Correct the cause; `{describe}` has the Job's Events. Then wait for the next snapshot, or run `{}`.",
            look.kubectl.command(&retry)
        ),
    )))
}

/// Lists the objects of a kind. A user who may not do that is told so, and gets the other checks.
async fn list<K>(kubernetes: &ApiAccess, which: &ListParams) -> Result<Vec<K>>
where
    K: kube::Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    K: Clone + std::fmt::Debug + serde::de::DeserializeOwned,
{
    let listed = async {
        match kubernetes.api::<K>().list(which).await {
            Err(kube::Error::Api(status)) if status.code == 403 => {
                tell(&format!("Warning: the snapshots were not checked: {}", status.message));
                Ok(Vec::new())
            }
            listed => listed.map(|listed| listed.items),
        }
    };
    ask(&format!("list the {}s", K::kind(&())), listed).await
}

fn condition<'a>(job: &'a Job, kind: &str) -> Option<&'a JobCondition> {
    let mut conditions = job.status.as_ref()?.conditions.iter().flatten();
    conditions.find(|condition| condition.type_ == kind && condition.status == "True")
}

/// The newest Job that fails, and its state as a clause. A failure counts until a later Job has succeeded.
fn failing<'a>(schedule: &CronJob, jobs: &'a [Job], now: Timestamp) -> Option<(&'a Job, String)> {
    let state = |job: &'a Job| match (condition(job, "Failed"), condition(job, "Complete")) {
        (Some(failed), _) => Some((
            job,
            format!("failed ({})", failed.reason.as_deref().unwrap_or("Failed")),
        )),
        (None, None) if lacks_pod(job, now) => Some((job, "has no running pod".to_owned())),
        _ => None,
    };
    let (job, state) = jobs
        .iter()
        .filter_map(state)
        .max_by_key(|(job, _)| job.creation_timestamp())?;
    let created = job.creation_timestamp();
    let is_later_success = |other: &Job| condition(other, "Complete").is_some() && other.creation_timestamp() > created;
    // The history limit may have deleted the later Job. A success alone proves nothing, as it may be a Job that lists the store.
    let was_deleted = (schedule.status.as_ref())
        .is_some_and(|status| status.last_schedule_time > created && status.last_successful_time > created);
    // A Job that still waits keeps the schedule from starting another, whatever was saved by hand.
    let is_over = condition(job, "Failed").is_some() && (was_deleted || jobs.iter().any(is_later_success));
    (!is_over).then_some((job, state))
}

/// Whether an unfinished Job has no running pod, long after its start.
fn lacks_pod(job: &Job, now: Timestamp) -> bool {
    job.status.as_ref().is_some_and(|status| {
        let is_late = (status.start_time.as_ref()).is_some_and(|start| now.duration_since(start.0) > TIME_TO_START);
        is_late && status.ready == Some(0) && status.succeeded.unwrap_or(0) == 0
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn at(minute: u32) -> String {
        format!("2027-01-01T00:{minute:02}:00Z")
    }

    /// A Job that was created at this minute, and is `Complete`, `Failed`, `Running` or `Pending`.
    fn job((minute, state): &(u32, &str)) -> Job {
        let status = json!({
            "startTime": at(*minute), "ready": u8::from(*state == "Running"),
            "conditions": [{ "type": state, "status": "True" }],
        });
        let metadata = json!({ "name": minute.to_string(), "creationTimestamp": at(*minute) });
        serde_json::from_value(json!({ "metadata": metadata, "status": status })).unwrap()
    }

    /// The name of the Job that is reported at minute 30.
    fn reported(jobs: &[(u32, &str)], schedule: &Value) -> Option<String> {
        let schedule = serde_json::from_value(json!({ "status": schedule })).unwrap();
        let jobs: Vec<_> = jobs.iter().map(job).collect();
        failing(&schedule, &jobs, at(30).parse().unwrap()).map(|(job, _)| job.name_any())
    }

    #[test]
    fn a_failure_counts_until_a_later_job_succeeds() {
        for (jobs, expected) in [
            (&[][..], None),
            (&[(1, "Complete"), (2, "Failed")], Some("2")),
            (&[(1, "Failed"), (2, "Failed"), (3, "Running")], Some("2")),
            (&[(1, "Failed"), (2, "Complete"), (3, "Running")], None),
            (&[(1, "Complete"), (28, "Pending")], None),
            (&[(2, "Pending"), (3, "Complete")], Some("2")),
        ] {
            assert_eq!(reported(jobs, &json!({})).as_deref(), expected, "{jobs:?}");
        }
    }

    #[test]
    fn a_success_that_was_deleted_counts_only_if_it_was_scheduled() {
        let last = |scheduled| json!({ "lastScheduleTime": at(scheduled), "lastSuccessfulTime": at(9) });
        assert_eq!(reported(&[(2, "Failed")], &last(8)), None);
        assert!(reported(&[(2, "Failed")], &last(2)).is_some());
    }
}
