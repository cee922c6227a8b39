//! The `EtcdBackup` resource: one snapshot of an etcd cluster in a store. The submodules define recurring backups
//! ([`schedule`]), the store ([`store`]), and the restore into a new cluster ([`restore`]).
//!
//! The comments on fields are the texts of `kubectl explain`.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::job::{BackupJob, JobMetadata, JobVariable};
use self::store::BackupStore;
use crate::crd::inherited::InheritedMetadata;
use crate::protocol::backup_result::SavedSnapshot;
use crate::protocol::names::BACKUP_RESULT;
use crate::values::id::HexId;

pub mod continuous;
mod job;
pub mod restore;
pub(crate) mod rules;
pub mod schedule;
pub mod store;
mod timing;

pub use rules::MIXED_RECIPIENTS;

/// One backup of an etcd cluster.
#[derive(CustomResource, Debug, Clone, PartialEq, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "etcd.etcd.io",
    version = "v1alpha1",
    kind = "EtcdBackup",
    plural = "etcdbackups",
    namespaced,
    doc = "A backup of an etcd cluster: one snapshot in a store. The spec is immutable. Deleting an EtcdBackup does not delete its snapshot.",
    derive = "PartialEq",
    status = "EtcdBackupStatus",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.clusterName", description = "Name of the EtcdCluster to back up"),
    printcolumn(name = "Phase", type_ = "string", json_path = ".status.phase", description = "Pending, Running, Completed or Failed"),
    printcolumn(name = "Reason", type_ = "string", json_path = ".status.reason", description = "Why the backup is waiting or has failed"),
    printcolumn(name = "Size", type_ = "string", json_path = ".status.size", description = "Size of the uncompressed snapshot"),
    printcolumn(name = "Revision", type_ = "integer", json_path = ".status.snapshot.revision", description = "etcd revision of the snapshot"),
    printcolumn(name = "Duration", type_ = "string", json_path = ".status.duration", description = "How long the backup took"),
    printcolumn(name = "Key", type_ = "string", json_path = ".status.snapshot.key", description = "Key of the snapshot in the store"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp", description = "Time since the EtcdBackup was created"),
    printcolumn(name = "Bytes", type_ = "integer", json_path = ".status.snapshot.size", priority = 1, description = "Size of the uncompressed snapshot in bytes"),
    validation = rules::backup_name(),
    validation = rules::same_backup(),
    validation = rules::one_kind_of_recipient("spec").when_new()
)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupSpec {
    /// Name of the EtcdCluster to back up, in the same namespace.
    #[schemars(length(min = 1, max = 52))]
    pub cluster_name: String,

    /// Where to store the snapshot: an object storage bucket or a PVC. Deleting the
    /// EtcdBackup does not delete the snapshot.
    pub store: BackupStore,

    /// Public age keys (age1…) to encrypt the snapshot with, either all post-quantum
    /// or all classic. A restore requires the private key of one of them. Default:
    /// Muster does not encrypt the snapshot, although the store may.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(max = 2048), regex(pattern = rules::RECIPIENT)))]
    pub recipients: Vec<String>,

    /// Verifies the snapshot by starting etcd from it in the Job's pod, and discards
    /// the snapshot if that fails. Requires node disk space of up to 3 times the
    /// database size, and as much memory as a member uses. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub verify: bool,

    /// Settings of the backup Job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<BackupJob>,

    /// Labels and annotations for the Job and its pod, in addition to those that the
    /// EtcdCluster passes on. job.metadata takes precedence.
    #[serde(default, skip_serializing_if = "InheritedMetadata::is_empty")]
    pub inherited_metadata: InheritedMetadata,
}

impl EtcdBackupSpec {
    /// The settings of the Job, with the inherited metadata.
    #[must_use]
    pub fn job_settings(&self) -> BackupJob {
        let mut job = self.job.clone().unwrap_or_default();
        if !self.inherited_metadata.is_empty() {
            let JobMetadata { labels, annotations } = job.metadata.get_or_insert_default();
            self.inherited_metadata.fill(labels, annotations);
        }
        job
    }
}

/// The observed state of a backup.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupStatus {
    /// Phase of the backup: Pending, Running, Completed or Failed. Completed and Failed
    /// are final.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<BackupPhase>,
    /// Machine-readable reason why the backup is waiting or has failed, for example
    /// StoreRefused. All reasons are listed in
    /// docs/reference/conditions-and-reasons.md.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Human-readable message that explains the reason and what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// When the Job started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started_at: Option<Time>,
    /// When the backup completed or failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completed_at: Option<Time>,
    /// The stored snapshot. Set when the backup completes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<BackupSnapshot>,
    /// Human-readable size of the uncompressed snapshot, for example 4.0Mi. The exact
    /// number of bytes is in snapshot.size.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<String>,
    /// Human-readable time from startedAt to completedAt, for example 3s or 2m5s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration: Option<String>,
}

impl EtcdBackupStatus {
    /// The final status that an EtcdBackup keeps in its annotation [`BACKUP_RESULT`]. Tools such as Velero restore an object
    /// without its status.
    #[must_use]
    pub fn from_annotation(backup: &ObjectMeta) -> Option<Self> {
        let status: Self = serde_json::from_str(backup.annotations.as_ref()?.get(BACKUP_RESULT)?).ok()?;
        status.phase.is_some_and(BackupPhase::is_final).then_some(status)
    }
}

/// Phase of the backup. Completed and Failed are final.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum BackupPhase {
    /// The Job has not started running yet.
    Pending,
    /// The Job is running.
    Running,
    /// The complete snapshot is in the store.
    Completed,
    /// The backup produced no snapshot.
    Failed,
}

impl BackupPhase {
    /// The phase's name in the status.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Pending => "Pending",
            Self::Running => "Running",
            Self::Completed => "Completed",
            Self::Failed => "Failed",
        }
    }

    /// True if the backup has completed or failed.
    #[must_use]
    pub fn is_final(self) -> bool {
        matches!(self, Self::Completed | Self::Failed)
    }
}

/// A snapshot in a store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupSnapshot {
    /// Key of the snapshot in the store. To restore it, use this value in
    /// spec.bootstrap.restore.key of an EtcdCluster.
    pub key: String,
    /// When the snapshot was taken, in RFC 3339 format.
    pub taken_at: String,
    /// etcd revision of the snapshot.
    pub revision: i64,
    /// Size of the uncompressed snapshot in bytes, as etcdctl would save it.
    pub size: i64,
    /// Size of the snapshot in the store, in bytes.
    pub stored_size: i64,
    /// SHA-256 checksum of the uncompressed snapshot as etcdctl would save it, in
    /// hexadecimal.
    pub sha256: String,
    /// ID of the etcd cluster that the snapshot was taken from, in hexadecimal.
    #[serde(rename = "clusterID")]
    pub cluster_id: HexId,
    /// etcd version that the snapshot was taken from.
    pub etcd_version: String,
    /// True if the snapshot is encrypted with age.
    #[serde(default)]
    pub encrypted: bool,
    /// True if etcd started from the snapshot, and its data matched the source member's.
    #[serde(default)]
    pub verified: bool,
    /// True if no quorum confirmed the snapshot, so it may be missing writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub doubtful: bool,
}

impl From<SavedSnapshot> for BackupSnapshot {
    fn from(saved: SavedSnapshot) -> Self {
        let bytes = |number: u64| i64::try_from(number).unwrap_or(i64::MAX);
        Self {
            key: saved.key,
            taken_at: saved.taken_at,
            revision: saved.revision,
            size: bytes(saved.size),
            stored_size: bytes(saved.stored_size),
            sha256: saved.sha256,
            cluster_id: saved.cluster_id,
            etcd_version: saved.etcd_version,
            encrypted: saved.encrypted,
            verified: saved.verified,
            doubtful: saved.doubtful,
        }
    }
}
