//! `resolve`: resolves `--latest-of` and `--until`, so that every attempt of a restore uses the same data.

use std::io::{self, Write as _};
use std::time::Duration;

use muster_api::protocol::backup_result::BackupResult;

use crate::cli::ResolveArguments;
use crate::error::BackupError;
use crate::restore::rebuild::{Destination, Route, Wanted};
use crate::store::SnapshotStore;

/// Runs the command.
///
/// # Errors
/// Nothing in the store matches, or the match is ambiguous.
pub(crate) async fn run(arguments: &ResolveArguments, patience: Duration) -> Result<BackupResult, BackupError> {
    let store = SnapshotStore::open(&arguments.store, patience)?;
    let (text, result) = match Wanted::of(Some(&arguments.latest_of), &arguments.point) {
        None => {
            let (snapshot, _) = store.latest(&arguments.latest_of).await?;
            (snapshot.key.clone(), BackupResult::Resolved(snapshot))
        }
        Some(wanted) => {
            match Route::find(&store, arguments.store.settings.as_deref(), &wanted, patience)
                .await?
                .1
            {
                Destination::Point(point) => (point.pinned().to_string(), BackupResult::ResolvedPoint(point)),
                Destination::Snapshot(snapshot) => (snapshot.key.clone(), BackupResult::Resolved(*snapshot)),
            }
        }
    };
    _ = writeln!(io::stdout(), "{text}");
    Ok(result)
}
