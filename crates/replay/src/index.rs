//! Follows which record is the latest of each key, and writes the ledger.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::path::Path;

use crate::ledger::{Entry, Ledger, LedgerWriter, NONE};
use crate::record::{KeyValue, Record};
use crate::set::BitSet;

/// Stands for a key, so that memory does not depend on the length of keys. It has 96 bits of a hash with a random secret:
/// no client can choose keys that collide, and among 100 million keys the chance of a collision is below 1 in 10^13.
type Digest = [u8; 12];

#[derive(Debug)]
pub(crate) struct Index {
    secret: RandomState,
    /// The put of each live key, by the first byte of its digest. One table would need half as much again while it grows.
    live: Vec<HashMap<Digest, u32>>,
    /// The tombstones of the last revision whose keys are still deleted.
    deleted: HashMap<Digest, u32>,
    /// The revision of the last record, or 0.
    revision: i64,
    records: u32,
    /// The numbers in `live`.
    live_numbers: BitSet,
    pub(crate) ledger: LedgerWriter,
}

impl Index {
    pub(crate) fn new(directory: &Path) -> io::Result<Self> {
        Ok(Self {
            secret: RandomState::new(),
            live: vec![HashMap::new(); 256],
            deleted: HashMap::new(),
            revision: 0,
            records: 0,
            live_numbers: BitSet::default(),
            ledger: LedgerWriter::new(directory)?,
        })
    }

    pub(crate) fn revision(&self) -> i64 {
        self.revision
    }

    /// The number that the next record gets.
    pub(crate) fn next_number(&self) -> u32 {
        self.records
    }

    /// True if this record is the put of a live key.
    pub(crate) fn is_live(&self, number: u32) -> bool {
        self.live_numbers.contains(number)
    }

    pub(crate) fn contains(&self, key: &[u8]) -> bool {
        let digest = self.digest(key);
        self.live[usize::from(digest[0])].contains_key(&digest)
    }

    /// The number of live keys. The record with which `etcdutl` bumps the revision has an empty key, which no client sees.
    pub(crate) fn keys(&self) -> u64 {
        self.live.iter().map(|table| table.len() as u64).sum::<u64>() - u64::from(self.contains(b""))
    }

    /// Adds the next record, whose value is `pair`. Returns whether the key existed before.
    pub(crate) fn add(&mut self, record: Record<'_>, pair: &KeyValue) -> io::Result<bool> {
        let number = self.records;
        if number == NONE {
            return Err(io::Error::other("there are more than 4 billion records"));
        }
        if record.revision != self.revision {
            self.deleted = HashMap::new();
            self.revision = record.revision;
        }
        let digest = self.digest(&pair.key);
        let table = &mut self.live[usize::from(digest[0])];
        let (replaces, is_recreation) = if record.is_tombstone {
            self.deleted.insert(digest, number);
            (table.remove(&digest), false)
        } else {
            (table.insert(digest, number), self.deleted.remove(&digest).is_some())
        };
        let entry = Entry {
            number,
            revision: record.revision,
            lease: pair.lease,
            length: record.bytes.len().try_into().map_err(io::Error::other)?,
            crc: crc_fast::crc32_iscsi(record.bytes),
            replaces: replaces.unwrap_or(NONE),
            is_tombstone: record.is_tombstone,
            is_recreation,
        };
        entry.apply_to(&mut self.live_numbers);
        self.ledger.push(entry)?;
        self.records += 1;
        Ok(replaces.is_some())
    }

    /// Returns the ledger, and the numbers of the live puts and of the last revision's tombstones.
    pub(crate) fn finish(self) -> io::Result<(Ledger, BitSet, impl Iterator<Item = u32>)> {
        Ok((self.ledger.finish()?, self.live_numbers, self.deleted.into_values()))
    }

    fn digest(&self, key: &[u8]) -> Digest {
        let halves = [0_u8, 1].map(|half| self.secret.hash_one((half, key)).to_le_bytes());
        std::array::from_fn(|byte| halves.as_flattened()[byte])
    }
}
