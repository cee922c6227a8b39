//! etcd's `HashKV`, computed from the ledger (etcd `server/storage/mvcc/hash.go`).
//!
//! The hash at revision R with compact revision C is the CRC-32C of the word `key`, then of each record up to R that is later
//! than C or live at R. CRCs can be concatenated, so the CRC and the length of each record are enough.

use std::cmp::Reverse;
use std::io;

use crate::error::{ReplayError, Result};
use crate::ledger::{Entry, Ledger};
use crate::record::KEY_BUCKET;
use crate::{Checkpoint, Verification};

/// The most checkpoints to try while they are inconclusive. Each takes two passes over the ledger.
const ATTEMPTS: usize = 4;

/// The checkpoints to try for `target`, the newest first. The ledger lacks the history up to `compacted`.
fn candidates(checkpoints: &[Checkpoint], compacted: i64, target: i64) -> Vec<Checkpoint> {
    let is_usable = |it: &&Checkpoint| {
        (1..=target).contains(&it.revision) && (compacted..=it.revision).contains(&it.compact_revision.max(0))
    };
    let mut usable: Vec<_> = checkpoints.iter().filter(is_usable).copied().collect();
    usable.sort_by_key(|checkpoint| Reverse(checkpoint.revision));
    usable.truncate(ATTEMPTS);
    usable
}

/// The revision up to which [`verify`] needs no history, for any target from `revision` on. A checkpoint that is not known yet
/// is of a later compaction, and so needs less.
pub(crate) fn horizon(checkpoints: &[Checkpoint], compacted: i64, revision: i64) -> i64 {
    let mut needed = candidates(checkpoints, compacted, revision);
    if needed.len() < ATTEMPTS {
        return compacted;
    }
    needed.extend(checkpoints.iter().filter(|it| it.revision > revision));
    let starts = needed.iter().map(|it| it.compact_revision);
    starts.fold(revision - 1, Ord::min).max(compacted)
}

/// Verifies the newest of `checkpoints` up to `target` for which the ledger, which is compacted at `compacted`, has the history.
pub(crate) fn verify(ledger: &Ledger, checkpoints: &[Checkpoint], compacted: i64, target: i64) -> Result<Verification> {
    if !checkpoints.iter().any(|it| (1..=target).contains(&it.revision)) {
        return Ok(Verification::NoCheckpoint);
    }
    for expected in candidates(checkpoints, compacted, target) {
        let Hash { found, is_certain } = hash(ledger, expected.revision, expected.compact_revision)?;
        if found == expected.hash {
            return Ok(Verification::Verified(expected.revision));
        } else if is_certain {
            return Err(ReplayError::CheckpointDiffers { expected, found });
        }
    }
    Ok(Verification::Compacted)
}

pub(crate) struct Hash {
    pub(crate) found: u32,
    /// False if etcd may compute another hash from the same history. That happens in two cases:
    ///
    /// - No key is live. etcd may then hash whatever its compactions have left so far.
    /// - A live key was deleted and put again in one revision. A compaction at that revision keeps the tombstone, and drops
    ///   the put.
    is_certain: bool,
}

pub(crate) fn hash(ledger: &Ledger, revision: i64, compact_revision: i64) -> io::Result<Hash> {
    let live = ledger.live_at(revision)?;
    let mut found = crc_fast::crc32_iscsi(KEY_BUCKET);
    let (mut has_live, mut has_recreation) = (false, false);
    for entry in ledger.entries() {
        let entry = entry?;
        if entry.revision > revision {
            break;
        }
        let (is_live, is_compacted) = (live.contains(entry.number), entry.revision <= compact_revision);
        if is_live || !is_compacted {
            found = append(found, entry);
        }
        has_live |= is_live;
        has_recreation |= is_live && is_compacted && entry.is_recreation;
    }
    Ok(Hash {
        found,
        is_certain: (has_live || compact_revision <= 0) && !has_recreation,
    })
}

/// The CRC of some bytes, followed by a record. `crc_fast::checksum_combine` builds matrices in each call, which is too slow
/// for millions of records.
fn append(crc: u32, record: Entry) -> u32 {
    let digits = record.length.to_le_bytes().into_iter().zip(&SHIFTS);
    let shifts = digits.filter(|(digit, _)| *digit != 0);
    shifts.fold(crc, |crc, (digit, shifts)| multiply(crc, shifts[usize::from(digit)])) ^ record.crc
}

/// The polynomials 1 and CRC-32C's, in its reflected notation.
const ONE: u32 = 1 << 31;
const CASTAGNOLI: u32 = 0x82F6_3B78;

/// `SHIFTS[place][digit]` is x^(8 · digit · 256^place), the factor that moves a CRC past that many bytes.
static SHIFTS: [[u32; 256]; 4] = {
    let mut shifts = [[ONE; 256]; 4];
    let (mut place, mut step) = (0, ONE >> 8);
    while place < 4 {
        let mut digit = 1;
        while digit < 256 {
            shifts[place][digit] = multiply(shifts[place][digit - 1], step);
            digit += 1;
        }
        step = multiply(shifts[place][255], step);
        place += 1;
    }
    shifts
};

/// The product of two polynomials, modulo CRC-32C's.
const fn multiply(left: u32, mut right: u32) -> u32 {
    let (mut product, mut bit) = (0, 32);
    while bit > 0 {
        bit -= 1;
        product ^= right & ((left >> bit) & 1).wrapping_neg();
        right = (right >> 1) ^ (CASTAGNOLI & (right & 1).wrapping_neg());
    }
    product
}
