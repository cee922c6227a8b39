//! The database itself: it is copied to the output, checked, and followed by its hash.

use std::io::{Read, Write};

use muster_bolt::sha256::Sha256;
use muster_bolt::size_in_use;

use crate::UnpackError;

/// The size of a database is a multiple of this, so what is left over is the hash. `etcdutl` decides in the same way.
const SECTOR: usize = 512;
/// Bytes that are copied at a time. The first part contains both meta pages at every page size.
const PART: usize = 256 << 10;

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
