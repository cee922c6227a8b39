//! Converts an etcd snapshot that another tool has written into the form of `etcdctl snapshot save`: a bbolt database
//! followed by its SHA-256.
//!
//! ```text
//!   zip ─┐
//!   tar ─┼─▶ gzip, zlib, zstd, xz, bzip2, lz4, tar ─▶ database [hash] ─▶ database hash
//! ```
//!
//! Formats are recognised by content. Everything is streamed, so memory does not grow with the database. The hash is
//! written last, and only after every check has passed: output that was cut short by an error is never a valid snapshot.

mod database;
mod format;
mod limit;
#[cfg(test)]
mod tests;

use std::io::{self, BufReader, Cursor, Read, Seek, Write};

use self::database::Output;
use self::format::Format;
use self::limit::Budget;

/// The most bytes that an input may unpack to.
pub const MAX_UNPACKED: u64 = 128 << 30;
/// The most layers of compression and archives around a database.
const MAX_LAYERS: usize = 4;

/// Settings of [`unpack`].
#[derive(Debug, Clone, Copy)]
pub struct UnpackOptions {
    /// Accepts a database whose hash is missing or wrong, as `etcdutl snapshot restore --skip-hash-check` does.
    pub skip_hash_check: bool,
    /// The most bytes that the input may unpack to.
    pub limit: u64,
}

impl UnpackOptions {
    /// Options with the limit [`MAX_UNPACKED`].
    #[must_use]
    pub fn new(skip_hash_check: bool) -> Self {
        Self {
            skip_hash_check,
            limit: MAX_UNPACKED,
        }
    }
}

/// An input that yields no snapshot.
#[derive(Debug, thiserror::Error)]
pub enum UnpackError {
    /// There is no bbolt database in it.
    #[error(
        "it contains no etcd database: expected a snapshot or member/snap/db, plain or packed with gzip, zlib, zstd, xz, bzip2, lz4, zip or tar"
    )]
    NoDatabase,
    /// An archive has more than one database.
    #[error("the archive contains more than one etcd database: extract the one to restore")]
    SeveralDatabases,
    /// It is encrypted with age.
    #[error("it is encrypted with age: decrypt it first")]
    Encrypted,
    /// The database is not followed by a hash.
    #[error(
        "the database has no integrity hash: it is truncated, or it is a copy of member/snap/db, which requires --skip-hash-check (spec.bootstrap.restore.skipHashCheck for a store)"
    )]
    NoHash,
    /// The hash does not match the database.
    #[error("the snapshot is corrupt: its integrity hash does not match the database")]
    WrongHash,
    /// The database is shorter than its own header says.
    #[error("the database is truncated: expected {expected} bytes, but found about {found}")]
    Truncated {
        /// Bytes of the pages that are in use.
        expected: u64,
        /// Bytes that were read.
        found: u64,
    },
    /// It unpacks to more than the limit.
    #[error("its unpacked size exceeds the limit of {0} bytes")]
    TooLarge(u64),
    /// The input failed, or a layer of it is corrupt.
    #[error("it is truncated, corrupt or unreadable: {0}")]
    Read(io::Error),
    /// The output failed.
    #[error("{0}")]
    Write(io::Error),
}

/// Writes the snapshot in `input` to `output`, and returns its size in bytes.
///
/// # Errors
/// The input does not hold exactly one intact database, exceeds the limit, or either end fails.
pub fn unpack(mut input: impl Read + Seek, output: impl Write, options: UnpackOptions) -> Result<u64, UnpackError> {
    let budget = Budget::new(options.limit);
    let mut output = Output::new(output, options.skip_hash_check);
    let searched = match head(&mut input) {
        Ok(head) if Format::of(&head) == Some(Format::Zip) => search_zip(input, &budget, &mut output),
        Ok(head) => search(&mut Cursor::new(head).chain(input), 0, &budget, &mut output),
        Err(error) => Err(error),
    };
    if budget.is_exceeded() {
        return Err(UnpackError::TooLarge(options.limit));
    }
    searched?;
    output.finish()
}

/// Searches the files of a zip archive. Its index is at its end, so it is only supported as the outermost layer.
fn search_zip(input: impl Read + Seek, budget: &Budget, output: &mut Output<impl Write>) -> Result<(), UnpackError> {
    let corrupt = |error: zip::result::ZipError| UnpackError::Read(error.into());
    let mut archive = zip::ZipArchive::new(BufReader::new(input)).map_err(corrupt)?;
    for index in 0..archive.len() {
        search(&mut archive.by_index(index).map_err(corrupt)?, 1, budget, output)?;
    }
    Ok(())
}

/// Copies the database in `input` to `output`, if there is one. `depth` is the number of layers around `input`.
fn search(
    input: &mut dyn Read,
    depth: usize,
    budget: &Budget,
    output: &mut Output<impl Write>,
) -> Result<(), UnpackError> {
    let mut input = budget.limit(input, depth);
    let head = head(&mut input)?;
    let format = Format::of(&head);
    let mut input = Cursor::new(head).chain(input);
    match format {
        Some(Format::Database) => output.copy(&mut input),
        Some(Format::Age) if depth == 0 => Err(UnpackError::Encrypted),
        Some(Format::Compressed(compression)) if depth < MAX_LAYERS => {
            let mut decoded = compression.decoder(input).map_err(UnpackError::Read)?;
            search(&mut decoded, depth + 1, budget, output)
        }
        Some(Format::Tar) if depth < MAX_LAYERS => {
            let mut archive = tar::Archive::new(input);
            // Raw entries: the library would otherwise read long names of any size into memory.
            for entry in archive.entries().map_err(UnpackError::Read)?.raw(true) {
                search(&mut entry.map_err(UnpackError::Read)?, depth + 1, budget, output)?;
            }
            // The checksum of the enclosing layer comes after the archive's end.
            let rest = io::copy(&mut archive.into_inner(), &mut io::sink());
            rest.map(drop).map_err(UnpackError::Read)
        }
        _ => Ok(()),
    }
}

/// Reads the bytes by which a format is recognised.
fn head(input: &mut impl Read) -> Result<Vec<u8>, UnpackError> {
    let mut head = Vec::new();
    let read = input.take(format::HEAD).read_to_end(&mut head);
    read.map(|_| head).map_err(UnpackError::Read)
}
