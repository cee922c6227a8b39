//! The records of etcd's bucket `key`, and the compaction revisions in its bucket `meta` (etcd `server/storage/mvcc`).
//!
//! A record's key is the revision (8 bytes, big endian), `_`, the event's index in the revision (8 bytes), and `t` for a
//! deletion, which etcd calls a tombstone. Its value is the event's `KeyValue`.

use muster_bolt::{Buckets, Database};
use prost::Message as _;

use crate::error::{ReplayError, Result};

pub(crate) const KEY_BUCKET: &[u8] = b"key";
pub(crate) const META_BUCKET: &[u8] = b"meta";
/// The keys in `meta` of the last compaction that has begun, and of the last one that has finished.
pub(crate) const COMPACTIONS: [&[u8]; 2] = [b"scheduledCompactRev", b"finishedCompactRev"];
const REVISION_LENGTH: usize = 17;

/// The fields of `mvccpb.KeyValue` that a replay needs. Decoding skips the value without copying it.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct KeyValue {
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) key: Vec<u8>,
    #[prost(int64, tag = "3")]
    pub(crate) mod_revision: i64,
    #[prost(int64, tag = "4")]
    pub(crate) version: i64,
    #[prost(int64, tag = "6")]
    pub(crate) lease: i64,
}

/// A record's key, followed by its value.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Record<'a> {
    pub(crate) bytes: &'a [u8],
    pub(crate) revision: i64,
    pub(crate) is_tombstone: bool,
}

impl<'a> Record<'a> {
    pub(crate) fn parse(bytes: &'a [u8], length: usize) -> Result<Self> {
        match (parse_revision(bytes), bytes.get(REVISION_LENGTH..length)) {
            (Some(revision), Some(mark @ ([] | [b't']))) => Ok(Self {
                bytes,
                revision,
                is_tombstone: !mark.is_empty(),
            }),
            _ => Err(ReplayError::corrupt("the key of a record is not a revision")),
        }
    }

    pub(crate) fn value(self) -> &'a [u8] {
        &self.bytes[key_length(self.is_tombstone)..]
    }
}

/// Visits the records of a database with their decoded values, oldest first.
pub(crate) fn scan(database: &Database, mut visit: impl FnMut(Record<'_>, &KeyValue) -> Result<()>) -> Result<()> {
    database.scan(KEY_BUCKET, |bytes, key_length| {
        let record = Record::parse(bytes, key_length)?;
        let pair = KeyValue::decode(record.value())
            .map_err(|_| ReplayError::Corrupt(format!("a record of revision {} cannot be decoded", record.revision)))?;
        visit(record, &pair)
    })
}

pub(crate) fn key_length(is_tombstone: bool) -> usize {
    REVISION_LENGTH + usize::from(is_tombstone)
}

pub(crate) fn encode_revision(revision: i64, index: u64) -> [u8; REVISION_LENGTH] {
    let mut bytes = [b'_'; REVISION_LENGTH];
    bytes[..8].copy_from_slice(&revision.to_be_bytes());
    bytes[9..].copy_from_slice(&index.to_be_bytes());
    bytes
}

fn parse_revision(bytes: &[u8]) -> Option<i64> {
    let bytes: &[u8; REVISION_LENGTH] = bytes.first_chunk()?;
    let revision = i64::from_be_bytes(*bytes.first_chunk()?);
    (bytes[8] == b'_' && (0..i64::MAX).contains(&revision)).then_some(revision)
}

/// The revision up to which history may be missing, or 0. A compaction that has only begun counts: etcd resumes it.
pub(crate) fn compacted(buckets: &Buckets) -> Result<i64> {
    let meta = buckets.get(META_BUCKET).filter(|_| buckets.contains_key(KEY_BUCKET));
    let meta = meta.ok_or_else(|| ReplayError::corrupt("it lacks etcd's bucket key or meta"))?;
    let mut revisions = COMPACTIONS.iter().filter_map(|key| meta.value(key));
    let latest = revisions.try_fold(0, |latest: i64, bytes| Some(latest.max(parse_revision(bytes)?)));
    latest.ok_or_else(|| ReplayError::corrupt("its compaction revision is invalid"))
}
