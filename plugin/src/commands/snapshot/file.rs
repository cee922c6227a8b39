//! Writes a snapshot file and verifies its trailing hash, which `etcdutl` also checks during a restore.

use std::io::Write as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use muster_bolt::snapshot_hash::SnapshotHash;

use crate::new_file::NewFile;

/// A snapshot that is being received.
pub(super) struct SnapshotFile {
    file: NewFile,
    hash: SnapshotHash,
}

impl SnapshotFile {
    /// Creates the temporary file for `path`.
    ///
    /// # Errors
    /// `path` already exists, or its folder is not writable.
    pub(super) fn create(path: &Path) -> Result<Self> {
        Ok(Self {
            file: NewFile::create(path)?,
            hash: SnapshotHash::default(),
        })
    }

    /// Appends bytes.
    ///
    /// # Errors
    /// The write failed, for example because the disk is full.
    pub(super) fn push(&mut self, bytes: &[u8]) -> Result<()> {
        self.hash.push(bytes);
        self.file.write_all(bytes).context("cannot write the file")
    }

    /// Verifies the hash, and moves the file to its final path.
    ///
    /// # Errors
    /// The snapshot is truncated, its hash does not match, or the file cannot be written.
    pub(super) fn keep(self) -> Result<u64> {
        self.hash.check()?;
        self.file.keep()
    }
}

#[cfg(test)]
mod tests {
    use muster_bolt::sha256::Sha256;

    use super::*;

    #[test]
    fn only_a_complete_snapshot_leaves_a_file() {
        let database = vec![7; 1024];
        let whole = [database.clone(), Sha256::of(&database)].concat();
        for (bytes, files) in [(&whole[..], 1), (&whole[..1055], 0)] {
            let folder = tempfile::tempdir().unwrap();
            let mut file = SnapshotFile::create(&folder.path().join("db.snapshot")).unwrap();
            file.push(bytes).unwrap();
            assert_eq!(file.keep().is_ok(), files == 1);
            assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), files);
        }
    }
}
