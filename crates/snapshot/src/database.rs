//! The database itself: it is copied to the output, checked, and followed by its hash.

use std::io::{Read, Write};

use muster_api::sha256::Sha256;

use crate::UnpackError;

/// The number in each of bbolt's two meta pages, which are the first pages of a database.
const MAGIC: u64 = 0xED0C_DAED;
/// Offsets in a meta page: the magic number, the page size, the number of pages in use, the transaction.
const AT_MAGIC: usize = 16;
const AT_PAGE_SIZE: usize = 24;
const AT_PAGES: usize = 56;
const AT_TRANSACTION: usize = 64;
/// The size of a database is a multiple of this, so what is left over is the hash. `etcdutl` decides in the same way.
const SECTOR: usize = 512;
/// Bytes that are copied at a time. The first part contains both meta pages at every page size.
const PART: usize = 256 << 10;

/// True if a file that begins with `head` is a bbolt database.
pub(crate) fn has_magic(head: &[u8]) -> bool {
    number(head, AT_MAGIC, 4) == Some(MAGIC)
}

/// The destination of the one database in an input.
pub(crate) struct Output<W> {
    output: W,
    skip_hash_check: bool,
    /// The size and the hash of the database, once it was copied.
    copied: Option<(u64, Vec<u8>)>,
}

impl<W: Write> Output<W> {
    pub(crate) fn new(output: W, skip_hash_check: bool) -> Self {
        Self {
            output,
            skip_hash_check,
            copied: None,
        }
    }

    /// Copies a database without its hash, and checks it.
    pub(crate) fn copy(&mut self, input: &mut impl Read) -> Result<(), UnpackError> {
        if self.copied.is_some() {
            return Err(UnpackError::SeveralDatabases);
        }
        let (mut hash, mut found, mut expected) = (Sha256::default(), 0, None);
        let mut part = Vec::with_capacity(PART);
        let trailer = loop {
            part.clear();
            let read = input.by_ref().take(PART as u64).read_to_end(&mut part);
            let read = read.map_err(UnpackError::Read)?;
            expected.get_or_insert_with(|| size_in_use(&part));
            let (sectors, rest) = part.split_at(read - read % SECTOR);
            hash.update(sectors);
            self.output.write_all(sectors).map_err(UnpackError::Write)?;
            found += sectors.len() as u64;
            if read < PART {
                break rest;
            }
        };
        if let Some(expected) = expected.filter(|expected| found < *expected) {
            return Err(UnpackError::Truncated { expected, found });
        }
        let hash = hash.bytes().to_vec();
        match trailer {
            _ if self.skip_hash_check || trailer == hash => {}
            [] => return Err(UnpackError::NoHash),
            _ => return Err(UnpackError::WrongHash),
        }
        self.copied = Some((found, hash));
        Ok(())
    }

    /// Writes the hash, which makes the output a snapshot. Returns the size of the output.
    pub(crate) fn finish(mut self) -> Result<u64, UnpackError> {
        let (size, hash) = self.copied.ok_or(UnpackError::NoDatabase)?;
        let written = self.output.write_all(&hash).and_then(|()| self.output.flush());
        written.map_err(UnpackError::Write)?;
        Ok(size + hash.len() as u64)
    }
}

/// Bytes of the pages in use, by the later of the two meta pages in `start`. It is at least both meta pages.
fn size_in_use(start: &[u8]) -> u64 {
    let page_size = number(start, AT_PAGE_SIZE, 4).unwrap_or(SECTOR as u64);
    let second = usize::try_from(page_size).ok().and_then(|at| start.get(at..));
    let metas = [Some(start), second]
        .into_iter()
        .flatten()
        .filter(|page| has_magic(page));
    let latest = metas.max_by_key(|page| number(page, AT_TRANSACTION, 8));
    let pages = latest.and_then(|page| number(page, AT_PAGES, 8));
    pages.unwrap_or(0).max(2).saturating_mul(page_size)
}

/// Reads a little-endian number of `length` bytes.
fn number(bytes: &[u8], at: usize, length: usize) -> Option<u64> {
    let bytes = bytes.get(at..at + length)?;
    Some(bytes.iter().rfold(0, |number, byte| number << 8 | u64::from(*byte)))
}
