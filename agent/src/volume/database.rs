//! Facts about a database, read from the file itself: the oldest etcd that can read it, its size, and its revision.
//!
//! etcd 3.5 does not know that there are later formats, and its `etcdutl` takes them without a word. Since 3.6 the bucket `meta`
//! has the key `storageVersion` (etcd `server/storage/schema`). This finds single keys in a file of bbolt:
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
    "the data is from etcd {data}, and etcd {reader} cannot read it: create the cluster with spec.version {data} or \
     later"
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

/// A database with which etcd would refuse every write.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the database has {size} bytes, so etcd would reject all writes with its quota of {quota}: set \
     --quota-backend-bytes={} or more in spec.etcdOptions",
    size.saturating_mul(2)
)]
pub(crate) struct OverQuota {
    size: u64,
    quota: u64,
}

/// Checks that the database in `file` is below `quota`, as etcd measures it: without the space that the file has preallocated.
///
/// # Errors
/// It is not.
pub(crate) fn check_quota(file: &Path, quota: u64) -> Result<(), OverQuota> {
    match BoltFile::open(file).and_then(|file| file.size()) {
        Some(size) if size >= quota => Err(OverQuota { size, quota }),
        _ => Ok(()),
    }
}

/// The last revisions of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LastRevisions {
    /// That of the last entry in the bucket `key`, from which `etcdutl` counts; 0 if there is none.
    pub(crate) last_key: u64,
    /// The one that etcd reports. It is higher if a compaction has removed the last entries.
    pub(crate) current: u64,
}

/// Reads the last revisions of the database in `file`; none if it is no database.
pub(crate) fn revisions(file: &Path) -> Option<LastRevisions> {
    let file = BoltFile::open(file)?;
    // A revision begins with its main part, the highest byte first.
    let main = |bytes: Vec<u8>| bytes.first_chunk().copied().map(u64::from_be_bytes);
    let last_key = file.last_key(file.bucket(b"key")?).and_then(main).unwrap_or(0);
    let compacted = file.find(file.bucket(b"meta")?, b"finishedCompactRev");
    let compacted = compacted.and_then(|(at, length)| file.bytes(at, length)).and_then(main);
    Some(LastRevisions {
        last_key,
        current: last_key.max(compacted.unwrap_or(0)).max(1),
    })
}

fn storage_version(file: &Path) -> Option<MinorVersion> {
    let file = BoltFile::open(file)?;
    let bucket = file.bucket(b"meta")?;
    let (value, length) = file.find(bucket, b"storageVersion")?;
    MinorVersion::of(str::from_utf8(&file.bytes(value, length)?).ok()?)
}

/// A file of bbolt. Places are offsets in bytes.
struct BoltFile(File);

impl BoltFile {
    fn open(file: &Path) -> Option<Self> {
        File::open(file).ok().map(Self)
    }

    /// The place of the meta page that counts.
    fn meta(&self) -> Option<u64> {
        let metas = [0, self.page(1)?].into_iter();
        let metas = metas.filter(|page| self.number(page + HEADER, 4) == Some(MAGIC));
        metas.max_by_key(|page| self.number(page + HEADER + 48, 8))
    }

    /// Bytes of the pages in use.
    fn size(&self) -> Option<u64> {
        let pages = self.number(self.meta()? + HEADER + 40, 8)?;
        pages.checked_mul(self.number(HEADER + 8, 4)?)
    }

    /// The place of a top-level bucket.
    fn bucket(&self, name: &[u8]) -> Option<u64> {
        self.find(self.meta()? + HEADER + 16, name).map(|(at, _)| at)
    }

    /// The place of the root page of the bucket at this place.
    fn root(&self, bucket: u64) -> Option<u64> {
        match self.number(bucket, 8)? {
            0 => Some(bucket + HEADER),
            root => self.page(root),
        }
    }

    /// The last key of the bucket at this place.
    fn last_key(&self, bucket: u64) -> Option<Vec<u8>> {
        let mut page = self.root(bucket)?;
        for _ in 0..DEPTH {
            let last = page + self.number(page + 10, 2).filter(|count| *count > 0)? * HEADER;
            match self.number(page + 8, 2)? {
                BRANCH => page = self.page(self.number(last + 8, 8)?)?,
                LEAF => return self.key(last, 4).map(|(key, _)| key),
                _ => break,
            }
        }
        None
    }

    /// The place and the length of a key's value in the bucket at this place.
    fn find(&self, bucket: u64, key: &[u8]) -> Option<(u64, u64)> {
        let mut page = self.root(bucket)?;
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
            revisions(file.path());
            _ = check_quota(file.path(), 1);
            Ok(())
        });
    }

    #[test]
    fn the_revision_and_the_size_are_read_from_the_database() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/corpus/database");
        let read = |file: &str| revisions(&corpus.join(file)).map(|last| (last.last_key, last.current));
        assert_eq!(read("etcd-3.6.16.db"), Some((0, 1)));
        assert_eq!(read("etcd-3.7.3-with-a-branch.db"), Some((2, 2)));
        let fits = |quota| check_quota(&corpus.join("etcd-3.6.16.db"), quota).is_ok();
        assert_eq!([fits(4096), fits(1 << 20)], [false, true]);
    }
}
