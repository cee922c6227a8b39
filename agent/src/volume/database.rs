//! The oldest etcd that can read a database, from the file itself.
//!
//! etcd 3.5 does not know that there are later formats, and its `etcdutl` takes them without a word. Since 3.6 the bucket `meta`
//! has the key `storageVersion` (etcd `server/storage/schema`). This finds that one key in a file of bbolt:
//!
//! ```text
//!   pages 0 and 1   meta: the size of pages, the root, the transaction; the later one counts
//!   branch page     elements: position and length of a key, the page that begins with it
//!   leaf page       elements: flags, position and length of a key, length of the value behind it
//!   a bucket        a value: its root page, or 0 and the page itself
//! ```

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use muster_api::version::{MinorVersion, Version};

/// The number with which a meta page begins.
const MAGIC: u64 = 0xED0C_DAED;
/// Bytes of the header of a page, of that of a bucket, and of an element.
const HEADER: u64 = 16;
/// Flags of a page.
const BRANCH: u64 = 1;
const LEAF: u64 = 2;
/// Levels of a tree at most: the pages of a damaged file may form a circle.
const DEPTH: usize = 8;
/// Bytes that are read of a key or a value.
const LONGEST: u64 = 64;

/// A database of a later etcd than the one that is to read it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the data is of etcd {data}, and etcd {reader} cannot read it: create the cluster with a spec.version of {data} or later"
)]
pub(crate) struct TooNew {
    data: MinorVersion,
    reader: Version,
}

/// Checks that the etcd of `image` can read the database in `file`. Where either does not say its version, it is for etcd to judge.
///
/// # Errors
/// The database is of a later minor version.
pub(crate) fn check_version(file: &Path, image: &str) -> Result<(), TooNew> {
    match (storage_version(file), Version::of_image(image)) {
        (Some(data), Some(reader)) if data > reader.minor_version() => Err(TooNew { data, reader }),
        _ => Ok(()),
    }
}

fn storage_version(file: &Path) -> Option<MinorVersion> {
    let file = BoltFile(File::open(file).ok()?);
    let metas = [0, file.page(1)?]
        .into_iter()
        .filter(|page| file.number(page + HEADER, 4) == Some(MAGIC));
    let meta = metas.max_by_key(|page| file.number(page + HEADER + 48, 8))?;
    let (bucket, _) = file.find(meta + HEADER + 16, b"meta")?;
    let (value, length) = file.find(bucket, b"storageVersion")?;
    MinorVersion::of(str::from_utf8(&file.bytes(value, length)?).ok()?)
}

/// A file of bbolt. Places are offsets in bytes.
struct BoltFile(File);

impl BoltFile {
    /// The place and the length of a key's value in the bucket at this place.
    fn find(&self, bucket: u64, key: &[u8]) -> Option<(u64, u64)> {
        let mut page = match self.number(bucket, 8)? {
            0 => bucket + HEADER,
            root => self.page(root)?,
        };
        for _ in 0..DEPTH {
            let mut elements = (1..=self.number(page + 10, 2)?).map(move |index| page + index * HEADER);
            match self.number(page + 8, 2)? {
                BRANCH => {
                    let before = |element: &u64| self.key(*element, 0).is_some_and(|(first, _)| *first <= *key);
                    page = self.page(self.number(elements.take_while(before).last()? + 8, 8)?)?;
                }
                LEAF => {
                    return elements.find_map(|element| {
                        let (_, end) = self.key(element, 4).filter(|(found, _)| found == key)?;
                        Some((end, self.number(element + 12, 4)?))
                    });
                }
                _ => break,
            }
        }
        None
    }

    /// The key of an element that has `flags` bytes before its position, and the place behind that key.
    fn key(&self, element: u64, flags: u64) -> Option<(Vec<u8>, u64)> {
        let at = element + self.number(element + flags, 4)?;
        let length = self.number(element + flags + 4, 4)?;
        Some((self.bytes(at, length)?, at + length))
    }

    /// The place of a page that the file has.
    fn page(&self, id: u64) -> Option<u64> {
        let at = id.checked_mul(self.number(HEADER + 8, 4)?)?;
        self.number(at, 8).map(|_| at)
    }

    /// A number of `length` bytes, the lowest first.
    fn number(&self, at: u64, length: u64) -> Option<u64> {
        let bytes = self.bytes(at, length)?;
        Some(bytes.iter().rfold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    fn bytes(&self, at: u64, length: u64) -> Option<Vec<u8>> {
        let mut bytes = vec![0; length.min(LONGEST) as usize];
        self.0.read_exact_at(&mut bytes, at).ok().map(|()| bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_read_by_its_own_minor_version_and_by_later_ones() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/corpus/database");
        for (file, oldest) in [
            ("etcd-3.5.21.db", 5),
            ("etcd-3.6.16.db", 6),
            ("etcd-3.7.3-with-a-branch.db", 7),
        ] {
            for minor in 5..=7 {
                let checked = check_version(&corpus.join(file), &format!("etcd:v3.{minor}.30"));
                assert_eq!(checked.is_ok(), minor >= oldest, "{file} with 3.{minor}");
            }
        }
    }

    #[test]
    fn no_file_ends_the_agent_or_keeps_it() {
        let file = tempfile::NamedTempFile::new().unwrap();
        muster_test_corpus::feed("database", |bytes| {
            std::fs::write(file.path(), bytes).unwrap();
            storage_version(file.path());
            Ok(())
        });
    }
}
