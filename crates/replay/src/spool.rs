//! The spool: a scratch file with the records after the base. Those that are no longer live are swept out of it, so its
//! size follows the live data and not the history.

use std::fs::File;
use std::io::{self, BufWriter, Read, Seek as _, SeekFrom, Write};
use std::path::Path;

use crate::scratch;

/// Bytes of a record's number and length.
const HEADER: u64 = 8;

#[derive(Debug)]
pub(crate) struct Spool {
    file: BufWriter<File>,
    bytes: u64,
}

impl Spool {
    pub(crate) fn new(directory: &Path) -> io::Result<Self> {
        Ok(Self {
            file: scratch::create(directory)?,
            bytes: 0,
        })
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn push(&mut self, number: u32, record: &[u8]) -> io::Result<()> {
        self.bytes += HEADER + record.len() as u64;
        write(&mut self.file, number, record)
    }

    /// Moves the records to keep to the front, and frees the rest. It needs no space, because writing never overtakes reading.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(u32) -> bool) -> io::Result<()> {
        self.file.flush()?;
        let file = self.file.get_ref().try_clone()?;
        let (mut input, mut record) = (scratch::read(&file), Vec::new());
        let (mut passed, mut kept) = (0, 0);
        while passed < self.bytes {
            let number = read(&mut input, &mut record)?;
            let (length, is_in_place) = (HEADER + record.len() as u64, kept == passed);
            passed += length;
            if is_kept(number) {
                kept += length;
                if !is_in_place {
                    write(&mut self.file, number, &record)?;
                }
            } else if is_in_place {
                self.file.seek(SeekFrom::Start(kept))?;
            }
        }
        self.file.flush()?;
        self.bytes = kept;
        file.set_len(kept)
    }

    pub(crate) fn close(self) -> io::Result<File> {
        scratch::close(self.file)
    }
}

fn write(output: &mut impl Write, number: u32, record: &[u8]) -> io::Result<()> {
    let length = u32::try_from(record.len()).map_err(io::Error::other)?;
    output.write_all([number, length].map(u32::to_le_bytes).as_flattened())?;
    output.write_all(record)
}

/// Reads the next record, and returns its number.
pub(crate) fn read(input: &mut impl Read, record: &mut Vec<u8>) -> io::Result<u32> {
    let mut header = [[0; 4]; 2];
    input.read_exact(header.as_flattened_mut())?;
    let [number, length] = header.map(u32::from_le_bytes);
    record.resize(length as usize, 0);
    input.read_exact(record).map(|()| number)
}
