//! Unnamed files that are written in sequence and read from the start, any number of times.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, IntoInnerError, Read};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

const BUFFER: usize = 256 << 10;

/// A new file in `directory`, which disappears with the process.
pub(crate) fn create(directory: &Path) -> io::Result<BufWriter<File>> {
    Ok(BufWriter::with_capacity(BUFFER, tempfile::tempfile_in(directory)?))
}

pub(crate) fn close(file: BufWriter<File>) -> io::Result<File> {
    file.into_inner().map_err(IntoInnerError::into_error)
}

/// Reads `file` from the start, independently of other readers.
pub(crate) fn read(file: &File) -> impl BufRead {
    BufReader::with_capacity(BUFFER, Reader { file, offset: 0 })
}

struct Reader<'a> {
    file: &'a File,
    offset: u64,
}

impl Read for Reader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read_at(buffer, self.offset)?;
        self.offset += read as u64;
        Ok(read)
    }
}
