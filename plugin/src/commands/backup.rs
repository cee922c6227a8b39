//! `backup`: one backup now, as a schedule of the cluster would make it.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use kube::api::{ListParams, ObjectMeta, PostParams};
use kube::{Api, ResourceExt};
use muster_api::backup::schedule::EtcdBackupSchedule;
use muster_api::backup::{BackupPhase, EtcdBackup};

use crate::kubernetes::{ApiAccess, ask};
use crate::output::{print, tell};
use crate::text::bytes;

/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(1);

/// Back a cluster up now, to where its schedule does
///
/// It makes an EtcdBackup with the template of the schedule, and waits until it is complete. The schedule's retention does not
/// count for it.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster backup db
  kubectl muster backup db --schedule nightly")]
pub(crate) struct BackupArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Name of the EtcdBackupSchedule. Default: the only one of the cluster
    #[arg(long)]
    schedule: Option<String>,
}

/// Carries the command out.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &BackupArguments) -> Result<()> {
    let name = &arguments.name;
    let schedules: Api<EtcdBackupSchedule> = kubernetes.api();
    let all = ask("list the schedules", schedules.list(&ListParams::default())).await?;
    let schedule = choose(all.items, name, arguments.schedule.as_deref())?;
    let mut backup = EtcdBackup::new("", schedule.spec.template);
    backup.metadata = ObjectMeta {
        generate_name: Some(format!("{}-now-", schedule.metadata.name.unwrap_or_default())),
        ..ObjectMeta::default()
    };
    let backups: Api<EtcdBackup> = kubernetes.api();
    let made = ask("create the EtcdBackup", backups.create(&PostParams::default(), &backup)).await?;
    let backup = made.name_any();
    tell(&format!("EtcdBackup {backup} is made"));
    let mut said = None;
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
            (Some(BackupPhase::Failed), _) => bail!("EtcdBackup {backup} has failed: {message}"),
            _ if status.message.is_some() && said != status.message => tell(&message),
            _ => {}
        }
        said = status.message;
        tokio::time::sleep(PAUSE).await;
    }
}

/// The schedule of a cluster: that of the name, or the only one.
fn choose(all: Vec<EtcdBackupSchedule>, cluster: &str, named: Option<&str>) -> Result<EtcdBackupSchedule> {
    let mut of_cluster: Vec<_> = all
        .into_iter()
        .filter(|schedule| schedule.spec.template.cluster_name == cluster)
        .collect();
    let names = of_cluster
        .iter()
        .map(ResourceExt::name_any)
        .collect::<Vec<_>>()
        .join(", ");
    if let Some(named) = named {
        let found = of_cluster.into_iter().find(|schedule| schedule.name_any() == named);
        return found.with_context(|| format!("{cluster} has no EtcdBackupSchedule {named}; it has: {names}"));
    }
    match (of_cluster.pop(), of_cluster.is_empty()) {
        (Some(only), true) => Ok(only),
        (Some(_), false) => bail!("{cluster} has several schedules: choose one with --schedule: {names}"),
        (None, _) => bail!(
            "{cluster} has no EtcdBackupSchedule, so nobody knows where to: apply an EtcdBackup, or a schedule (docs/guides/backup.md)"
        ),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_only_schedule_of_a_cluster_is_meant() {
        let schedule = |name: &str, cluster: &str| {
            let template = json!({ "clusterName": cluster, "store": { "claimName": "c" } });
            let spec = serde_json::from_value(json!({ "schedule": "0 3 * * *", "template": template })).unwrap();
            EtcdBackupSchedule::new(name, spec)
        };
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
