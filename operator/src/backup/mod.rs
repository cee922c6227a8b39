//! Backups and restores: Jobs that run `muster-backup`, whose pods report the result in their termination message.
//!
//! ```text
//!   controller   the work queues, fed by `watch`
//!   schedule/    EtcdBackupSchedule ─▶ CronJob ─▶ Job ─▶ an EtcdBackup with the Job's name
//!   archiver/    EtcdBackupSchedule with `continuous` ─▶ the Deployment of an archiver
//!   run/         EtcdBackup ─▶ Job ─▶ status ─▶ a label, after which it is no longer watched
//!   report/      the status that both controllers write to the EtcdCluster and to schedules
//!   job/         builds the Jobs, and reads their results
//! ```
//!
//! The cluster controller uses the same Jobs for a restore, a rollback, and the backup before an upgrade.
//!
//! Only `muster-backup` accesses the store. Nothing here connects to it or deletes a snapshot.

use std::time::Duration;

use kube::api::PartialObjectMeta;
use muster_api::Reason;
use muster_api::crd::backup::EtcdBackup;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::protocol::backup_result::BackupFailure;

use crate::k8s::diagnose::Obstacle;
use crate::runtime::retry::Next;

pub(crate) mod archiver;
pub(crate) mod controller;
pub(crate) mod job;
pub(crate) mod report;
pub(crate) mod run;
pub(crate) mod schedule;
#[cfg(test)]
pub(crate) mod tests;
mod watch;

/// An EtcdBackup in the queue: its name and UID, with its cluster as a label.
type BackupKey = PartialObjectMeta<EtcdBackup>;
/// A schedule in the queue, in the same form.
type ScheduleKey = PartialObjectMeta<EtcdBackupSchedule>;

/// Why a backup or a restore cannot proceed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct BackupCause {
    /// A name from the table of reasons.
    reason: String,
    pub(crate) message: String,
}

impl BackupCause {
    fn new(reason: Reason, message: impl Into<String>) -> Self {
        Self {
            reason: reason.name().to_owned(),
            message: message.into(),
        }
    }

    /// When to check again whether a cluster can be backed up. One that has no StatefulSet may be one of thousands that
    /// are refused, and the watch of StatefulSets reports its start.
    fn poll(&self, interval: Duration) -> Next {
        match self.known_reason() {
            Reason::ClusterNotRunning => Next::refused(),
            _ => Next::after(interval),
        }
    }

    /// The reason, or `Unknown` for that of another release.
    fn known_reason(&self) -> Reason {
        let known = Reason::ALL.iter().find(|reason| reason.name() == self.reason);
        known.copied().unwrap_or(Reason::Unknown)
    }
}

impl From<BackupFailure> for BackupCause {
    fn from(failure: BackupFailure) -> Self {
        Self {
            reason: failure.reason,
            message: failure.message,
        }
    }
}

impl From<&Obstacle> for BackupCause {
    fn from(obstacle: &Obstacle) -> Self {
        Self::new(
            obstacle.reason,
            format!("The Job's pod is not running: {}.", obstacle.clause),
        )
    }
}
