//! The ledger: a scratch file with a few facts about each record, of the base and of the later revisions, in order.
//!
//! Hashes, leases and the layout are computed from it, so they need neither another pass over the values nor memory for
//! each revision. A record's position in the ledger is its number.

use std::fs::File;
use std::io::{self, Read as _};

use crate::scratch;
use crate::set::BitSet;

/// In place of a record's number: none.
pub(crate) const NONE: u32 = u32::MAX;
const ENTRY_LENGTH: usize = 32;

/// The facts about one record.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Entry {
    pub(crate) revision: i64,
    /// The ID of the key's lease, or 0.
    pub(crate) lease: i64,
    /// Bytes of the record's key and value, and their CRC-32C.
    pub(crate) length: u32,
    pub(crate) crc: u32,
    /// The number of the put that this record overwrites or deletes, or [`NONE`].
    pub(crate) replaces: u32,
    pub(crate) is_tombstone: bool,
    /// True for a put of a key that the same revision has deleted before.
    pub(crate) is_recreation: bool,
}

impl Entry {
    pub(crate) fn encode(self) -> [u8; ENTRY_LENGTH] {
        let mut bytes = [0; ENTRY_LENGTH];
        bytes[..8].copy_from_slice(&self.revision.to_le_bytes());
        bytes[8..16].copy_from_slice(&self.lease.to_le_bytes());
        bytes[16..20].copy_from_slice(&self.length.to_le_bytes());
        bytes[20..24].copy_from_slice(&self.crc.to_le_bytes());
        bytes[24..28].copy_from_slice(&self.replaces.to_le_bytes());
        bytes[28] = self.is_tombstone.into();
        bytes[29] = self.is_recreation.into();
        bytes
    }

    fn decode(bytes: [u8; ENTRY_LENGTH]) -> Self {
        let long = |at: usize| i64::from_le_bytes(std::array::from_fn(|byte| bytes[at + byte]));
        let word = |at: usize| u32::from_le_bytes(std::array::from_fn(|byte| bytes[at + byte]));
        Self {
            revision: long(0),
            lease: long(8),
            length: word(16),
            crc: word(20),
            replaces: word(24),
            is_tombstone: bytes[28] != 0,
            is_recreation: bytes[29] != 0,
        }
    }
}

/// A complete ledger.
#[derive(Debug)]
pub(crate) struct Ledger {
    pub(crate) file: File,
    pub(crate) records: u32,
}

impl Ledger {
    /// Each record's number and entry.
    pub(crate) fn entries(&self) -> impl Iterator<Item = io::Result<(u32, Entry)>> {
        let mut file = scratch::read(&self.file);
        (0..self.records).map(move |number| {
            let mut bytes = [0; ENTRY_LENGTH];
            file.read_exact(&mut bytes)?;
            Ok((number, Entry::decode(bytes)))
        })
    }

    /// The numbers of the puts that are live at `revision`.
    pub(crate) fn live_at(&self, revision: i64) -> io::Result<BitSet> {
        let mut live = BitSet::default();
        for entry in self.entries() {
            let (number, entry) = entry?;
            if entry.revision > revision {
                break;
            }
            live.remove(entry.replaces);
            if !entry.is_tombstone {
                live.insert(number);
            }
        }
        Ok(live)
    }
}
