//! The `EtcdBackup` resource: one snapshot of an etcd cluster in a store. Beside it are the schedule that makes many of
//! them ([`schedule`]), the store ([`store`]), and the way back into a new cluster ([`restore`]).
//!
//! The comments on fields are the texts of `kubectl explain`.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{ResourceRequirements, Toleration};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::store::BackupStore;
use crate::backup_result::SavedSnapshot;
use crate::id::HexId;
use crate::names::BACKUP_RESULT;

pub mod restore;
pub(crate) mod rules;
pub mod schedule;
pub mod store;

/// One backup of an etcd cluster.
#[derive(CustomResource, Debug, Clone, PartialEq, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "etcd.etcd.io",
    version = "v1alpha1",
    kind = "EtcdBackup",
    plural = "etcdbackups",
    namespaced,
    doc = "A backup of an etcd cluster: one snapshot in a store. Its spec cannot change. Deleting an EtcdBackup deletes nothing in the store.",
    derive = "PartialEq",
    status = "EtcdBackupStatus",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.clusterName", description = "EtcdCluster that is backed up"),
    printcolumn(name = "Phase", type_ = "string", json_path = ".status.phase", description = "Pending, Running, Completed or Failed"),
    printcolumn(name = "Reason", type_ = "string", json_path = ".status.reason", description = "Cause of a backup that waits or has failed, in one word"),
    printcolumn(name = "Size", type_ = "integer", json_path = ".status.snapshot.size", description = "Bytes of the snapshot"),
    printcolumn(name = "Revision", type_ = "integer", json_path = ".status.snapshot.revision", description = "Revision of etcd in the snapshot"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp", description = "Time since the EtcdBackup was created"),
    validation = rules::backup_name(),
    validation = rules::same_backup()
)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupSpec {
    /// Name of the EtcdCluster to back up. It is in the same namespace.
    #[schemars(length(min = 1, max = 52))]
    pub cluster_name: String,

    /// Store that the snapshot goes to. What is in it stays when the EtcdBackup is
    /// deleted.
    pub store: BackupStore,

    /// Public keys of age to encrypt the snapshot for; each looks like age1…. Who
    /// restores it needs the secret key of one of them. Default: no encryption by
    /// Muster; the store may have its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(max = 2048), regex(pattern = rules::RECIPIENT)))]
    pub recipients: Vec<String>,

    /// True to have etcd start with the snapshot in the Job's pod, and to keep it only
    /// if that works. It takes up to three times the size of the database on the
    /// node's disk, and the memory that a member has. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub verify: bool,

    /// Settings of the Job that does the work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<BackupJob>,
}

/// Settings of the Job that makes or restores a backup.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupJob {
    /// Service account of the Job's pod, for stores that know workloads by it (IAM
    /// roles, workload identity). The pod gets no token for the API server.
    /// Default: the one called default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// Resource requests and limits of the Job's container. Default: requests of
    /// 10m CPU and 64Mi memory, limits of 2 CPU and 256Mi memory; with verify the
    /// limit is 4Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// Labels that a node must have to run the Job's pod.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_selector: BTreeMap<String, String>,
    /// Taints of nodes that the Job's pod tolerates.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerations: Vec<Toleration>,
    /// Seconds after which the Job is ended, whatever it does. Default: 21600, which
    /// is six hours; a restore has no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 604_800))]
    pub active_deadline_seconds: Option<i64>,
}

/// The observed state of a backup.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupStatus {
    /// State of the backup: Pending, Running, Completed or Failed. The last two are
    /// final.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<BackupPhase>,
    /// Cause for which the backup waits or has failed, in one CamelCase word of a
    /// fixed list (docs/reference/conditions-and-reasons.md), for example StoreRefused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The same in a sentence, with what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// Time at which the Job started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started_at: Option<Time>,
    /// Time at which the backup was complete, or had failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completed_at: Option<Time>,
    /// Snapshot in the store, once it is complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<BackupSnapshot>,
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

/// State of a backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum BackupPhase {
    /// Something has to happen before the Job can work.
    Pending,
    /// The Job works.
    Running,
    /// The snapshot is in the store, whole.
    Completed,
    /// There is no snapshot of this backup.
    Failed,
}

impl BackupPhase {
    /// The phase, as the status has it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Pending => "Pending",
            Self::Running => "Running",
            Self::Completed => "Completed",
            Self::Failed => "Failed",
        }
    }

    /// True if nothing changes any more.
    #[must_use]
    pub fn is_final(self) -> bool {
        matches!(self, Self::Completed | Self::Failed)
    }
}

/// A snapshot in a store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupSnapshot {
    /// Name of the snapshot in the store, as spec.bootstrap.restore.key of an
    /// EtcdCluster takes it.
    pub key: String,
    /// Time at which it was taken, in the format of RFC 3339.
    pub taken_at: String,
    /// Revision of etcd in it.
    pub revision: i64,
    /// Bytes of the snapshot as etcdctl writes it.
    pub size: i64,
    /// Bytes that it takes in the store.
    pub stored_size: i64,
    /// SHA-256 of the snapshot as etcdctl writes it, in hexadecimal digits.
    pub sha256: String,
    /// ID of the etcd cluster that it was taken from, in hexadecimal digits.
    #[serde(rename = "clusterID")]
    pub cluster_id: HexId,
    /// Version of etcd that it was taken from.
    pub etcd_version: String,
    /// True if it is encrypted with age.
    #[serde(default)]
    pub encrypted: bool,
    /// True if etcd has started with it before it counted.
    #[serde(default)]
    pub verified: bool,
    /// True if no quorum confirmed it, so that it may lack writes.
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
