//! Observes a rollback: the data directory that is prepared for it, and the WAL of a member that has stopped.

use muster_membership::{Launcher, Preparation, Prepared, RollbackState};

use crate::etcd::exit_reason;
use crate::sidecar::context::Context;
use crate::sidecar::member::LocalMember;
use crate::socket::protocol::Preparer;
use crate::volume::{Volume, wal};

/// The rollback's part of the observe stage.
#[derive(Debug, Default)]
pub(crate) struct RollbackObserver {
    /// The rollback for which the WAL was checked, whether it has a later membership change, and its last index.
    reconfigured: Option<(String, (bool, u64))>,
}

impl RollbackObserver {
    pub(crate) async fn observe(&mut self, ctx: &Context, member: &mut LocalMember) {
        // Read this before the volume, because the launcher reports success only after renaming the directory.
        let preparer = ctx.launcher.state().preparer;
        if let Some(volume) = &member.volume {
            member.observed.disk.rollback.preparation = preparation(preparer, volume, &member.observed.me.peer_url);
        }
        self.check_wal(ctx, member).await;
    }

    /// Records whether the membership has changed since the switch began, and where the WAL ends. Reads the WAL once per switch.
    async fn check_wal(&mut self, ctx: &Context, member: &mut LocalMember) {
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
        let Some((id, index)) = switch.and_then(|it| Some((it.id.clone(), ctx.birth.switch_index(&it.id)?))) else {
            return;
        };
        let found = match self.reconfigured.take().filter(|(known, _)| *known == id) {
            Some((_, found)) => found,
            None => {
                let data = ctx.config.data_dir();
                let read = move || anyhow::Ok((wal::changes_membership_after(&data, index)?, wal::last_index(&data)?));
                match tokio::task::spawn_blocking(read)
                    .await
                    .unwrap_or_else(|error| Err(error.into()))
                {
                    Ok(found) => found,
                    Err(error) => {
                        tracing::warn!(%error, "cannot check the WAL for membership changes");
                        (true, 0)
                    }
                }
            }
        };
        self.reconfigured = Some((id, found));
        let notes = &mut member.observed.disk.rollback;
        (notes.reconfigured, notes.last_index) = (Some(found.0), found.1);
    }
}

fn preparation(preparer: Preparer, volume: &Volume, peer_url: &str) -> Preparation {
    let failed = |why: &str| Preparation::Failed(why.to_owned());
    let attempt = volume.staged_request().and_then(|id| Some((volume.attempt(&id)?, id)));
    match (attempt, preparer) {
        (Some((attempt, _)), _) if attempt.peer_url != peer_url => {
            failed("its peer URL has changed: order the rollback again")
        }
        (Some((attempt, id)), _) if volume.staged_data(&id).1.exists() => Preparation::Ready(Prepared {
            token: attempt.token,
            index_limit: attempt.index_limit,
        }),
        (_, Preparer::Running) => Preparation::Running,
        (None, _) => Preparation::NotStarted,
        (Some((_, id)), Preparer::Failed { snapshot, why, stderr }) if snapshot == volume.staged_snapshot(&id) => {
            let message = exit_reason(None, &stderr).map(|message| format!(": {message}"));
            Preparation::Failed(why + &message.unwrap_or_default())
        }
        // No second attempt: the first may be why the container has restarted.
        (Some(_), _) => failed("a restart interrupted etcdutl: check the pod's status, and order the rollback again"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::volume::Home;
    use crate::volume::staged::Attempt;

    #[test]
    fn an_attempt_is_ready_only_with_its_directory_and_is_never_repeated() {
        let root = tempfile::tempdir().unwrap();
        let home = Home {
            namespace: "ns".into(),
            cluster: "c".into(),
        };
        let volume = Volume::open(root.path(), "c-0", &home, [1; 16]).unwrap();
        let is = |preparer, url, expected: &str| {
            let seen = format!("{:?}", preparation(preparer, &volume, url));
            assert!(seen.contains(expected), "{seen}");
        };
        let failure = |id| {
            let stderr = vec!["Error: invalid database".into()];
            Preparer::Failed {
                snapshot: volume.staged_snapshot(id),
                why: "etcdutl failed".into(),
                stderr,
            }
        };
        volume.begin_staging("a").unwrap();
        is(failure("earlier"), "url", "NotStarted");
        let attempt = Attempt {
            token: "t".into(),
            peer_url: "url".into(),
            index_limit: 7,
        };
        volume.note_attempt("a", &attempt).unwrap();
        let (made, data) = volume.staged_data("a");
        std::fs::create_dir(&made).unwrap();
        is(Preparer::Running, "url", "Running");
        is(failure("a"), "url", "etcdutl failed: Error: invalid database");
        is(failure("earlier"), "url", "interrupted");
        is(Preparer::Idle, "url", "interrupted");
        std::fs::rename(made, data).unwrap();
        is(Preparer::Idle, "url", "Ready");
        is(Preparer::Idle, "another", "peer URL");
    }
}
