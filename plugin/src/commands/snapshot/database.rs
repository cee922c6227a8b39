//! Provides a verified database to read: a cluster's, or the one in a snapshot file.
//!
//! A database holds secrets. So a copy is a file without a name, which the kernel deletes however the process exits.

use std::env;
use std::fs::{File, Permissions};
use std::io::{self, BufWriter, IntoInnerError, Write as _};
use std::os::unix::fs::{FileExt as _, PermissionsExt as _};
use std::path::Path;

use anyhow::{Context as _, Result};
use muster_api::Names;
use muster_bolt::has_magic;
use muster_bolt::snapshot_hash::SnapshotHash;
use muster_snapshot::{UnpackError, UnpackOptions, unpack};

use super::{connect, receive};
use crate::kubernetes::ApiAccess;

/// Bytes that are written at a time. etcd sends parts of 32 KiB.
const BUFFER: usize = 256 << 10;

/// A snapshot that is being received.
pub(crate) struct Download {
    copy: BufWriter<File>,
    hash: SnapshotHash,
}

impl Download {
    /// # Errors
    /// The copy cannot be created.
    pub(crate) fn start() -> Result<Self> {
        Ok(Self {
            copy: BufWriter::with_capacity(BUFFER, unnamed_file()?),
            hash: SnapshotHash::default(),
        })
    }

    /// # Errors
    /// The copy cannot be written.
    pub(crate) fn push(&mut self, part: &[u8]) -> Result<()> {
        self.hash.push(part);
        self.copy.write_all(part).with_context(cannot_copy)
    }

    /// Returns the copy.
    ///
    /// # Errors
    /// The snapshot is truncated or damaged, or the copy cannot be written.
    pub(crate) fn finish(self) -> Result<File> {
        self.hash.check()?;
        let copy = self.copy.into_inner().map_err(IntoInnerError::into_error);
        copy.with_context(cannot_copy)
    }
}

/// Takes a snapshot of the cluster `name`. Returns the pod that provided it, and the copy.
///
/// # Errors
/// No member provides a complete snapshot, or the copy cannot be written.
pub(crate) async fn download(kubernetes: &ApiAccess, name: &str) -> Result<(String, File)> {
    let mut download = Download::start()?;
    let (pod, mut client) = connect(kubernetes, &Names::new(name)).await?;
    let received = receive(&mut client, |part| download.push(part)).await;
    let copy = received.and_then(|()| download.finish());
    let copy = copy.with_context(|| format!("the snapshot of {pod} failed"))?;
    Ok((pod, copy))
}

/// Opens the database in a snapshot file. Only a packed file or a pipe is copied.
///
/// # Errors
/// The file does not hold one intact database, or the copy cannot be written.
pub(crate) fn open(path: &Path, options: UnpackOptions) -> Result<File> {
    let file = File::open(path)?;
    let mut head = [0; 512];
    if file.read_exact_at(&mut head, 0).is_ok() && has_magic(&head) {
        unpack(&file, io::sink(), options)?;
        return Ok(file);
    }
    let copy = unnamed_file()?;
    match unpack(file, &copy, options) {
        Ok(_) => Ok(copy),
        Err(UnpackError::Write(error)) => Err(error).with_context(cannot_copy),
        Err(error) => Err(error.into()),
    }
}

fn unnamed_file() -> Result<File> {
    let file = tempfile::tempfile().with_context(cannot_copy)?;
    // On Linux, its mode follows the umask.
    let private = file.set_permissions(Permissions::from_mode(0o600));
    private.with_context(cannot_copy)?;
    Ok(file)
}

fn cannot_copy() -> String {
    format!(
        "cannot write a temporary copy of the database in {} (set TMPDIR to a folder with enough free space)",
        env::temp_dir().display()
    )
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt as _;

    use super::*;

    #[test]
    fn a_copy_has_no_name_and_is_private() {
        let metadata = unnamed_file().unwrap().metadata().unwrap();
        assert_eq!((metadata.nlink(), metadata.mode() & 0o777), (0, 0o600));
    }
}
