//! The file format of bbolt, in little-endian byte order: a reader that trusts nothing, and a writer of sorted records.
//!
//! ```text
//!   page     ID (8), flags (2), elements (2), overflow pages (4); the elements; their keys and values
//!   meta     magic (4), version (4), page size (4), flags (4), root bucket (16), freelist (8), pages (8),
//!            transaction (8), checksum (8); in pages 0 and 1, of which the later valid one counts
//!   branch   element: offset of the key from the element (4), its length (4), the page that begins with it (8)
//!   leaf     element: flags (4), offset of the key (4), its length (4), length of the value after it (4)
//!   bucket   a value: root page (8), sequence (8), and the page itself if the root page is 0
//! ```
//!
//! A snapshot is such a file followed by its SHA-256, which [`snapshot_hash`] checks.

mod amend;
mod bytes;
mod lookup;
mod meta;
mod read;
pub mod sha256;
pub mod snapshot_hash;
#[cfg(test)]
mod tests;
mod write;

use std::collections::BTreeMap;
use std::io;

pub use self::amend::amend;
pub use self::lookup::Lookup;
pub use self::meta::{has_magic, size_in_use};
pub use self::read::Database;
pub use self::write::{Layout, Pages, Tree, to_bytes};

const MAGIC: u32 = 0xED0C_DAED;
const VERSION: u32 = 2;
/// Bytes of a page's header, of a bucket's, and of an element.
const HEADER: usize = 16;
/// Flags of a page.
const BRANCH: u16 = 1;
const LEAF: u16 = 2;
const META: u16 = 4;
/// The flag of a leaf element whose value is a bucket.
const BUCKET: u32 = 1;

/// Why a database cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum BoltError {
    /// The file is not an intact database.
    #[error("the database is corrupt: {0}")]
    Corrupt(String),
    /// The file cannot be read.
    #[error("cannot read the database: {0}")]
    Read(#[from] io::Error),
    /// The output failed.
    #[error("cannot write the database: {0}")]
    Write(io::Error),
}

impl BoltError {
    fn corrupt(cause: &str) -> Self {
        Self::Corrupt(cause.to_owned())
    }
}

type Result<T, E = BoltError> = std::result::Result<T, E>;

/// A bucket that is held in memory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Bucket {
    /// The counter behind bbolt's `NextSequence`.
    pub sequence: u64,
    /// The content, by key.
    pub items: BTreeMap<Vec<u8>, Item>,
}

/// What a key of a bucket stands for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Item {
    /// A plain value.
    Value(Vec<u8>),
    /// A nested bucket.
    Bucket(Bucket),
}

impl Bucket {
    /// The value of a key, unless the key is absent or names a bucket.
    pub fn value(&self, key: &[u8]) -> Option<&[u8]> {
        match self.items.get(key)? {
            Item::Value(value) => Some(value),
            Item::Bucket(_) => None,
        }
    }

    /// Sets the value of a key.
    pub fn put(&mut self, key: &[u8], value: Vec<u8>) {
        self.items.insert(key.to_vec(), Item::Value(value));
    }
}

/// The top-level buckets of a database, by name.
pub type Buckets = BTreeMap<Vec<u8>, Bucket>;

/// The values of the root bucket, by name: each is a bucket's header, and its page if that is inline.
type Headers = BTreeMap<Vec<u8>, Vec<u8>>;

/// The checksum of a meta page: FNV-1a.
fn checksum(bytes: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, step)
}
