//! The limit on unpacked bytes, which stops a small file that expands without end.

use std::cell::Cell;
use std::io::{self, Read};

use crate::MAX_LAYERS;

/// Counts the bytes that were read at each depth. All files of an archive share one count.
pub(crate) struct Budget {
    limit: u64,
    read: [Cell<u64>; MAX_LAYERS + 1],
}

/// A reader that fails once its count is above the limit.
pub(crate) struct Limited<'a, R> {
    input: R,
    limit: u64,
    read: &'a Cell<u64>,
}

impl Budget {
    pub(crate) fn new(limit: u64) -> Self {
        Self {
            limit,
            read: Default::default(),
        }
    }

    /// Counts what is read from `input`, which has `depth` layers around it.
    pub(crate) fn limit<R: Read>(&self, input: R, depth: usize) -> Limited<'_, R> {
        Limited {
            input,
            limit: self.limit,
            read: &self.read[depth],
        }
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.read.iter().any(|read| read.get() > self.limit)
    }
}

impl<R: Read> Read for Limited<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = self.input.read(buffer)?;
        self.read.set(self.read.get() + bytes as u64);
        if self.read.get() > self.limit {
            Err(io::ErrorKind::FileTooLarge.into())
        } else {
            Ok(bytes)
        }
    }
}
