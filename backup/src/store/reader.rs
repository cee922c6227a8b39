//! Reads many segments in order, with bounded read-ahead, and joins those that overlap.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::rc::Rc;

use futures::future::LocalBoxFuture;
use futures::stream::FuturesOrdered;
use futures::{FutureExt as _, StreamExt as _};
use muster_bolt::sha256::Sha256;

use super::SnapshotStore;
use crate::error::BackupError;
use crate::formats::age::Keys;
use crate::formats::segment::{PackedSegment, Segment, SegmentName};

/// The most segments that are downloaded and decrypted at a time. At 30 ms a request, that stays below the 5,500 reads a
/// second that S3 allows for a prefix.
const AHEAD: usize = 128;
/// The most stored bytes of those segments, unless there is only one.
const AHEAD_BYTES: u64 = 32 << 20;

/// Reads segments from a store, in order.
pub(crate) struct SegmentReader<'a> {
    store: &'a SnapshotStore,
    keys: Rc<Keys<'a>>,
    cluster: &'a str,
    /// The first ones are those in `loading`.
    names: VecDeque<SegmentName>,
    loading: FuturesOrdered<LocalBoxFuture<'a, Result<PackedSegment, BackupError>>>,
    /// The last revision that was returned.
    last: Option<i64>,
    /// Hashes of the returned revisions that a later segment has, too.
    repeated: BTreeMap<i64, Vec<u8>>,
}

impl SnapshotStore {
    /// Begins to read these segments, which are sorted, with the identity among the `settings`.
    pub(crate) fn read_segments<'a>(
        &'a self,
        settings: Option<&'a Path>,
        cluster: &'a str,
        names: Vec<SegmentName>,
    ) -> SegmentReader<'a> {
        SegmentReader {
            store: self,
            keys: Rc::new(Keys::new(settings)),
            cluster,
            names: names.into(),
            loading: FuturesOrdered::new(),
            last: None,
            repeated: BTreeMap::new(),
        }
    }
}

impl SegmentReader<'_> {
    /// The next segment, without the revisions that an earlier one had: each revision comes once, and none is left out.
    ///
    /// # Errors
    /// A segment is corrupt or missing, overlapping segments differ, or the store refuses.
    pub(crate) async fn next(&mut self) -> Result<Option<Segment>, BackupError> {
        let mut bytes: u64 = self.names.iter().take(self.loading.len()).map(|name| name.size).sum();
        while let Some(&name) = self
            .names
            .get(self.loading.len())
            .filter(|_| self.loading.len() < AHEAD)
        {
            bytes = bytes.saturating_add(name.size);
            if bytes > AHEAD_BYTES && !self.loading.is_empty() {
                break;
            }
            let (store, keys, cluster) = (self.store, Rc::clone(&self.keys), self.cluster);
            let load = async move { store.segment(cluster, &name).await?.decrypt(&keys) };
            self.loading.push_back(load.boxed_local());
        }
        let Some((packed, name)) = self.loading.next().await.zip(self.names.pop_front()) else {
            return Ok(None);
        };
        let segment = packed?.unpack()?;
        self.join(&name, segment).map(Some)
    }

    fn join(&mut self, name: &SegmentName, mut segment: Segment) -> Result<Segment, BackupError> {
        let last = self.last.unwrap_or(name.after);
        if name.after > last {
            return Err(name.corrupt(format_args!("the segment before it ends with revision {last}")));
        }
        let next_after = self.names.front().map_or(i64::MAX, |next| next.after);
        for revision in segment
            .revisions
            .iter()
            .filter(|it| it.number <= last || it.number > next_after)
        {
            let mut hash = Sha256::default();
            revision.events.iter().for_each(|event| event.add_to(&mut hash));
            let hash = hash.bytes();
            if *self.repeated.entry(revision.number).or_insert_with(|| hash.clone()) != hash {
                let number = revision.number;
                return Err(name.corrupt(format_args!(
                    "an overlapping segment has other events in revision {number}"
                )));
            }
        }
        self.repeated = self.repeated.split_off(&next_after);
        segment.revisions.retain(|revision| revision.number > last);
        segment.after = last;
        self.last = Some(segment.last());
        Ok(segment)
    }
}
