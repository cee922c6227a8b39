//! Checks the WAL of a member that has stopped for a rollback.

use muster_membership::{Launcher, RollbackState};

use super::Observer;
use crate::sidecar::member::LocalMember;
use crate::volume::wal;

impl Observer {
    /// Records whether the membership has changed since the switch began. The WAL is read once per switch.
    pub(super) async fn look_for_reconfiguration(&mut self, member: &mut LocalMember) {
        let observed = &member.observed;
        if !observed.disk.rollback.held || !matches!(observed.launcher, Launcher::AwaitingPlan { .. }) {
            self.reconfigured = None;
            return;
        }
        let progress = observed
            .known_record()
            .and_then(|record| record.rollback.progress.as_ref());
        let own = observed.disk.wal.map(|wal| wal.cluster);
        let switch =
            progress.filter(|progress| progress.state == RollbackState::Switching && Some(progress.cluster) == own);
        let Some((id, index)) = switch.and_then(|it| Some((it.id.clone(), self.ctx.birth.switch_index(&it.id)?)))
        else {
            return;
        };
        let changed = match self.reconfigured.take().filter(|(known, _)| *known == id) {
            Some((_, changed)) => changed,
            None => {
                let data = self.ctx.config.data_dir();
                match tokio::task::spawn_blocking(move || wal::changes_membership_after(&data, index)).await {
                    Ok(Ok(changed)) => changed,
                    failure => {
                        tracing::warn!(?failure, "cannot check the WAL for membership changes");
                        true
                    }
                }
            }
        };
        self.reconfigured = Some((id, changed));
        member.observed.disk.rollback.reconfigured = Some(changed);
    }
}
