//! Which schedule or EtcdBackup a rollback may take its data from. The operator and the plugin apply the same rules.

use kube::ResourceExt;

use crate::crd::backup::schedule::EtcdBackupSchedule;
use crate::crd::backup::{BackupPhase, BackupSnapshot, EtcdBackup, EtcdBackupStatus};

/// The continuous schedule whose store a rollback reads. Suspended ones count only if all are. Schedules that share a store
/// share its history, so any of them will do.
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
    let candidates = if running.is_empty() { &all } else { &running };
    let store = |it: &'a EtcdBackupSchedule| &it.spec.template.store;
    match candidates.iter().copied().min_by_key(|it| it.name_any()) {
        Some(first) if candidates.iter().all(|it| store(it) == store(first)) => Ok(first),
        None => Err(format!(
            "No EtcdBackupSchedule of {cluster} has spec.continuous, so no time or revision can be restored. Roll \
             back to an EtcdBackup instead."
        )),
        Some(_) => {
            let names: Vec<_> = all.iter().map(|it| it.name_any()).collect();
            Err(format!(
                "{cluster} has several continuous schedules with different stores: {}. Suspend all but the one whose \
                 store you want to use.",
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn several_schedules_need_a_choice_only_if_their_stores_differ() {
        let choose = |schedules: &[(&str, &str, bool)]| {
            let schedule = |(name, claim, suspend): &(&str, &str, bool)| {
                let template = json!({ "clusterName": "db", "store": { "claimName": claim } });
                let spec = json!({ "schedule": "@daily", "continuous": {}, "suspend": suspend, "template": template });
                EtcdBackupSchedule::new(name, serde_json::from_value(spec).unwrap())
            };
            let schedules: Vec<_> = schedules.iter().map(schedule).collect();
            continuous_schedule("db", &schedules).map(ResourceExt::name_any)
        };
        assert_eq!(choose(&[("b", "one", false), ("a", "one", false)]).unwrap(), "a");
        assert_eq!(choose(&[("a", "one", true), ("b", "two", false)]).unwrap(), "b");
        let refusal = choose(&[("a", "one", false), ("b", "two", false)]).unwrap_err();
        assert!(refusal.contains("different stores: a, b"), "{refusal}");
    }
}
