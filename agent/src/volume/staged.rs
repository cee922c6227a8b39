//! The snapshot that is staged for a rollback, beside the data of an etcd that serves.
//!
//! ```text
//! staged/{request}/snapshot.{random}.part   is being received
//! staged/{request}/snapshot.db              is complete and verified
//! staged/{request}/snapshot.json            is its sender's description of it
//! ```

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use super::{Archiving, Result, Volume, VolumeError, archive, source_file, sync_dir};

/// Free bytes that staging leaves to etcd: for the WAL files of the old and the new cluster, and for the database to grow.
const RESERVE: u64 = 256 << 20;

/// A volume that cannot hold a snapshot, the database that is made from it, and the present data.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the volume has {} MB free after {} MB of the snapshot, but a rollback needs free space for twice the snapshot plus {} MB: \
     raise spec.storage.size",
    free >> 20,
    received >> 20,
    RESERVE >> 20
)]
pub(crate) struct NoRoom {
    free: u64,
    received: u64,
}

/// Checks that `free` bytes are enough to restore the `received` bytes of a snapshot, which are on the volume already.
///
/// # Errors
/// They are not.
pub(crate) fn check_room(free: u64, received: u64) -> std::result::Result<(), NoRoom> {
    match free >= received.saturating_add(RESERVE) {
        true => Ok(()),
        false => Err(NoRoom { free, received }),
    }
}

impl Volume {
    fn staging(&self) -> PathBuf {
        self.root.join("staged")
    }

    /// The file of the snapshot for the request `id`, whether it exists or not.
    pub(crate) fn staged_snapshot(&self, id: &str) -> PathBuf {
        self.staging().join(id).join("snapshot.db")
    }

    /// The request that there are staged files of.
    pub(crate) fn staged_request(&self) -> Option<String> {
        let entry = fs::read_dir(self.staging()).ok()?.next()?.ok()?;
        Some(entry.file_name().to_string_lossy().into_owned())
    }

    /// Replaces whatever is staged with an empty directory for the request `id`.
    pub(crate) fn begin_staging(&self, id: &str) -> Result<()> {
        self.discard_staged()?;
        let folder = self.staging().join(id);
        fs::create_dir_all(&folder).map_err(VolumeError::io("create", &folder))?;
        sync_dir(&self.staging())?;
        sync_dir(&self.root)
    }

    /// Deletes whatever is staged. An upload that is under way fails.
    pub(crate) fn discard_staged(&self) -> Result<()> {
        let folder = self.staging();
        match fs::remove_dir_all(&folder) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(VolumeError::io("delete", &folder)(error)),
            _ => Ok(()),
        }
    }

    /// Moves the snapshot of the request `id` to `file`, from which the claimed cluster starts, and archives etcd's data.
    ///
    /// # Errors
    /// As for [`Volume::archive`], or the snapshot cannot be moved. It can be repeated after any error or crash.
    pub(crate) fn replace_with_staged(&mut self, id: &str, file: &Path, archiving: Archiving) -> Result<()> {
        let staged = self.staged_snapshot(id);
        for (from, to) in [(source_file(&staged), source_file(file)), (staged, file.to_owned())] {
            if !to.exists() {
                fs::rename(&from, to).map_err(VolumeError::io("move", &from))?;
            }
        }
        sync_dir(&self.root)?;
        archive::begin(self, archiving, true).map(drop)
    }

    /// The database of the cluster that this volume rolled back last.
    pub(crate) fn rolled_back_database(&self) -> Option<PathBuf> {
        Some(archive::before_rollback(&self.root)?.join("data/member/snap/db"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::volume::{Home, MinFree};

    fn open(root: &Path) -> Volume {
        let home = Home {
            namespace: "ns".into(),
            cluster: "c".into(),
        };
        Volume::open(root, "c-0", &home, [1; 16]).unwrap()
    }

    fn archiving(reason: &str) -> Archiving {
        Archiving {
            reason: reason.into(),
            why: "it was ordered".into(),
            at: "now".into(),
            member_id: None,
            cluster_id: None,
            random: [2; 16],
            discarded_corrupt: false,
        }
    }

    fn write_database(volume: &Volume, content: &str) {
        fs::create_dir_all(volume.database().parent().unwrap()).unwrap();
        fs::write(volume.database(), content).unwrap();
    }

    /// Replaces the database `present` with a snapshot, twice as after a crash.
    fn roll_back(volume: &mut Volume, id: &str, present: &str) -> PathBuf {
        write_database(volume, present);
        volume.begin_staging(id).unwrap();
        fs::write(volume.staged_snapshot(id), "the past").unwrap();
        fs::write(source_file(&volume.staged_snapshot(id)), "{}").unwrap();
        volume.update(|identity| identity.held = true).unwrap();
        let file = volume.snapshot("token", id);
        for _ in 0..2 {
            volume
                .replace_with_staged(id, &file, archiving(archive::ROLLED_BACK))
                .unwrap();
        }
        file
    }

    #[test]
    fn the_data_before_the_last_rollback_survives_a_full_disk_and_later_archives() {
        let root = tempfile::tempdir().unwrap();
        let mut volume = open(root.path());
        roll_back(&mut volume, "a", "first");
        let file = roll_back(&mut volume, "b", "second");
        assert_eq!(fs::read_to_string(file).unwrap(), "the past");
        assert!(!volume.identity().held && !volume.data_dir().exists());
        write_database(&volume, "later");
        volume.archive(archiving("removed")).unwrap();
        assert_eq!(
            archive::make_room(root.path(), 9, |_| Ok(0)).unwrap(),
            ["1-rolled-back"]
        );
        let full = MinFree {
            percent: 101,
            bytes: u64::MAX,
        };
        assert_eq!(volume.prune(1, full).unwrap().deleted, ["3-removed"]);
        assert!(!volume.has_archives_in_the_way(full).unwrap());
        assert_eq!(
            fs::read_to_string(volume.rolled_back_database().unwrap()).unwrap(),
            "second"
        );
    }

    #[test]
    fn data_stays_in_place_without_the_snapshot_of_its_request() {
        let root = tempfile::tempdir().unwrap();
        let mut volume = open(root.path());
        write_database(&volume, "present");
        volume.begin_staging("a").unwrap();
        fs::write(volume.staged_snapshot("a"), "the past").unwrap();
        volume.begin_staging("b").unwrap();
        assert_eq!(volume.staged_request().as_deref(), Some("b"));
        let file = volume.snapshot("token", "a");
        assert!(volume.replace_with_staged("a", &file, archiving("x")).is_err());
        assert!(volume.database().exists());
        volume.discard_staged().unwrap();
        assert_eq!(volume.staged_request(), None);
    }

    #[test]
    fn an_agent_that_does_not_know_rollbacks_cannot_read_a_held_volume() {
        let root = tempfile::tempdir().unwrap();
        let as_earlier_releases = || {
            let text = fs::read(root.path().join("identity.json")).unwrap();
            serde_json::from_slice::<crate::volume::VolumeIdentity>(&text)
        };
        open(root.path()).update(|identity| identity.held = true).unwrap();
        assert!(open(root.path()).identity().held && as_earlier_releases().is_err());
        open(root.path()).update(|identity| identity.held = false).unwrap();
        assert_eq!(&as_earlier_releases().unwrap(), open(root.path()).identity());
    }

    #[test]
    fn a_snapshot_needs_room_for_its_restore_and_for_etcd() {
        assert_eq!(check_room(RESERVE + 700, 700), Ok(()));
        let error = check_room(RESERVE + 699, 700).unwrap_err().to_string();
        assert!(error.contains("raise spec.storage.size"), "{error}");
    }
}
