//! Deletes the snapshots that retention no longer keeps, and the leftovers of failed runs.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use object_store::ObjectStoreExt as _;

use super::{BEGUN, ENTRY, SnapshotStore, data_path, entry_path, is_own, refusal, split};

/// The age after which an unfinished file counts as abandoned.
const OLD: Duration = Duration::from_secs(24 * 60 * 60);
/// The most snapshots that are deleted at a time. Each is reported in the termination message, which is limited to a few
/// kilobytes.
const MOST_DELETED: usize = 20;

impl SnapshotStore {
    /// Deletes the first [`MOST_DELETED`] of these snapshots, and adds their keys to `gone`. It is not a failure if the
    /// store keeps them because of its own rules or a missing permission.
    pub(crate) async fn delete(&self, snapshots: &[SavedSnapshot], gone: &mut Vec<String>) {
        for snapshot in snapshots.iter().take(MOST_DELETED) {
            // The entry goes first: an interrupted run then leaves only leftovers, and not half a snapshot.
            let entry = entry_path(&snapshot.key);
            let data = data_path(&snapshot.key, snapshot.encrypted);
            let deleted = async {
                self.objects.delete(&entry).await?;
                gone.push(snapshot.key.clone());
                tracing::info!("deleted {}, which the retention no longer keeps", snapshot.key);
                self.objects.delete(&data).await
            };
            if let Err(error) = deleted.await {
                let error = refusal("cannot delete an expired snapshot")(error);
                tracing::warn!(key = snapshot.key, "{error}");
                // A hold on one snapshot must not prevent the deletion of the others.
                if error.reason != Reason::StoreRefused {
                    break;
                }
            }
        }
    }

    /// Deletes the data of a failed run, whose entry no longer fitted into the store. The caller still holds the key.
    pub(crate) async fn discard(&self, key: &str, encrypted: bool) {
        if self.has(&entry_path(key)).await == Ok(false) {
            _ = self.objects.delete(&data_path(key, encrypted)).await;
        }
    }

    /// Deletes what runs for this cluster left without an entry, if it is older than a day.
    pub(crate) async fn sweep(&self, cluster: &str) {
        let files = match self.files(Some(cluster)).await {
            Ok(files) => files,
            Err(error) => return tracing::warn!(%error, "cannot list the store to clean up after failed backups"),
        };
        let ends = files.iter().filter_map(|file| split(&file.location));
        let whole: BTreeSet<_> = ends.filter(|(_, end)| *end == ENTRY).map(|(key, _)| key).collect();
        let before = SystemTime::now() - OLD;
        for file in files
            .iter()
            .filter(|file| SystemTime::from(file.last_modified) < before)
        {
            let ours = split(&file.location).is_some_and(|(key, end)| {
                is_own(key) && ((end.starts_with("db.zst") && !whole.contains(key)) || end == BEGUN)
            });
            if ours && let Err(error) = self.objects.delete(&file.location).await {
                // The store would refuse the other deletions too.
                tracing::warn!(%error, "cannot delete {}, left over from a failed backup", file.location);
                break;
            }
        }
        if let Some(folder) = &self.folder
            && let Err(error) = sweep_unfinished(&folder.join(cluster))
        {
            tracing::warn!(%error, "cannot clean up the directory after failed backups");
        }
    }
}

/// Deletes what a killed archiver had not finished, and the folders of timelines that have been empty for a day.
pub(super) fn sweep_timelines(segments: &std::path::Path) {
    for timeline in std::fs::read_dir(segments).into_iter().flatten().flatten() {
        if let Err(error) = sweep_unfinished(&timeline.path()) {
            tracing::warn!(%error, "cannot clean up {}", timeline.path().display());
        }
        if is_old(&timeline).unwrap_or(false) {
            // It fails for a folder that has files.
            _ = std::fs::remove_dir(timeline.path());
        }
    }
}

fn is_old(file: &std::fs::DirEntry) -> std::io::Result<bool> {
    let age = SystemTime::now().duration_since(file.metadata()?.modified()?);
    Ok(age.unwrap_or_default() > OLD)
}

/// Deletes old files that a killed run did not finish. Their names end in `#` and a number, and listings do not show
/// them.
fn sweep_unfinished(folder: &std::path::Path) -> std::io::Result<()> {
    for file in std::fs::read_dir(folder)? {
        let file = file?;
        let name = file.file_name().to_string_lossy().into_owned();
        let unfinished = name.contains('#') && [".db.zst", ".json#", ".seg"].iter().any(|end| name.contains(end));
        if unfinished && is_old(&file)? {
            std::fs::remove_file(file.path())?;
        }
    }
    Ok(())
}
