//! `install`: copies this program and `age` to where a container with etcd's image can run them.

use std::path::Path;

use crate::error::BackupError;
use crate::formats::age;

/// Runs the command.
///
/// # Errors
/// A program is missing, or the folder cannot be written.
pub(crate) fn run(folder: &Path) -> Result<(), BackupError> {
    let own = std::env::current_exe()
        .map_err(|error| BackupError::setting(format!("cannot locate muster-backup: {error}")))?;
    for program in [own.with_file_name(age::PROGRAM), own] {
        let target = folder.join(program.file_name().unwrap_or_default());
        std::fs::copy(&program, &target).map_err(|error| {
            BackupError::setting(format!(
                "cannot copy {} to {}: {error}",
                program.display(),
                target.display()
            ))
        })?;
    }
    Ok(())
}
