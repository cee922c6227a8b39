//! `spec.bootstrap`: the source of a new cluster's data.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use kube::KubeSchema;
use kube::core::Rule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::store::BackupStore;
use super::{BackupJob, rules};
use crate::crd::migration::Migration;
use crate::crd::rules::rule;
use crate::values::restore_target::{EXAMPLES, RestoreTarget, TargetError};

/// RFC 3339. Some YAML tools rewrite an unquoted time with a space in place of the T.
const TIME: &str = "^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])[Tt ]([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]+)?([Zz]|[-+]([01][0-9]|2[0-3]):[0-5][0-9])$";

/// Source of a new cluster's initial data.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Bootstrap {
    /// Snapshot to bootstrap the cluster from. A restore never overwrites data: if the
    /// volumes of an earlier cluster with this name exist, the cluster resumes from
    /// them. Default: the cluster starts empty, unless the store of one of its
    /// schedules has data of this namespace and name. It then waits for this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Restore>,
    /// External etcd cluster to join and take over, which preserves all data, revisions
    /// and leases. See docs/guides/migration.md. Default: a new, independent cluster is
    /// created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join: Option<Migration>,
    /// Set to {} to bootstrap from existing PVCs that have this cluster's PVC names but
    /// hold another etcd cluster's data, such as cloned volumes or those of a Helm
    /// release. Default: such volumes are rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volumes: Option<AdoptedVolumes>,
}

/// Existing volumes from another etcd cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct AdoptedVolumes {}

/// The snapshot to bootstrap a new cluster from. A restore never overwrites data:
/// if the volumes of an earlier cluster with this name exist, the cluster resumes
/// from them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = rules::one_snapshot(),
    validation = rules::hash_check_of_key(),
    validation = rules::until_of_cluster()
)]
#[serde(rename_all = "camelCase")]
pub struct Restore {
    /// Name of an EtcdBackup in the same namespace. The restore waits for that backup
    /// to complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub backup_name: Option<String>,
    /// Store that holds the snapshot, for example one that another Kubernetes cluster
    /// writes to. Select the snapshot with either key or latestOf.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store: Option<BackupStore>,
    /// Key of the snapshot in the store: status.snapshot.key of an EtcdBackup, or the
    /// path of a snapshot from another tool, which may be compressed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub key: Option<String>,
    /// Accepts the object at key even if its integrity hash is missing or wrong, as in
    /// a copy of member/snap/db. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skip_hash_check: bool,
    /// Restores the newest data of this cluster, given as NAMESPACE/NAME, from the store:
    /// the end of its continuous backup, or a later snapshot. The data is chosen only
    /// once. The restore stops if it cannot reach the end, or if other data may be better.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 3, max = 320), regex(pattern = rules::CLUSTER_PLACE))]
    pub latest_of: Option<String>,
    /// Restores the continuous backup of the cluster in latestOf up to a time, a
    /// revision or its end, which may also be a snapshot. The restore fails if it cannot
    /// reach that point. Default: the end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Until>,
    /// ID of the timeline to restore. Required only if several contain until.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 128))]
    pub timeline: Option<String>,
    /// Waits for you to upload an etcdctl snapshot file with kubectl muster restore
    /// NAME FILE.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_file: bool,
    /// Settings of the restore Job, which sends the snapshot to the first member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<BackupJob>,
}

impl Bootstrap {
    /// A human-readable name of the snapshot to restore.
    #[must_use]
    pub fn snapshot(&self) -> Option<String> {
        self.restore.as_ref().map(Restore::name)
    }
}

/// The snapshot of `fromFile`, as a birth record names it.
pub const AWAITED_FILE: &str = "a file, which you bring with `kubectl muster restore NAME FILE`";

impl Restore {
    /// The target of `until`, if that is set.
    ///
    /// # Errors
    /// A message that names the field, if `until` is invalid or goes with other fields than `store` and `latestOf`.
    pub fn target(&self) -> Result<Option<RestoreTarget>, String> {
        let names_snapshot = self.backup_name.is_some() || self.key.is_some() || self.from_file;
        match &self.until {
            None if self.timeline.is_none() => Ok(None),
            Some(until) if self.store.is_some() && self.latest_of.is_some() && !names_snapshot => until
                .target()
                .map(Some)
                .map_err(|error| format!("spec.bootstrap.restore.until: {error}")),
            _ => Err(rules::UNTIL_OF_CLUSTER.to_owned()),
        }
    }

    /// Identifies the named data, whichever store has it. None for an uploaded file, and for the newest backup of the cluster `own`,
    /// because neither gets old in a manifest.
    #[must_use]
    pub fn pin(&self, own: &str) -> Option<String> {
        let Some(cluster) = &self.latest_of else {
            return self.key.clone().or_else(|| self.backup_name.clone());
        };
        match (self.target().ok()?, &self.timeline) {
            (None, _) | (Some(RestoreTarget::End), None) => (cluster != own).then(|| cluster.clone()),
            (Some(target), None) => Some(format!("{cluster}@{target}")),
            (Some(target), Some(timeline)) => Some(format!("{cluster}@{target}@{timeline}")),
        }
    }

    fn name(&self) -> String {
        if let Some(backup) = &self.backup_name {
            return format!("EtcdBackup {backup}");
        }
        if self.from_file {
            return AWAITED_FILE.to_owned();
        }
        let store = self.store.as_ref().map(BackupStore::name).unwrap_or_default();
        let cluster = self.latest_of.as_deref().unwrap_or_default();
        match (&self.key, self.target()) {
            (Some(key), _) => format!("{store} {key}"),
            (None, Ok(Some(target))) => {
                let timeline = self.timeline.as_ref().map(|id| format!(" in timeline {id}"));
                format!(
                    "{store}, {cluster} until {}{}",
                    target.describe(),
                    timeline.unwrap_or_default()
                )
            }
            (None, _) => format!("{store}, the newest of {cluster}"),
        }
    }
}

/// A point in a continuous backup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = one_target())]
pub struct Until {
    /// Time with its zone, in quotes, for example "2027-01-01T03:00:00Z".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 40))]
    #[x_kube(validation = time_form())]
    pub time: Option<String>,
    /// Last etcd revision to restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub revision: Option<i64>,
    /// Restores the newest data in the store, also if it has only snapshots.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub end: bool,
}

impl Until {
    /// The target that the fields name.
    ///
    /// # Errors
    /// If they name none or several, or the time or revision is invalid.
    pub fn target(&self) -> Result<RestoreTarget, TargetError> {
        match (&self.time, self.revision, self.end) {
            (Some(time), None, false) => RestoreTarget::time(time),
            (None, Some(revision), false) => RestoreTarget::revision(revision),
            (None, None, true) => Ok(RestoreTarget::End),
            _ => Err(TargetError::NotOne),
        }
    }
}

fn one_target() -> Rule {
    rule(
        "[has(self.time), has(self.revision), has(self.end) && self.end].filter(named, named).size() == 1",
        "spec.bootstrap.restore.until must set exactly one of time, revision and end: true",
    )
}

fn time_form() -> Rule {
    rule(
        format!("self.matches('{TIME}')"),
        format!("spec.bootstrap.restore.until.time must be a time with seconds and a zone, for example {EXAMPLES}"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn until_needs_exactly_one_valid_field() {
        let target = |json| serde_json::from_str::<Until>(json).unwrap().target();
        assert_eq!(target(r#"{"revision":7,"end":false}"#), Ok(RestoreTarget::Revision(7)));
        assert_eq!(target(r#"{"time":"7"}"#), Err(TargetError::NoTime("7".into())));
        for json in ["{}", r#"{"end":false}"#, r#"{"revision":7,"end":true}"#] {
            assert_eq!(target(json), Err(TargetError::NotOne));
        }
    }
}
