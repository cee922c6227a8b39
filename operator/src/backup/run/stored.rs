//! Reads a stored EtcdBackup, which may be from another release or may have been restored without its status.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::DynamicObject;
use kube::{Client, ResourceExt};
use muster_api::Reason;
use muster_api::crd::backup::{BackupPhase, EtcdBackup, EtcdBackupSpec, EtcdBackupStatus};
use muster_api::protocol::names::BACKUP_ENDED;

use super::summary;
use crate::k8s::decode::{decode, objects};
use crate::k8s::error::ReconcileError;
use crate::k8s::read::get;

/// An EtcdBackup, as a restore, a rollback or an upgrade uses it.
#[derive(Debug, Clone)]
pub(crate) struct StoredBackup {
    pub(crate) metadata: ObjectMeta,
    /// The spec, or the part of it that this release cannot read.
    pub(crate) spec: Result<EtcdBackupSpec, String>,
    pub(crate) status: EtcdBackupStatus,
}

/// Reads an EtcdBackup, if it exists.
///
/// # Errors
/// The request failed.
pub(crate) async fn find(client: &Client, namespace: &str, name: &str) -> Result<Option<StoredBackup>, ReconcileError> {
    let found = get(&objects::<EtcdBackup>(client, namespace), name, "EtcdBackup").await?;
    Ok(found.map(|backup| StoredBackup {
        spec: decode("spec", &backup.data["spec"]).map_err(|(_, problem)| problem),
        status: status(&backup),
        metadata: backup.metadata,
    }))
}

/// The status of a stored EtcdBackup: its own, or the one that it had before it was restored.
pub(super) fn status(backup: &DynamicObject) -> EtcdBackupStatus {
    let own = decode::<EtcdBackupStatus>("status", &backup.data["status"]).unwrap_or_default();
    if own.phase.is_some() {
        return own;
    }
    let restored = || EtcdBackupStatus::from_annotation(&backup.metadata).or_else(|| from_label(backup));
    restored().map_or(own, summary::add)
}

/// The status of a backup that finished before the annotation existed. Its label has only the phase.
fn from_label(backup: &DynamicObject) -> Option<EtcdBackupStatus> {
    let completed = backup.labels().get(BACKUP_ENDED)? == BackupPhase::Completed.name();
    Some(EtcdBackupStatus {
        phase: Some(if completed {
            BackupPhase::Completed
        } else {
            BackupPhase::Failed
        }),
        reason: Some(Reason::BackupInterrupted.name().to_owned()),
        message: Some(
            "This object was restored without its status. `muster-backup list` shows the snapshots in its store, and \
             so does `kubectl muster backups` if a continuous schedule uses that store."
                .to_owned(),
        ),
        ..EtcdBackupStatus::default()
    })
}

#[cfg(test)]
mod tests {
    use muster_api::protocol::names::BACKUP_RESULT;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_backup_without_a_status_has_that_of_its_annotation_or_at_least_its_phase() {
        let restored = |metadata| status(&serde_json::from_value(json!({ "metadata": metadata })).unwrap());
        let labels = json!({ BACKUP_ENDED: "Completed" });
        let kept = restored(
            json!({ "labels": labels, "annotations": { BACKUP_RESULT: r#"{"phase":"Completed","message":"kept"}"# } }),
        );
        assert_eq!(
            (kept.phase, kept.message.as_deref()),
            (Some(BackupPhase::Completed), Some("kept"))
        );
        let older = restored(json!({ "labels": labels }));
        assert_eq!((older.phase, older.snapshot), (Some(BackupPhase::Completed), None));
        assert_eq!(restored(json!({})), EtcdBackupStatus::default());
    }
}
