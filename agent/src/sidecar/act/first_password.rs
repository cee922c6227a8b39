//! Starts an empty cluster with authentication already enabled.
//!
//! Enabling it through etcd's API would leave the cluster open for a moment, and a watch from that moment stays open for good. So
//! the founder restores a database that has only the users. `etcdutl` also writes the Raft snapshot from which joiners get them.

use anyhow::ensure;

use super::Executor;
use super::start::archive_interrupted_start;
use crate::pod::root_password::LENGTHS;
use crate::sidecar::flags::{SeatFlags, restore_args};
use crate::sidecar::member::{LocalMember, opened};
use crate::socket::protocol::RestoreOrder;
use crate::volume::root_user;

impl Executor {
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
        let agents = self.ctx.names.member_common_name(&self.ctx.config.namespace);
        let database = root_user::empty_database(&password, &agents, seat.options)?;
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
        Ok(Some(RestoreOrder {
            args: restore_args(seat.name, seat.peer_url, token, &file, &made, 0),
            made,
        }))
    }
}
