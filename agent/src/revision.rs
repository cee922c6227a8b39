//! The revision at which a restored or recovered cluster starts.
//!
//! It must be above every revision that a client has seen: a watch from a future revision gets no error and misses changes.
//! The snapshot cannot say what clients saw after it was taken, and nothing else survives every disaster. So the revision
//! follows the clock. It is the time in microseconds, which no cluster overtakes, because none commits a million writes a second.

use k8s_openapi::jiff::Timestamp;

/// The highest revision to start at. JSON clients read numbers exactly only below 2^53, which the clock reaches in 2255.
const HIGHEST: u64 = (1 << 53) - (1 << 44);
/// The step for a snapshot that is ahead of the clock, because one of the two clocks was wrong.
const STEP: u64 = 1_000_000_000;

/// The value of `etcdutl`'s `--bump-revision` for a database whose last key has the revision `last`. It is at least 1,
/// or `etcdutl` would not mark the history as compacted.
pub(crate) fn bump(last: u64, now: Timestamp) -> u64 {
    let clock = u64::try_from(now.as_microsecond()).unwrap_or(0);
    let target = if clock > last { clock } else { last.saturating_add(STEP) };
    target.min(HIGHEST).saturating_sub(last).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn start(last: u64, time: &str) -> u64 {
        last + bump(last, time.parse().unwrap())
    }

    #[test]
    fn a_later_restore_starts_above_all_writes_since_the_one_before_whichever_snapshot_it_takes() {
        let first = start(7, "2027-01-01T00:00:00Z");
        let seen = first + 10 * 100_000;
        for snapshot in [0, 7, 1_000_000_007, first, first + 5] {
            assert!(start(snapshot, "2027-01-01T00:00:11Z") > seen, "{snapshot}");
        }
    }

    #[test]
    fn a_wrong_clock_neither_lowers_the_revision_nor_makes_it_inexact() {
        let ahead = start(7, "2027-01-01T00:00:00Z");
        assert_eq!(start(ahead, "1969-01-01T00:00:00Z"), ahead + STEP);
        let highest = start(7, "9999-01-01T00:00:00Z");
        assert!(highest < 1 << 53);
        assert_eq!(start(highest, "2027-01-01T00:00:00Z"), highest + 1);
    }
}
