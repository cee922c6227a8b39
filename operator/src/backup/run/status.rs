//! Derives the status of an EtcdBackup from its Job. Pure.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use muster_api::Reason;
use muster_api::crd::backup::{BackupPhase, EtcdBackupStatus};
use muster_api::protocol::backup_result::BackupResult;

use crate::backup::BackupCause;
use crate::backup::job::observe::JobView;

/// The status of a backup that does not have its Job yet.
pub(super) fn pending(cause: Option<BackupCause>) -> EtcdBackupStatus {
    in_phase(BackupPhase::Pending, cause)
}

/// The status of a backup whose Job was deleted before its result was recorded.
pub(super) fn lost(before: &EtcdBackupStatus, name: &str, now: Time) -> EtcdBackupStatus {
    let message = format!(
        "Job {name} was deleted before its result was recorded. The snapshot may be in the store. Create a new \
         EtcdBackup."
    );
    EtcdBackupStatus {
        started_at: before.started_at.clone(),
        completed_at: Some(now),
        ..in_phase(
            BackupPhase::Failed,
            Some(BackupCause::new(Reason::BackupInterrupted, message)),
        )
    }
}

/// The status of a backup that has a Job.
pub(crate) fn of_job(job: &JobView, now: Time) -> EtcdBackupStatus {
    let Some(end) = &job.end else {
        return EtcdBackupStatus {
            started_at: job.started.clone(),
            ..in_progress(job)
        };
    };
    let status = match (&end.failure, &job.result) {
        (None, Some(BackupResult::Saved(saved))) => EtcdBackupStatus {
            snapshot: Some(saved.clone().into()),
            ..in_phase(BackupPhase::Completed, saved.doubtful.then(doubt))
        },
        (None, _) => {
            let message = "The Job succeeded, but its pod was deleted before the snapshot key was recorded. To find \
                 the key, run `muster-backup list` or, with a continuous schedule, `kubectl muster backups`.";
            in_phase(
                BackupPhase::Failed,
                Some(BackupCause::new(Reason::BackupInterrupted, message)),
            )
        }
        (Some(message), _) => in_phase(BackupPhase::Failed, Some(failure(job, message))),
    };
    EtcdBackupStatus {
        started_at: job.started.clone(),
        completed_at: Some(end.at.clone().unwrap_or(now)),
        ..status
    }
}

fn doubt() -> BackupCause {
    let message = "No quorum confirmed this snapshot, so it may be missing writes. It is kept, but does not count as \
         a successful backup.";
    BackupCause::new(Reason::SnapshotDoubtful, message)
}

/// The status while the Job is unfinished. It includes the failure of the last attempt, if any.
fn in_progress(job: &JobView) -> EtcdBackupStatus {
    let phase = if job.works {
        BackupPhase::Running
    } else {
        BackupPhase::Pending
    };
    match (&job.result, &job.obstacle) {
        (Some(BackupResult::Failed(failure)), obstacle) => {
            let mut cause = BackupCause::from(failure.clone());
            cause.message = format!("{} Retrying.", cause.message);
            if let Some(obstacle) = obstacle {
                cause.message = format!("{} {}", cause.message, BackupCause::from(obstacle).message);
            }
            in_phase(BackupPhase::Running, Some(cause))
        }
        (_, Some(obstacle)) => in_phase(phase, Some(obstacle.into())),
        _ => in_phase(phase, None),
    }
}

/// Why a Job has failed permanently: the program's own result, or else Kubernetes' message.
fn failure(job: &JobView, message: &str) -> BackupCause {
    if let (None, Some(BackupResult::Failed(failure))) = (&job.obstacle, &job.result) {
        return failure.clone().into();
    }
    let why = match &job.obstacle {
        Some(obstacle) => &obstacle.clause,
        None => message.trim_end_matches('.'),
    };
    let message = format!("The Job stopped before it completed: {why}.");
    BackupCause::new(Reason::BackupInterrupted, message)
}

fn in_phase(phase: BackupPhase, cause: Option<BackupCause>) -> EtcdBackupStatus {
    let (reason, message) = cause.map(|cause| (cause.reason, cause.message)).unzip();
    EtcdBackupStatus {
        phase: Some(phase),
        reason,
        message,
        ..EtcdBackupStatus::default()
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::jiff::Timestamp;
    use muster_api::HexId;
    use muster_api::protocol::backup_result::{BackupFailure, SavedSnapshot};

    use super::*;
    use crate::backup::job::observe::JobEnd;
    use crate::k8s::diagnose::Obstacle;

    fn now() -> Time {
        Time(Timestamp::UNIX_EPOCH)
    }

    fn ended(failure: Option<&str>, result: Option<BackupResult>, obstacle: Option<Obstacle>) -> JobView {
        let end = JobEnd {
            at: None,
            failure: failure.map(str::to_owned),
        };
        JobView {
            end: Some(end),
            result,
            obstacle,
            ..JobView::default()
        }
    }

    fn refused() -> BackupResult {
        BackupResult::Failed(BackupFailure {
            reason: "StoreRefused".into(),
            message: "The key is wrong.".into(),
        })
    }

    fn killed() -> Obstacle {
        Obstacle {
            reason: Reason::OOMKilled,
            clause: "container backup was killed (OOMKilled)".into(),
        }
    }

    /// Phase, reason and message.
    fn error_message(job: &JobView) -> (&'static str, String, String) {
        let status = of_job(job, now());
        let text = |text: Option<String>| text.unwrap_or_default();
        (status.phase.unwrap().name(), text(status.reason), text(status.message))
    }

    #[test]
    fn a_successful_backup_has_its_snapshot_in_the_status() {
        let saved = SavedSnapshot {
            key: "prod/db/1-12".into(),
            taken_at: "2027-01-01T00:00:00Z".into(),
            revision: 12,
            cluster_id: HexId(7),
            etcd_version: "3.6.16".into(),
            size: 20_512,
            stored_size: 900,
            sha256: "00".repeat(32),
            encrypted: true,
            verified: true,
            doubtful: false,
            schedule: None,
            seconds: 1,
            pin: None,
            pruned: vec!["prod/db/0-1".into()],
            instance: None,
        };
        let status = of_job(&ended(None, Some(BackupResult::Saved(saved)), None), now());
        assert_eq!(status.phase, Some(BackupPhase::Completed));
        assert_eq!((status.reason, status.completed_at), (None, Some(now())));
        let snapshot = status.snapshot.unwrap();
        assert_eq!((snapshot.key.as_str(), snapshot.size), ("prod/db/1-12", 20_512));
    }

    #[test]
    fn a_failure_has_the_most_specific_message() {
        let own = error_message(&ended(Some("backoff limit"), Some(refused()), None));
        assert_eq!(own, ("Failed", "StoreRefused".into(), "The key is wrong.".into()));
        // The last attempt left no result, and an earlier attempt's error is not the cause.
        let (_, reason, message) = error_message(&ended(Some("backoff limit"), Some(refused()), Some(killed())));
        assert!(
            reason == "BackupInterrupted" && message.contains("OOMKilled"),
            "{message}"
        );
        let (_, reason, message) = error_message(&ended(Some("Job was active too long"), None, None));
        assert!(
            reason == "BackupInterrupted" && message.contains("active too long"),
            "{message}"
        );
        assert_eq!(error_message(&ended(None, None, None)).1, "BackupInterrupted");
    }

    #[test]
    fn a_retrying_job_reports_the_last_failure() {
        let job = JobView {
            result: Some(refused()),
            ..JobView::default()
        };
        let (phase, reason, message) = error_message(&job);
        assert_eq!((phase, reason.as_str()), ("Running", "StoreRefused"));
        assert!(message.ends_with("Retrying."));
        let stuck = JobView {
            obstacle: Some(Obstacle {
                reason: Reason::FailedMount,
                clause: "secret \"s3\" not found".into(),
            }),
            ..JobView::default()
        };
        assert_eq!(error_message(&stuck).0, "Pending");
        assert!(error_message(&stuck).2.contains("secret \"s3\" not found"));
        let (_, _, message) = error_message(&JobView {
            result: job.result,
            ..stuck
        });
        assert!(message.contains("Retrying. The Job's pod is not running"), "{message}");
    }
}
