//! Manages the Job that delivers a snapshot to a new cluster, until the cluster is formed.
//!
//! The founder's agent waits for the Job, because the birth record names a snapshot. The Job is retried until it
//! succeeds, so a corrected Secret takes effect in the next attempt. With `latestOf`, a first Job resolves the
//! snapshot's key. The operator writes the key to the birth record, so that every attempt restores the same snapshot.
//! With `until`, it resolves and records a timeline and a revision instead.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use k8s_openapi::jiff::Timestamp;
use kube::api::Patch;
use kube::{Api, Resource, ResourceExt};
use muster_api::backup::restore::Restore;
use muster_api::backup::store::BackupStore;
use muster_api::backup::{BackupPhase, RestoreTarget};
use muster_api::backup_result::BackupResult;
use muster_api::birth::{BirthRecord, Founding, key};
use muster_api::cluster::EtcdCluster;
use muster_api::digest;
use muster_api::names::{BACKUP_OF, Names};
use muster_api::version::Version;
use muster_api::workload::POD_PLAN;
use serde_json::json;

use crate::backup::job::access::Access;
use crate::backup::job::build::JobSettings;
use crate::backup::job::observe::{self, JobEnd, JobView};
use crate::backup::job::resources::ResourceBounds;
use crate::backup::job::restore::RestoreStep;
use crate::backup::run::stored;
use crate::cluster::observe::ObservedCluster;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership::{belongs_to, controller};
use crate::k8s::patch::{create_job, delete_job, merging};
use crate::runtime::context::Context;

/// The time for a cluster to form once its snapshot is delivered. A very large snapshot takes longer, and the next Job
/// then waits needlessly.
const TIME_TO_FORM: Duration = Duration::from_secs(300);
/// The Job's annotation with a digest of its spec and of the pod plan. A change to either restarts the Job at once.
const SPEC_DIGEST: &str = "etcd.etcd.io/order";

/// Precedes the key of the snapshot that `until: {end: true}` was resolved to. A release without `until` records bare keys.
const END_SNAPSHOT: &str = "end=";

/// Creates or replaces the restore Job of a cluster that awaits a snapshot, and deletes it once the cluster is formed.
/// `version` is the cluster's initial etcd version. Returns a message if something blocks the restore.
///
/// # Errors
/// A request failed.
pub(crate) async fn advance(
    context: &Context,
    observed: &ObservedCluster,
    set: &StatefulSet,
    version: Version,
) -> Result<Option<String>, ReconcileError> {
    let cluster = &observed.cluster;
    let bootstrap = cluster.spec.bootstrap.as_ref();
    let Some(restore) = bootstrap.and_then(|bootstrap| bootstrap.restore.as_ref()) else {
        return Ok(None);
    };
    let (namespace, name) = (
        cluster.namespace().unwrap_or_default(),
        Names::new(cluster.name_any()).restore_job(),
    );
    let stage = Stage::of(observed.record.as_ref());
    if stage == Stage::Unknown || cluster.spec.size == 0 {
        return Ok(None);
    }
    let job = observe::job(context, &namespace, &name).await?;
    let ours = job
        .as_ref()
        .is_some_and(|job| belongs_to(&job.metadata, &cluster.metadata, BACKUP_OF));
    match (stage, job) {
        (Stage::Formed, Some(job)) if ours => delete(context, &job).await.map(|()| None),
        (Stage::Formed, _) => Ok(None),
        (_, Some(_)) if !ours => Ok(Some(waits(&format!(
            "Job {name} exists and does not belong to this EtcdCluster; delete the Job."
        )))),
        (_, job) => {
            if restore.from_file {
                return Ok(None);
            }
            let resolved = resolved(cluster, observed.record.as_ref());
            let wanted = match wanted(context, cluster, set, (restore, resolved), version).await? {
                Ok(wanted) => wanted,
                Err(why) => return Ok(Some(waits(&why))),
            };
            let Some(job) = job else {
                return match create_job(&context.client, &namespace, wanted).await {
                    Err(error) if error.is_rejected_write() => {
                        Ok(Some(waits(&format!("the restore Job was rejected: {error}."))))
                    }
                    created => created.map(|()| None),
                };
            };
            follow(context, observed, &job, &wanted).await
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

/// Records the key or the point that the Job has resolved, and deletes an outdated or finished Job so that the next can start.
/// Returns a message if something blocks the Job.
async fn follow(
    context: &Context,
    observed: &ObservedCluster,
    job: &JobView,
    wanted: &Job,
) -> Result<Option<String>, ReconcileError> {
    let namespace = observed.cluster.namespace().unwrap_or_default();
    let order = |metadata: &ObjectMeta| metadata.annotations.as_ref()?.get(SPEC_DIGEST).cloned();
    let is_current = order(&job.metadata) == order(&wanted.metadata) && controller(&job.metadata).is_some();
    let restore = observed
        .cluster
        .spec
        .bootstrap
        .as_ref()
        .and_then(|it| it.restore.as_ref());
    let has_target = restore.is_some_and(|it| it.until.is_some());
    let found = match &job.result {
        Some(BackupResult::Resolved(snapshot)) if has_target => Some(format!("{END_SNAPSHOT}{}", snapshot.key)),
        Some(BackupResult::Resolved(snapshot)) => Some(snapshot.key.clone()),
        Some(BackupResult::ResolvedPoint(point)) => Some(point.pinned().to_string()),
        _ => None,
    };
    if let (true, Some(found), Some(record)) = (is_current, found, &observed.record) {
        let patch =
            json!({ "metadata": { "resourceVersion": record.resource_version() }, "data": { key::RESOLVED: found } });
        let records: Api<Lenient<ConfigMap>> = Api::namespaced(context.client.clone(), &namespace);
        let noted = records
            .patch(&record.name_any(), &merging(), &Patch::Merge(patch))
            .await;
        noted.map_err(ReconcileError::writing("record the snapshot that latestOf resolved to"))?;
        return delete(context, job).await.map(|()| None);
    }
    let ended = job
        .end
        .as_ref()
        .is_some_and(|end| end.failure.is_some() || is_past(end));
    if ended || !is_current {
        delete(context, job).await?;
    }
    Ok(problem(job).filter(|_| is_current))
}

/// Whether the Job finished so long ago that the cluster should have formed. The founder may have lost its volume, and
/// then needs the snapshot again.
fn is_past(end: &JobEnd) -> bool {
    let since = end.at.as_ref().map(|at| Timestamp::now().duration_since(at.0));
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
        let data = record.and_then(|record| record.data.as_ref());
        let record = data.and_then(|data| BirthRecord::from_data(data).ok());
        match record.map(|record| record.effective()) {
            Some(record) if matches!(record.phase, Founding::Formed(_)) => Self::Formed,
            // In a recovery, the snapshot is already on the founder's volume.
            Some(record) if record.snapshot.is_some() && record.predecessors.is_empty() => Self::Awaited,
            _ => Self::Unknown,
        }
    }
}

async fn delete(context: &Context, job: &JobView) -> Result<(), ReconcileError> {
    delete_job(&context.client, &job.metadata).await
}

/// The message about what keeps the Job from succeeding, if anything does.
fn problem(job: &JobView) -> Option<String> {
    let why = match (&job.result, &job.obstacle, &job.end) {
        (Some(BackupResult::Failed(failure)), ..) => format!("{} ({})", failure.message, failure.reason),
        (Some(_), ..) => return None,
        (None, Some(obstacle), _) => format!("the pod of Job {}: {}.", job.metadata.name.as_deref()?, obstacle.clause),
        (None, None, Some(end)) => format!("{}.", end.failure.as_deref()?.trim_end_matches('.')),
        (None, None, None) => return None,
    };
    Some(waits(&why))
}

/// The Job for the next step, or a message about why the snapshot is unknown. `resolved` is the key or the point for `latestOf`.
async fn wanted(
    context: &Context,
    cluster: &EtcdCluster,
    set: &StatefulSet,
    (restore, resolved): (&Restore, Option<&String>),
    version: Version,
) -> Result<Result<Job, String>, ReconcileError> {
    let namespace = cluster.namespace().unwrap_or_default();
    let (store, key) = match &restore.backup_name {
        Some(name) => match of_backup(context, &namespace, name).await? {
            Ok((store, key)) => (store, Some(key)),
            Err(why) => return Ok(Err(why)),
        },
        None => (
            restore.store.clone().unwrap_or_default(),
            restore.key.as_ref().or(resolved).cloned(),
        ),
    };
    let step = match step(restore, key, version) {
        Ok(step) => step,
        Err(problem) => return Ok(Err(format!("{problem}."))),
    };
    let access = Access::new(cluster, set);
    let setting = observe::settings(context, &access, restore.job.as_ref()).await?;
    let owner = cluster.controller_owner_ref(&()).unwrap_or_default();
    let mut job = setting.restore(owner, restore, &store, &step);
    // Default resources follow the free quota, which the Job's own pod changes.
    let unfitted = JobSettings {
        bounds: ResourceBounds::default(),
        ..setting
    };
    let spec = unfitted.restore(OwnerReference::default(), restore, &store, &step).spec;
    let order = digest(&serde_json::to_vec(&(spec, set.annotations().get(POD_PLAN))).unwrap_or_default());
    job.annotations_mut().insert(SPEC_DIGEST.to_owned(), order);
    Ok(Ok(job))
}

/// The next step. `known` is the snapshot's key, or with `until` the point, if there is one yet.
fn step(restore: &Restore, known: Option<String>, version: Version) -> Result<RestoreStep, String> {
    let latest_of = restore.latest_of.clone().unwrap_or_default();
    Ok(match (restore.target()?, known) {
        (None, Some(key)) => RestoreStep::Send { key, version },
        (None, None) => RestoreStep::Resolve { latest_of },
        (Some(target), known) => match (known.as_ref().and_then(|point| point.parse().ok()), known) {
            (Some(point), _) => RestoreStep::Replay {
                latest_of,
                point,
                target,
                version,
            },
            (None, Some(end)) if target == RestoreTarget::End && end.starts_with(END_SNAPSHOT) => RestoreStep::Send {
                key: end[END_SNAPSHOT.len()..].to_owned(),
                version,
            },
            // A key that an earlier release has recorded is no point.
            (None, _) => RestoreStep::ResolvePoint { latest_of, target },
        },
    })
}

/// The store and key of an EtcdBackup's snapshot, or a message about why it has none.
async fn of_backup(
    context: &Context,
    namespace: &str,
    name: &str,
) -> Result<Result<(BackupStore, String), String>, ReconcileError> {
    let Some(found) = stored::find(&context.client, namespace, name).await? else {
        return Ok(Err(format!("EtcdBackup {name} does not exist in this namespace.")));
    };
    Ok(match (found.spec, found.status.snapshot, found.status.phase) {
        (Err(problem), ..) => Err(format!("EtcdBackup {name}: this release cannot read {problem}.")),
        (Ok(spec), Some(snapshot), _) => Ok((spec.store, snapshot.key)),
        (Ok(_), None, Some(BackupPhase::Completed)) => Err(format!(
            "EtcdBackup {name} was restored without its status, so its snapshot key is unknown. Recreate this \
             EtcdCluster with restore.store and restore.key; `muster-backup list` shows the keys, and so does \
             `kubectl muster backups` if a continuous schedule uses that store."
        )),
        (Ok(_), None, Some(BackupPhase::Failed)) => Err(format!(
            "EtcdBackup {name} failed and has no snapshot. Recreate this EtcdCluster from another backup."
        )),
        (Ok(_), None, _) => Err(format!("EtcdBackup {name} has not completed yet.")),
    })
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;
    use muster_api::backup_result::BackupFailure;

    use super::*;

    #[test]
    fn a_snapshot_is_brought_only_where_the_record_asks_for_one() {
        let stage = |record: BirthRecord| {
            Stage::of(Some(&ConfigMap {
                data: Some(record.to_data()),
                ..ConfigMap::default()
            }))
        };
        let asks = BirthRecord {
            snapshot: Some("EtcdBackup b".into()),
            ..BirthRecord::unclaimed("1", true)
        };
        assert_eq!(stage(asks), Stage::Awaited);
        assert_eq!(stage(BirthRecord::unclaimed("1", true)), Stage::Unknown);
        assert_eq!(stage(BirthRecord::formed("1", HexId(7))), Stage::Formed);
        assert_eq!(Stage::of(None), Stage::Unknown);
    }

    fn until(until: &serde_json::Value) -> Restore {
        let restore = json!({ "store": { "url": "s3://b" }, "latestOf": "prod/db", "until": until });
        serde_json::from_value(restore).unwrap()
    }

    #[test]
    fn a_restore_with_a_target_sends_only_what_that_target_was_resolved_to() {
        let version = "3.6.16".parse().unwrap();
        let next = |restore: &Restore, known: Option<&str>| step(restore, known.map(str::to_owned), version);
        let (end, key) = (until(&json!({ "end": true })), Some("prod/db/20270101T000000Z-12"));
        for known in [None, key] {
            assert!(matches!(next(&end, known), Ok(RestoreStep::ResolvePoint { .. })));
        }
        assert!(matches!(next(&end, Some("12@a")), Ok(RestoreStep::Replay { point, .. }) if point.revision == 12));
        let sent = next(&end, Some("end=prod/db/1-12"));
        assert!(matches!(sent, Ok(RestoreStep::Send { key, .. }) if key == "prod/db/1-12"));
        let with_key = Restore {
            key: key.map(str::to_owned),
            ..end
        };
        for invalid in [
            with_key,
            until(&json!({})),
            until(&json!({ "time": "2027-02-30T03:00:00Z" })),
        ] {
            assert!(
                next(&invalid, key)
                    .unwrap_err()
                    .starts_with("spec.bootstrap.restore.until")
            );
        }
    }

    #[test]
    fn the_point_of_another_target_is_not_restored() {
        let data = json!({ key::RESTORE: "s3://b, prod/db until revision 12", key::RESOLVED: "12@a" });
        let record: ConfigMap = serde_json::from_value(json!({ "data": data })).unwrap();
        for (revision, expected) in [(12, Some("12@a")), (11, None)] {
            let spec = json!({ "size": 1, "bootstrap": { "restore": until(&json!({ "revision": revision })) } });
            let cluster = EtcdCluster::new("db", serde_json::from_value(spec).unwrap());
            assert_eq!(resolved(&cluster, Some(&record)).map(String::as_str), expected);
        }
    }

    #[test]
    fn a_restore_that_does_not_go_on_says_why() {
        assert_eq!(problem(&JobView::default()), None);
        let failure = BackupFailure {
            reason: "StoreRefused".into(),
            message: "The key is wrong.".into(),
        };
        let job = JobView {
            works: true,
            result: Some(BackupResult::Failed(failure)),
            ..JobView::default()
        };
        let sentence = "The cluster is waiting for its snapshot: The key is wrong. (StoreRefused)";
        assert_eq!(problem(&job).as_deref(), Some(sentence));
    }
}
