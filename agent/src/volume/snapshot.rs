//! The snapshot that a cluster bootstraps from. It is stored on the founder's volume until it has been restored.
//!
//! ```text
//! snapshot-{which}.part        an upload in progress
//! snapshot-{which}.db          the complete snapshot, which `etcdutl` restores
//! snapshot-{which}.json        the sender's metadata
//! restored/                    a restore in progress; renamed to `data` when complete
//! restored/snapshot-{which}/   prepared for a rollback; renamed to `data` without `etcdutl`
//! ```
//!
//! `{which}` is a digest of the bootstrap claim's token and the requested snapshot, so leftovers of another bootstrap
//! are ignored.

use std::path::{Path, PathBuf};

use muster_api::digest;
use muster_api::protocol::snapshot_source::SnapshotSource;

use super::{Archiving, Result, Volume, VolumeError, archive, database, sync_dir, unless_missing};

const PREFIX: &str = "snapshot-";

impl Volume {
    /// The path of the snapshot that the birth record calls `wanted`, for the bootstrap claim `token`. It may not
    /// exist.
    pub(crate) fn snapshot(&self, token: &str, wanted: &str) -> PathBuf {
        let which = digest(format!("{token}\n{wanted}").as_bytes());
        self.root.join(format!("{PREFIX}{which}.db"))
    }

    /// The directory into which a snapshot is restored.
    pub(crate) fn restored(&self) -> PathBuf {
        self.root.join("restored")
    }

    /// The file of the member's database.
    pub(crate) fn database(&self) -> PathBuf {
        self.data_dir().join("member").join("snap").join("db")
    }

    /// The last revision of each archived database that can be read.
    pub(crate) fn archived_revisions(&self) -> impl Iterator<Item = u64> {
        let archives = archive::list(&self.root).unwrap_or_default().into_iter();
        let files = archives.map(|it| archive::archives(&self.root).join(it.name).join("data/member/snap/db"));
        files.filter_map(|file| Some(database::revisions(&file)?.current))
    }

    /// Checks that there is free space for so many further `copies` of the database.
    ///
    /// # Errors
    /// There is too little free space, or it cannot be measured.
    pub(crate) fn check_space_for_copies(&self, copies: u64) -> anyhow::Result<()> {
        let database = self.database();
        let needed = database
            .metadata()
            .map_err(VolumeError::io("measure", &database))?
            .len()
            * copies;
        let free = archive::free(&self.root)?;
        anyhow::ensure!(
            free > needed,
            "the volume has {} MB free, but the recovered cluster's database needs another {} MB: free up space first",
            free >> 20,
            needed.div_ceil(1 << 20)
        );
        Ok(())
    }

    /// Whether a new member's WAL and a `database` of so many bytes fit beside the present data, and leave so much free that it is
    /// not pruned. If the free space is unknown, they do not.
    pub(crate) fn has_space_to_rejoin(&self, database: u64) -> bool {
        /// etcd allocates two WAL files of 64 MB at its start.
        const FIRST_WAL: u64 = 128_000_000;
        archive::nearly_full(&self.root, archive::MIN_FREE, database.saturating_add(FIRST_WAL)).is_ok_and(|full| !full)
    }

    /// Archives etcd's data, and keeps its database as the snapshot `file` to bootstrap the next cluster from.
    ///
    /// # Errors
    /// As for [`Volume::archive`], or the database cannot be linked or copied.
    pub(crate) fn keep_database(&mut self, file: &Path, archiving: Archiving) -> Result<()> {
        let database = self.database();
        // On a retry, the database may already be linked and archived.
        if database.exists() {
            unless_missing(std::fs::remove_file(file)).map_err(VolumeError::io("delete", file))?;
            // Not every file system supports hard links.
            let copy = |_| std::fs::copy(&database, file).and_then(|_| std::fs::File::open(file)?.sync_all());
            let kept = std::fs::hard_link(&database, file).or_else(copy);
            kept.map_err(VolumeError::io("keep the database as", file))?;
            sync_dir(&self.root)?;
        }
        archive::begin(self, archiving, true).map(drop)
    }

    /// Deletes the leftovers of a restore, once the cluster has formed or another snapshot is expected.
    ///
    /// # Errors
    /// A file cannot be deleted.
    pub(crate) fn delete_snapshots(&self) -> Result<()> {
        for entry in std::fs::read_dir(&self.root).map_err(VolumeError::io("list", &self.root))? {
            let path = entry.map_err(VolumeError::io("list", &self.root))?.path();
            if is_snapshot(&path) {
                std::fs::remove_file(&path).map_err(VolumeError::io("delete", &path))?;
            }
        }
        let made = self.restored();
        unless_missing(std::fs::remove_dir_all(&made)).map_err(VolumeError::io("delete", &made))
    }
}

/// The file with the sender's description of a snapshot.
pub(crate) fn source_file(snapshot: &Path) -> PathBuf {
    snapshot.with_extension("json")
}

/// The sender's description of a snapshot; empty if it gave none.
pub(crate) fn source_of(snapshot: &Path) -> SnapshotSource {
    let json = std::fs::read(source_file(snapshot)).unwrap_or_default();
    serde_json::from_slice(&json).unwrap_or_default()
}

fn is_snapshot(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str());
    name.is_some_and(|name| name.starts_with(PREFIX))
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;

    use super::*;
    use crate::volume::{FoundingClaim, Home};

    #[test]
    fn a_kept_database_becomes_the_snapshot_and_the_bootstrap_claim_survives() {
        let root = tempfile::tempdir().unwrap();
        let home = Home {
            namespace: "ns".into(),
            cluster: "c".into(),
        };
        let mut volume = Volume::open(root.path(), "c-2", &home, [1; 16]).unwrap();
        let claim = Some(FoundingClaim {
            token: "t".into(),
            cluster_id: HexId(2),
        });
        let member = |identity: &mut super::super::VolumeIdentity| {
            identity.claim.clone_from(&claim);
            (identity.wal_seen, identity.learner_places) = (true, Some(8));
        };
        volume.update(member).unwrap();
        let name = volume.identity().volume.clone();
        let folder = volume.data_dir().join("member/snap");
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("db"), "all there is").unwrap();
        let file = volume.snapshot("t", "c-2");
        let archiving = || Archiving {
            reason: "recovered".into(),
            why: "a person said so".into(),
            at: "now".into(),
            member_id: None,
            cluster_id: None,
            random: [2; 16],
            discarded_corrupt: false,
        };
        volume.keep_database(&file, archiving()).unwrap();
        let kept = |at: PathBuf| std::fs::read_to_string(at).unwrap();
        assert_eq!(kept(file.clone()), "all there is");
        let archived = "archive/1-recovered/data/member/snap/db";
        assert_eq!(kept(root.path().join(archived)), "all there is");
        let identity = volume.identity();
        assert_eq!((&identity.volume, &identity.claim), (&name, &claim));
        assert!(!identity.wal_seen && identity.learner_places.is_none());
        // A retry after a crash keeps the snapshot.
        volume.keep_database(&file, archiving()).unwrap();
        assert_eq!(kept(file), "all there is");
        volume.delete_snapshots().unwrap();
        assert_eq!(kept(root.path().join(archived)), "all there is");
        assert_eq!(volume.archived_revisions().count(), 0);
        let real = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/corpus/database/etcd-3.7.3-with-a-branch.db");
        std::fs::copy(real, root.path().join(archived)).unwrap();
        assert_eq!(volume.archived_revisions().collect::<Vec<_>>(), [2]);
    }
}
