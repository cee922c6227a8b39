//! The backups of a drill's cluster: two continuous schedules and the EtcdBackups, all in one encrypted store.

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use super::points::Points;
use crate::cluster::Cluster;
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::backups::{completed, object};
use crate::wait::secs;

/// What was backed up so far, of every cluster that had the name.
pub(super) struct Backups<'a> {
    cluster: Cluster<'a>,
    /// The schedule whose window is longer than the drill.
    pub(super) archive: Archive<'a>,
    /// The manifests of that schedule, and of one that keeps as little as it can.
    schedules: [Value; 2],
    /// The snapshots of the EtcdBackups, in order.
    pub(super) snapshots: Vec<Value>,
    pub(super) points: Points,
}

impl<'a> Backups<'a> {
    /// Creates both schedules.
    pub(super) async fn start(cluster: Cluster<'a>) -> Result<Self> {
        let archive = Archive::apply(&cluster, secs(1)).await?;
        let name = format!("etcdbackupschedule/{}", archive.name());
        let long = cluster.cx.kubectl.get(&name).await?.context("no schedule")?["spec"].take();
        let short = json!({
            "schedule": "*/3 * * * *",
            "continuous": { "interval": "5s", "window": "1m" },
            "retention": { "last": 1 },
            "template": long["template"],
        });
        let backups = Self {
            cluster,
            archive,
            schedules: [
                object("EtcdBackupSchedule", &archive.name(), long),
                object("EtcdBackupSchedule", &format!("{}-short", cluster.name()), short),
            ],
            snapshots: Vec::new(),
            points: Points::default(),
        };
        backups.apply_schedules().await?;
        Ok(backups)
    }

    pub(super) async fn apply_schedules(&self) -> Result<()> {
        for schedule in &self.schedules {
            self.cluster.cx.kubectl.apply(schedule).await?;
        }
        Ok(())
    }

    pub(super) fn schedule_names(&self) -> [&str; 2] {
        let names = self.schedules.each_ref();
        names.map(|schedule| schedule["metadata"]["name"].as_str().unwrap_or_default())
    }

    /// The name of the EtcdBackup with this number.
    pub(super) fn name(&self, number: usize) -> String {
        format!("{}-b{number}", self.cluster.name())
    }

    /// Makes the next EtcdBackup; returns its snapshot.
    pub(super) async fn take(&mut self) -> Result<Value> {
        let (cx, name) = (self.cluster.cx, self.name(self.snapshots.len()));
        let spec = self.schedules[0]["spec"]["template"].clone();
        cx.kubectl.apply(&object("EtcdBackup", &name, spec)).await?;
        let snapshot = completed(cx, &format!("etcdbackup/{name}")).await?["snapshot"].take();
        self.snapshots.push(snapshot.clone());
        Ok(snapshot)
    }

    /// Deletes each EtcdBackup, and creates it again without its status.
    pub(super) async fn recreate(&self) -> Result<()> {
        let kubectl = &self.cluster.cx.kubectl;
        for number in 0..self.snapshots.len() {
            let name = format!("etcdbackup/{}", self.name(number));
            let mut backup = kubectl.get(&name).await?.context("the backup is gone")?;
            kubectl.run(&["delete", &name]).await?;
            let metadata = backup["metadata"].take();
            backup["metadata"] = json!({ "name": metadata["name"], "labels": metadata["labels"], "annotations": metadata["annotations"] });
            kubectl.create(&backup).await?;
        }
        Ok(())
    }

    /// True if a backup of this cluster has a later revision.
    pub(super) fn have_more(&self, cluster_id: &str, revision: i64) -> bool {
        let is_newer = |saved: &Value| saved["clusterID"] == cluster_id && saved["revision"].as_i64() > Some(revision);
        self.snapshots.iter().any(is_newer) || self.points.end_of(cluster_id) > Some(revision)
    }
}
