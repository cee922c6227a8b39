//! `backup`: takes one backup now, from the template of one of the cluster's schedules.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use kube::api::{ObjectMeta, PostParams};
use kube::{Api, ResourceExt};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::backup::{BackupPhase, EtcdBackup};
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::protocol::names::{BACKUP_MANUAL, BACKUP_SCHEDULE};

use crate::kubernetes::{ApiAccess, ask};
use crate::objects::{cluster, list};
use crate::output::{print, tell};
use crate::patience::{LONGEST_JOB, Patience};
use crate::text::bytes;

/// Interval between polls of the EtcdBackup.
const PAUSE: Duration = Duration::from_secs(1);

/// Back up a cluster now, to the store of its schedule
///
/// Creates an EtcdBackup from the schedule's template and waits for it to complete. The schedule's retention policy does
/// not apply to this backup.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster backup db
  kubectl muster backup db --schedule nightly")]
pub(crate) struct BackupArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Name of the EtcdBackupSchedule. Default: the cluster's only schedule
    #[arg(long)]
    schedule: Option<String>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &BackupArguments) -> Result<()> {
    let name = &arguments.name;
    crate::objects::needs_operator(kubernetes, name).await?;
    let schedule = choose(list(kubernetes).await?, name, arguments.schedule.as_deref())?;
    // A user may be allowed to take backups without reading the EtcdCluster.
    let of_cluster = cluster(kubernetes, name).await.map(|it| it.spec.inherited_metadata);
    let backup = from_template(schedule, &of_cluster.unwrap_or_default());
    let backups: Api<EtcdBackup> = kubernetes.api();
    let made = ask("create the EtcdBackup", backups.create(&PostParams::default(), &backup)).await?;
    let backup = made.name_any();
    tell(&format!("Created EtcdBackup {backup}"));
    let advice = "The backup continues without this command. Check that the operator is running";
    let mut patience = Patience::new(LONGEST_JOB, advice.to_owned());
    loop {
        let status = ask(&format!("read the EtcdBackup {backup}"), backups.get(&backup))
            .await?
            .status;
        let status = status.unwrap_or_default();
        let message = status.message.clone().unwrap_or_default();
        match (status.phase, status.snapshot) {
            (Some(BackupPhase::Completed), Some(snapshot)) => {
                let size = bytes(u64::try_from(snapshot.size).unwrap_or_default());
                let doubt = if snapshot.doubtful {
                    ", doubtful: no quorum confirmed it, so it may lack writes"
                } else {
                    ""
                };
                return print(&format!(
                    "{}: {size}, revision {}{doubt}\n",
                    snapshot.key, snapshot.revision
                ));
            }
            (Some(BackupPhase::Failed), _) => bail!("EtcdBackup {backup} failed: {message}"),
            _ => patience.note(&message)?,
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// A one-off EtcdBackup that the schedule's selector finds. It has no owner, and its Job gets no `--schedule`, so neither
/// deleting the schedule nor its retention policy removes it.
fn from_template(schedule: EtcdBackupSchedule, of_cluster: &InheritedMetadata) -> EtcdBackup {
    let name = schedule.name_any();
    let mut backup = EtcdBackup::new("", schedule.spec.backup(of_cluster));
    backup.metadata = backup.spec.inherited_metadata.added_to(ObjectMeta {
        generate_name: Some(format!("{name}-now-")),
        labels: Some([(BACKUP_SCHEDULE.into(), name), (BACKUP_MANUAL.into(), "true".into())].into()),
        ..ObjectMeta::default()
    });
    backup
}

/// Picks the cluster's schedule with the given name, or its only schedule.
pub(super) fn choose(
    mut schedules: Vec<EtcdBackupSchedule>,
    cluster: &str,
    named: Option<&str>,
) -> Result<EtcdBackupSchedule> {
    schedules.retain(|schedule| schedule.spec.template.cluster_name == cluster);
    let names = Vec::from_iter(schedules.iter().map(ResourceExt::name_any)).join(", ");
    if let Some(named) = named {
        let found = schedules.into_iter().find(|schedule| schedule.name_any() == named);
        return found.with_context(|| format!("{cluster} has no EtcdBackupSchedule {named}. Its schedules: {names}"));
    }
    match (schedules.pop(), schedules.is_empty()) {
        (Some(only), true) => Ok(only),
        (Some(_), false) => bail!("{cluster} has several schedules. Choose one with --schedule: {names}"),
        (None, _) => bail!(
            "{cluster} has no EtcdBackupSchedule, so there is no store to use. Create a schedule or an \
             EtcdBackup (docs/guides/backup.md)"
        ),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn schedule(name: &str, cluster: &str) -> EtcdBackupSchedule {
        let template = json!({ "clusterName": cluster, "store": { "claimName": "c" } });
        let spec = serde_json::from_value(json!({ "schedule": "0 3 * * *", "template": template })).unwrap();
        EtcdBackupSchedule::new(name, spec)
    }

    #[test]
    fn a_backup_has_the_label_of_its_schedule_and_is_marked_as_manual() {
        let labels =
            json!({ "etcd.etcd.io/backup-schedule": "nightly", "etcd.etcd.io/backup-manual": "true", "team": "a" });
        let of_cluster = serde_json::from_value(json!({ "labels": { "team": "a" } })).unwrap();
        assert_eq!(
            json!(from_template(schedule("nightly", "db"), &of_cluster).metadata),
            json!({ "generateName": "nightly-now-", "labels": labels })
        );
    }

    #[test]
    fn the_only_schedule_of_a_cluster_is_the_default() {
        let all = || {
            vec![
                schedule("nightly", "db"),
                schedule("hourly", "db"),
                schedule("other", "web"),
            ]
        };
        let chosen = |cluster: &str, named| choose(all(), cluster, named).map(|schedule| schedule.name_any());
        assert_eq!(chosen("web", None).unwrap(), "other");
        assert_eq!(chosen("db", Some("hourly")).unwrap(), "hourly");
        let several = chosen("db", None).unwrap_err().to_string();
        assert!(several.contains("nightly, hourly"), "{several}");
        assert!(chosen("db", Some("other")).is_err() && chosen("none", None).is_err());
    }
}
