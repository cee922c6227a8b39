//! The `EtcdBackupSchedule` resource: recurring backups of an etcd cluster, started by a CronJob.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

use super::continuous::Continuous;
use super::store::BackupRetention;
use super::{EtcdBackupSpec, rules, timing};
use crate::crd::inherited::InheritedMetadata;
use crate::crd::window::{MaintenanceWindow, WindowError};

/// Recurring backups of an etcd cluster.
#[derive(CustomResource, Debug, Clone, PartialEq, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "etcd.etcd.io",
    version = "v1alpha1",
    kind = "EtcdBackupSchedule",
    plural = "etcdbackupschedules",
    namespaced,
    doc = "Recurring backups of an etcd cluster. Each backup is an EtcdBackup with the label etcd.etcd.io/backup-schedule. Deleting the schedule does not delete its EtcdBackups or their snapshots.",
    derive = "PartialEq",
    status = "EtcdBackupScheduleStatus",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.template.clusterName", description = "Name of the EtcdCluster to back up"),
    printcolumn(name = "Schedule", type_ = "string", json_path = ".spec.schedule", description = "Schedule in cron format"),
    printcolumn(name = "Last good", type_ = "date", json_path = ".status.lastCompletedAt", description = "Time since the last successful backup"),
    printcolumn(name = "Last failure", type_ = "string", json_path = ".status.lastFailure", description = "Why the last backup failed"),
    printcolumn(name = "Message", type_ = "string", json_path = ".status.message", description = "Why the schedule is not taking backups, or its archiver is failing"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp", description = "Time since the schedule was created"),
    validation = rules::schedule_name(),
    validation = rules::one_kind_of_recipient("spec.template").when_new(),
    validation = rules::one_kind_of_recipient("spec.template").when_changed(),
    validation = timing::syntax().when_new(),
    validation = timing::syntax().when_changed(),
    validation = timing::without_zone().when_new(),
    validation = timing::without_zone().when_changed(),
    validation = timing::has_a_date().when_new(),
    validation = timing::has_a_date().when_changed(),
    validation = timing::zone().when_new(),
    validation = timing::zone().when_changed()
)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupScheduleSpec {
    /// Schedule in the cron format of a CronJob: minute, hour, day of month, month and
    /// day of week. Examples: "0 3 * * *" and "@hourly".
    #[schemars(length(min = 1, max = 128))]
    pub schedule: String,
    /// Time zone of the schedule, for example Europe/Vienna. Default: the time zone of
    /// kube-controller-manager, which is usually UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub time_zone: Option<String>,
    /// Suspends the schedule, so that no new backups start and continuous backup
    /// stops. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub suspend: bool,
    /// Deadline in seconds for starting a backup that missed its scheduled time, for
    /// example during a kube-controller-manager outage. Default: no deadline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 10, max = 604_800))]
    pub starting_deadline_seconds: Option<i64>,
    /// Which of this schedule's snapshots to keep. A snapshot is kept if any of the
    /// fields selects it. The others are deleted, along with their EtcdBackups, after
    /// the next successful backup. Default: all snapshots are kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention: Option<BackupRetention>,
    /// Also archives every change between the snapshots, so that any revision or time
    /// can be restored. Set to {} for the defaults. The store, recipients and job
    /// settings of the template apply. See docs/guides/continuous-backup.md.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub continuous: Option<Continuous>,
    /// Labels and annotations for the CronJob, the archiver, the EtcdBackups, and their
    /// Jobs and pods, in addition to those that the EtcdCluster passes on. The template
    /// takes precedence.
    #[serde(default, skip_serializing_if = "InheritedMetadata::is_empty")]
    pub inherited_metadata: InheritedMetadata,
    /// Spec of the EtcdBackups that the schedule creates.
    pub template: EtcdBackupSpec,
}

impl EtcdBackupScheduleSpec {
    /// The spec of one backup: the template, with what it inherits from the schedule and from the `cluster`.
    #[must_use]
    pub fn backup(&self, cluster: &InheritedMetadata) -> EtcdBackupSpec {
        let inherited = cluster.and(&self.inherited_metadata);
        EtcdBackupSpec {
            inherited_metadata: inherited.and(&self.template.inherited_metadata),
            ..self.template.clone()
        }
    }

    /// True if the schedule names only dates that no year has, such as the 30th of February.
    #[must_use]
    pub fn never_fires(&self) -> bool {
        let window = MaintenanceWindow {
            schedule: self.schedule.clone(),
            duration: "1h".to_owned(),
        };
        matches!(window.check(), Err(WindowError::Never(_)))
    }
}

/// The observed state of a schedule.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupScheduleStatus {
    /// The most recent metadata.generation that the operator has reconciled, or -1
    /// until it first does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// When the most recent backup was started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_scheduled_at: Option<Time>,
    /// When the last successful backup completed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_completed_at: Option<Time>,
    /// Name of the most recently started EtcdBackup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_backup: Option<String>,
    /// Name and error message of the last backup, if it failed. Cleared by a successful
    /// backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<String>,
    /// Machine-readable reason for message, for example Hibernated or BackupOverdue.
    /// Absent if only the archiver is failing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Why the schedule is not taking backups at the moment, or else why its archiver
    /// is failing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The condition Archiving, while spec.continuous is set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}
