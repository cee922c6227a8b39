//! The hash at the end of each snapshot: etcd ends the stream with the SHA-256 of all that went before (`Snapshot` in etcd's
//! `v3rpc/maintenance.go`), and `etcdctl` and `etcdutl` keep it in the file.

use crate::sha256::Sha256;

/// Bytes of the hash.
const HASH: usize = 32;
/// Bytes of which the size of a database is a multiple.
const SECTOR: u64 = 512;

/// A snapshot that passes by.
#[derive(Clone, Default)]
pub struct SnapshotHash {
    hash: Sha256,
    /// The last bytes, which may be the hash.
    tail: Vec<u8>,
    received: u64,
}

/// A snapshot that is not what etcd sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotDamage {
    /// Its end is missing.
    #[error(
        "the snapshot is truncated after {0} bytes, or is not from `etcdctl snapshot save`: it has no integrity hash"
    )]
    Short(u64),
    /// Something in it is another.
    #[error("the snapshot is corrupt: its integrity hash does not match")]
    Changed,
}

impl SnapshotHash {
    /// Takes the next bytes into account.
    pub fn push(&mut self, bytes: &[u8]) {
        self.received += bytes.len() as u64;
        // Large parts are hashed where they are.
        let certain = (self.tail.len() + bytes.len()).saturating_sub(HASH);
        let of_tail = certain.min(self.tail.len());
        self.hash.update(&self.tail[..of_tail]);
        self.tail.drain(..of_tail);
        let (certain, rest) = bytes.split_at(certain - of_tail);
        self.hash.update(certain);
        self.tail.extend_from_slice(rest);
    }

    /// Bytes so far.
    #[must_use]
    pub fn received(&self) -> u64 {
        self.received
    }

    /// SHA-256 of all bytes so far, as `sha256sum` prints it. At the end it is that of the whole file, etcd's own hash included.
    #[must_use]
    pub fn of_all(&self) -> String {
        let mut all = self.hash.clone();
        all.update(&self.tail);
        all.hexadecimal()
    }

    /// Checks at the end that nothing is missing or changed.
    ///
    /// # Errors
    /// The end is missing, or the hash is another one.
    pub fn check(self) -> Result<(), SnapshotDamage> {
        if self.received % SECTOR != HASH as u64 {
            return Err(SnapshotDamage::Short(self.received));
        }
        if self.hash.bytes() == self.tail {
            Ok(())
        } else {
            Err(SnapshotDamage::Changed)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A database of two sectors, with its hash.
    fn sent() -> Vec<u8> {
        let database = vec![7; 1024];
        [database.clone(), Sha256::of(&database)].concat()
    }

    fn check<'a>(parts: impl Iterator<Item = &'a [u8]>) -> Result<(), SnapshotDamage> {
        let mut hash = SnapshotHash::default();
        parts.for_each(|part| hash.push(part));
        hash.check()
    }

    #[test]
    fn a_snapshot_is_whole_in_any_parts() {
        for size in [1, 31, 32, 33, 1024, 2000] {
            assert_eq!(check(sent().chunks(size)), Ok(()), "in parts of {size}");
        }
    }

    #[test]
    fn the_hash_of_all_has_that_of_etcd_in_it() {
        let mut hash = SnapshotHash::default();
        sent().chunks(100).for_each(|part| hash.push(part));
        let mut whole = Sha256::default();
        whole.update(&sent());
        assert_eq!(hash.of_all(), whole.hexadecimal());
    }

    #[test]
    fn one_that_breaks_off_or_is_changed_is_known() {
        let whole = sent();
        let mut changed = whole.clone();
        changed[5] ^= 1;
        for (bytes, damage) in [
            (&whole[..1055], SnapshotDamage::Short(1055)),
            (&whole[..512], SnapshotDamage::Short(512)),
            (&whole[..0], SnapshotDamage::Short(0)),
            (&whole[..544], SnapshotDamage::Changed),
            (&changed[..], SnapshotDamage::Changed),
        ] {
            assert_eq!(check([bytes].into_iter()), Err(damage));
        }
    }
}
