//! The backup before a minor upgrade of etcd, which preserves the data as the old version wrote it.
//!
//! ```text
//!   spec has a new minor version ─▶ request time recorded on the StatefulSet ─▶ Job from the EtcdBackupSchedule
//!      ─▶ EtcdBackup completes ─▶ pod template gets the new version
//! ```
//!
//! Any successful backup taken after the request time counts. The Job is named after that time, so it is created only
//! once, however often the operator is interrupted. Meanwhile the cluster keeps its present version, as for any other
//! version change that has to wait.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::{Resource, ResourceExt};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::backup::{BackupPhase, EtcdBackupStatus};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::names::{BACKUP_ENDED, UPGRADE_WITHOUT_BACKUP};
use muster_api::protocol::workload::BACKUP_ASKED;
use muster_api::values::version::Version;

use crate::backup::job::access::Reachability;
use crate::backup::job::build::JobSettings;
use crate::backup::job::observe;
use crate::backup::report::{is_doubtful, schedules};
use crate::backup::run::stored;
use crate::backup::schedule::cron_job;
use crate::cluster::desired::{ExistingData, ResolvedSpec, UpgradeBackup};
use crate::cluster::observe::ObservedCluster;
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::create_job;
use crate::k8s::read::namespaced;
use crate::runtime::context::Context;

/// The delay between a failed backup and the next attempt.
const RETRY: SignedDuration = SignedDuration::from_mins(15);
/// The age at which a backup is requested again: something else may have delayed the upgrade for weeks.
const FRESH: SignedDuration = SignedDuration::from_hours(24);

/// Requests a fresh backup before a minor upgrade, if a schedule backs the cluster up. Until the backup is complete,
/// the returned spec keeps the present version.
///
/// # Errors
/// A request failed.
pub(super) async fn ensure(
    context: &Context,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    existing: &ExistingData,
    resolved: ResolvedSpec,
) -> Result<(ResolvedSpec, UpgradeBackup), ReconcileError> {
    let (cluster, version) = (&observed.cluster, resolved.spec.version);
    let begins = existing.needs_backup(version) && !resolved.spec.paused && !is_waived(cluster, version);
    let Some(set) = observed.set.as_ref().filter(|_| begins) else {
        return Ok((resolved, UpgradeBackup::NotNeeded));
    };
    let Some(schedule) = schedule_of(context, cluster).await? else {
        return Ok((resolved, UpgradeBackup::Skipped(unsaved(version, published))));
    };
    let now = Timestamp::now();
    let asked = asked_at(set).filter(|asked| is_recent(*asked, now));
    let state = match asked {
        Some(asked) if is_saved_since(published, asked) => BackupProgress::Complete,
        Some(asked) => check_or_start(context, cluster, set, &schedule, asked).await?,
        None => BackupProgress::Awaited("The backup is about to start.".to_owned()),
    };
    let requested = |at: Option<Timestamp>| UpgradeBackup::Requested(format!("{:.0}", at.unwrap_or(now)));
    let (asked, state) = match (state, asked) {
        // The time stays recorded until the template changes, which a change of the size may delay.
        (BackupProgress::Complete, asked) => return Ok((resolved, requested(asked))),
        (BackupProgress::Failed { at, why }, _) if now.duration_since(at) < RETRY => (asked, why),
        (BackupProgress::Failed { why, .. }, _) => (None, why),
        (BackupProgress::Awaited(why), asked) => (asked, why),
    };
    let until = format!(
        "a backup by EtcdBackupSchedule {} has completed. {state} To skip the backup, run `kubectl annotate \
         --overwrite etcdcluster.etcd.etcd.io {} {UPGRADE_WITHOUT_BACKUP}={version}`",
        schedule.name_any(),
        cluster.name_any()
    );
    // This fails if the previous pod template is unknown, because the pods then cannot be kept as they are.
    Ok(match existing.resolve(cluster, Some(&until)) {
        Ok(held) => (held, requested(asked)),
        Err(error) => {
            let warning = format!(
                "Upgrading to etcd {version} without a backup, because the current pod template cannot be kept: \
                 {error}"
            );
            (resolved, UpgradeBackup::Skipped(warning))
        }
    })
}

/// The state of the backup that an upgrade waits for.
#[derive(Debug, PartialEq)]
enum BackupProgress {
    Complete,
    Failed {
        at: Timestamp,
        why: String,
    },
    /// Not finished yet, with a message for the status.
    Awaited(String),
}

impl BackupProgress {
    fn of(name: &str, status: EtcdBackupStatus, now: Timestamp) -> Self {
        let doubtful = is_doubtful(&status);
        let message = status.message.map(|message| format!(" {message}")).unwrap_or_default();
        match status.phase {
            Some(BackupPhase::Completed) if !doubtful => Self::Complete,
            Some(BackupPhase::Completed | BackupPhase::Failed) => Self::Failed {
                at: status.completed_at.map_or(now, |at| at.0),
                why: format!("EtcdBackup {name} failed and will be retried after 15 min.{message}"),
            },
            _ => Self::Awaited(format!("EtcdBackup {name} is in progress.{message}")),
        }
    }
}

/// Checks the backup that was requested at `asked`, and creates its Job if there is none.
async fn check_or_start(
    context: &Context,
    cluster: &EtcdCluster,
    set: &StatefulSet,
    schedule: &EtcdBackupSchedule,
    asked: Timestamp,
) -> Result<BackupProgress, ReconcileError> {
    let namespace = cluster.namespace().unwrap_or_default();
    let name = format!("{}-{}", schedule.name_any(), asked.as_second());
    if let Some(backup) = stored::find(&context.client, &namespace, &name).await? {
        return Ok(BackupProgress::of(&name, backup.status, Timestamp::now()));
    }
    if has_ended(context, &namespace, &name).await? {
        // The user may have corrected a mistake and deleted the failed EtcdBackup, so retry without a delay.
        return Ok(BackupProgress::Failed {
            at: Timestamp::UNIX_EPOCH,
            why: format!("EtcdBackup {name} was deleted; starting a new backup."),
        });
    }
    let access = match Reachability::new(&cluster.name_any(), Some(cluster), Some(set)) {
        Reachability::Open(access) => access,
        Reachability::Closed(cause) => return Ok(BackupProgress::Awaited(cause.message)),
    };
    let setting = observe::settings(context, &access, schedule.spec.template.job.as_ref()).await?;
    // The schedule's controller creates the EtcdBackup when it sees the Job.
    match create_job(&context.client, &namespace, job(schedule, &setting, name.clone())).await {
        Err(error) if error.is_rejected_write() => Ok(BackupProgress::Awaited(format!(
            "The backup Job was rejected: {error}."
        ))),
        created => created.map(|()| BackupProgress::Awaited(format!("EtcdBackup {name} is about to start."))),
    }
}

/// Whether the named Job exists and is labelled as finished, so that no EtcdBackup will be created for it again.
async fn has_ended(context: &Context, namespace: &str, name: &str) -> Result<bool, ReconcileError> {
    let jobs = namespaced::<Job>(&context.client, namespace);
    let job = jobs
        .get_metadata_opt(name)
        .await
        .map_err(ReconcileError::reading("Job"))?;
    Ok(job.is_some_and(|job| job.labels().contains_key(BACKUP_ENDED)))
}

/// The Job that the schedule's CronJob would create now.
fn job(schedule: &EtcdBackupSchedule, setting: &JobSettings<'_>, name: String) -> Job {
    let template = cron_job::build(schedule, setting).spec.unwrap_or_default().job_template;
    let mut metadata = template.metadata.unwrap_or_default();
    metadata.name = Some(name);
    metadata.namespace = schedule.namespace();
    metadata.owner_references = schedule.controller_owner_ref(&()).map(|owner| vec![owner]);
    Job {
        metadata,
        spec: template.spec,
        status: None,
    }
}

/// The cluster's EtcdBackupSchedule. Of several, one that is neither failing nor blocked is preferred.
async fn schedule_of(context: &Context, cluster: &EtcdCluster) -> Result<Option<EtcdBackupSchedule>, ReconcileError> {
    let (namespace, name) = (cluster.namespace().unwrap_or_default(), cluster.name_any());
    let found = schedules::schedules(context, &namespace, &name).await?;
    let fails = |schedule: &EtcdBackupSchedule| {
        let status = schedule.status.as_ref();
        status.is_some_and(|status| status.last_failure.is_some()) || schedules::blocked(schedule).is_some()
    };
    Ok(found.into_iter().min_by_key(fails))
}

/// Whether the user has waived the backup for the upgrade to this version.
fn is_waived(cluster: &EtcdCluster, version: Version) -> bool {
    let waived = cluster.annotations().get(UPGRADE_WITHOUT_BACKUP);
    waived.is_some_and(|waived| waived.parse() == Ok(version))
}

fn asked_at(set: &StatefulSet) -> Option<Timestamp> {
    set.annotations().get(BACKUP_ASKED)?.parse().ok()
}

/// Whether a request made at `asked` still counts.
fn is_recent(asked: Timestamp, now: Timestamp) -> bool {
    asked <= now && now.duration_since(asked) < FRESH
}

fn is_saved_since(published: &EtcdClusterStatus, asked: Timestamp) -> bool {
    let taken = published
        .last_backup
        .as_ref()
        .and_then(|last| last.taken_at.parse().ok());
    taken.is_some_and(|taken: Timestamp| taken >= asked)
}

/// The warning for an upgrade of a cluster that has no EtcdBackupSchedule.
fn unsaved(version: Version, published: &EtcdClusterStatus) -> String {
    let last = match &published.last_backup {
        Some(last) => format!("the last backup was taken at {}", last.taken_at),
        None => "there is no backup to restore from".to_owned(),
    };
    format!(
        "Upgrading to etcd {version} without a new backup: the cluster has no active EtcdBackupSchedule, and {last}."
    )
}

#[cfg(test)]
mod tests {
    use muster_api::crd::status::LastBackup;
    use muster_api::protocol::names::{BACKUP_SCHEDULE, BACKUP_SPEC, CLUSTER_LABEL};
    use serde_json::json;

    use super::*;
    use crate::backup::tests::{access, schedule};
    use crate::k8s::platform::Users;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    #[test]
    fn the_job_is_one_of_the_schedule_and_goes_with_it() {
        let setting = JobSettings {
            access: &access(2, true),
            image: "backup:1",
            users: Users::OfPod,
            bounds: Default::default(),
        };
        let job = job(&schedule(), &setting, "nightly-100".into());
        let (labels, annotations) = (job.labels(), job.annotations());
        assert_eq!(
            (labels[BACKUP_SCHEDULE].as_str(), labels[CLUSTER_LABEL].as_str()),
            ("nightly", "db")
        );
        assert_eq!(annotations[BACKUP_SPEC], json!(schedule().spec.template).to_string());
        assert_eq!(job.owner_references()[0].name, "nightly");
        assert_eq!(job.metadata.name.as_deref(), Some("nightly-100"));
    }

    #[test]
    fn only_a_backup_that_was_taken_later_counts() {
        let last = |taken: &str| EtcdClusterStatus {
            last_backup: Some(LastBackup {
                name: "nightly-1".into(),
                taken_at: taken.into(),
                cluster_id: None,
                revision: None,
            }),
            ..EtcdClusterStatus::default()
        };
        let asked = "2027-01-02T03:00:00Z".parse().unwrap();
        assert!(is_saved_since(&last("2027-01-02T03:00:05Z"), asked));
        assert!(!is_saved_since(&last("2027-01-02T02:59:59Z"), asked));
        assert!(!is_saved_since(&EtcdClusterStatus::default(), asked));
    }

    #[test]
    fn a_backup_of_weeks_ago_is_made_anew() {
        assert!(is_recent(at(100), at(100)) && is_recent(at(100), at(86_499)));
        assert!(!is_recent(at(100), at(86_500)) && !is_recent(at(100), at(99)));
    }

    #[test]
    fn a_backup_that_failed_says_why_and_when_the_next_one_comes() {
        let status = |phase, message: Option<&str>| EtcdBackupStatus {
            phase: Some(phase),
            message: message.map(str::to_owned),
            ..EtcdBackupStatus::default()
        };
        let of = |status| BackupProgress::of("nightly-100", status, at(7));
        assert_eq!(of(status(BackupPhase::Completed, None)), BackupProgress::Complete);
        let BackupProgress::Failed { at: failed, why } = of(status(BackupPhase::Failed, Some("The key is wrong.")))
        else {
            panic!("it has failed");
        };
        assert!(
            failed == at(7) && why.contains("after 15 min. The key is wrong."),
            "{why}"
        );
        assert!(matches!(of(EtcdBackupStatus::default()), BackupProgress::Awaited(_)));
    }

    #[test]
    fn an_order_to_go_on_without_holds_for_one_version() {
        let mut cluster = EtcdCluster::new("db", muster_api::crd::cluster::EtcdClusterSpec::of_size(3));
        cluster
            .annotations_mut()
            .insert(UPGRADE_WITHOUT_BACKUP.into(), "v3.7.3".into());
        assert!(is_waived(&cluster, "3.7.3".parse().unwrap()));
        assert!(!is_waived(&cluster, "3.7.4".parse().unwrap()));
    }
}
