//! Reads the storage version, sizes and revision directly from a database file.
//!
//! etcd 3.5 is unaware of later formats, and its `etcdutl` accepts them silently. Since 3.6, the bucket `meta` has the
//! key `storageVersion` (etcd `server/storage/schema`).

use std::collections::VecDeque;
use std::path::Path;

use muster_api::reasons::cure::Cure;
use muster_api::values::version::{MinorVersion, Version};
use muster_bolt::Database;

use crate::wording::installer;

/// The database is from a newer etcd than the one that would read it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the data is from etcd {data}, and etcd {reader} cannot read it: {}",
    Cure::UseVersion(data.to_string()).words(installer())
)]
pub(crate) struct TooNew {
    data: MinorVersion,
    reader: Version,
}

/// Checks that the etcd in `image` can read the database in `file`. If either version is unknown, the check is left to
/// etcd.
///
/// # Errors
/// The database is from a later minor version.
pub(crate) fn check_version(file: &Path, image: &str) -> Result<(), TooNew> {
    match (storage_version(file), Version::of_image(image)) {
        (Some(data), Some(reader)) if data > reader.minor_version() => Err(TooNew { data, reader }),
        _ => Ok(()),
    }
}

/// A database with which etcd would refuse every write.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the database has {size} bytes, so etcd would reject all writes with its quota of {quota}: {}",
    Cure::RaiseQuota(size.saturating_mul(2)).words(installer())
)]
pub(crate) struct OverQuota {
    size: u64,
    quota: u64,
}

/// Checks that the database in `file` is below `quota`. Like etcd, this does not count preallocated space.
///
/// # Errors
/// The database has reached the quota.
pub(crate) fn check_quota(file: &Path, quota: u64) -> Result<(), OverQuota> {
    match Database::open(file).map(|database| database.size()) {
        Ok(size) if size >= quota => Err(OverQuota { size, quota }),
        _ => Ok(()),
    }
}

/// The last revisions of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LastRevisions {
    /// The revision of the last entry in the bucket `key`, from which `etcdutl` counts; 0 if there is none.
    pub(crate) last_key: u64,
    /// The revision that etcd reports. It is higher if a compaction has removed the last entries.
    pub(crate) current: u64,
}

/// Reads the last revisions of the database in `file`. `None` if the file is not a valid database.
pub(crate) fn revisions(file: &Path) -> Option<LastRevisions> {
    let database = Database::open(file).ok()?;
    // An encoded revision starts with the main revision, big-endian.
    let main = |bytes: Vec<u8>| bytes.first_chunk().copied().map(u64::from_be_bytes);
    let last_key = database.lookup(b"key")?.last_key().and_then(main).unwrap_or(0);
    let compacted = database.lookup(b"meta")?.get(b"finishedCompactRev").and_then(main);
    Some(LastRevisions {
        last_key,
        current: last_key.max(compacted.unwrap_or(0)).max(1),
    })
}

/// The most bytes that `records` consecutive revisions take in `file`, which etcd may be using. `None` if it is unreadable,
/// which a concurrent compaction can cause.
pub(crate) fn largest_run(file: &Path, records: u64) -> Option<u64> {
    let (mut run, mut count, mut bytes, mut most) = (VecDeque::new(), 0, 0, 0);
    Database::open(file).ok()?.lookup(b"key")?.leaves(|elements, size| {
        run.push_back((elements, size));
        (count, bytes) = (count + elements, bytes + size);
        most = bytes.max(most);
        while let Some((elements, size)) = run.pop_front_if(|(first, _)| count - *first >= records) {
            (count, bytes) = (count - elements, bytes - size);
        }
    })?;
    Some(most)
}

fn storage_version(file: &Path) -> Option<MinorVersion> {
    let version = Database::open(file).ok()?.lookup(b"meta")?.get(b"storageVersion")?;
    MinorVersion::of(str::from_utf8(&version).ok()?)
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
    fn large_values_count_together_only_if_they_are_close() {
        for (distance, together) in [(1, 10), (400, 3), (1_200, 1)] {
            let (file, mut bucket) = (tempfile::NamedTempFile::new().unwrap(), muster_bolt::Bucket::default());
            (0..13_000_u32).for_each(|key| bucket.put(&key.to_be_bytes(), vec![1; 30]));
            (1..=10_u32).for_each(|key| bucket.put(&(key * distance).to_be_bytes(), vec![1; 100_000]));
            let bytes = muster_bolt::to_bytes(&[(b"key".to_vec(), bucket)].into(), 4096).unwrap();
            std::fs::write(&file, bytes).unwrap();
            assert_eq!(largest_run(file.path(), 1_000).unwrap() / 100_000, together);
        }
    }

    #[test]
    fn no_database_file_causes_a_panic_or_hang() {
        let file = tempfile::NamedTempFile::new().unwrap();
        muster_test_corpus::feed("database", |bytes| {
            std::fs::write(file.path(), bytes).unwrap();
            storage_version(file.path());
            revisions(file.path());
            largest_run(file.path(), 2);
            _ = check_quota(file.path(), 1);
            Ok(())
        });
    }

    #[test]
    fn a_meta_page_with_a_wrong_checksum_is_ignored() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for page in [0, 4096] {
            let mut damaged = include_bytes!("../../../tests/corpus/database/etcd-3.7.3-with-a-branch.db").to_vec();
            // Overwrite the fields from the root bucket to the txid. The page is now the newer one, and points outside
            // the file.
            damaged[page + 32..page + 72].fill(0x7f);
            std::fs::write(&file, damaged).unwrap();
            assert_eq!(
                revisions(file.path()).map(|last| last.current),
                Some(2),
                "offset {page}"
            );
            assert!(check_version(file.path(), "etcd:v3.6.0").is_err(), "offset {page}");
            assert!(check_quota(file.path(), 4096).is_err(), "offset {page}");
        }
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
