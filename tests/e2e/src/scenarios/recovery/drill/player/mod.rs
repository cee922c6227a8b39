//! Makes the moves of a drill on one cluster, and follows the status as an administrator would.

mod disasters;
mod mistakes;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::backups::Backups;
use super::clients::{CERTIFICATE_USER, Clients, PASSWORD_USER, POLL};
use super::moves::Move;
use super::points::Point;
use crate::cluster::Cluster;
use crate::judge;
use crate::sampler::STUCK;
use crate::scenarios::shared::archive::moment;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{self, condition};
use crate::scenarios::shared::users;
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{secs, until_every};

/// What keeps the cluster from being `Ready`.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Trouble {
    /// This seat is cut off, by this cut.
    Cut(u32, String),
    /// The pod of this seat cannot be scheduled.
    Unschedulable(u32),
    NoQuorum,
}

/// A command of the administrator that replaced the cluster.
#[derive(Debug, Clone)]
enum Command {
    Kubectl(String),
    Recover(String),
    /// The value of `--to`.
    RollBack(String),
}

/// One cluster in a drill.
pub(super) struct Player<'a> {
    cluster: Cluster<'a>,
    plugin: &'a Plugin<'a>,
    backups: Backups<'a>,
    clients: Clients<'a>,
    trouble: Option<Trouble>,
    /// The commands so far, to be repeated by mistake.
    commands: Vec<Command>,
}

/// The EtcdCluster with users and automatic healing.
fn manifest(cluster: &Cluster<'_>) -> Value {
    let declared = [
        users::user(PASSWORD_USER, "Password"),
        users::user(CERTIFICATE_USER, "Certificate"),
    ];
    let mut manifest = users::manifest(cluster, 3, &declared);
    manifest["spec"]["healing"] = json!({ "mode": "Automatic", "after": "2m", "interval": "1m" });
    // The drill reads the revision of a survivor that was cut off, which a restarted etcd would not serve.
    manifest["spec"]["sickMemberPolicy"] = json!("Report");
    manifest
}

impl<'a> Player<'a> {
    /// Creates the cluster and its schedules.
    pub(super) async fn start(cluster: Cluster<'a>, plugin: &'a Plugin<'a>) -> Result<Self> {
        cluster.cx.kubectl.apply(&manifest(&cluster)).await?;
        let mut player = Self {
            cluster,
            plugin,
            backups: Backups::start(cluster).await?,
            clients: Clients::new(cluster),
            trouble: None,
            commands: Vec::new(),
        };
        player.judge().await?;
        player.write().await?;
        Ok(player)
    }

    /// Stops the cluster and its schedules, to make room for the next seed. Returns what was done.
    pub(super) async fn finish(mut self) -> Result<String> {
        self.heal().await?;
        let line = format!("delete etcdbackupschedule {}", self.backups.schedule_names().join(" "));
        self.cluster.cx.kubectl.run_line(&line).await?;
        steps::delete(&self.cluster).await?;
        let backups = self.backups.snapshots.len();
        Ok(format!("{backups} backups, {}", self.clients.summary()))
    }

    /// Makes a move, checks the cluster if it is to be `Ready` afterwards, and writes to it if it can.
    pub(super) async fn play(&mut self, next: Move) -> Result<()> {
        let (cluster, before) = (self.cluster, self.clients.id.clone());
        self.make(next).await?;
        if self.trouble == Some(Trouble::NoQuorum) {
            // The agent reports the outage first, and the operator derives the condition from that.
            return until_every("Ready to end with the quorum", STUCK, POLL, async || {
                let status = steps::status(&cluster).await?;
                ensure!(condition(&status, "Ready")["status"] != "True", "{status}");
                Ok(())
            })
            .await;
        }
        if self.trouble.is_none() {
            self.judge().await?;
        }
        let is_new = self.clients.id != before;
        let must_be_new = match next {
            Move::Recover(_) | Move::StartOver { .. } | Move::RollBack(..) | Move::RollBackToBackup => true,
            // These have checked the outcome themselves.
            Move::Repeat(_) | Move::Misaim(..) => is_new,
            _ => false,
        };
        ensure!(is_new == must_be_new, "cluster {before} became {}", self.clients.id);
        self.write().await
    }

    async fn make(&mut self, next: Move) -> Result<()> {
        let (cluster, name) = (self.cluster, self.cluster.name());
        match next {
            Move::BackUp => self.back_up().await,
            Move::Cut(seat) => {
                self.trouble = Some(Trouble::Cut(seat, steps::cut_off(&cluster, seat).await?));
                Ok(())
            }
            Move::Heal => self.heal().await,
            Move::LoseOne(seat) => delete_volumes(&cluster, &[seat]).await,
            Move::LoseAllBut(seat) => self.lose_quorum(seat).await,
            Move::Recover(seat) => self.recover(seat).await,
            Move::StartOver { keeps_record, origin } => self.start_over(keeps_record, origin).await,
            Move::Reapply(origin) => self.reapply(origin).await,
            Move::DeleteRecord => self.delete(&format!("configmap/{name}-birth")).await,
            Move::RecreateBackups => self.backups.recreate().await,
            Move::RollBack(number, form) => self.roll_back(number, form).await,
            Move::RollBackToBackup => self.roll_back_to_backup().await,
            Move::ChangePassword => self.delete(&format!("secret/{name}-user-{PASSWORD_USER}")).await,
            Move::DeleteObject(number) => self.delete(&self.object(number).await?).await,
            Move::BreakScheduling => self.break_scheduling().await,
            Move::FixScheduling => self.fix_scheduling().await,
            Move::Repeat(number) => self.repeat(number).await,
            Move::Misaim(number, form) => self.misaim(number, form).await,
            Move::Untimely(seat) => self.untimely(seat).await,
        }
    }

    async fn back_up(&mut self) -> Result<()> {
        let snapshot = self.backups.take().await?;
        let lacks_quorum = self.trouble == Some(Trouble::NoQuorum);
        ensure!((snapshot["doubtful"] == true) == lacks_quorum, "{snapshot}");
        Ok(())
    }

    /// Waits for `Ready`, and compares every member with the ledger. Returns the status.
    async fn judge(&mut self) -> Result<Value> {
        let mut status = self.at_rest().await?;
        if let Some(message) = lost_certificates(&status) {
            steps::reissue_certificates(&self.cluster, message).await?;
            self.cluster.converged(3, secs(240)).await?;
            status = self.at_rest().await?;
        }
        self.clients.check(&status).await?;
        Ok(status)
    }

    /// Waits until the cluster is `Ready` and etcd agrees, or until it needs new certificates.
    async fn at_rest(&self) -> Result<Value> {
        until_every("the cluster to be Ready", secs(420), POLL, async || {
            let mut object = self.cluster.object().await?.context("no EtcdCluster")?;
            let status = object["status"].take();
            if lost_certificates(&status).is_none() {
                let (ready, reconciling) = (condition(&status, "Ready"), condition(&status, "Reconciling"));
                let is_current = ready["observedGeneration"] == object["metadata"]["generation"];
                ensure!(ready["status"] == "True" && is_current, "{ready}");
                ensure!(reconciling["status"] != "True", "{reconciling}");
                let id = format!("{:016x}", judge::look(&self.cluster, 3).await?.cluster_id);
                ensure!(status["clusterID"] == id.as_str(), "etcd is cluster {id}: {status}");
            }
            Ok(status)
        })
        .await
    }

    /// Writes a few keys with a point between them, and waits until the continuous backup has them, whatever has happened.
    async fn write(&mut self) -> Result<()> {
        let seat = match self.trouble {
            Some(Trouble::Cut(seat, _) | Trouble::Unschedulable(seat)) => steps::others(seat)[0],
            _ => 0,
        };
        let (archive, id) = (self.backups.archive, self.clients.id.clone());
        archive.has_no_predecessor().await?;
        let revision = self.clients.put(seat, 1).await?;
        // A first base that is still being taken would get the next keys too, and its timeline could not restore this point.
        let archivers = self.backups.schedule_names().len();
        archive.all_end_at(archivers, revision).await?;
        let time = moment().await;
        let end = self.clients.put(seat, 2).await?;
        // A timeline with nothing but its base does not yet show that it was written beside the other.
        archive.all_end_at(archivers, end).await?;
        let timeline = archive.reaches(&id, end).await?;
        self.backups.points.push(Point {
            cluster_id: id,
            timeline: timeline["id"].as_str().unwrap_or_default().to_owned(),
            revision,
            time,
            end,
        });
        Ok(())
    }

    /// Removes the cut, if there is one.
    async fn heal(&mut self) -> Result<()> {
        if let Some(Trouble::Cut(_, cut)) = self.trouble.take() {
            self.cluster.cx.fault(&format!("heal {cut}")).await?;
        }
        Ok(())
    }
}

/// The message of a cluster that is stalled because its CA was lost with another Secret.
fn lost_certificates(status: &Value) -> Option<&str> {
    let stalled = condition(status, "Stalled");
    let message = stalled["message"].as_str();
    message.filter(|_| stalled["reason"] == "CertificatesLost")
}
