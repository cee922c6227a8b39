//! A small, synced write that shows whether the disk works. etcd's metrics count only the writes that complete.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;

use super::{Result, VolumeError};

/// The name is hidden, so that no release takes the file for another application's.
const NAME: &str = ".probe";

/// Overwrites one byte in place, which needs no free space and no journal commit. Blocks for as long as the disk hangs.
pub(crate) fn write(root: &Path) -> Result<()> {
    let path = root.join(NAME);
    let file = File::options().create(true).truncate(false).write(true).open(&path);
    let written = file.and_then(|file| file.write_all_at(b"\n", 0).and_then(|()| file.sync_data()));
    written.map_err(VolumeError::io("write", &path))
}
