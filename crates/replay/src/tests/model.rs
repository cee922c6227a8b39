//! etcd's store as a plain list of records, and snapshots of it.

use std::collections::BTreeMap;

use muster_bolt::{Bucket, Buckets};
use prost::Message as _;

use crate::record::encode_revision;
use crate::{Checkpoint, Event};

/// `mvccpb.KeyValue`, without the revision of creation.
#[derive(Clone, PartialEq, prost::Message)]
struct KeyValue {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(int64, tag = "3")]
    mod_revision: i64,
    #[prost(int64, tag = "4")]
    version: i64,
    #[prost(bytes = "vec", tag = "5")]
    value: Vec<u8>,
    #[prost(int64, tag = "6")]
    lease: i64,
}

#[derive(Clone)]
pub(super) struct Change {
    pub(super) revision: i64,
    pub(super) lease: i64,
    pub(super) is_tombstone: bool,
    pub(super) key: Vec<u8>,
    pub(super) record: (Vec<u8>, Vec<u8>),
}

#[derive(Clone, Default)]
pub(super) struct Model {
    pub(super) changes: Vec<Change>,
    versions: BTreeMap<Vec<u8>, i64>,
}

impl Model {
    pub(super) fn put(&mut self, revision: i64, key: &str, length: usize, lease: i64) {
        let version = *self.versions.entry(key.into()).and_modify(|v| *v += 1).or_insert(1);
        let pair = KeyValue {
            key: key.into(),
            mod_revision: revision,
            version,
            value: vec![b'v'; length],
            lease,
        };
        self.push(revision, pair, false);
    }

    /// Returns whether the key existed.
    pub(super) fn delete(&mut self, revision: i64, key: &str) -> bool {
        let existed = self.versions.remove(key.as_bytes()).is_some();
        if existed {
            let pair = KeyValue {
                key: key.into(),
                ..KeyValue::default()
            };
            self.push(revision, pair, true);
        }
        existed
    }

    fn push(&mut self, revision: i64, pair: KeyValue, is_tombstone: bool) {
        let mut key = encode_revision(revision, self.events(revision).count() as u64).to_vec();
        key.extend(is_tombstone.then_some(b't'));
        self.changes.push(Change {
            revision,
            lease: pair.lease,
            is_tombstone,
            record: (key, pair.encode_to_vec()),
            key: pair.key,
        });
    }

    pub(super) fn events(&self, revision: i64) -> impl Iterator<Item = Event<'_>> {
        let changes = self.changes.iter().filter(move |change| change.revision == revision);
        changes.map(|change| {
            if change.is_tombstone {
                Event::Delete(&change.key)
            } else {
                Event::Put(&change.record.1)
            }
        })
    }

    /// The changes up to `revision` that are later than `compacted`, or the last of their key at `kept_at` and to be kept.
    fn select(&self, revision: i64, compacted: i64, kept_at: i64, tombstones: bool) -> Vec<&Change> {
        let until = |revision| self.changes.iter().filter(move |change| change.revision <= revision);
        let last: BTreeMap<_, _> = until(kept_at).map(|change| (&change.key, &change.record.0)).collect();
        let is_kept = |change: &Change| {
            *last[&change.key] == change.record.0
                && (!change.is_tombstone || (tombstones && change.revision == kept_at))
        };
        let changes = until(revision).filter(|change| change.revision > compacted || is_kept(change));
        changes.collect()
    }

    /// The records at `revision` after a compaction at `compacted`.
    pub(super) fn records(&self, revision: i64, compacted: i64) -> Vec<&Change> {
        self.select(revision, compacted, compacted, true)
    }

    pub(super) fn checkpoint(&self, revision: i64, compact_revision: i64) -> Checkpoint {
        let mut bytes = b"key".to_vec();
        for change in self.select(revision, compact_revision, revision, false) {
            bytes.extend_from_slice(&change.record.0);
            bytes.extend_from_slice(&change.record.1);
        }
        Checkpoint {
            hash: crc_fast::crc32_iscsi(&bytes),
            revision,
            compact_revision,
        }
    }

    /// The buckets `key` and `meta` at `revision` after a compaction at `compacted`, if that is positive.
    pub(super) fn buckets(&self, revision: i64, compacted: i64) -> Buckets {
        let (mut key, mut meta) = (Bucket::default(), Bucket::default());
        for change in self.records(revision, compacted) {
            key.put(&change.record.0, change.record.1.clone());
        }
        meta.put(b"consistent_index", vec![1; 8]);
        if compacted > 0 {
            meta.put(b"scheduledCompactRev", encode_revision(compacted, 0).to_vec());
            meta.put(b"finishedCompactRev", encode_revision(compacted, 0).to_vec());
        }
        [(b"key".to_vec(), key), (b"meta".to_vec(), meta)].into()
    }
}
