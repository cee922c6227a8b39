//! Measures a volume's free space and the size of its archives.

use std::path::Path;

use super::archive::{archives, bytes, list};
use super::repair::last_repair;
use super::{Result, VolumeError};

/// A volume's disk usage. Sizes are in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Usage {
    /// Size of the disk.
    pub(crate) size: u64,
    /// Bytes that etcd can still write.
    pub(crate) free: u64,
    /// Number of archives.
    pub(crate) archives: usize,
    /// Bytes of all archives.
    pub(crate) archived: u64,
    /// The Unix time of the last repair, or 0 if its archive is gone.
    pub(crate) repaired_at: u64,
}

/// Measures the disk of the volume at `root`.
///
/// # Errors
/// The disk or an archive cannot be read.
pub(crate) fn usage(root: &Path) -> Result<Usage> {
    let disk = rustix::fs::statvfs(root).map_err(|e| VolumeError::io("measure", root)(e.into()))?;
    let found = list(root)?;
    let mut archived = 0;
    for archive in &found {
        archived += bytes(&archives(root).join(&archive.name))?;
    }
    let repaired_at = last_repair(root).and_then(|repair| repair.at?.as_second().try_into().ok());
    Ok(Usage {
        size: disk.f_blocks.saturating_mul(disk.f_frsize),
        free: disk.f_bavail.saturating_mul(disk.f_frsize),
        archives: found.len(),
        archived,
        repaired_at: repaired_at.unwrap_or_default(),
    })
}
