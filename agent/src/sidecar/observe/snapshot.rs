//! Checks the volume for the uploaded snapshot that a new cluster is to be restored from.

use muster_membership::Launcher;

use super::Observer;
use crate::sidecar::member::LocalMember;
use crate::socket::protocol::Exit;

/// Error messages of the operating system that blame the disk and not the snapshot.
const DISK: [&str; 3] = ["disk quota exceeded", "input/output error", "read-only file system"];

impl Observer {
    /// Records whether the snapshot to restore from is on the volume. If the pod terminates during the restore, this
    /// stops the restore: the bootstrap claim can be returned only before there is data, and the next pod may have
    /// another volume.
    pub(super) fn observe_snapshot(&self, member: &mut LocalMember) {
        let here = member.observed.disk.wal.is_none() && member.awaited_snapshot().is_some_and(|file| file.exists());
        let founder = member
            .observed
            .known_record()
            .and_then(|record| record.founder.as_ref());
        member.observed.disk.snapshot = founder.filter(|_| here).map(|(token, ..)| token.clone());
        if here && member.observed.hook_waits && member.observed.launcher == Launcher::Running {
            _ = self.ctx.launcher.send_end();
        }
    }

    /// Deletes a snapshot that `etcdutl` could not use, so that another one can be uploaded.
    pub(super) fn drop_useless_snapshot(&self, member: &mut LocalMember, exit: &Exit) {
        let of_disk = |line: &String| DISK.iter().any(|phrase| line.contains(phrase));
        let failed = exit.code.is_some_and(|code| code != 0) && !exit.had_wal && !exit.stderr.iter().any(of_disk);
        if failed
            && member.awaited_snapshot().is_some_and(|file| file.exists())
            && !self.ctx.exited_with_full_disk()
            && let Some(volume) = &member.volume
            && let Err(error) = volume.delete_snapshots()
        {
            tracing::warn!(%error, "failed to delete an unusable snapshot");
        }
    }
}
