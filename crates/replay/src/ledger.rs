//! The ledger: a scratch file with a few facts about each record, of the base and of the later revisions, in order.
//!
//! Hashes, leases and the layout are computed from it, so they need neither another pass over the values nor memory for
//! each revision. Records are numbered in that order. An entry is a sequence of varints, and takes about 12 bytes.

use std::fs::File;
use std::io::{self, BufRead, BufWriter, Write as _};
use std::path::{Path, PathBuf};

use crate::scratch;
use crate::set::BitSet;

/// In place of a record's number: none.
pub(crate) const NONE: u32 = u32::MAX;

/// The facts about one record.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Entry {
    pub(crate) number: u32,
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
    /// Updates the numbers of the `live` puts.
    pub(crate) fn apply_to(self, live: &mut BitSet) {
        live.remove(self.replaces);
        if !self.is_tombstone {
            live.insert(self.number);
        }
    }

    /// Numbers and revisions are stored as differences, which are small.
    fn encode(self, before: Self, bytes: &mut Vec<u8>) {
        let flags = u64::from(self.is_tombstone) | u64::from(self.is_recreation) << 1;
        for mut field in [
            u64::from(self.number - before.number) << 2 | flags,
            self.revision.wrapping_sub(before.revision).cast_unsigned(),
            self.lease.cast_unsigned(),
            self.length.into(),
            self.crc.into(),
            self.number.wrapping_sub(self.replaces).into(),
        ] {
            while field >= 0x80 {
                bytes.push(field as u8 | 0x80);
                field >>= 7;
            }
            bytes.push(field as u8);
        }
    }

    fn decode(before: Self, input: &mut impl BufRead) -> io::Result<Self> {
        let (mut fields, mut at, mut shift) = ([0_u64; 6], 0, 0);
        while at < fields.len() {
            let (buffer, mut used) = (input.fill_buf()?, 0);
            if buffer.is_empty() {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            while let Some((field, byte)) = fields.get_mut(at).zip(buffer.get(used)) {
                *field |= u64::from(byte & 0x7f).wrapping_shl(shift);
                (at, shift) = if *byte < 0x80 { (at + 1, 0) } else { (at, shift + 7) };
                used += 1;
            }
            input.consume(used);
        }
        let [first, revision, lease, length, crc, distance] = fields;
        let number = before.number.wrapping_add((first >> 2) as u32);
        Ok(Self {
            number,
            revision: before.revision.wrapping_add(revision.cast_signed()),
            lease: lease.cast_signed(),
            length: length as u32,
            crc: crc as u32,
            replaces: number.wrapping_sub(distance as u32),
            is_tombstone: first & 1 != 0,
            is_recreation: first & 2 != 0,
        })
    }
}

/// A ledger that is being written.
#[derive(Debug)]
pub(crate) struct LedgerWriter {
    directory: PathBuf,
    file: BufWriter<File>,
    entries: u32,
    bytes: u64,
    last: Entry,
    buffer: Vec<u8>,
}

impl LedgerWriter {
    pub(crate) fn new(directory: &Path) -> io::Result<Self> {
        Ok(Self {
            directory: directory.to_owned(),
            file: scratch::create(directory)?,
            entries: 0,
            bytes: 0,
            last: Entry::default(),
            buffer: Vec::new(),
        })
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn push(&mut self, entry: Entry) -> io::Result<()> {
        self.buffer.clear();
        entry.encode(self.last, &mut self.buffer);
        (self.entries, self.bytes, self.last) = (self.entries + 1, self.bytes + self.buffer.len() as u64, entry);
        self.file.write_all(&self.buffer)
    }

    /// Drops the entries up to `revision` that are not live there, as etcd's compaction does.
    pub(crate) fn compact(&mut self, revision: i64) -> io::Result<()> {
        let empty = Self::new(&self.directory)?;
        let old = std::mem::replace(self, empty).finish()?;
        let live = old.live_at(revision)?;
        for entry in old.entries() {
            let entry = entry?;
            if entry.revision > revision || live.contains(entry.number) {
                self.push(entry)?;
            }
        }
        Ok(())
    }

    pub(crate) fn finish(self) -> io::Result<Ledger> {
        Ok(Ledger {
            file: scratch::close(self.file)?,
            entries: self.entries,
        })
    }
}

/// A complete ledger.
#[derive(Debug)]
pub(crate) struct Ledger {
    file: File,
    entries: u32,
}

impl Ledger {
    pub(crate) fn entries(&self) -> impl Iterator<Item = io::Result<Entry>> {
        let (mut file, mut last) = (scratch::read(&self.file), Entry::default());
        (0..self.entries).map(move |_| Entry::decode(last, &mut file).inspect(|entry| last = *entry))
    }

    /// The numbers of the puts that are live at `revision`.
    pub(crate) fn live_at(&self, revision: i64) -> io::Result<BitSet> {
        let mut live = BitSet::default();
        for entry in self.entries() {
            let entry = entry?;
            if entry.revision > revision {
                break;
            }
            entry.apply_to(&mut live);
        }
        Ok(live)
    }
}
