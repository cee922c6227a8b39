//! `fetch`: downloads a snapshot to standard output, or to a file that appears at its path only when it is complete.

use std::io::{self, BufRead as _, Write};
use std::path::Path;
use std::time::Duration;

use muster_api::crd::backup::store::AGE_IDENTITY;
use muster_api::protocol::snapshot_source::SnapshotSource;
use tempfile::TempDir;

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
    let unwritten = |error| cannot_write(path, &error);
    let store = SnapshotStore::open(&arguments.store, patience)?;
    let folder = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    let folder = folder.unwrap_or(Path::new("."));
    if path == Path::new("-") {
        let mut output = io::stdout().lock();
        let source = write(arguments, &store, folder, patience, &mut output).await?;
        output.flush().map_err(unwritten)?;
        return Ok(source);
    }
    if path.exists() {
        return Err(unwritten(io::ErrorKind::AlreadyExists.into()));
    }
    // Only its owner may read it: it has all keys and values.
    let mut file = tempfile::NamedTempFile::new_in(folder).map_err(unwritten)?;
    let source = write(arguments, &store, folder, patience, &mut file).await?;
    file.as_file().sync_all().map_err(unwritten)?;
    file.persist_noclobber(path).map_err(|error| unwritten(error.error))?;
    sync_name_or_delete(path).map_err(unwritten)?;
    Ok(source)
}

/// Writes the chosen snapshot to `output`. `folder` is the scratch folder, unless the arguments name one.
async fn write(
    arguments: &FetchArguments,
    store: &SnapshotStore,
    folder: &Path,
    patience: Duration,
    output: &mut impl Write,
) -> Result<SnapshotSource, BackupError> {
    let given = if arguments.identity_from_stdin {
        let kept = keep_identity();
        Some(kept.map_err(|error| BackupError::setting(format!("cannot take the age identity: {error}")))?)
    } else {
        None
    };
    let keys = given
        .as_ref()
        .map(TempDir::path)
        .or(arguments.store.settings.as_deref());
    let rebuild = Rebuild {
        store,
        settings: keys,
        scratch: arguments.scratch.as_deref().unwrap_or(folder),
        etcd_version: None,
        users: None,
        patience,
    };
    let snapshot = Payload::select(&rebuild, &arguments.choice, &arguments.point, arguments.skip_hash_check).await?;
    let unwritten = |error| cannot_write(&arguments.file, &error);
    snapshot
        .pass_on(store, keys, async |part| output.write_all(&part).map_err(unwritten))
        .await?;
    Ok(snapshot.source())
}

/// Copies the identity from standard input into a temporary folder, because the age library reads a file, once for each use.
fn keep_identity() -> io::Result<TempDir> {
    let mut identity = Vec::new();
    // Before Kubernetes 1.30, exec cannot signal the end of the input.
    io::stdin().lock().read_until(0, &mut identity)?;
    identity.pop_if(|last| *last == 0);
    let folder = tempfile::tempdir()?;
    let mut file = tempfile::NamedTempFile::new_in(&folder)?;
    file.write_all(&identity)?;
    file.persist(folder.path().join(AGE_IDENTITY))?;
    Ok(folder)
}

fn cannot_write(path: &Path, error: &io::Error) -> BackupError {
    BackupError::setting(format!("cannot write {}: {error}", path.display()))
}
