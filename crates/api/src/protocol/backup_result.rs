//! The termination message in which a backup or restore pod reports its result to the operator.
//!
//! Such a pod has no permission to write to the API server. The kubelet publishes up to 4,096 bytes of the message.

use serde::{Deserialize, Serialize};

use crate::protocol::restore_point::RestorePoint;
use crate::protocol::snapshot_source::SnapshotSource;
use crate::values::id::HexId;

/// The kubelet's limit for a termination message, in bytes (`MaxContainerTerminationMessageLength`).
pub const LONGEST_RESULT: usize = 4096;

/// The [`SavedSnapshot::pin`] of a cluster that would start empty, or from its own newest backup.
pub const NO_PIN: &str = "none";

/// The outcome of a run of `muster-backup`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum BackupResult {
    /// A complete snapshot is in the store.
    Saved(SavedSnapshot),
    /// The founder's agent has received the complete snapshot.
    HandedIn(SavedSnapshot),
    /// The founder's agent has received a snapshot that another tool wrote.
    Imported(SnapshotSource),
    /// This is the snapshot that `--latest-of` stands for.
    Resolved(SavedSnapshot),
    /// This is the point that `--until` stands for.
    ResolvedPoint(RestorePoint),
    /// The agent has a snapshot that was built for it, with `--until` or `--users-from`. It got this description too.
    Replayed(SnapshotSource),
    /// The newest snapshot of each of the last etcd clusters that were saved under one name, the newest first.
    Listed(Vec<SavedSnapshot>),
    /// The run failed, and left nothing behind that looks like a complete snapshot.
    Failed(BackupFailure),
}

/// A snapshot in a store. The entry beside it there has the same fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SavedSnapshot {
    /// The name of its entry in the store, without the store's own URL: `{namespace}/{cluster}/{time}-{revision}`.
    pub key: String,
    /// Time at which it was taken, in the format of RFC 3339.
    pub taken_at: String,
    /// The etcd revision of the snapshot. A restored cluster starts at a higher one.
    pub revision: i64,
    /// The ID of the etcd cluster that it was taken from.
    #[serde(rename = "clusterID")]
    pub cluster_id: HexId,
    /// The version of the member that it was taken from.
    pub etcd_version: String,
    /// Bytes of the snapshot as `etcdctl snapshot save` writes it.
    pub size: u64,
    /// Bytes that it takes in the store.
    pub stored_size: u64,
    /// SHA-256 of the snapshot as `etcdctl snapshot save` writes it, in hexadecimal.
    pub sha256: String,
    /// True if it is encrypted with age.
    #[serde(default)]
    pub encrypted: bool,
    /// True if etcd started from it, and its data matched the source member's.
    #[serde(default)]
    pub verified: bool,
    /// True if no quorum confirmed that the snapshot has all writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub doubtful: bool,
    /// The schedule that it belongs to; retention counts within it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<String>,
    /// The UID of the EtcdCluster that it was taken from. A copy of a cluster has the same cluster ID, and another UID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
    /// The data to restore that the cluster's values or manifest named when it was taken; [`NO_PIN`] if they named none. Absent if
    /// that is unknown, as before format 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pin: Option<String>,
    /// Seconds that it took.
    #[serde(default)]
    pub seconds: u64,
    /// Keys of older snapshots that retention has deleted in this run; the first ones, if there are many.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pruned: Vec<String>,
}

impl SavedSnapshot {
    /// Says what a store with this newest snapshot has.
    #[must_use]
    pub fn as_finding(&self) -> String {
        let Self { key, taken_at, .. } = self;
        format!(
            "data of the earlier cluster {} (its newest snapshot is {key}, taken at {taken_at})",
            self.cluster_id
        )
    }
}

impl From<&SavedSnapshot> for SnapshotSource {
    fn from(saved: &SavedSnapshot) -> Self {
        Self {
            source: String::new(),
            key: Some(saved.key.clone()),
            taken_at: Some(saved.taken_at.clone()),
            revision: Some(saved.revision),
            cluster_id: Some(saved.cluster_id),
            doubtful: saved.doubtful,
            ..Self::default()
        }
    }
}

/// Why a run of `muster-backup` failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupFailure {
    /// A [`Reason`](crate::Reason) of backups.
    pub reason: String,
    /// The cause, and the action to take.
    pub message: String,
}

impl BackupResult {
    /// The termination message. To fit the kubelet's limit, the list of pruned snapshots or the error message is
    /// truncated.
    #[must_use]
    pub fn to_message(&self) -> String {
        let mut result = self.clone();
        loop {
            let text = serde_json::to_string(&result).unwrap_or_default();
            if text.len() <= LONGEST_RESULT {
                return text;
            }
            match &mut result {
                Self::Saved(saved) | Self::HandedIn(saved) if !saved.pruned.is_empty() => {
                    let half = saved.pruned.len() / 2;
                    saved.pruned.truncate(half);
                }
                Self::Failed(failure) if failure.message.len() > 1 => {
                    let half = failure.message.chars().count() / 2;
                    failure.message = failure.message.chars().take(half).collect();
                }
                _ => return text,
            }
        }
    }

    /// Reads a termination message; `None` for any other text, as of a container that was killed.
    #[must_use]
    pub fn from_message(text: &str) -> Option<Self> {
        serde_json::from_str(text.trim()).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn saved(pruned: usize) -> BackupResult {
        BackupResult::Saved(SavedSnapshot {
            key: "prod/db/20270101T000000Z-12".to_owned(),
            taken_at: "2027-01-01T00:00:00Z".to_owned(),
            revision: 12,
            cluster_id: HexId(7),
            etcd_version: "3.6.16".to_owned(),
            size: 20_512,
            stored_size: 900,
            sha256: "00".repeat(32),
            encrypted: false,
            verified: false,
            doubtful: false,
            schedule: Some("nightly".to_owned()),
            instance: None,
            seconds: 1,
            pin: None,
            pruned: (0..pruned)
                .map(|number| format!("prod/db/20260101T000000Z-{number}"))
                .collect(),
        })
    }

    #[test]
    fn a_result_round_trips_and_other_text_is_rejected() {
        for result in [saved(0), saved(3)] {
            assert_eq!(BackupResult::from_message(&result.to_message()), Some(result));
        }
        assert_eq!(BackupResult::from_message("panicked at main.rs"), None);
    }

    #[test]
    fn a_message_never_exceeds_the_kubelets_limit() {
        let failed = |message: String| {
            BackupResult::Failed(BackupFailure {
                reason: "StoreRefuses".to_owned(),
                message,
            })
        };
        for long in [saved(1000), failed("ö".repeat(5000)), failed("\u{1}".repeat(5000))] {
            let text = long.to_message();
            assert!(text.len() <= LONGEST_RESULT, "{}", text.len());
            assert!(BackupResult::from_message(&text).is_some());
        }
    }
}
