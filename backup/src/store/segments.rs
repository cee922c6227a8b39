//! The segments of the continuous backup in a store: writing, listing and pruning.

use std::sync::atomic::Ordering;

use futures::{StreamExt as _, TryStreamExt as _};
use hyper::body::Bytes;
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use object_store::path::Path;
use object_store::{ObjectStore as _, ObjectStoreExt as _};

use super::refusal::is_rejected;
use super::{SEGMENTS, SnapshotStore, listing, refusal, remains, volume};
use crate::catalog::{History, Pruner};
use crate::error::BackupError;
use crate::formats::segment::{EncodedSegment, FORMAT, MAX_BYTES, SegmentName, newer_format};

/// The number of concurrent deletions.
const AT_A_TIME: usize = 8;

fn folder(cluster: &str) -> Path {
    Path::from(format!("{cluster}/{SEGMENTS}"))
}

fn segment_path(cluster: &str, name: &SegmentName) -> Path {
    Path::from(format!("{cluster}/{SEGMENTS}/{name}"))
}

impl SnapshotStore {
    /// Stores a segment. After a failure, repeat the call with the same bytes: that is safe whether or not they had arrived.
    ///
    /// # Errors
    /// The store refuses.
    pub(crate) async fn write_segment(&self, cluster: &str, segment: &EncodedSegment) -> Result<(), BackupError> {
        let path = segment_path(cluster, &segment.name);
        self.write_again(&path, &segment.data, "cannot write a segment").await
    }

    /// Writes an object whose name determines its content.
    pub(super) async fn write_again(&self, path: &Path, data: &Bytes, what: &'static str) -> Result<(), BackupError> {
        if let Some(file) = self.file(path) {
            return volume::write_again(file, data).await.map_err(refusal(what));
        }
        let plain = self.without_checksums.as_ref();
        let known = plain.filter(|_| self.rejects_checksums.load(Ordering::Relaxed));
        let put = known.unwrap_or(&self.objects).put(path, data.clone().into());
        let Err(error) = put.await else { return Ok(()) };
        if let Some(plain) = plain.filter(|_| known.is_none() && is_rejected(&error))
            && plain.put(path, data.clone().into()).await.is_ok()
        {
            tracing::warn!(%error, "writing segments without checksums, as AWS_CHECKSUM_ALGORITHM=none does");
            self.rejects_checksums.store(true, Ordering::Relaxed);
            return Ok(());
        }
        // A store that forbids overwriting refuses the repetition of a write whose answer was lost.
        let error = refusal(what)(error);
        let is_there = async || {
            self.objects
                .head(path)
                .await
                .is_ok_and(|it| it.size == data.len() as u64)
        };
        match error.reason == Reason::StoreRefused && is_there().await {
            true => Ok(()),
            false => Err(error),
        }
    }

    /// Downloads a segment. [`EncodedSegment`] checks it.
    ///
    /// # Errors
    /// It is gone or has the wrong size, or the store refuses.
    pub(crate) async fn segment(&self, cluster: &str, name: &SegmentName) -> Result<EncodedSegment, BackupError> {
        let path = segment_path(cluster, name);
        let found = self.found(&path, self.objects.get(&path).await).await?;
        let gone = || {
            BackupError::new(
                Reason::BackupMissing,
                format!("segment {path} was deleted while in use: try again"),
            )
        };
        let found = found.ok_or_else(gone)?;
        if found.meta.size != name.size || name.size > 2 * MAX_BYTES as u64 {
            return Err(name.corrupt(format_args!("it has {} bytes", found.meta.size)));
        }
        let data = found.bytes().await.map_err(refusal("cannot read a segment"))?;
        Ok(EncodedSegment { name: *name, data })
    }

    /// Lists the snapshots and segments of a cluster. No segment is read.
    ///
    /// # Errors
    /// The store refuses, or has a segment of a newer format.
    pub(crate) async fn history(&self, cluster: &str) -> Result<History, BackupError> {
        self.history_with(cluster, self.entries(Some(cluster)).await?).await
    }

    /// As [`Self::history`], for snapshots that are already listed.
    ///
    /// # Errors
    /// The same.
    pub(crate) async fn history_with(
        &self,
        cluster: &str,
        snapshots: Vec<SavedSnapshot>,
    ) -> Result<History, BackupError> {
        let mut history = History {
            cluster: cluster.to_owned(),
            snapshots,
            promises: self.promises(cluster).await?,
            ..History::default()
        };
        (history.segments, history.truncated) = self.list_segments(cluster).await?;
        // A bucket lists in the order of the names, which is that of the writes.
        if self.folder.is_some() && listing::has_hole(&history.segments) {
            history.segments = listing::settled(&history.segments, self.list_segments(cluster).await?.0);
        }
        Ok(history)
    }

    /// The complete segments, sorted, and the truncated ones.
    async fn list_segments(&self, cluster: &str) -> Result<(Vec<SegmentName>, Vec<SegmentName>), BackupError> {
        let (mut segments, mut truncated) = (Vec::new(), Vec::new());
        let prefix = format!("{}/", folder(cluster));
        let mut objects = self.objects.list(Some(&folder(cluster)));
        while let Some(object) = objects.try_next().await.map_err(refusal("cannot list the segments"))? {
            let below = object.location.as_ref().strip_prefix(&prefix).unwrap_or_default();
            if let Some(format) = SegmentName::format_of(below).filter(|format| *format > FORMAT) {
                return Err(newer_format(&object.location, format));
            }
            let parts = below.split_once('/');
            match parts.and_then(|(timeline, file)| SegmentName::parse(timeline.parse().ok()?, file)) {
                Some(name) if name.size == object.size => segments.push(name),
                Some(name) => truncated.push(name),
                None => tracing::debug!("ignoring {}, which is not a segment", object.location),
            }
        }
        segments.sort_unstable();
        Ok((segments, truncated))
    }

    /// Deletes the segments and the archiver's own snapshots that the window no longer needs, and returns what is left. It may be
    /// cancelled at any point. A refused deletion is logged, as a bucket may keep objects by a rule of its own.
    ///
    /// # Errors
    /// The store cannot be listed.
    pub(crate) async fn prune(&self, cluster: &str, pruner: Pruner<'_>) -> Result<History, BackupError> {
        let mut history = self.history(cluster).await?;
        let expired = history.expired(pruner, Timestamp::now());
        let delete = |name: SegmentName| async move {
            match self.objects.delete(&segment_path(cluster, &name)).await {
                Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(name),
                Err(error) => Err(refusal("cannot delete an expired segment")(error)),
            }
        };
        let mut deletions = futures::stream::iter(expired.segments).map(delete).buffered(AT_A_TIME);
        let mut gone = std::collections::BTreeSet::new();
        let deleted = loop {
            match deletions.try_next().await {
                Ok(Some(name)) => _ = gone.insert(name),
                end => break end,
            }
        };
        history.segments.retain(|name| !gone.contains(name));
        history.truncated.retain(|name| !gone.contains(name));
        let mut keys = vec![];
        match deleted {
            Ok(_) => self.delete(&expired.bases, &mut keys).await,
            Err(error) => tracing::warn!("{error}"),
        }
        history.snapshots.retain(|snapshot| !keys.contains(&snapshot.key));
        if !gone.is_empty() || !keys.is_empty() {
            tracing::info!("pruned {} segments and {} base snapshots", gone.len(), keys.len());
        }
        if let Some(folder) = self.file(&folder(cluster)) {
            _ = tokio::task::spawn_blocking(move || remains::sweep_timelines(&folder)).await;
        }
        Ok(history)
    }
}
