//! Offers an earlier snapshot if a restore fails, but only for errors that another snapshot avoids.

use muster_api::catalog::Catalog;
use muster_api::protocol::backup_result::SavedSnapshot;

use crate::error::BackupError;
use crate::store::SnapshotStore;

/// Adds to an error the key of the snapshot that `choose` finds among the usable ones of `cluster`.
pub(crate) async fn offer(
    store: &SnapshotStore,
    cluster: &str,
    error: BackupError,
    choose: impl FnOnce(&Catalog) -> Option<&SavedSnapshot>,
) -> BackupError {
    if !error.spares_other_snapshots() {
        return error;
    }
    let Ok(mut catalog) = store.snapshot_catalog(cluster).await else {
        return error;
    };
    catalog
        .snapshots
        .retain(|snapshot| !error.unusable.contains(&snapshot.key));
    let Some(SavedSnapshot { key, taken_at, .. }) = choose(&catalog) else {
        return error;
    };
    error.reworded(|cause| {
        format!(
            "{cause}. To give up the writes after {taken_at}, restore the key {key} instead (--key; in the etcd chart, \
             snapshotFilename)"
        )
    })
}

/// Adds to the error of a `failed` snapshot the key of the one before it in the same history.
pub(crate) async fn offer_earlier(store: &SnapshotStore, failed: &SavedSnapshot, error: BackupError) -> BackupError {
    let Some((cluster, _)) = failed.key.rsplit_once('/') else {
        return error;
    };
    let is_earlier =
        |saved: &&SavedSnapshot| saved.cluster_id == failed.cluster_id && saved.key < failed.key && !saved.doubtful;
    offer(store, cluster, error, |catalog| {
        catalog.snapshots.iter().rfind(is_earlier)
    })
    .await
}
