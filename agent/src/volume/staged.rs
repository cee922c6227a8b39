//! Stages a rollback's snapshot and the data directory restored from it, while etcd is still serving.
//!
//! ```text
//! staged/{request}/snapshot.{random}.part   an upload in progress
//! staged/{request}/snapshot.db              the complete, verified snapshot
//! staged/{request}/snapshot.json            the sender's metadata
//! staged/{request}/attempt.json             written before the only run of `etcdutl`
//! staged/{request}/restored/                a restore in progress
//! staged/{request}/data/                    the complete, durable data directory
//! ```

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use muster_api::protocol::snapshot_source::SnapshotSource;
use serde::{Deserialize, Serialize};

use super::identity::write_atomically;
use super::{Archiving, Result, Volume, VolumeError, archive, source_file, source_of, sync_dir, unless_missing};

/// Free bytes that staging leaves to etcd: for the WAL files of the old and the new cluster, and for the database to grow.
const RESERVE: u64 = 256 << 20;
const ATTEMPT: &str = "attempt.json";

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

/// Checks that `free` bytes are enough to restore the `received` bytes of a snapshot, which are already on the volume.
///
/// # Errors
/// There is too little free space.
pub(crate) fn check_room(free: u64, received: u64) -> std::result::Result<(), NoRoom> {
    if free >= received.saturating_add(RESERVE) {
        Ok(())
    } else {
        Err(NoRoom { free, received })
    }
}

/// The parameters that a prepared data directory depends on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Attempt {
    /// The cluster ID is derived from these two.
    pub(crate) token: String,
    pub(crate) peer_url: String,
    /// The raft index up to which the old cluster's revisions are below the first revision.
    pub(crate) index_limit: u64,
}

impl Volume {
    fn staging(&self) -> PathBuf {
        self.root.join("staged")
    }

    /// The file of the snapshot for the request `id`, whether it exists or not.
    pub(crate) fn staged_snapshot(&self, id: &str) -> PathBuf {
        self.staging().join(id).join("snapshot.db")
    }

    /// The directory that `etcdutl` writes for the request `id`, and its name once it is complete.
    pub(crate) fn staged_data(&self, id: &str) -> (PathBuf, PathBuf) {
        let folder = self.staging().join(id);
        (folder.join("restored"), folder.join("data"))
    }

    /// Adds the first revision of the prepared directory to the description of the snapshot for the request `id`.
    pub(crate) fn note_first_revision(&self, id: &str, first: i64) -> Result<()> {
        let snapshot = self.staged_snapshot(id);
        let source = SnapshotSource {
            first_revision: Some(first),
            ..source_of(&snapshot)
        };
        let folder = self.staging().join(id);
        write_atomically(&folder, &source_file(&snapshot), source.to_header().as_bytes())
    }

    /// Records durably that `etcdutl` is about to start for the request `id`.
    pub(crate) fn note_attempt(&self, id: &str, attempt: &Attempt) -> Result<()> {
        let path = self.staging().join(id).join(ATTEMPT);
        let write = || {
            let mut file = fs::File::create(&path)?;
            file.write_all(&serde_json::to_vec(attempt)?)?;
            file.sync_all()
        };
        write().map_err(VolumeError::io("write", &path))?;
        sync_dir(&self.staging().join(id))
    }

    /// The attempt for the request `id`. If its record is incomplete, `etcdutl` has not started.
    pub(crate) fn attempt(&self, id: &str) -> Option<Attempt> {
        serde_json::from_slice(&fs::read(self.staging().join(id).join(ATTEMPT)).ok()?).ok()
    }

    /// The ID of the request that has staged files, if any.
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
        unless_missing(fs::remove_dir_all(&folder)).map_err(VolumeError::io("delete", &folder))
    }

    /// Moves the snapshot of the request `id` to `file`, from which the claimed cluster starts, and archives etcd's data.
    /// The prepared directory goes with it, if it was made with the token of the volume's claim.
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
        let (_, prepared) = self.staged_data(id);
        let tokens = self.attempt(id).zip(self.identity.claim.as_ref());
        if tokens.is_some_and(|(attempt, claim)| attempt.token == claim.token) && prepared.exists() {
            let folder = self.restored();
            fs::create_dir_all(&folder).map_err(VolumeError::io("create", &folder))?;
            fs::rename(&prepared, self.prepared_from(file)).map_err(VolumeError::io("move", &prepared))?;
            sync_dir(&folder)?;
        }
        sync_dir(&self.root)?;
        archive::begin(self, archiving, true).map(drop)
    }

    /// Where the directory that was prepared from `snapshot` waits for etcd's start. Releases that do not know it delete it.
    fn prepared_from(&self, snapshot: &Path) -> PathBuf {
        self.restored().join(snapshot.file_stem().unwrap_or_default())
    }

    /// Whether a directory that was prepared from `snapshot` waits for etcd's start.
    pub(crate) fn has_prepared(&self, snapshot: &Path) -> bool {
        self.prepared_from(snapshot).exists()
    }

    /// Makes the directory that was prepared from `snapshot` etcd's data. Returns false if there is none.
    ///
    /// # Errors
    /// It cannot be moved, for example because other data is there.
    pub(crate) fn install_prepared(&self, snapshot: &Path) -> Result<bool> {
        let prepared = self.prepared_from(snapshot);
        if !prepared.exists() {
            return Ok(false);
        }
        fs::rename(&prepared, self.data_dir()).map_err(VolumeError::io("move", &prepared))?;
        sync_dir(&self.root).map(|()| true)
    }

    /// The database of the cluster that this volume rolled back last.
    pub(crate) fn rolled_back_database(&self) -> Option<PathBuf> {
        Some(archive::before_rollback(&self.root)?.join("data/member/snap/db"))
    }
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;

    use super::*;
    use crate::volume::archive::MinFree;
    use crate::volume::{FoundingClaim, Home};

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
        assert_eq!(volume.prune(full).unwrap(), ["3-removed"]);
        assert!(!volume.needs_pruning(full).unwrap());
        assert_eq!(
            fs::read_to_string(volume.rolled_back_database().unwrap()).unwrap(),
            "second"
        );
    }

    #[test]
    fn prepared_data_is_installed_only_under_the_claim_that_it_was_made_for() {
        for (claimed, is_installed) in [("prepared", true), ("of-an-older-agent", false)] {
            let root = tempfile::tempdir().unwrap();
            let mut volume = open(root.path());
            write_database(&volume, "present");
            volume.begin_staging("a").unwrap();
            fs::write(volume.staged_snapshot("a"), "the past").unwrap();
            fs::write(source_file(&volume.staged_snapshot("a")), "{}").unwrap();
            let attempt = Attempt {
                token: "prepared".into(),
                peer_url: String::new(),
                index_limit: 7,
            };
            volume.note_attempt("a", &attempt).unwrap();
            fs::create_dir_all(volume.staged_data("a").1.join("made")).unwrap();
            let claim = FoundingClaim {
                token: claimed.into(),
                cluster_id: HexId(2),
            };
            volume.update(|identity| identity.claim = Some(claim)).unwrap();
            let file = volume.snapshot(claimed, "a");
            for _ in 0..2 {
                volume.replace_with_staged("a", &file, archiving("x")).unwrap();
            }
            volume.discard_staged().unwrap();
            assert!(!volume.install_prepared(&volume.snapshot("another", "a")).unwrap());
            assert_eq!(volume.install_prepared(&file).unwrap(), is_installed);
            assert_eq!(volume.data_dir().join("made").exists(), is_installed);
            assert!(file.exists());
        }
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
    fn a_snapshot_needs_free_space_for_its_restore_and_for_etcd() {
        assert_eq!(check_room(RESERVE + 700, 700), Ok(()));
        let error = check_room(RESERVE + 699, 700).unwrap_err().to_string();
        assert!(error.contains("raise spec.storage.size"), "{error}");
    }
}
