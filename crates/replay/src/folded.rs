//! Writes the snapshot: the records that are kept, the other buckets, and the SHA-256.

use std::fs::File;
use std::io::{self, BufWriter, IntoInnerError, Write};

use muster_bolt::{Buckets, Database, Layout, Pages, Tree};
use ring::digest::{Context, SHA256, SHA256_OUTPUT_LEN};

use crate::error::{ReplayError, Result};
use crate::ledger::{Entry, Ledger};
use crate::record::{KEY_BUCKET, key_length};
use crate::set::BitSet;
use crate::{Checkpoint, Summary, hash, scratch, spool};

/// Bytes of a write to the output.
const BUFFER: usize = 256 << 10;

/// A verified snapshot that is ready to be written. It is `Send` and `Sync`.
#[derive(Debug)]
pub struct Folded {
    content: Content,
    layout: Layout,
    summary: Summary,
}

/// The sources of a snapshot.
#[derive(Debug)]
pub(crate) struct Content {
    pub(crate) base: Database,
    pub(crate) spool: File,
    pub(crate) ledger: Ledger,
    /// The numbers of the records to write.
    pub(crate) kept: BitSet,
    /// All buckets, with `key` left empty.
    pub(crate) buckets: Buckets,
}

impl Folded {
    /// Computes the layout. `summary` gets the size of the snapshot.
    pub(crate) fn new(content: Content, summary: impl FnOnce(u64) -> Summary) -> Result<Self> {
        let unknown = Layout::unknown(content.base.page_size());
        let layout = Pages::write_database(&mut io::sink(), unknown, &content.buckets, KEY_BUCKET, |tree| {
            content.put_blanks(tree)
        })?;
        Ok(Self {
            content,
            layout,
            summary: summary(layout.size() + SHA256_OUTPUT_LEN as u64),
        })
    }

    /// What the snapshot will hold.
    #[must_use]
    pub fn summary(&self) -> Summary {
        self.summary
    }

    /// Streams the snapshot in large writes, and may be called again for a retry. The SHA-256 comes last, so output that an
    /// error has cut short is never a valid snapshot.
    ///
    /// Returns what `HashKV` of revision 0 answers for the snapshot. The source gives the same answer if it is at the target
    /// and compacted there.
    ///
    /// # Errors
    /// The output fails, or the base or a scratch file has changed or fails.
    pub fn write(&self, output: impl Write) -> Result<Checkpoint> {
        self.write_to(&mut { output })
    }

    /// Not generic, so that it is compiled with this crate's optimisation level.
    fn write_to(&self, output: &mut dyn Write) -> Result<Checkpoint> {
        let (content, revision) = (&self.content, self.summary.revision);
        let result = Checkpoint {
            hash: hash::hash(&content.ledger, revision, revision)?.found,
            revision,
            compact_revision: revision,
        };
        let mut buffered = BufWriter::with_capacity(BUFFER, Hashing(output, Context::new(&SHA256)));
        let layout = Pages::write_database(&mut buffered, self.layout, &content.buckets, KEY_BUCKET, |tree| {
            content.put_records(tree)
        })?;
        if layout != self.layout {
            return Err(changed());
        }
        let flushed = buffered.into_inner().map_err(IntoInnerError::into_error);
        let written = flushed.and_then(|Hashing(output, hash)| {
            output.write_all(hash.finish().as_ref())?;
            output.flush()
        });
        written.map(|()| result).map_err(ReplayError::Write)
    }
}

impl Content {
    fn kept_entries(&self) -> impl Iterator<Item = io::Result<Entry>> {
        let is_dropped = |entry: &Entry| !self.kept.contains(entry.number);
        let entries = self.ledger.entries();
        entries.filter(move |entry| !entry.as_ref().is_ok_and(is_dropped))
    }

    /// Puts zeros with the sizes of the kept records.
    fn put_blanks(&self, tree: &mut Tree<'_, '_>) -> Result<()> {
        let mut zeros = Vec::new();
        for entry in self.kept_entries() {
            let entry = entry?;
            let length = entry.length as usize;
            zeros.resize(zeros.len().max(length), 0);
            put(tree, &zeros[..length], entry)?;
        }
        Ok(())
    }

    /// Puts the kept records. Each must still have the CRC with which it was verified.
    fn put_records(&self, tree: &mut Tree<'_, '_>) -> Result<()> {
        let mut copy = |bytes: &[u8], entry: Entry| {
            if crc_fast::crc32_iscsi(bytes) == entry.crc {
                put(tree, bytes, entry)
            } else {
                Err(changed())
            }
        };
        let (mut entries, mut numbers) = (self.kept_entries(), 0..=u32::MAX);
        self.base.scan(KEY_BUCKET, |bytes, _| {
            if self.kept.contains(numbers.next().ok_or_else(changed)?) {
                copy(bytes, entries.next().ok_or_else(changed)??)
            } else {
                Ok(())
            }
        })?;
        let (mut spooled, mut bytes) = (scratch::read(&self.spool), Vec::new());
        for entry in entries {
            let entry = entry?;
            while spool::read(&mut spooled, &mut bytes)? != entry.number {}
            copy(&bytes, entry)?;
        }
        Ok(())
    }
}

fn put(tree: &mut Tree<'_, '_>, bytes: &[u8], entry: Entry) -> Result<()> {
    let parts = bytes.split_at_checked(key_length(entry.is_tombstone));
    let (key, value) = parts.ok_or_else(changed)?;
    Ok(tree.put(key, value)?)
}

fn changed() -> ReplayError {
    ReplayError::Scratch(io::Error::other("their content has changed during the restore"))
}

/// An output, and the hash of what it has taken.
struct Hashing<'a>(&'a mut dyn Write, Context);

impl Write for Hashing<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.0.write(bytes)?;
        self.1.update(&bytes[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
