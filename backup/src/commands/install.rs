//! `install`: copies this program to where a container with etcd's image can run it.

use std::path::Path;

use crate::error::BackupError;

/// Runs the command.
///
/// # Errors
/// The folder cannot be written.
pub(crate) fn run(folder: &Path) -> Result<(), BackupError> {
    let copied = std::env::current_exe().and_then(|own| std::fs::copy(own, folder.join("muster-backup")));
    let failed = |error| BackupError::setting(format!("cannot copy muster-backup to {}: {error}", folder.display()));
    copied.map(drop).map_err(failed)
}
