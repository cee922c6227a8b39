//! Backups and restores: Jobs that run `muster-backup`, whose pods report the result in their termination message.
//!
//! ```text
//!   EtcdBackupSchedule ─▶ CronJob ─▶ Job ─▶ an EtcdBackup of the Job's name
//!   EtcdBackupSchedule with `continuous` ─▶ also the Deployment of an archiver
//!   EtcdBackup ─▶ observe ─▶ plan ─▶ job ─▶ status          ended: it gets a label, and is not watched any more
//! ```
//!
//! The cluster controller uses the same Jobs for a restore, a rollback, and the backup before an upgrade.
//!
//! The store belongs to `muster-backup`: nothing here talks to it, and nothing here deletes a snapshot.

use kube::api::PartialObjectMeta;
use muster_api::Reason;
use muster_api::backup::EtcdBackup;
use muster_api::backup::schedule::EtcdBackupSchedule;
use muster_api::backup_result::BackupFailure;

use crate::k8s::diagnose::Obstacle;

pub(crate) mod archiver;
pub(crate) mod controller;
pub(crate) mod job;
pub(crate) mod report;
pub(crate) mod run;
pub(crate) mod schedule;
#[cfg(test)]
pub(crate) mod tests;
mod watch;

/// An EtcdBackup in the queue: its name, and its cluster as a label.
type BackupKey = PartialObjectMeta<EtcdBackup>;
/// A schedule in the queue, in the same form.
type ScheduleKey = PartialObjectMeta<EtcdBackupSchedule>;

/// The cause for which a backup or a restore does not go on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct BackupCause {
    /// One word of the table of reasons.
    reason: String,
    /// A sentence for people.
    pub(crate) message: String,
}

impl BackupCause {
    fn new(reason: Reason, message: impl Into<String>) -> Self {
        Self {
            reason: reason.name().to_owned(),
            message: message.into(),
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
