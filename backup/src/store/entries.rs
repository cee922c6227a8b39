//! Reads and writes entries, the metadata files that say which snapshots a store has.

use std::collections::BTreeMap;

use backon::{ExponentialBuilder, Retryable as _};
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::catalog::Catalog;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::time;
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStore as _, ObjectStoreExt as _, PutMode};
use serde::{Deserialize, Serialize};

use super::refusal::{is_interrupted, is_rejected};
use super::{
    ENTRY, KEY_TIME, SEGMENTS, SnapshotStore, begun_path, data_path, entry_path, is_own, refusal, split, volume,
};

use crate::error::BackupError;

/// The number of concurrent reads.
const AT_A_TIME: usize = 32;
const UNWRITTEN: &str = "cannot write to the store";

/// Entries by key, each with its file as it was listed.
pub(super) type KnownEntries = BTreeMap<String, (ObjectMeta, SavedSnapshot)>;

/// A reserved key for a new snapshot.
#[derive(Debug, Clone)]
pub(crate) struct TakenKey {
    pub(crate) key: String,
    pub(crate) at: Timestamp,
}

/// An entry as it is stored.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Entry<S> {
    #[serde(flatten)]
    snapshot: S,
    /// Set for the archiver's own snapshots if authentication is enabled. It reveals a change of users while the
    /// archiver was down.
    #[serde(skip_serializing_if = "Option::is_none")]
    auth_revision: Option<u64>,
}

impl SnapshotStore {
    /// Reserves a key for a snapshot of `cluster`. Two runs in the same second would write the same files, so one
    /// waits.
    ///
    /// # Errors
    /// The store cannot be written.
    pub(crate) async fn take_key(&self, cluster: &str, revision: i64) -> Result<TakenKey, BackupError> {
        loop {
            let at = time::whole_seconds(Timestamp::now());
            let key = format!("{cluster}/{}-{revision}", at.strftime(KEY_TIME));
            let begun = begun_path(&key);
            let taken = match self.file(&begun) {
                Some(file) => volume::take(&file).await.map_err(refusal(UNWRITTEN))?,
                None => self.create(begun, "begun".into()).await?,
            };
            if taken {
                // A fast run may already have used and released the key.
                let used = self.has(&entry_path(&key)).await;
                if used == Ok(false) {
                    return Ok(TakenKey { key, at });
                }
                self.release_key(&key).await;
                used?;
            }
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        }
    }

    /// Releases a key, once its snapshot has an entry or has failed.
    pub(crate) async fn release_key(&self, key: &str) {
        let path = begun_path(key);
        if let Err(error) = self.objects.delete(&path).await {
            tracing::warn!(%error, "cannot delete {path}; a later backup will retry");
        }
    }

    /// Writes the entry, which makes the snapshot exist.
    ///
    /// # Errors
    /// The store refuses, or the entry already exists.
    pub(crate) async fn write_entry(
        &self,
        snapshot: &SavedSnapshot,
        auth_revision: Option<u64>,
    ) -> Result<(), BackupError> {
        let entry = Entry {
            snapshot,
            auth_revision,
        };
        let text = serde_json::to_vec_pretty(&entry).map_err(|error| BackupError::setting(error.to_string()))?;
        let is_created = self.create(entry_path(&snapshot.key), text).await?;
        // A request whose response was lost is retried, and then finds its own write.
        if is_created || self.entry(&snapshot.key).await.as_ref() == Ok(snapshot) {
            return Ok(());
        }
        Err(BackupError::new(
            Reason::StoreRefused,
            format!("the store already has a snapshot with the key {}", snapshot.key),
        ))
    }

    /// Writes a small file unless it exists. Returns whether it was written.
    async fn create(&self, path: Path, text: Vec<u8>) -> Result<bool, BackupError> {
        if let Some(file) = self.file(&path) {
            return volume::write_new(file, &text).await.map_err(refusal(UNWRITTEN));
        }
        let put = || {
            self.objects
                .put_opts(&path, text.clone().into(), PutMode::Create.into())
        };
        // The library does not retry a request that may have been carried out. The callers here tolerate a repeat.
        let mut written = put.retry(ExponentialBuilder::default()).when(is_interrupted).await;
        let is_disabled = matches!(written, Err(object_store::Error::NotImplemented { .. }));
        if is_disabled || written.as_ref().is_err_and(is_rejected) {
            // If the store has no conditional writes, the next best is to check first.
            match self.has(&path).await {
                Ok(true) => return Ok(false),
                Ok(false) => written = self.objects.put(&path, text.into()).await,
                // The cause is a different one, and only the response to the write has a body that names it.
                Err(error) if error.rejected && !is_disabled => {}
                Err(error) => return Err(error),
            }
        }
        match written {
            Ok(_) => Ok(true),
            Err(object_store::Error::AlreadyExists { .. } | object_store::Error::Precondition { .. }) => Ok(false),
            Err(error) => Err(refusal(UNWRITTEN)(error)),
        }
    }

    pub(super) async fn has(&self, path: &Path) -> Result<bool, BackupError> {
        Ok(self.found(path, self.objects.head(path).await).await?.is_some())
    }

    /// Whether both the entry and the data of a snapshot are still there.
    ///
    /// # Errors
    /// The store refuses.
    pub(crate) async fn has_snapshot(&self, snapshot: &SavedSnapshot) -> Result<bool, BackupError> {
        let (entry, data) = (entry_path(&snapshot.key), data_path(&snapshot.key, snapshot.encrypted));
        Ok(self.has(&entry).await? && self.has(&data).await?)
    }

    /// Reads the entry of a key.
    ///
    /// # Errors
    /// There is none, it cannot be read, or the store refuses.
    pub(crate) async fn entry(&self, key: &str) -> Result<SavedSnapshot, BackupError> {
        let path = entry_path(key);
        let read = async { self.objects.get(&path).await?.bytes().await };
        let text = self.found(&path, read.await).await?.ok_or_else(|| {
            self.missing(format_args!(
                "the store has no snapshot with the key {key}; run `muster-backup list` to see the keys"
            ))
        })?;
        let entry: SavedSnapshot = serde_json::from_slice(&text).map_err(|error| {
            BackupError::new(
                Reason::BackupUnreadable,
                format!("cannot parse metadata file {path}: {error}"),
            )
        })?;
        if entry.key == key {
            Ok(entry)
        } else {
            Err(BackupError::new(
                Reason::BackupUnreadable,
                format!(
                    "metadata file {path} belongs to key {}: move it back to that key",
                    entry.key
                ),
            ))
        }
    }

    /// The auth revision that an entry records.
    ///
    /// # Errors
    /// The store refuses.
    pub(crate) async fn auth_revision(&self, key: &str) -> Result<Option<u64>, BackupError> {
        let path = entry_path(key);
        let read = async { self.objects.get(&path).await?.bytes().await };
        let text = self.found(&path, read.await).await?.unwrap_or_default();
        let entry = serde_json::from_slice::<Entry<SavedSnapshot>>(&text);
        Ok(entry.ok().and_then(|entry| entry.auth_revision))
    }

    /// Reads the entries of one cluster or of all, oldest first. An entry that is damaged or offline is skipped with a warning.
    ///
    /// # Errors
    /// The store refuses.
    pub(crate) async fn entries(&self, cluster: Option<&str>) -> Result<Vec<SavedSnapshot>, BackupError> {
        let entries = self.entries_again(cluster, &KnownEntries::new()).await?;
        Ok(entries.into_values().map(|(_, snapshot)| snapshot).collect())
    }

    /// As [`Self::entries`], but reads only those that are not `known`, or have changed.
    pub(super) async fn entries_again(
        &self,
        cluster: Option<&str>,
        known: &KnownEntries,
    ) -> Result<KnownEntries, BackupError> {
        let entries = futures::stream::iter(self.keys(cluster).await?).map(async |(key, file)| {
            let read = match known.get(&key).filter(|(listed, _)| *listed == file) {
                Some((_, entry)) => Ok(entry.clone()),
                None => self.entry(&key).await,
            };
            match read {
                Ok(entry) => Ok(Some((key, (file, entry)))),
                Err(error) if matches!(error.reason, Reason::BackupMissing | Reason::BackupUnreadable) => {
                    tracing::warn!("skipping snapshot {key}: {error}");
                    Ok(None)
                }
                Err(error) => Err(error),
            }
        });
        entries
            .buffered(AT_A_TIME)
            .try_filter_map(async |entry| Ok(entry))
            .try_collect()
            .await
    }

    /// Lists the keys that have an entry, with its file. The oldest of each cluster comes first.
    pub(crate) async fn keys(&self, cluster: Option<&str>) -> Result<BTreeMap<String, ObjectMeta>, BackupError> {
        let files = self.files(cluster).await.map_err(refusal("cannot list the store"))?;
        let keyed = |file: ObjectMeta| {
            let (key, _) = split(&file.location).filter(|(key, end)| *end == ENTRY && is_own(key))?;
            Some((key.to_owned(), file))
        };
        Ok(files.into_iter().filter_map(keyed).collect())
    }

    /// Lists the files of a cluster, or of all, folder by folder: there can be thousands of segments for each snapshot.
    pub(super) async fn files(&self, cluster: Option<&str>) -> object_store::Result<Vec<ObjectMeta>> {
        let is_of_segments = |folder: &Path| folder.parts().count() > 2 && folder.filename() == Some(SEGMENTS);
        let (mut files, mut folders) = (vec![], vec![cluster.map(Path::from)]);
        while !folders.is_empty() {
            let list = |folder: Option<Path>| async move { self.objects.list_with_delimiter(folder.as_ref()).await };
            let mut listings = futures::stream::iter(std::mem::take(&mut folders))
                .map(list)
                .buffered(AT_A_TIME);
            while let Some(listed) = listings.try_next().await? {
                files.extend(listed.objects);
                let below = listed.common_prefixes.into_iter();
                folders.extend(below.filter(|folder| !is_of_segments(folder)).map(Some));
            }
        }
        Ok(files)
    }

    /// The catalog of a cluster, for choosing among its snapshots. Segments of a newer format do not prevent that.
    ///
    /// # Errors
    /// The store refuses.
    pub(crate) async fn snapshot_catalog(&self, cluster: &str) -> Result<Catalog, BackupError> {
        let snapshots = self.entries(Some(cluster)).await?;
        match self.outline_with(cluster, snapshots.clone()).await {
            Err(error) if error.reason == Reason::BackupUnreadable => {
                tracing::warn!("ignoring the continuous backup: {error}");
                Ok(Catalog {
                    cluster: cluster.to_owned(),
                    snapshots,
                    ..Catalog::default()
                })
            }
            history => Ok(history?.catalog()),
        }
    }

    /// The data of a snapshot, as it is stored.
    ///
    /// # Errors
    /// It is gone, or the store refuses.
    pub(crate) async fn data(&self, snapshot: &SavedSnapshot) -> Result<object_store::GetResult, BackupError> {
        let path = data_path(&snapshot.key, snapshot.encrypted);
        let data = self.found(&path, self.objects.get(&path).await).await?;
        data.ok_or_else(|| self.missing(format_args!("snapshot file {path} is missing from the store")))
    }
}
