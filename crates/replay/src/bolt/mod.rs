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

mod read;
#[cfg(test)]
mod tests;
mod write;

use std::collections::BTreeMap;

pub(crate) use self::read::Database;
pub(crate) use self::write::{Layout, Pages, Tree};

const MAGIC: u32 = 0xED0C_DAED;
const VERSION: u32 = 2;
/// Bytes of a page's header, of a bucket's, and of an element.
const HEADER: usize = 16;
/// Bytes of a meta page that its checksum covers, after the header.
const META_LENGTH: usize = 56;
/// Flags of a page.
const BRANCH: u16 = 1;
const LEAF: u16 = 2;
const META: u16 = 4;
/// The flag of a leaf element whose value is a bucket.
const BUCKET: u32 = 1;

/// A bucket that is held in memory.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Bucket {
    pub(crate) sequence: u64,
    pub(crate) items: BTreeMap<Vec<u8>, Item>,
}

/// What a key of a bucket stands for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Item {
    Value(Vec<u8>),
    Bucket(Bucket),
}

impl Bucket {
    pub(crate) fn value(&self, key: &[u8]) -> Option<&[u8]> {
        match self.items.get(key)? {
            Item::Value(value) => Some(value),
            Item::Bucket(_) => None,
        }
    }

    pub(crate) fn put(&mut self, key: &[u8], value: Vec<u8>) {
        self.items.insert(key.to_vec(), Item::Value(value));
    }
}

/// The top-level buckets of a database, by name.
pub(crate) type Buckets = BTreeMap<Vec<u8>, Bucket>;

/// The checksum of a meta page: FNV-1a.
fn checksum(bytes: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, step)
}
