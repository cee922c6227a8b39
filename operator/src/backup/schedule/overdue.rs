//! Detects a schedule that produces no backups although none fails, for example because a quota rejects the Job or
//! Kubernetes' controllers are down. Pure.

use std::time::Duration;

use croner::Cron;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::protocol::names::OPERATOR_MANAGER;
use muster_api::values::cron::CronTime;
use muster_api::values::time;

use crate::backup::job::observe::JobView;
use crate::runtime::retry::Next;

/// The bounds, in seconds, of a backup's grace period. Within them, it equals the schedule's interval.
const ALLOWED: (i64, i64) = (600, 3600);
/// The longest requeue delay.
const DAY: Duration = Duration::from_secs(86_400);
/// The requeue delay of an overdue schedule.
const WAIT: Duration = Duration::from_secs(60);

/// Returns the overdue message, if the next successful backup is late, and the next requeue. There is no message after
/// a failed backup, which the cluster already reports.
pub(super) fn check(schedule: &EtcdBackupSchedule, cron_job: &ObjectMeta, now: Timestamp) -> (Option<String>, Next) {
    if schedule.spec.suspend {
        return (None, Next::default());
    }
    let status = schedule.status.clone().unwrap_or_default();
    let good = status.last_completed_at.map(|time| time.0);
    // A schedule that was suspended for weeks is not overdue on the day it resumes.
    let due = good.max(last_changed(cron_job)).and_then(|since| {
        let pause = longest_interval(&schedule.spec.schedule, since)?;
        let allowed = pause.clamp(ALLOWED.0, ALLOWED.1);
        since.checked_add(SignedDuration::from_secs(pause + allowed)).ok()
    });
    let Some(due) = due else {
        return (None, Next::default());
    };
    if let Ok(left) = Duration::try_from(due.duration_since(now))
        && !left.is_zero()
    {
        return (None, Next::after(left.min(DAY)));
    }
    let message = || {
        let name = schedule.name_any();
        format!(
            "EtcdBackupSchedule {name} has begun no backup in time: a successful backup was due by {due:.0}. Check `kubectl describe \
             cronjob {name}`."
        )
    };
    (status.last_failure.is_none().then(message), Next::after(WAIT))
}

/// The message for an overdue schedule that has an unfinished Job. There is none while the Job runs or has just
/// finished. A Job whose pod does not start blocks later Jobs until its deadline.
pub(super) fn beside(late: &str, job: Option<&JobView>) -> Option<String> {
    let job = job.filter(|job| !job.works && job.end.is_none())?;
    let name = job.metadata.name.as_deref().unwrap_or_default();
    Some(match &job.obstacle {
        Some(obstacle) => format!("{late} The pod of Job {name} is not running: {}.", obstacle.clause),
        None => late.to_owned(),
    })
}

/// When the operator last changed the CronJob, for example to resume it.
fn last_changed(cron_job: &ObjectMeta) -> Option<Timestamp> {
    let entries = cron_job.managed_fields.iter().flatten();
    let own = entries.filter(|entry| entry.manager.as_deref() == Some(OPERATOR_MANAGER));
    let changed = own.filter_map(|entry| Some(entry.time.as_ref()?.0)).max();
    changed.or_else(|| Some(cron_job.creation_timestamp.as_ref()?.0))
}

/// The longest interval between two runs of a schedule, in seconds, including nights, weekends and months. It is a
/// difference, so the time zone does not matter. Returns `None` for a syntax that only Kubernetes can parse.
fn longest_interval(schedule: &str, since: Timestamp) -> Option<i64> {
    let schedule: Cron = schedule.parse().ok()?;
    let since = time::whole_seconds(since);
    // Each search takes seconds to find that February 30 never occurs, so check that only once.
    schedule.find_next_occurrence(&CronTime(since), false).ok()?;
    let hours = (0..8 * 24).chain((8..62).map(|day| day * 24));
    let pauses = hours.filter_map(|hour| {
        let moment = CronTime(since.checked_add(SignedDuration::from_hours(hour)).ok()?);
        let next = schedule.find_next_occurrence(&moment, false).ok()?;
        let last = schedule.find_previous_occurrence(&moment, true).ok()?;
        Some(next.0.duration_since(last.0).as_secs())
    });
    pauses.max()
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ManagedFieldsEntry, Time};
    use muster_api::Reason;
    use muster_api::crd::backup::schedule::EtcdBackupScheduleStatus;

    use super::*;
    use crate::backup::tests::schedule;
    use crate::k8s::diagnose::Obstacle;

    fn time(text: &str) -> Timestamp {
        text.parse().unwrap()
    }

    #[test]
    fn the_longest_interval_includes_nights_weekends_and_months() {
        let pause = |schedule| longest_interval(schedule, time("2026-12-21T01:00:00Z"));
        assert_eq!(pause("* * * * *"), Some(60));
        assert_eq!(pause("@hourly"), Some(3600));
        assert_eq!(pause("*/5 8-18 * * *"), Some(13 * 3600 + 5 * 60));
        assert_eq!(pause("0 3 * * 1-5"), Some(72 * 3600));
        assert_eq!(pause("0 0 1 * *"), Some(31 * 86_400));
        assert_eq!(pause("@every 2h"), None);
        assert_eq!(pause("0 0 30 2 *"), None);
    }

    #[test]
    fn a_schedule_is_overdue_if_it_has_neither_a_backup_nor_a_failure() {
        let own = ManagedFieldsEntry {
            manager: Some(OPERATOR_MANAGER.into()),
            time: Some(Time(time("2026-12-21T12:00:00Z"))),
            ..ManagedFieldsEntry::default()
        };
        let cron_job = ObjectMeta {
            managed_fields: Some(vec![own]),
            ..ObjectMeta::default()
        };
        let mut schedule = schedule();
        schedule.spec.schedule = "0 3 * * *".into();
        let mut status = EtcdBackupScheduleStatus {
            last_completed_at: Some(Time(time("2026-12-01T03:01:00Z"))),
            ..EtcdBackupScheduleStatus::default()
        };
        schedule.status = Some(status.clone());
        let late = |schedule: &EtcdBackupSchedule, now| check(schedule, &cron_job, time(now)).0;
        // The schedule was suspended until noon on the 21st.
        assert_eq!(late(&schedule, "2026-12-22T12:59:00Z"), None);
        let said = late(&schedule, "2026-12-22T13:00:00Z").unwrap();
        assert!(said.contains("due by 2026-12-22T13:00:00Z"), "{said}");

        status.last_failure = Some("nightly-1: the key is wrong".into());
        schedule.status = Some(status);
        assert_eq!(late(&schedule, "2026-12-22T13:00:00Z"), None, "the failure is known");
        schedule.status = None;
        schedule.spec.suspend = true;
        assert_eq!(late(&schedule, "2027-12-22T13:00:00Z"), None);
    }

    #[test]
    fn a_job_excuses_the_delay_only_while_its_pod_runs() {
        let mut job = JobView::default();
        job.metadata.name = Some("nightly-1".into());
        job.obstacle = Some(Obstacle {
            reason: Reason::FailedMount,
            clause: "Secret s3 is missing".into(),
        });
        assert_eq!(
            beside("Late.", Some(&job)).unwrap(),
            "Late. The pod of Job nightly-1 is not running: Secret s3 is missing."
        );
        job.works = true;
        assert_eq!(beside("Late.", Some(&job)), None);
    }
}
