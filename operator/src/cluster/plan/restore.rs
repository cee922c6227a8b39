//! Plans the Job that delivers a snapshot to a new cluster, until the cluster is formed.
//!
//! ```text
//!   backupName, key      ─▶ Job sends the snapshot ─▶ the founder bootstraps ─▶ the Job is deleted
//!   latestOf             ─▶ Job resolves the point ─▶ birth record ─▶ Job replays and sends  ─▶ …
//!                           or a newer snapshot    ─▶ birth record ─▶ Job sends the snapshot ─▶ …
//! ```
//!
//! The founder's agent waits for the Job, because the birth record names a snapshot. The Job is retried until it
//! succeeds, so a corrected Secret takes effect in the next attempt. The key, or the timeline and the revision, is
//! written to the birth record so that every attempt restores the same data.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use k8s_openapi::jiff::Timestamp;
use kube::{Resource, ResourceExt};
use muster_api::crd::backup::restore::Restore;
use muster_api::crd::backup::store::BackupStore;
use muster_api::crd::backup::{BackupPhase, EtcdBackupSpec};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::digest;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::birth::{Founding, key};
use muster_api::protocol::names::{BACKUP_OF, Names, RESTORE_INSTEAD_OF};
use muster_api::protocol::snapshot_source::INSTEAD_OF_ANY;
use muster_api::protocol::workload::POD_PLAN;
use muster_api::values::restore_target::RestoreTarget;
use muster_api::values::version::Version;

use crate::backup::job::access::Access;
use crate::backup::job::build::JobSettings;
use crate::backup::job::observe::{JobEnd, JobView};
use crate::backup::job::resources::ResourceBounds;
use crate::backup::job::restore::RestoreStep;
use crate::backup::run::stored::StoredBackup;
use crate::cluster::observe::birth_record::parsed;
use crate::k8s::ownership::{belongs_to, controller};

#[cfg(test)]
mod tests;

/// The time for a cluster to form once its snapshot is delivered. A very large snapshot takes longer, and the next Job
/// then waits needlessly.
const TIME_TO_FORM: Duration = Duration::from_secs(300);
/// The Job's annotation with a digest of its spec, the compare Job's and the pod plan. A change to any restarts the Job at once.
pub(super) const SPEC_DIGEST: &str = "etcd.etcd.io/order";

/// Precedes the key of the snapshot that the end was resolved to. A stored record may have a bare key, which may be before the end.
const END_SNAPSHOT: &str = "end=";

/// The state of a restore. The caller reads [`Self::job`] and then [`Self::backup`].
#[derive(Debug, Clone)]
pub(crate) struct RestoreInput<'a> {
    cluster: &'a EtcdCluster,
    record: Option<&'a ConfigMap>,
    set: &'a StatefulSet,
    /// The cluster's initial etcd version.
    version: Version,
    stage: Stage,
    pub(crate) restore: &'a Restore,
    /// The Job that has the name [`Self::job_name`], whatever owns it.
    pub(crate) job: Option<JobView>,
    /// The EtcdBackup that has the name [`Self::backup_name`].
    pub(crate) backup: Option<StoredBackup>,
    /// The backups of the cluster's schedules, if [`Self::may_be_left_over`].
    pub(crate) scheduled: Vec<EtcdBackupSpec>,
}

/// The writes of a restore, in their order.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct RestorePlan {
    pub(crate) create_job: Option<Job>,
    /// The key or the point to write to the birth record.
    pub(crate) resolved: Option<String>,
    pub(crate) delete_job: bool,
    /// The status message, if something blocks the restore.
    pub(crate) blocked: Option<String>,
}

impl RestorePlan {
    fn blocked(why: &str) -> Self {
        Self {
            blocked: Some(waits(why)),
            ..Self::default()
        }
    }

    /// The plan after the API server has rejected the Job.
    pub(crate) fn rejected(error: &str) -> Self {
        Self::blocked(&format!("the restore Job was rejected: {error}."))
    }

    /// The status message after the API server has rejected the compare Job.
    pub(crate) fn comparison_rejected(error: &str) -> String {
        waits(&format!(
            "the Job that checks the cluster's own store for later data was rejected: {error}. Correct the EtcdBackupSchedule, \
             or restore the source unchecked with the annotation {RESTORE_INSTEAD_OF}={INSTEAD_OF_ANY}."
        ))
    }
}

/// Creates or replaces the Job of a cluster that awaits a snapshot, and deletes it once the cluster is formed.
pub(crate) fn plan(input: &RestoreInput<'_>, settings: &JobSettings<'_>, now: Timestamp) -> RestorePlan {
    if let Some(plan) = input.without_source() {
        return plan;
    }
    let wanted = match input.source() {
        Ok((store, step)) => input.wanted(settings, &store, &step),
        Err(why) => return RestorePlan::blocked(&why),
    };
    match &input.job {
        Some(job) => input.follow(job, &wanted, now),
        None => RestorePlan {
            create_job: Some(wanted),
            ..RestorePlan::default()
        },
    }
}

impl<'a> RestoreInput<'a> {
    /// Returns `None` if there is no Job to start, follow or clean up.
    pub(crate) fn new(
        cluster: &'a EtcdCluster,
        record: Option<&'a ConfigMap>,
        set: &'a StatefulSet,
        version: Version,
    ) -> Option<Self> {
        let restore = cluster.spec.bootstrap.as_ref()?.restore.as_ref()?;
        let stage = Stage::of(record);
        (stage != Stage::Unknown && cluster.spec.size != 0).then_some(Self {
            cluster,
            record,
            set,
            version,
            stage,
            restore,
            job: None,
            backup: None,
            scheduled: Vec::new(),
        })
    }

    pub(crate) fn job_name(&self) -> String {
        Names::new(self.cluster.name_any()).restore_job()
    }

    /// The name of the EtcdBackup, if the plan depends on one.
    pub(crate) fn backup_name(&self) -> Option<&'a str> {
        let name = self.restore.backup_name.as_deref();
        name.filter(|_| self.without_source().is_none())
    }

    /// Whether the plan builds a Job, whose default resources depend on the namespace.
    pub(crate) fn builds_job(&self) -> bool {
        self.without_source().is_none() && self.source().is_ok()
    }

    /// Whether the source is compared with the cluster's own snapshots.
    pub(crate) fn may_be_left_over(&self, access: &Access) -> bool {
        self.builds_job() && access.pin.is_some() && access.instead_of.as_deref() != Some(INSTEAD_OF_ANY)
    }

    /// The first scheduled backup that goes to another store than the source's.
    pub(crate) fn backups_elsewhere(&self) -> Option<&EtcdBackupSpec> {
        let (store, _) = self.source().ok()?;
        self.scheduled.iter().find(|backup| backup.store.name() != store.name())
    }

    /// The plan, if it does not depend on the source of the snapshot.
    fn without_source(&self) -> Option<RestorePlan> {
        let is_own = |job: &JobView| belongs_to(&job.metadata, &self.cluster.metadata, BACKUP_OF);
        match (self.stage, &self.job) {
            (Stage::Formed, job) => Some(RestorePlan {
                delete_job: job.as_ref().is_some_and(is_own),
                ..RestorePlan::default()
            }),
            (_, Some(job)) if !is_own(job) => Some(RestorePlan::blocked(&format!(
                "Job {} exists and does not belong to this EtcdCluster; delete the Job.",
                self.job_name()
            ))),
            _ => self.restore.from_file.then(RestorePlan::default),
        }
    }

    /// The store and the next step, or a message about why the snapshot is unknown.
    fn source(&self) -> Result<(BackupStore, RestoreStep), String> {
        let restore = self.restore;
        let (store, key) = match &restore.backup_name {
            Some(name) => of_backup(name, self.backup.as_ref()).map(|(store, key)| (store, Some(key)))?,
            None => (
                restore.store.clone().unwrap_or_default(),
                restore.key.as_ref().or(resolved(self.cluster, self.record)).cloned(),
            ),
        };
        let step = step(restore, key, self.version).map_err(|problem| format!("{problem}."))?;
        Ok((store, step))
    }

    /// The Job for a step, annotated with [`SPEC_DIGEST`].
    fn wanted(&self, settings: &JobSettings<'_>, store: &BackupStore, step: &RestoreStep) -> Job {
        let owner = self.cluster.controller_owner_ref(&()).unwrap_or_default();
        let has_compare_job = self.backups_elsewhere().is_some();
        let mut job = settings.restore(owner, self.restore, store, step, has_compare_job);
        // Default resources follow the free quota, which the Job's own pod changes.
        let unfitted = JobSettings {
            bounds: ResourceBounds::default(),
            ..*settings
        };
        let spec = unfitted
            .restore(OwnerReference::default(), self.restore, store, step, has_compare_job)
            .spec;
        // The compare Job is replaced together with this one, so a corrected schedule ends the wait for its store.
        let compare = self.backups_elsewhere();
        let compare = compare.map(|backups| unfitted.compare(OwnerReference::default(), backups).spec);
        let inputs = serde_json::to_vec(&(spec, compare, self.set.annotations().get(POD_PLAN))).unwrap_or_default();
        job.annotations_mut().insert(SPEC_DIGEST.to_owned(), digest(&inputs));
        job
    }

    /// Records the key or the point that the Job has resolved, and deletes an outdated or finished Job so that the next
    /// can start.
    fn follow(&self, job: &JobView, wanted: &Job, now: Timestamp) -> RestorePlan {
        let digest = |metadata: &ObjectMeta| metadata.annotations.as_ref()?.get(SPEC_DIGEST).cloned();
        if digest(&job.metadata) != digest(&wanted.metadata) || controller(&job.metadata).is_none() {
            return RestorePlan {
                delete_job: true,
                ..RestorePlan::default()
            };
        }
        let resolved = match &job.result {
            Some(BackupResult::Resolved(snapshot)) => Some(format!("{END_SNAPSHOT}{}", snapshot.key)),
            Some(BackupResult::ResolvedPoint(point)) => Some(point.pinned().to_string()),
            _ => None,
        };
        let is_over = |end: &JobEnd| end.failure.is_some() || is_past(end, now);
        RestorePlan {
            create_job: None,
            delete_job: resolved.is_some() || job.end.as_ref().is_some_and(is_over),
            resolved,
            blocked: problem(job).map(|why| waits(&why)),
        }
    }
}

/// What a Job has resolved for this spec. The record may have been read before the answer for an earlier spec was removed.
fn resolved<'a>(cluster: &EtcdCluster, record: Option<&'a ConfigMap>) -> Option<&'a String> {
    let data = record?.data.as_ref()?;
    let wanted = cluster.spec.bootstrap.as_ref()?.snapshot();
    data.get(key::RESOLVED)
        .filter(|_| data.get(key::RESTORE) == wanted.as_ref())
}

/// Whether the Job finished so long ago that the cluster should have formed. The founder may have lost its volume, and
/// then needs the snapshot again.
fn is_past(end: &JobEnd, now: Timestamp) -> bool {
    let since = end.at.as_ref().map(|at| now.duration_since(at.0));
    since.is_some_and(|since| Duration::try_from(since).is_ok_and(|since| since > TIME_TO_FORM))
}

fn waits(why: &str) -> String {
    format!("The cluster is waiting for its snapshot: {why}")
}

/// The state of the bootstrap, as far as the restore is concerned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// The founder waits for the snapshot, or is about to.
    Awaited,
    Formed,
    /// No birth record asks for a snapshot to be delivered.
    Unknown,
}

impl Stage {
    fn of(record: Option<&ConfigMap>) -> Self {
        match parsed(record).map(|record| record.effective()) {
            Some(record) if matches!(record.phase, Founding::Formed(_)) => Self::Formed,
            // In a recovery, the snapshot is already on the founder's volume.
            Some(record) if record.snapshot.is_some() && record.predecessors.is_empty() => Self::Awaited,
            _ => Self::Unknown,
        }
    }
}

/// Whether the founder waits for a snapshot to be delivered.
pub(super) fn is_awaited(record: Option<&ConfigMap>) -> bool {
    Stage::of(record) == Stage::Awaited
}

/// What keeps the Job from succeeding, if anything does.
pub(super) fn problem(job: &JobView) -> Option<String> {
    Some(match (&job.result, &job.obstacle, &job.end) {
        (Some(BackupResult::Failed(failure)), ..) => format!("{} ({})", failure.message, failure.reason),
        (Some(_), ..) => return None,
        (None, Some(obstacle), _) => format!("the pod of Job {}: {}.", job.metadata.name.as_deref()?, obstacle.clause),
        (None, None, Some(end)) => format!("{}.", end.failure.as_deref()?.trim_end_matches('.')),
        (None, None, None) => return None,
    })
}

/// The next step. `known` is the snapshot's key, or with `latestOf` what that was resolved to, if anything yet.
fn step(restore: &Restore, known: Option<String>, version: Version) -> Result<RestoreStep, String> {
    let target = restore.target()?.unwrap_or(RestoreTarget::End);
    let known = known.unwrap_or_default();
    if restore.key.is_some() || restore.backup_name.is_some() {
        return Ok(RestoreStep::Send { key: known, version });
    }
    let latest_of = restore.latest_of.clone().unwrap_or_default();
    Ok(match (known.strip_prefix(END_SNAPSHOT), known.parse()) {
        (_, Ok(point)) => RestoreStep::Replay {
            latest_of,
            point,
            target,
            version,
        },
        (Some(key), _) if target == RestoreTarget::End => RestoreStep::Send {
            key: key.to_owned(),
            version,
        },
        _ => RestoreStep::ResolvePoint { latest_of, target },
    })
}

/// The store and key of an EtcdBackup's snapshot, or a message about why it has none.
fn of_backup(name: &str, backup: Option<&StoredBackup>) -> Result<(BackupStore, String), String> {
    let backup = backup.ok_or_else(|| format!("EtcdBackup {name} does not exist in this namespace."))?;
    match (&backup.spec, &backup.status.snapshot, backup.status.phase) {
        (Err(problem), ..) => Err(format!("EtcdBackup {name}: this release cannot read {problem}.")),
        (Ok(spec), Some(snapshot), _) => Ok((spec.store.clone(), snapshot.key.clone())),
        (Ok(_), None, Some(BackupPhase::Completed)) => Err(format!(
            "EtcdBackup {name} was restored without its status, so its snapshot key is unknown. Recreate this \
             EtcdCluster with restore.store and restore.key; `muster-backup list` shows the keys, and so does \
             `kubectl muster backups` if a continuous schedule uses that store."
        )),
        (Ok(_), None, Some(BackupPhase::Failed)) => Err(format!(
            "EtcdBackup {name} failed and has no snapshot. Recreate this EtcdCluster from another backup."
        )),
        (Ok(_), None, _) => Err(format!("EtcdBackup {name} has not completed yet.")),
    }
}
