//! Lists the puts and deletions that a snapshot holds, for a reader that changes nothing.

use std::fs::File;

use muster_bolt::Database;
use prost::Message as _;

use crate::error::{ReplayError, Result};
use crate::record::{self, META_BUCKET};

/// The records of a snapshot.
#[derive(Debug)]
pub struct History {
    database: Database,
    compacted: i64,
}

/// A put or a deletion, as etcd has stored it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredRecord<'a> {
    /// The key. It is empty in the record with which `etcdutl` bumps the revision, which no client sees.
    pub key: &'a [u8],
    /// The revision of the change.
    pub revision: i64,
    /// Bytes of the record: its revision, the key, the value and their metadata.
    pub bytes: u64,
    /// True for a deletion.
    pub is_tombstone: bool,
    /// True for a put with a lease.
    pub is_leased: bool,
}

/// The value in `mvccpb.KeyValue`.
#[derive(Clone, PartialEq, prost::Message)]
struct StoredValue {
    #[prost(bytes = "vec", tag = "5")]
    value: Vec<u8>,
}

impl History {
    /// Opens an unpacked snapshot. Its SHA-256 is not checked.
    ///
    /// # Errors
    /// The file is not an etcd database, or cannot be read.
    pub fn open(file: File) -> Result<Self> {
        let database = Database::of_file(file)?;
        let compacted = record::compacted(&database.buckets(|name| name == META_BUCKET)?)?;
        Ok(Self { database, compacted })
    }

    /// Bytes of the database, with its free pages.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.database.size()
    }

    /// The revision of the last compaction, or 0. Every change after it has a record.
    #[must_use]
    pub fn compacted(&self) -> i64 {
        self.compacted
    }

    /// Visits the records, oldest first.
    ///
    /// # Errors
    /// The database is corrupt, or cannot be read.
    pub fn scan(&self, mut visit: impl FnMut(StoredRecord<'_>)) -> Result<()> {
        record::scan(&self.database, |record, pair| {
            visit(StoredRecord {
                key: &pair.key,
                revision: record.revision,
                bytes: record.bytes.len() as u64,
                is_tombstone: record.is_tombstone,
                is_leased: pair.lease != 0,
            });
            Ok(())
        })
    }

    /// Visits the key and the value of each put that `is_wanted` selects by its key and revision, oldest first.
    ///
    /// # Errors
    /// The database is corrupt, or cannot be read.
    pub fn values(&self, is_wanted: impl Fn(&[u8], i64) -> bool, mut visit: impl FnMut(&[u8], Vec<u8>)) -> Result<()> {
        record::scan(&self.database, |record, pair| {
            if !record.is_tombstone && is_wanted(&pair.key, record.revision) {
                let stored = StoredValue::decode(record.value());
                let stored = stored.map_err(|_| ReplayError::corrupt("a value cannot be decoded"))?;
                visit(&pair.key, stored.value);
            }
            Ok(())
        })
    }
}
