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
    let wanted = Wanted::of(&arguments.latest_of, &arguments.point);
    let (text, result) = match Route::find(&store, arguments.store.settings.as_deref(), &wanted, patience).await {
        Ok((_, Destination::Point(point))) => (point.pinned().to_string(), BackupResult::ResolvedPoint(point)),
        Ok((_, Destination::Snapshot(snapshot))) => (snapshot.key.clone(), BackupResult::Resolved(*snapshot)),
        Err(error) => return Err(wanted.offer_snapshot(&store, error).await),
    };
    _ = writeln!(io::stdout(), "{text}");
    Ok(result)
}
