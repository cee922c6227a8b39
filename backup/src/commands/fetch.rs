//! `fetch`: downloads a snapshot to a file, which appears at its path only when it is complete.

use std::io::{self, Write as _};
use std::path::Path;
use std::time::Duration;

use muster_api::protocol::snapshot_source::SnapshotSource;

use crate::cli::FetchArguments;
use crate::error::BackupError;
use crate::restore::payload::Payload;
use crate::restore::rebuild::Rebuild;
use crate::store::{SnapshotStore, sync_name_or_delete};

/// Runs the command.
///
/// # Errors
/// The file exists or cannot be written, or the snapshot cannot be read from the store.
pub(crate) async fn run(arguments: &FetchArguments, patience: Duration) -> Result<SnapshotSource, BackupError> {
    let path = &arguments.file;
    let unwritten = |error: io::Error| BackupError::setting(format!("cannot write {}: {error}", path.display()));
    let store = SnapshotStore::open(&arguments.store, patience)?;
    if path.exists() {
        return Err(unwritten(io::ErrorKind::AlreadyExists.into()));
    }
    let folder = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    let folder = folder.unwrap_or(Path::new("."));
    // Only its owner may read it: it has all keys and values.
    let mut file = tempfile::NamedTempFile::new_in(folder).map_err(unwritten)?;
    let settings = arguments.store.settings.as_deref();
    let rebuild = Rebuild {
        store: &store,
        settings,
        scratch: arguments.scratch.as_deref().unwrap_or(folder),
        etcd_version: None,
        users: None,
        patience,
    };
    let snapshot = Payload::select(&rebuild, &arguments.choice, &arguments.point, arguments.skip_hash_check).await?;
    snapshot
        .pass_on(&store, settings, async |part| file.write_all(&part).map_err(unwritten))
        .await?;
    file.as_file().sync_all().map_err(unwritten)?;
    file.persist_noclobber(path).map_err(|error| unwritten(error.error))?;
    sync_name_or_delete(path).map_err(unwritten)?;
    Ok(snapshot.source())
}
