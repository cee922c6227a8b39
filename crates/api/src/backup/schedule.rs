//! The `EtcdBackupSchedule` resource: backups of an etcd cluster, again and again. Kubernetes' own CronJob does the timing.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::store::BackupRetention;
use super::{EtcdBackupSpec, rules};

/// Backups of an etcd cluster, again and again.
#[derive(CustomResource, Debug, Clone, PartialEq, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "etcd.etcd.io",
    version = "v1alpha1",
    kind = "EtcdBackupSchedule",
    plural = "etcdbackupschedules",
    namespaced,
    doc = "A schedule of backups of an etcd cluster. Each of them is an EtcdBackup with the label etcd.etcd.io/backup-schedule. Deleting the schedule deletes no EtcdBackup, and nothing in the store.",
    derive = "PartialEq",
    status = "EtcdBackupScheduleStatus",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.template.clusterName", description = "EtcdCluster that is backed up"),
    printcolumn(name = "Schedule", type_ = "string", json_path = ".spec.schedule", description = "Times of the backups"),
    printcolumn(name = "Last good", type_ = "date", json_path = ".status.lastCompletedAt", description = "Time since the last backup that is complete"),
    printcolumn(name = "Last failure", type_ = "string", json_path = ".status.lastFailure", description = "Cause for which the last backup has failed"),
    printcolumn(name = "Message", type_ = "string", json_path = ".status.message", description = "Cause for which nothing is backed up at the moment"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp", description = "Time since the schedule was created"),
    validation = rules::schedule_name()
)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupScheduleSpec {
    /// Times of the backups, as a CronJob has them: minute, hour, day of the month,
    /// month and day of the week, for example 0 3 * * *, or @hourly.
    #[schemars(length(min = 1, max = 128))]
    pub schedule: String,
    /// Time zone of the schedule, for example Europe/Vienna. Default: that of
    /// Kubernetes' controllers, which mostly is UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub time_zone: Option<String>,
    /// True to begin no further backups. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub suspend: bool,
    /// Seconds by which a backup may begin late, for example after an outage of
    /// Kubernetes' controllers. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 10, max = 604_800))]
    pub starting_deadline_seconds: Option<i64>,
    /// Snapshots of this schedule that stay in the store. An EtcdBackup whose snapshot
    /// is deleted by this goes with it. Default: all of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention: Option<BackupRetention>,
    /// Spec of each EtcdBackup.
    pub template: EtcdBackupSpec,
}

/// The observed state of a schedule.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EtcdBackupScheduleStatus {
    /// Time at which the last backup was begun.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_scheduled_at: Option<Time>,
    /// Time at which the last good backup was complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_completed_at: Option<Time>,
    /// Name of the last EtcdBackup that was begun.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_backup: Option<String>,
    /// Name of the last backup, and the cause for which it has failed; absent after a
    /// good one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<String>,
    /// Cause for which nothing is backed up at the moment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}
