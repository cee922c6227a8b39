//! The moves that lose data or bring it back: recoveries, rollbacks and restores.

use std::io::ErrorKind;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use tokio::net::TcpStream;

use super::{Command, Player, Trouble, manifest};
use crate::scenarios::recovery::drill::clients::POLL;
use crate::scenarios::recovery::drill::moves::{Form, Origin};
use crate::scenarios::shared::steps::{self, condition};
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{secs, until, until_every};

impl Player<'_> {
    pub(super) async fn lose_quorum(&mut self, survivor: u32) -> Result<()> {
        let (cluster, others) = (self.cluster, steps::others(survivor));
        let lost = [cluster.address(others[0]).await?, cluster.address(others[1]).await?];
        delete_volumes(&cluster, &others).await?;
        // A force-deleted pod keeps running for a moment, and its sockets resend until its network is removed. Either would
        // reach the survivor once the cut is gone.
        until("the lost pods' addresses to go", secs(120), async || {
            for address in &lost {
                let exists = match tokio::time::timeout(secs(2), TcpStream::connect(address)).await {
                    Ok(Ok(_)) => true,
                    Ok(Err(error)) => error.kind() == ErrorKind::ConnectionRefused,
                    Err(_) => false,
                };
                ensure!(!exists, "{address} exists");
            }
            Ok(())
        })
        .await?;
        self.heal().await?;
        self.trouble = Some(Trouble::NoQuorum);
        steps::without_quorum(&cluster, survivor).await
    }

    /// Recovers from the survivor. That must take `--force` exactly if a backup, or the continuous backup, has more.
    pub(super) async fn recover(&mut self, seat: u32) -> Result<()> {
        let (name, survived) = (self.cluster.name(), self.clients.revision_of(seat).await?);
        self.cluster.cx.watch.replaced(name);
        let mut line = format!("recover {name} --from {seat} --yes");
        if self.backups.have_more(&self.clients.id, survived) {
            let unforced = self.plugin.run(&line).await?;
            ensure!(!unforced.status.success(), "a backup has more than the survivor");
            line.push_str(" --force");
        }
        self.plugin.tell(&line).await?;
        self.commands.push(Command::Recover(line));
        self.trouble = None;
        let source = self.judge().await?["restoredFrom"].take();
        ensure!(
            source["revision"] == survived,
            "the survivor had revision {survived}: {source}"
        );
        Ok(())
    }

    /// Rolls back with the plugin; returns `status.restoredFrom`.
    async fn roll_back_to(&mut self, target: &str) -> Result<Value> {
        let name = self.cluster.name();
        self.cluster.cx.watch.replaced(name);
        let line = format!("rollback {name} --to {target} --yes");
        self.plugin.tell(&line).await?;
        let mut status = self.judge().await?;
        let order = status["rollback"]["order"].as_str().unwrap_or_default();
        let annotate = format!("annotate --overwrite etcdcluster {name} etcd.etcd.io/rollback={order}");
        self.commands
            .extend([Command::RollBack(target.to_owned()), Command::Kubectl(annotate)]);
        Ok(status["restoredFrom"].take())
    }

    pub(super) async fn roll_back(&mut self, number: usize, form: Form) -> Result<()> {
        let target = self.backups.points.choose(Some(&self.clients.id), number, form)?;
        target.is_reached(&self.roll_back_to(&target.text).await?)
    }

    /// A cluster without a backup of its own first gets one, and a few writes to lose.
    pub(super) async fn roll_back_to_backup(&mut self) -> Result<()> {
        let is_own = |saved: &Value| saved["clusterID"] == self.clients.id.as_str() && saved["doubtful"] != true;
        let count = self.backups.snapshots.len();
        let number = self.backups.snapshots.iter().position(is_own).unwrap_or(count);
        if number == count {
            self.back_up().await?;
            self.write().await?;
        }
        let source = self.roll_back_to(&self.backups.name(number)).await?;
        let snapshot = &self.backups.snapshots[number];
        ensure!(source["key"] == snapshot["key"], "{snapshot} gave {source}");
        Ok(())
    }

    async fn apply(&self, origin: Origin) -> Result<()> {
        let archive = &self.backups.archive;
        let restore = match origin {
            Origin::Nothing => None,
            Origin::Backup(number) => Some(json!({ "backupName": self.backups.name(number) })),
            Origin::Latest => Some(archive.restore(&Value::Null)),
            Origin::End => Some(archive.restore(&json!({ "end": true }))),
            Origin::Until(number, form) => {
                let target = self.backups.points.choose(None, number, form)?;
                let mut restore = archive.restore(&target.until);
                restore["timeline"] = json!(target.timeline);
                Some(restore)
            }
        };
        let mut manifest = manifest(&self.cluster);
        if let Some(Value::Object(mut restore)) = restore {
            restore.retain(|_, value| !value.is_null());
            manifest["spec"]["bootstrap"] = json!({ "restore": restore });
        }
        let (cx, name) = (self.cluster.cx, self.cluster.name());
        cx.step(format!("kubectl apply {name} from {}", manifest["spec"]["bootstrap"]));
        cx.kubectl.apply(&manifest).await.map(drop)
    }

    pub(super) async fn start_over(&mut self, keeps_record: bool, mut origin: Origin) -> Result<()> {
        let cluster = self.cluster;
        let end = Origin::Until(self.backups.points.newest(), Form::End);
        self.heal().await?;
        if keeps_record {
            steps::delete_with_volumes(&cluster).await?
        } else {
            steps::discard(&cluster).await?
        }
        self.apply(origin).await?;
        if keeps_record {
            let said = steps::reason(&cluster, "Stalled", "ClusterLost", 180).await?;
            steps::run_offered(cluster.cx, &said).await?;
            self.commands.push(Command::Kubectl(steps::offered(&said)?));
        } else if origin == Origin::Nothing {
            let said = steps::reason(&cluster, "Stalled", "ClusterLost", 180).await?;
            self.plugin.follow(&said, "abandoned").await?;
        }
        if matches!(origin, Origin::Latest | Origin::End) && self.is_ambiguous().await? {
            let has_rivals = !self.clients.ledger.has_one_origin();
            ensure!(has_rivals, "the restore asks for a choice, but all data has one origin");
            steps::delete(&cluster).await?;
            origin = end;
            self.apply(origin).await?;
        }
        if matches!(origin, Origin::Backup(_) | Origin::Until(..)) && self.is_ambiguous().await? {
            steps::confirm_restore(&cluster).await?;
        }
        let source = self.judge().await?["restoredFrom"].take();
        if matches!(origin, Origin::Latest | Origin::End) {
            origin = end;
        }
        let as_asked = match origin {
            Origin::Backup(number) => source["key"] == self.backups.snapshots[number]["key"],
            Origin::Until(number, form) => return self.backups.points.choose(None, number, form)?.is_reached(&source),
            Origin::Nothing | Origin::Latest | Origin::End => source.is_null(),
        };
        ensure!(as_asked, "{origin:?} gave {source}");
        Ok(())
    }

    /// True if the restore stops and asks for a choice, false if the cluster forms.
    async fn is_ambiguous(&self) -> Result<bool> {
        until_every("a cluster, or the request to choose", secs(420), POLL, async || {
            let status = steps::status(&self.cluster).await?;
            let ready = condition(&status, "Ready");
            let asks = ready["message"].as_str().unwrap_or_default().contains("Choose one");
            ensure!(asks || ready["status"] == "True", "{ready}");
            Ok(asks)
        })
        .await
    }

    /// The data on the volumes wins over a snapshot in the spec, and the status must say so.
    pub(super) async fn reapply(&mut self, origin: Origin) -> Result<()> {
        steps::delete(&self.cluster).await?;
        self.apply(origin).await?;
        let status = self.judge().await?;
        ensure!(
            condition(&status, "NotRestored").is_null() == (origin == Origin::Nothing),
            "{status}"
        );
        Ok(())
    }
}
