//! `backups`: lists what can be restored for a cluster.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use anyhow::{Context as _, Result};
use clap::Args;
use kube::ResourceExt as _;
use muster_api::catalog::Catalog;
use muster_api::crd::backup::continuous::Continuous;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::backup::{BackupPhase, BackupSnapshot, EtcdBackup, EtcdBackupStatus};
use serde::Serialize;

use crate::archiver::{LISTING, catalogs};
use crate::kubernetes::ApiAccess;
use crate::objects::{can_exist, cluster, list, needs_operator};
use crate::output::{Form, for_programs, print};
use crate::store_pod::{StorePod, cron_job_of_release};
use crate::text::{Table, bytes, paragraph, value_or};

/// Show what can be restored: snapshots, continuous ranges and gaps
///
/// Lists the cluster's EtcdBackups. With a continuous schedule, it also asks the archiver for the content of the store, so
/// you need no credentials for it. For the etcd chart, a temporary Job lists the store.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster backups db
  kubectl muster backups db -o json | jq '.catalogs[].timelines'")]
pub(crate) struct BackupsArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Output format. Default: text
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
}

/// A cluster's EtcdBackups and the contents of its stores.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Inventory {
    /// Oldest first.
    backups: Vec<BackupLine>,
    /// The contents of each store, by schedule name.
    catalogs: BTreeMap<String, Catalog>,
    /// Why the catalog of a continuous schedule is missing, by schedule name.
    unavailable: BTreeMap<String, String>,
    /// Warnings about the settings of a continuous schedule, by schedule name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    warnings: BTreeMap<String, String>,
}

/// An EtcdBackup.
#[derive(Debug, Serialize)]
struct BackupLine {
    name: String,
    phase: BackupPhase,
    #[serde(skip_serializing_if = "Option::is_none")]
    snapshot: Option<BackupSnapshot>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &BackupsArguments) -> Result<()> {
    let name = &arguments.name;
    if !can_exist(name) {
        cluster(kubernetes, name).await?;
    }
    if needs_operator(kubernetes, name).await.is_err() {
        let catalog = catalog_of_release(kubernetes, name).await?;
        let text = catalog.to_string();
        let found = Inventory {
            catalogs: BTreeMap::from([("chart".to_owned(), catalog)]),
            ..Inventory::default()
        };
        return print(&for_programs(arguments.output, &found)?.unwrap_or(text));
    }
    let stores = catalogs(kubernetes, name, LISTING);
    let (backups, schedules, answers) =
        tokio::try_join!(list(kubernetes), list::<EtcdBackupSchedule>(kubernetes), stores)?;
    let found = Inventory::new(name, backups, &schedules, answers);
    // The backups of a deleted cluster are shown, but a mistyped name is an error.
    if found.backups.is_empty() && found.catalogs.is_empty() && found.unavailable.is_empty() {
        cluster(kubernetes, name).await?;
    }
    print(&for_programs(arguments.output, &found)?.unwrap_or_else(|| found.text(name)))
}

/// Lists the store of a cluster of the etcd chart.
async fn catalog_of_release(kubernetes: &ApiAccess, name: &str) -> Result<Catalog> {
    let pod = StorePod::start(kubernetes, cron_job_of_release(kubernetes, name).await?).await?;
    let arguments = [
        "list".to_owned(),
        "--output=json".to_owned(),
        format!("{}/{name}", kubernetes.namespace),
    ];
    let mut output = Vec::new();
    let listed = pod.run(kubernetes, &arguments, None, |part| {
        output.extend_from_slice(part);
        Ok(())
    });
    listed.await.context("cannot list the store")?;
    serde_json::from_slice(&output).context("cannot parse the list of the store")
}

impl Inventory {
    fn new(
        cluster: &str,
        mut backups: Vec<EtcdBackup>,
        schedules: &[EtcdBackupSchedule],
        mut answers: BTreeMap<String, Result<Catalog>>,
    ) -> Self {
        backups.retain(|backup| backup.spec.cluster_name == cluster);
        backups.sort_by_key(|backup| backup.creation_timestamp());
        let mut found = Self {
            backups: backups.into_iter().map(BackupLine::new).collect(),
            ..Self::default()
        };
        let archives =
            |it: &&EtcdBackupSchedule| it.spec.template.cluster_name == cluster && it.spec.continuous.is_some();
        for schedule in schedules.iter().filter(archives) {
            let name = schedule.name_any();
            let warning = schedule.spec.continuous.as_ref().and_then(Continuous::warning);
            found.warnings.extend(warning.map(|text| (name.clone(), text)));
            let why = match answers.remove(&name) {
                Some(Ok(catalog)) => {
                    found.catalogs.insert(name, catalog);
                    continue;
                }
                Some(Err(error)) => format!("{error:#}"),
                None => "its archiver is not running; see the schedule's Archiving condition".to_owned(),
            };
            found.unavailable.insert(name, why);
        }
        found
    }

    fn text(&self, cluster: &str) -> String {
        let mut text = format!("{cluster} has no EtcdBackups.\n");
        if !self.backups.is_empty() {
            text = table(&self.backups);
        }
        for (schedule, catalog) in &self.catalogs {
            let _ = write!(text, "\nIn the store of EtcdBackupSchedule {schedule}:\n\n{catalog}");
            if catalog.timelines.is_empty() {
                text.push_str("\nThe archiver has not stored a timeline yet.\n");
            }
        }
        for (schedule, warning) in &self.warnings {
            let warning = format!("Warning for EtcdBackupSchedule {schedule}: {warning}");
            let _ = write!(text, "\n{}", paragraph("", &warning));
        }
        let missing = self.unavailable.iter().map(|(schedule, why)| {
            format!("Not shown: the snapshots, ranges and gaps in the store of EtcdBackupSchedule {schedule}: {why}.")
        });
        let mut notes: Vec<String> = missing.collect();
        if self.catalogs.is_empty() && notes.is_empty() {
            notes.push(format!(
                "Not shown: snapshots that have no EtcdBackup. No schedule of {cluster} has spec.continuous, so no \
                 archiver can list the store."
            ));
        }
        if !notes.is_empty() {
            notes.push("`muster-backup list` reads a store directly: see docs/guides/backup-stores.md.".to_owned());
            let _ = write!(text, "\n{}", paragraph("", &notes.join(" ")));
        }
        text
    }
}

impl BackupLine {
    fn new(backup: EtcdBackup) -> Self {
        let (name, noted) = (backup.name_any(), EtcdBackupStatus::from_annotation(&backup.metadata));
        let status = backup.status.filter(|status| status.phase.is_some());
        let status = status.or(noted).unwrap_or_default();
        Self {
            name,
            phase: status.phase.unwrap_or(BackupPhase::Pending),
            snapshot: status.snapshot,
        }
    }
}

fn table(backups: &[BackupLine]) -> String {
    let fact =
        |of: fn(&BackupSnapshot) -> String| move |line: &BackupLine| value_or(line.snapshot.as_ref().map(of), "");
    let size = fact(|snapshot| bytes(u64::try_from(snapshot.size).unwrap_or_default()));
    let notes = fact(|snapshot| {
        let notes = [(snapshot.doubtful, "doubtful"), (snapshot.encrypted, "encrypted")];
        Vec::from_iter(notes.iter().filter(|(holds, _)| *holds).map(|(_, note)| *note)).join(", ")
    });
    let mut table = Table::of(backups);
    table.column("ETCDBACKUP", |line| &line.name);
    table.column("PHASE", |line| line.phase.name());
    table.column("TAKEN AT", fact(|snapshot| snapshot.taken_at.clone()));
    table.column("REVISION", fact(|snapshot| snapshot.revision.to_string()));
    table.column("SIZE", size);
    table.column("CLUSTER ID", fact(|snapshot| snapshot.cluster_id.to_string()));
    table.column("NOTE", notes);
    table.text()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::archiver::tests::catalog;
    use crate::view::golden::golden;

    fn inventory(continuous: &Value, answer: Option<Result<Catalog>>) -> String {
        let spec = |cluster: &str| json!({ "clusterName": cluster, "store": { "claimName": "c" } });
        let snapshot = json!({
            "key": "apps/db/1", "takenAt": "2026-01-01T03:00:00Z", "revision": 12, "size": 20480, "storedSize": 900,
            "sha256": "", "clusterID": "6", "etcdVersion": "3.6.16", "doubtful": true,
        });
        let backups = json!([
            { "metadata": { "name": "once" }, "spec": spec("db"), "status": { "phase": "Completed", "snapshot": snapshot } },
            { "metadata": { "name": "next" }, "spec": spec("db") },
            { "metadata": { "name": "other" }, "spec": spec("web") },
        ]);
        let schedule = json!({ "schedule": "@daily", "continuous": continuous, "template": spec("db") });
        let schedules = [EtcdBackupSchedule::new(
            "nightly",
            serde_json::from_value(schedule).unwrap(),
        )];
        let answers = answer
            .into_iter()
            .map(|answer| ("nightly".to_owned(), answer))
            .collect();
        Inventory::new("db", serde_json::from_value(backups).unwrap(), &schedules, answers).text("db")
    }

    #[test]
    fn the_catalog_follows_the_etcd_backups() {
        golden("backups", &inventory(&json!({}), Some(Ok(catalog()))));
    }

    #[test]
    fn a_window_beyond_the_measured_one_gets_a_warning() {
        let text = inventory(&json!({ "window": "300d" }), Some(Ok(catalog()))).replace('\n', " ");
        assert!(text.contains("nightly: The window holds 2592000 intervals"), "{text}");
    }

    #[test]
    fn without_a_catalog_the_output_says_what_is_missing() {
        for (continuous, answer, cause) in [
            (json!({}), None, "archiver is not running"),
            (json!({}), Some(Err(anyhow::anyhow!("returned 503"))), "returned 503"),
            (Value::Null, None, "has spec.continuous"),
        ] {
            let text = inventory(&continuous, answer).replace('\n', " ");
            assert!(
                text.contains("once") && text.contains("Not shown") && text.contains(cause),
                "{text}"
            );
        }
    }
}
