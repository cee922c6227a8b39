//! The temporary copies of the database that a defragmentation writes.

use std::ffi::OsString;
use std::path::Path;
use std::time::SystemTime;

/// The prefix of the copy's file name in all etcd releases. The rest is random.
const COPY: &str = "db.tmp";
const FOLDER: &str = "member/snap";

/// The name, size and mtime of each temporary copy of the database. An mtime is never compared with a clock.
pub(crate) type Copies = Vec<(OsString, u64, Option<SystemTime>)>;

/// Lists the copies in a data directory, and skips unreadable entries.
pub(crate) fn copies(data_dir: &Path) -> Copies {
    let entries = std::fs::read_dir(data_dir.join(FOLDER)).into_iter().flatten();
    let copies = entries.flatten().filter_map(|entry| {
        let name = entry.file_name();
        let found = entry.metadata().ok()?;
        let is_copy = name.as_encoded_bytes().starts_with(COPY.as_bytes());
        is_copy.then(|| (name, found.len(), found.modified().ok()))
    });
    let mut copies: Copies = copies.collect();
    copies.sort();
    copies
}

/// The total size of the copies; `None` if there is none.
pub(crate) fn copy_bytes(data_dir: &Path) -> Option<u64> {
    copies(data_dir)
        .into_iter()
        .map(|(_, bytes, _)| bytes)
        .reduce(u64::saturating_add)
}

/// Deletes the copies. No etcd may be running.
pub(crate) fn delete_copies(data_dir: &Path) {
    for (name, ..) in copies(data_dir) {
        let path = data_dir.join(FOLDER).join(name);
        if let Err(error) = std::fs::remove_file(&path) {
            tracing::warn!(%error, "cannot delete {}", path.display());
        }
    }
}
