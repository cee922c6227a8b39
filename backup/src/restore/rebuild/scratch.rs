//! Scratch files hold all keys and values unencrypted. They are unlinked, so that not even SIGKILL leaves one behind.

use std::fmt::Display;
use std::fs::{File, Permissions};
use std::io::{self, BufWriter, Write as _};
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use crate::error::{BackupError, Prerequisite};

/// Bytes that are written at a time.
const WRITE: usize = 1 << 20;

/// A file that is being written.
pub(super) struct ScratchFile<'a> {
    folder: &'a Path,
    file: BufWriter<File>,
}

/// A file that is complete.
pub(super) struct Unnamed(File);

impl<'a> ScratchFile<'a> {
    /// Creates a file in a folder that has `needed` bytes of free space.
    ///
    /// # Errors
    /// It has less, or cannot be written.
    pub(super) fn new(folder: &'a Path, needed: u64) -> Result<Self, BackupError> {
        let file = tempfile::tempfile_in(folder).map_err(|error| unusable(folder, &error))?;
        // Some volumes do not support file modes.
        _ = file.set_permissions(Permissions::from_mode(0o600));
        // Some report no size either, and a lack of space then shows only when a write fails.
        let disk = rustix::fs::fstatvfs(&file).ok().filter(|disk| disk.f_blocks > 0);
        let free = disk.map_or(u64::MAX, |disk| disk.f_bavail.saturating_mul(disk.f_frsize));
        if free < needed {
            let why = format!("it has {free} bytes free, and at least {needed} are needed");
            return Err(unusable(folder, &why));
        }
        let file = BufWriter::with_capacity(WRITE, file);
        Ok(Self { folder, file })
    }

    pub(super) fn write(&mut self, part: &[u8]) -> Result<(), BackupError> {
        self.file.write_all(part).map_err(|error| unusable(self.folder, &error))
    }

    pub(super) fn finish(self) -> Result<Unnamed, BackupError> {
        let file = self.file.into_inner().map_err(io::IntoInnerError::into_error);
        file.map(Unnamed).map_err(|error| unusable(self.folder, &error))
    }
}

impl Unnamed {
    /// A path by which this process can open it.
    pub(super) fn path(&self) -> PathBuf {
        format!("/dev/fd/{}", self.0.as_raw_fd()).into()
    }
}

pub(super) fn unusable(folder: &Path, why: &dyn Display) -> BackupError {
    let mut error = BackupError::setting(format!(
        "cannot use the scratch directory {}: {why}. It must hold the base snapshot, up to twice the keys and values written \
         since, and for a rollback the current database. Free some space; for a Job, that is on its node. On the command line, \
         --scratch chooses another directory",
        folder.display()
    ));
    error.missing = Some(Prerequisite::Scratch);
    error
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scratch_file_is_private_and_has_no_name() {
        let folder = tempfile::tempdir().unwrap();
        let mut file = ScratchFile::new(folder.path(), 6).unwrap();
        file.write(b"secret").unwrap();
        let file = file.finish().unwrap();
        assert_eq!(std::fs::read(file.path()).unwrap(), b"secret");
        assert_eq!(file.path().metadata().unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    }

    #[test]
    fn a_directory_that_is_too_small_or_missing_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let refusal = |folder: &Path, needed| ScratchFile::new(folder, needed).err().unwrap().to_string();
        assert!(refusal(folder.path(), u64::MAX).contains(&format!("at least {} are needed", u64::MAX)));
        assert!(refusal(&folder.path().join("gone"), 0).contains("gone: No such file"));
    }
}
