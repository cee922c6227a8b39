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

use crate::commands::snapshot::{connect, receive};
use crate::kubernetes::ApiAccess;

/// Bytes that are written at a time. etcd sends parts of 32 KiB.
const BUFFER: usize = 256 << 10;

/// Takes a snapshot of the cluster `name`. Returns the pod that provided it, and the copy.
///
/// # Errors
/// No member provides a complete snapshot, or the copy cannot be written.
pub(super) async fn download(kubernetes: &ApiAccess, name: &str) -> Result<(String, File)> {
    let mut copy = BufWriter::with_capacity(BUFFER, unnamed_file()?);
    let (pod, mut client) = connect(kubernetes, &Names::new(name)).await?;
    let mut hash = SnapshotHash::default();
    let received = receive(&mut client, |part| {
        hash.push(part);
        copy.write_all(part).with_context(cannot_copy)
    });
    let verified = received.await.and_then(|()| Ok(hash.check()?));
    verified.with_context(|| format!("the snapshot of {pod} failed"))?;
    let copy = copy.into_inner().map_err(IntoInnerError::into_error);
    Ok((pod, copy.with_context(cannot_copy)?))
}

/// Opens the database in a snapshot file. Only a packed file or a pipe is copied.
///
/// # Errors
/// The file does not hold one intact database, or the copy cannot be written.
pub(super) fn open(path: &Path, options: UnpackOptions) -> Result<File> {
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
