//! The origin of a new cluster's data, as an EtcdCluster's spec has it.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::store::BackupStore;
use super::{BackupJob, rules};
use crate::migration::Migration;

/// The origin of a new cluster's data.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Bootstrap {
    /// Snapshot to form the cluster from. Default: the cluster begins empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Restore>,
    /// Etcd cluster that runs elsewhere, and that this one joins and takes over
    /// (docs/guides/migration.md). Default: the cluster is one of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join: Option<Migration>,
    /// Set, as {}, if the PVCs of the cluster's name hold the data of another etcd
    /// cluster, such as clones or those of a Helm chart: a new cluster starts from it.
    /// Default: such volumes are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volumes: Option<AdoptedVolumes>,
}

/// Volumes that came from elsewhere.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct AdoptedVolumes {}

/// A snapshot that a new cluster is formed from: that of an EtcdBackup, or one in a store. It is never restored over data:
/// if volumes of an earlier cluster of this name are there, the cluster goes on with them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::one_snapshot(), validation = rules::hash_check_of_key())]
#[serde(rename_all = "camelCase")]
pub struct Restore {
    /// Name of an EtcdBackup of this namespace. The restore waits until it is complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub backup_name: Option<String>,
    /// Store with the snapshot, for example one that another Kubernetes cluster writes
    /// to. Either key or latestOf names the snapshot in it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store: Option<BackupStore>,
    /// Name of the snapshot in the store: status.snapshot.key of an EtcdBackup, or
    /// the path of a snapshot that another tool has stored, compressed or not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub key: Option<String>,
    /// True to accept an object at key whose hash is missing or wrong, such as a copy
    /// of member/snap/db. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skip_hash_check: bool,
    /// Cluster whose newest snapshot in the store is meant, as NAMESPACE/NAME. It is
    /// resolved once. The restore stops if an earlier snapshot may be the better one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 3, max = 320), regex(pattern = rules::CLUSTER_PLACE))]
    pub latest_of: Option<String>,
    /// True if a person hands the snapshot in, as a file of etcdctl: kubectl muster
    /// restore NAME FILE.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_file: bool,
    /// Settings of the Job that brings the snapshot to the first member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<BackupJob>,
}

impl Bootstrap {
    /// The snapshot that the cluster is to be formed from, as people call it.
    #[must_use]
    pub fn snapshot(&self) -> Option<String> {
        self.restore.as_ref().map(Restore::name)
    }
}

/// The snapshot of `fromFile`, as a birth record names it.
pub const AWAITED_FILE: &str = "a file, which you bring with `kubectl muster restore NAME FILE`";

impl Restore {
    fn name(&self) -> String {
        if let Some(backup) = &self.backup_name {
            return format!("EtcdBackup {backup}");
        }
        if self.from_file {
            return AWAITED_FILE.to_owned();
        }
        let store = self.store.as_ref().map(BackupStore::name).unwrap_or_default();
        match (&self.key, &self.latest_of) {
            (Some(key), _) => format!("{store} {key}"),
            (None, cluster) => format!("{store}, the newest of {}", cluster.as_deref().unwrap_or_default()),
        }
    }
}
