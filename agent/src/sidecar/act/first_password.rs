//! Starts an empty or recovered cluster with the Secret's root password, and with authentication already enabled.
//!
//! Enabling it through etcd's API would leave the cluster open for a moment, and a watch from that moment stays open for good. So
//! the founder restores a database that has only the users. `etcdutl` also writes the Raft snapshot from which joiners get them.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures::FutureExt as _;
use futures::future::select_ok;
use muster_api::protocol::snapshot_source::SnapshotSource;
use muster_membership::StartPlan;

use super::Executor;
use super::start::archive_interrupted_start;
use crate::pod::root_password::LENGTHS;
use crate::sidecar::flags::{SeatFlags, restore_order};
use crate::sidecar::member::{LocalMember, opened};
use crate::socket::protocol::RestoreOrder;
use crate::volume::root_user;

/// How long a joining seat waits for a member to say whether authentication is enabled.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

impl Executor {
    /// Whether etcd will demand a login from its first request, in a pod that ignores client certificates. `restores` says whether
    /// it starts from a snapshot.
    pub(super) async fn starts_with_login(
        &self,
        member: &mut LocalMember,
        plan: &StartPlan,
        restores: bool,
    ) -> anyhow::Result<bool> {
        if !self.ctx.config.certificates.ignores_clients() {
            return Ok(false);
        }
        let database = match plan {
            // A joiner serves only once it has applied all that the cluster had when it started.
            StartPlan::Existing { .. } => {
                let addresses = member.known_addresses().into_values();
                let mut urls: Vec<_> = addresses.map(|address| self.ctx.client_url(&address)).collect();
                urls.extend(self.ctx.etcd.elsewhere());
                ensure!(
                    !urls.is_empty(),
                    "no member is known that could say whether authentication is enabled"
                );
                let asked = select_ok(urls.iter().map(|url| self.ctx.etcd.auth_revision(url).boxed()));
                let answer = tokio::time::timeout(STATUS_TIMEOUT, asked).await;
                let (revision, _) = answer.context("no member says whether authentication is enabled")??;
                return Ok(revision.is_some());
            }
            StartPlan::New {
                from_snapshot: false, ..
            } => return Ok(restores),
            StartPlan::New { .. } if restores => member.awaited_snapshot(),
            StartPlan::New { .. } | StartPlan::Resume => member.volume.as_ref().map(|volume| volume.database()),
        };
        Ok(database.is_some_and(|file| root_user::demands_login(&file)))
    }

    /// The password in the Secret, if the data that a recovery starts from has another one. That one may be lost.
    pub(super) fn password_to_set(&self, member: &LocalMember) -> Option<String> {
        let record = member.observed.known_record()?;
        let password = self.ctx.first_password().filter(|it| LENGTHS.contains(&it.len()))?;
        let kept = member.awaited_snapshot().filter(|file| file.exists());
        let database = kept.unwrap_or(member.volume.as_ref()?.database());
        // An adopted cluster keeps the password that its clients have.
        if record.adopts && root_user::demands_login(&database) {
            return None;
        }
        // If the file is not a database, `etcdutl` reports the error.
        let has_it = root_user::has_password(&database, &password).unwrap_or(true);
        (!has_it).then_some(password)
    }

    /// Gives root that password in the database that a recovery has kept. It is changed in a copy, because the file is also the
    /// archive's.
    pub(super) fn set_recovered_password(&self, member: &LocalMember) -> anyhow::Result<()> {
        let source = member.identity().and_then(|identity| identity.restored_from.as_ref());
        if !source.is_some_and(SnapshotSource::is_of_volume) {
            return Ok(());
        }
        let Some((password, snapshot)) = self.password_to_set(member).zip(member.awaited_snapshot()) else {
            return Ok(());
        };
        let copy = snapshot.with_extension("part");
        std::fs::copy(&snapshot, &copy).context("cannot copy the database to set the root password")?;
        root_user::set_password(&copy, &password, &self.ctx.agents_user(), &self.ctx.options)?;
        std::fs::File::open(&copy)?.sync_all()?;
        std::fs::rename(&copy, &snapshot)?;
        if let Some(session) = self.ctx.etcd.session() {
            // The Secret may change before etcd has started.
            session.accept(&password);
        }
        tracing::info!("the recovered data had another root password, and now has the Secret's");
        Ok(())
    }

    /// The restore that gives an empty cluster its users. `None` if it is to have none, or the image cannot restore.
    pub(super) fn restore_of_users(
        &self,
        member: &mut LocalMember,
        seat: SeatFlags<'_>,
        token: &str,
    ) -> anyhow::Result<Option<RestoreOrder>> {
        let knows_settings = self.ctx.workload.settings().replicas.is_some();
        ensure!(
            knows_settings || !seat.certificates.are_used(),
            "the StatefulSet, which may ask for authentication, has not been read yet"
        );
        let Some(password) = self.ctx.first_password() else {
            return Ok(None);
        };
        ensure!(
            LENGTHS.contains(&password.len()),
            "the root password has just become unusable"
        );
        if member.observed.lacks_etcdutl {
            tracing::warn!("the image has no etcdutl, so etcd is open until the agent has enabled authentication");
            return Ok(None);
        }
        let database = root_user::empty_database(&password, &self.ctx.agents_user(), seat.options)?;
        // It is written again before each attempt, so it need not be durable.
        let file = self.ctx.config.run_dir().join("users.db");
        std::fs::write(&file, database)?;
        if let Some(session) = self.ctx.etcd.session() {
            // The Secret may change before etcd has started.
            session.accept(&password);
        }
        if member.observed.disk.leftovers {
            archive_interrupted_start(member)?;
        }
        let made = opened(&mut member.volume)?.restored();
        Ok(Some(restore_order(seat.name, seat.peer_url, token, &file, made, 0)))
    }
}
