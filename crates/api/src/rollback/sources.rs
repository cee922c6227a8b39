//! Which schedule or EtcdBackup a rollback may take its data from. The operator and the plugin apply the same rules.

use kube::ResourceExt;

use crate::backup::schedule::EtcdBackupSchedule;
use crate::backup::{BackupPhase, BackupSnapshot, EtcdBackup, EtcdBackupStatus};

/// The cluster's continuous schedule. Among several, it is the only one that is not suspended.
///
/// # Errors
/// A message that says why there is no such schedule, and what to do.
pub fn continuous_schedule<'a>(
    cluster: &str,
    schedules: &'a [EtcdBackupSchedule],
) -> Result<&'a EtcdBackupSchedule, String> {
    let archives = |it: &&EtcdBackupSchedule| it.spec.template.cluster_name == cluster && it.spec.continuous.is_some();
    let all: Vec<_> = schedules.iter().filter(archives).collect();
    let running: Vec<_> = all.iter().copied().filter(|it| !it.spec.suspend).collect();
    match (all.as_slice(), running.as_slice()) {
        ([only], _) | (_, [only]) => Ok(only),
        ([], _) => Err(format!(
            "No EtcdBackupSchedule of {cluster} has spec.continuous, so no time or revision can be restored. Roll \
             back to an EtcdBackup instead."
        )),
        _ => {
            let names: Vec<_> = all.iter().map(|it| it.name_any()).collect();
            Err(format!(
                "{cluster} has several continuous schedules: {}. Suspend all but the one whose store you want to use.",
                names.join(", ")
            ))
        }
    }
}

/// The snapshot of the EtcdBackup `name`, if it is a complete and confirmed one of `cluster`.
///
/// # Errors
/// A message that says what is wrong with the backup, and what to do.
pub fn snapshot_of(cluster: &str, name: &str, backup: Option<&EtcdBackup>) -> Result<BackupSnapshot, String> {
    let refuse = |why: &str| Err(format!("EtcdBackup {name} {why}."));
    let Some(backup) = backup else {
        return refuse("does not exist in this namespace, or cannot be read");
    };
    let of = &backup.spec.cluster_name;
    if of != cluster {
        return refuse(&format!(
            "is a backup of {of}, not of {cluster}. To use its data, restore it into a new EtcdCluster"
        ));
    }
    let own = backup.status.clone().filter(|status| status.phase.is_some());
    let status = own.or_else(|| EtcdBackupStatus::from_annotation(&backup.metadata));
    match status.map(|status| (status.snapshot, status.phase)).unwrap_or_default() {
        (Some(snapshot), _) if snapshot.doubtful => refuse(
            "is doubtful: no quorum confirmed its snapshot. Choose another backup, or restore this one into a new \
             EtcdCluster",
        ),
        (Some(snapshot), _) => Ok(snapshot),
        (None, Some(BackupPhase::Failed | BackupPhase::Completed)) => refuse("has no snapshot. Choose another backup"),
        (None, _) => refuse("has not completed yet. Wait for it, or choose another backup"),
    }
}
