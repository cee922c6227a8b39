//! Detects foreign files. A PVC with the seat's name may have belonged to another application.

use std::path::Path;

use super::{Result, VolumeError};

/// Created by the file system.
const LOST_FOUND: &str = "lost+found";
/// The names that are allowed at the root of a new volume: data that an administrator put there, leftovers of an
/// interrupted initialization, and `lost+found`.
const KNOWN: &[&str] = &["data", "archive", "lock", "identity.tmp", LOST_FOUND];
/// The subdirectory that distinguishes etcd's data directory from another application's `data`.
const ETCD: &str = "member";
/// The maximum number of files that the error message lists.
const NAMED: usize = 3;

/// Rejects a volume with foreign files. Hidden files are ignored, because storage systems create them, as for
/// snapshots.
///
/// # Errors
/// There are foreign files, or the volume cannot be read.
pub(super) fn refuse(root: &Path) -> Result<()> {
    let mut names = visible(root)?;
    if names.iter().any(|name| name == "data") {
        names.extend(foreign_data(&root.join("data"))?);
    }
    names.retain(|name| !KNOWN.contains(&name.as_str()));
    if names.is_empty() {
        return Ok(());
    }
    names.sort();
    let more = names.len().saturating_sub(NAMED);
    names.truncate(NAMED);
    let mut names = names.join(", ");
    if more > 0 {
        names.push_str(&format!(" and {more} more"));
    }
    Err(VolumeError::Foreign {
        root: root.to_owned(),
        names,
    })
}

/// The entries of `data`, unless it is an etcd data directory.
fn foreign_data(data: &Path) -> Result<Vec<String>> {
    if !data.is_dir() {
        return Ok(vec!["data (a file)".to_owned()]);
    }
    let names = visible(data)?;
    if names.iter().any(|name| name == ETCD) {
        return Ok(Vec::new());
    }
    let foreign = names.iter().filter(|name| *name != LOST_FOUND);
    Ok(foreign.map(|name| format!("data/{name}")).collect())
}

/// The names in a folder, without hidden ones.
fn visible(folder: &Path) -> Result<Vec<String>> {
    let read = |error| VolumeError::io("read", folder)(error);
    let mut names = Vec::new();
    for entry in std::fs::read_dir(folder).map_err(read)? {
        let name = entry.map_err(read)?.file_name().to_string_lossy().into_owned();
        if !name.starts_with('.') {
            names.push(name);
        }
    }
    Ok(names)
}
