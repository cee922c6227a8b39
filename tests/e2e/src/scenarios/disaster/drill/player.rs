//! Makes the moves of a drill on one cluster, and follows the status as an administrator would.

use anyhow::{Context as _, Result, bail, ensure};
use etcd_client::GetOptions;
use serde_json::{Value, json};

use super::ledger::Ledger;
use super::moves::{Form, Move, Origin};
use super::points::{Point, Points};
use crate::cluster::Cluster;
use crate::scenarios::continuous::archive::{Archive, moment};
use crate::scenarios::disaster::steps::{self, condition};
use crate::scenarios::plugin::Plugin;
use crate::scenarios::recovery::delete_volumes;
use crate::wait::{secs, until};

const PREFIX: &str = "drill/";

/// One cluster in a drill.
pub(super) struct Player<'a> {
    cluster: Cluster<'a>,
    plugin: &'a Plugin<'a>,
    archive: Archive<'a>,
    ledger: Ledger,
    points: Points,
    /// The snapshots of the backups, in order.
    snapshots: Vec<Value>,
    /// The seat that is cut off, and the cut.
    cut: Option<(u32, String)>,
    /// The ID of the present etcd cluster.
    id: String,
    has_quorum: bool,
    writes: usize,
    checks: usize,
}

impl<'a> Player<'a> {
    /// Creates the cluster and its continuous backup.
    pub(super) async fn start(cluster: Cluster<'a>, plugin: &'a Plugin<'a>) -> Result<Self> {
        cluster.apply(3).await?;
        let mut player = Self {
            cluster,
            plugin,
            archive: Archive::apply(&cluster, secs(1)).await?,
            ledger: Ledger::default(),
            points: Points::default(),
            snapshots: Vec::new(),
            cut: None,
            id: String::new(),
            has_quorum: true,
            writes: 0,
            checks: 0,
        };
        player.judge().await?;
        player.write().await?;
        Ok(player)
    }

    pub(super) fn summary(&self) -> String {
        format!(
            "{} writes, {} backups, Ready {} times with the right data",
            self.writes,
            self.snapshots.len(),
            self.checks
        )
    }

    /// Makes a move, checks the cluster if it is to be `Ready` afterwards, and writes to it if it can.
    pub(super) async fn play(&mut self, next: Move) -> Result<()> {
        let (cluster, before) = (self.cluster, self.id.clone());
        match next {
            Move::BackUp => self.back_up().await?,
            Move::Cut(seat) => self.cut = Some((seat, steps::cut_off(&cluster, seat).await?)),
            Move::Heal => self.heal().await?,
            Move::LoseOne(seat) => delete_volumes(&cluster, &[seat]).await?,
            Move::LoseAllBut(seat) => self.lose_quorum(seat).await?,
            Move::Recover(seat) => self.recover(seat).await?,
            Move::StartOver { keeps_record, origin } => self.start_over(keeps_record, origin).await?,
            Move::Reapply(origin) => self.reapply(origin).await?,
            Move::DeleteRecord => {
                let line = format!("delete configmap {}-birth", cluster.name());
                cluster.cx.kubectl.run_line(&line).await?;
            }
            Move::RecreateBackups => self.recreate_backups().await?,
            Move::RollBack(number, form) => self.roll_back(number, form).await?,
            Move::RollBackToBackup => self.roll_back_to_backup().await?,
        }
        if !self.has_quorum {
            let status = steps::status(&cluster).await?;
            ensure!(
                condition(&status, "Ready")["status"] != "True",
                "Ready without a quorum: {status}"
            );
            return Ok(());
        }
        if self.cut.is_none() {
            self.judge().await?;
        }
        let is_new = matches!(
            next,
            Move::Recover(_) | Move::StartOver { .. } | Move::RollBack(..) | Move::RollBackToBackup
        );
        ensure!(is_new == (self.id != before), "cluster {before} became {}", self.id);
        self.write().await
    }

    fn backup_name(&self, number: usize) -> String {
        format!("{}-b{number}", self.cluster.name())
    }

    async fn back_up(&mut self) -> Result<()> {
        let snapshot = steps::back_up(&self.cluster, &self.backup_name(self.snapshots.len())).await?;
        ensure!((snapshot["doubtful"] == true) != self.has_quorum, "{snapshot}");
        self.snapshots.push(snapshot);
        Ok(())
    }

    /// Waits for `Ready`, and compares every member with the ledger. Returns the status.
    async fn judge(&mut self) -> Result<Value> {
        let status = steps::ready(&self.cluster, 3).await?;
        for seat in 0..3 {
            let read = async |mut client: etcd_client::Client| {
                Ok(client.get(PREFIX, Some(GetOptions::new().with_prefix())).await?)
            };
            let answer = until("a read", secs(30), async || {
                self.cluster
                    .cx
                    .world
                    .etcd
                    .ask(&self.cluster.address(seat).await?, read)
                    .await
            })
            .await?;
            let keys = answer
                .kvs()
                .iter()
                .map(|pair| String::from_utf8_lossy(pair.key()).into_owned());
            let revision = answer.header().context("no header")?.revision();
            self.ledger.check(&status, &keys.collect(), revision)?;
        }
        status["clusterID"]
            .as_str()
            .unwrap_or_default()
            .clone_into(&mut self.id);
        self.checks += 1;
        Ok(status)
    }

    /// Writes a few keys with a point between them, and waits until the continuous backup has them, whatever has happened.
    async fn write(&mut self) -> Result<()> {
        self.archive.has_no_predecessor().await?;
        let revision = self.put(1).await?;
        self.archive.reaches(&self.id, revision).await?;
        let time = moment().await;
        let end = self.put(2).await?;
        let timeline = self.archive.reaches(&self.id, end).await?;
        self.points.push(Point {
            cluster_id: self.id.clone(),
            timeline: timeline["id"].as_str().unwrap_or_default().to_owned(),
            revision,
            time,
            end,
        });
        Ok(())
    }

    /// Repeats each key until it is acknowledged, and the ledger gets the revision that created it. Returns the last revision.
    async fn put(&mut self, keys: usize) -> Result<i64> {
        let seat = self.cut.as_ref().map_or(0, |(seat, _)| steps::others(*seat)[0]);
        let address = self.cluster.address(seat).await?;
        let mut last = 0;
        for _ in 0..keys {
            let key = format!("{PREFIX}{}", self.writes);
            let put = async |mut client: etcd_client::Client| {
                client.put(key.as_str(), "", None).await?;
                let read = client.get(key.as_str(), None).await?;
                let pair = read.kvs().first().context("the key is gone")?;
                Ok((pair.create_revision(), pair.mod_revision()))
            };
            let etcd = &self.cluster.cx.world.etcd;
            let (created, modified) = until("a write", secs(30), async || etcd.ask(&address, put).await).await?;
            self.ledger.acknowledged(&self.id, key, created);
            self.writes += 1;
            last = modified;
        }
        Ok(last)
    }

    async fn heal(&mut self) -> Result<()> {
        if let Some((_, cut)) = self.cut.take() {
            self.cluster.cx.fault(&format!("heal {cut}")).await?;
        }
        Ok(())
    }

    async fn lose_quorum(&mut self, survivor: u32) -> Result<()> {
        let (cluster, others) = (self.cluster, steps::others(survivor));
        let lost = [cluster.address(others[0]).await?, cluster.address(others[1]).await?];
        delete_volumes(&cluster, &others).await?;
        // A pod that was deleted by force runs on for a moment, and would bring the survivor up to date.
        until("the lost members to stop", secs(90), async || {
            for address in &lost {
                ensure!(
                    cluster.cx.world.etcd.status(address).await.is_err(),
                    "{address} answers"
                );
            }
            Ok(())
        })
        .await?;
        self.heal().await?;
        self.has_quorum = false;
        steps::without_quorum(&cluster, survivor).await
    }

    /// Recovers from the survivor. That must take `--force` exactly if a backup, or the continuous backup, has more.
    async fn recover(&mut self, seat: u32) -> Result<()> {
        let (cluster, local) = (self.cluster, Some(GetOptions::new().with_serializable()));
        let read = async |mut client: etcd_client::Client| Ok(client.get(PREFIX, local.clone()).await?);
        let answer = cluster.cx.world.etcd.ask(&cluster.address(seat).await?, read).await?;
        let survived = answer.header().context("no header")?.revision();
        let is_newer =
            |saved: &Value| saved["clusterID"] == self.id.as_str() && saved["revision"].as_i64() > Some(survived);
        cluster.cx.watch.replaced(cluster.name());
        let mut line = format!("recover {} --from {seat} --yes", cluster.name());
        if self.snapshots.iter().any(is_newer) || self.points.end_of(&self.id) > Some(survived) {
            ensure!(
                !self.plugin.run(&line).await?.status.success(),
                "a backup has more than the survivor"
            );
            line.push_str(" --force");
        }
        self.plugin.tell(&line).await?;
        self.has_quorum = true;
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
        self.plugin
            .tell(&format!("rollback {name} --to {target} --yes"))
            .await?;
        Ok(self.judge().await?["restoredFrom"].take())
    }

    async fn roll_back(&mut self, number: usize, form: Form) -> Result<()> {
        let target = self.points.choose(Some(&self.id), number, form)?;
        let timeline = target.timeline.as_ref().map(|id| format!(" --timeline {id}"));
        let source = self
            .roll_back_to(&(target.text.clone() + &timeline.unwrap_or_default()))
            .await?;
        target.is_reached(&source)
    }

    /// A cluster without a backup of its own first gets one, and a few writes to lose.
    async fn roll_back_to_backup(&mut self) -> Result<()> {
        let is_own = |saved: &Value| saved["clusterID"] == self.id.as_str() && saved["doubtful"] != true;
        let number = self.snapshots.iter().position(is_own).unwrap_or(self.snapshots.len());
        if number == self.snapshots.len() {
            self.back_up().await?;
            self.write().await?;
        }
        let source = self.roll_back_to(&self.backup_name(number)).await?;
        let snapshot = &self.snapshots[number];
        ensure!(source["key"] == snapshot["key"], "{snapshot} gave {source}");
        Ok(())
    }

    async fn apply(&self, origin: Origin) -> Result<()> {
        let restore = match origin {
            Origin::Nothing => return self.cluster.apply(3).await,
            Origin::Backup(number) => json!({ "backupName": self.backup_name(number) }),
            Origin::Latest => steps::latest_of(&self.cluster),
            Origin::Until(number, form) => {
                let target = self.points.choose(None, number, form)?;
                let mut restore = self.archive.restore(&target.until);
                if let Some(timeline) = target.timeline {
                    restore["timeline"] = json!(timeline);
                }
                restore
            }
        };
        steps::apply_restore(&self.cluster, 3, &restore).await
    }

    async fn start_over(&mut self, keeps_record: bool, mut origin: Origin) -> Result<()> {
        self.heal().await?;
        match keeps_record {
            true => steps::delete_with_volumes(&self.cluster).await?,
            false => steps::discard(&self.cluster).await?,
        }
        self.apply(origin).await?;
        if keeps_record {
            let said = steps::reason(&self.cluster, "Stalled", "ClusterLost", 180).await?;
            steps::run_offered(self.cluster.cx, &said).await?;
        }
        let best = (0..self.snapshots.len())
            .max_by_key(|at| self.snapshots[*at]["revision"].as_i64())
            .unwrap_or(0);
        if origin == Origin::Latest && self.is_ambiguous().await? {
            steps::delete(&self.cluster).await?;
            origin = Origin::Backup(best);
            self.apply(origin).await?;
        }
        self.has_quorum = true;
        let source = self.judge().await?["restoredFrom"].take();
        let as_asked = match origin {
            Origin::Nothing => source.is_null(),
            Origin::Backup(number) => source["key"] == self.snapshots[number]["key"],
            Origin::Latest => source["revision"] == self.snapshots[best]["revision"],
            Origin::Until(number, form) => return self.points.choose(None, number, form)?.is_reached(&source),
        };
        ensure!(
            as_asked,
            "{origin:?} gave {source}; the backups are {:?}",
            self.snapshots
        );
        Ok(())
    }

    /// True if `latestOf` stops and asks for a choice, false if the cluster forms.
    async fn is_ambiguous(&self) -> Result<bool> {
        until("a cluster, or the request to choose", secs(240), async || {
            let status = steps::status(&self.cluster).await?;
            let ready = condition(&status, "Ready");
            match ready["message"].as_str().unwrap_or_default().contains("Choose one") {
                true => Ok(true),
                false if ready["status"] == "True" => Ok(false),
                false => bail!("{ready}"),
            }
        })
        .await
    }

    /// The data on the volumes wins over a snapshot in the spec, and the status must say so.
    async fn reapply(&mut self, origin: Origin) -> Result<()> {
        steps::delete(&self.cluster).await?;
        self.apply(origin).await?;
        let status = self.judge().await?;
        ensure!(
            condition(&status, "NotRestored").is_null() == (origin == Origin::Nothing),
            "{status}"
        );
        Ok(())
    }

    async fn recreate_backups(&self) -> Result<()> {
        let kubectl = &self.cluster.cx.kubectl;
        for number in 0..self.snapshots.len() {
            let name = format!("etcdbackup/{}", self.backup_name(number));
            let mut backup = kubectl.get(&name).await?.context("the backup is gone")?;
            kubectl.run(&["delete", &name]).await?;
            let metadata = backup["metadata"].take();
            backup["metadata"] = json!({ "name": metadata["name"], "labels": metadata["labels"], "annotations": metadata["annotations"] });
            kubectl.create(&backup).await?;
        }
        Ok(())
    }
}
