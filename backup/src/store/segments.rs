//! The segments of the continuous backup in a store: writing, listing and pruning.

use std::sync::atomic::Ordering;

use futures::{StreamExt as _, TryStreamExt as _};
use hyper::body::Bytes;
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use object_store::ObjectStoreExt as _;
use object_store::path::Path;
use tokio::sync::Mutex;

use super::index::{Deletion, Index};
use super::refusal::is_rejected;
use super::scan::Range;
use super::{SEGMENTS, SnapshotStore, refusal, remains, volume};
use crate::catalog::{History, Landmarks, Pruner};
use crate::error::BackupError;
use crate::formats::segment::{EncodedSegment, MAX_BYTES, SegmentName};

/// The number of concurrent deletions, and of timelines that are listed at a time.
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
        if error.reason == Reason::StoreRefused && is_there().await {
            Ok(())
        } else {
            Err(error)
        }
    }

    /// Downloads a segment. [`EncodedSegment`] checks it.
    ///
    /// # Errors
    /// It is gone, offline or has the wrong size, or the store refuses.
    pub(crate) async fn segment(&self, cluster: &str, name: &SegmentName) -> Result<EncodedSegment, BackupError> {
        let path = segment_path(cluster, name);
        let found = match self.found(&path, self.objects.get(&path).await).await {
            // As for a damaged one, a restore plans without it, and the archiver starts a timeline.
            Err(error) if error.offline => return Err(BackupError::new(Reason::ArchiveCorrupt, error.to_string())),
            found => found?,
        };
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

    /// Lists the snapshots and all segments of a cluster. No segment is read.
    ///
    /// # Errors
    /// The store refuses, or has a segment of a newer format.
    pub(crate) async fn history(&self, cluster: &str) -> Result<History, BackupError> {
        self.list(cluster, self.entries(Some(cluster)).await?, None).await
    }

    /// As [`Self::history`], with only an outline of the segments.
    ///
    /// # Errors
    /// The same.
    pub(crate) async fn outline(&self, cluster: &str) -> Result<History, BackupError> {
        self.outline_with(cluster, self.entries(Some(cluster)).await?).await
    }

    /// As [`Self::outline`], for snapshots that are already listed.
    ///
    /// # Errors
    /// The same.
    pub(crate) async fn outline_with(
        &self,
        cluster: &str,
        snapshots: Vec<SavedSnapshot>,
    ) -> Result<History, BackupError> {
        let landmarks = Landmarks::of(&snapshots);
        self.list(cluster, snapshots, Some(&landmarks)).await
    }

    async fn list(
        &self,
        cluster: &str,
        snapshots: Vec<SavedSnapshot>,
        landmarks: Option<&Landmarks>,
    ) -> Result<History, BackupError> {
        let (promises, timelines) = futures::try_join!(self.promises(cluster), self.timelines(cluster))?;
        let mut history = History {
            cluster: cluster.to_owned(),
            snapshots,
            promises,
            ..History::default()
        };
        let scans = futures::stream::iter(timelines).map(|timeline| timeline.scan(Range::default(), landmarks));
        let mut scans = scans.buffered(AT_A_TIME);
        while let Some(pages) = scans.try_next().await? {
            for page in pages {
                history.segments.extend(page.segments);
                history.truncated.extend(page.truncated);
            }
        }
        Ok(history)
    }

    /// The segment at which the archiver of this `EtcdCluster` resumes: the last of its newest timeline. The archiver must
    /// still compare the cluster ID and the digest. Only the ends of timelines are listed.
    ///
    /// # Errors
    /// The store refuses, or this timeline or a later one ends with a segment of a newer format.
    pub(crate) async fn resume_at(
        &self,
        cluster: &str,
        instance: Option<&str>,
    ) -> Result<Option<SegmentName>, BackupError> {
        for timeline in self.timelines(cluster).await?.into_iter().rev() {
            let pages = timeline.scan(timeline.ending().await?, None).await?;
            let names = pages.into_iter().flat_map(|page| page.segments);
            let last = names.max_by_key(|name| (name.last, name.to));
            if last.is_some() && timeline.id.is_of(instance) {
                return Ok(last);
            }
        }
        Ok(None)
    }

    /// Deletes the segments and the archiver's own snapshots that the window no longer needs, and returns an outline of what is
    /// left. It may be cancelled at any point, and leaves the index unlocked while it deletes. A refused deletion is logged, as a
    /// bucket may keep objects by a rule of its own.
    ///
    /// # Errors
    /// The store cannot be listed.
    pub(crate) async fn prune(
        &self,
        cluster: &str,
        index: &Mutex<Index>,
        pruner: Pruner<'_>,
    ) -> Result<History, BackupError> {
        let (now, mut previous, mut segments, mut keys) = (Timestamp::now(), vec![], 0, vec![]);
        // Only a round that had nothing to delete is certain to leave the index up to date.
        let is_current = loop {
            let next = index.lock().await.next_deletion(self, pruner, now).await?;
            match next {
                Deletion::Bases(bases) => {
                    self.delete(&bases, &mut keys).await;
                    break bases.is_empty();
                }
                // Some stores list an object for a while after its deletion.
                Deletion::Segments(names) if names.is_empty() || names == previous => break false,
                Deletion::Segments(names) => {
                    if let Err(error) = self.delete_segments(cluster, &names).await {
                        tracing::warn!("{error}");
                        break false;
                    }
                    (segments, previous) = (segments + names.len(), names);
                }
            }
        };
        if segments > 0 || !keys.is_empty() {
            tracing::info!("pruned {segments} segments and {} base snapshots", keys.len());
        }
        if let Some(folder) = self.file(&folder(cluster)) {
            _ = tokio::task::spawn_blocking(move || remains::sweep_timelines(&folder)).await;
        }
        let mut index = index.lock().await;
        if is_current {
            Ok(index.outline())
        } else {
            index.refresh(self).await
        }
    }

    async fn delete_segments(&self, cluster: &str, names: &[SegmentName]) -> Result<(), BackupError> {
        let delete = async |name| match self.objects.delete(&segment_path(cluster, name)).await {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(refusal("cannot delete an expired segment")(error)),
        };
        let deletions = futures::stream::iter(names).map(delete);
        deletions.buffered(AT_A_TIME).try_collect().await
    }
}
