//! The revision at which a cluster starts after a restore, a recovery, a rollback or an import of volumes.
//!
//! It must be above every revision that a client has seen: a watch from a future revision gets no error and misses changes.
//! A snapshot cannot say what clients saw later, and only the clock survives every disaster. So the revision is a count of
//! ticks, which no cluster overtakes while it commits fewer revisions than one a tick.

use k8s_openapi::jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The lowest revision that Lua's cjson rounds, because it writes 14 digits.
const FIFTEEN_DIGITS: u64 = 10_u64.pow(14);
/// Stands for an unknown revision on the long scale, and is below all of them.
pub const SOME_LONG_REVISION: u64 = 10_u64.pow(15);
/// JSON clients read numbers exactly only below this. A higher revision in a note or an archive is damage.
const INEXACT: u64 = 1 << 53;
/// The start of the short scale, 2026-01-01T00:00:00Z, in microseconds since 1970.
const SHORT_EPOCH: u64 = 1_767_225_600_000_000;
/// Microseconds in a tick of the short scale.
const SHORT_TICK: u64 = 10;
/// The step beyond a revision that is ahead of the clock, because the clock is wrong or was.
const STEP: u64 = 1_000_000_000;

/// Scale of the first revision after the next restore, recovery or rollback. Short
/// has at most 14 digits, which Lua clients such as APISIX need. Long has 16. If
/// Short follows Long, revisions go backwards, and you must restart all clients.
/// Data that already has 16 digits keeps them. Changing this replaces no pods.
/// Default: Long if the cluster is known to have had 16 digits, otherwise Short.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RevisionScale {
    /// 100,000 revisions a second since 2026: at most 14 digits until 2057.
    Short,
    /// 1,000,000 revisions a second since 1970: 16 digits, which Lua clients round.
    Long,
}

impl RevisionScale {
    /// The scale that `revision` is on.
    #[must_use]
    pub fn of(revision: u64) -> Self {
        if revision < FIFTEEN_DIGITS {
            Self::Short
        } else {
            Self::Long
        }
    }

    /// The name in the spec and in the birth record.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Short => "Short",
            Self::Long => "Long",
        }
    }

    /// The revision for a time. It stops short of the scale's end, so that a clock that is far ahead leaves room for writes.
    fn clock(self, now: Timestamp) -> u64 {
        let microseconds = u64::try_from(now.as_microsecond()).unwrap_or(0);
        match self {
            Self::Short => (microseconds.saturating_sub(SHORT_EPOCH) / SHORT_TICK).min(FIFTEEN_DIGITS - 1000 * STEP),
            Self::Long => microseconds.min(INEXACT - (1 << 44)),
        }
    }
}

/// The highest of `revisions` that a cluster can have had; 0 if there is none.
#[must_use]
pub fn highest(revisions: impl IntoIterator<Item = u64>) -> u64 {
    revisions.into_iter().filter(|it| *it < INEXACT).max().unwrap_or(0)
}

/// Chooses the first revision of a cluster whose data ends at the revision `data`. The result is always above `data`.
///
/// It is also above each of `seen`, the revisions that clients may have seen, and on the long scale if one of them is. The
/// one exception is the `chosen` scale `Short`, which disregards those on the long scale if the data allows it.
#[must_use]
pub fn first_revision(data: u64, seen: &[u64], chosen: Option<RevisionScale>, now: Timestamp) -> u64 {
    let shortens = chosen == Some(RevisionScale::Short) && RevisionScale::of(data) == RevisionScale::Short;
    let counts = |revision: &u64| !shortens || RevisionScale::of(*revision) == RevisionScale::Short;
    let floor = highest(seen.iter().copied().filter(counts)).max(data);
    let scale = match chosen {
        Some(RevisionScale::Long) => RevisionScale::Long,
        Some(RevisionScale::Short) | None => RevisionScale::of(floor),
    };
    match scale.clock(now) {
        clock if clock > floor => clock,
        _ => floor.saturating_add(STEP),
    }
}

#[cfg(test)]
mod tests {
    use super::RevisionScale::{Long, Short};
    use super::*;

    const NOW: &str = "2027-01-01T00:00:00Z";
    const LONG_NOW: u64 = 1_798_761_600_000_000;
    const SHORT_NOW: u64 = 3_153_600_000_000;
    const EARLIER_LONG: u64 = 1_798_313_643_006_458;

    fn first(data: u64, seen: &[u64], chosen: Option<RevisionScale>, time: &str) -> u64 {
        first_revision(data, seen, chosen, time.parse().unwrap())
    }

    #[test]
    fn revisions_follow_the_clock_with_at_most_14_digits_for_30_years() {
        assert_eq!(first(7, &[], None, NOW), SHORT_NOW);
        let late = first(7, &[], None, "2057-01-01T00:00:00Z");
        assert!(late < FIFTEEN_DIGITS);
        assert_eq!(first(7, &[], None, "2057-01-01T00:00:01Z"), late + 100_000);
    }

    #[test]
    fn a_later_restore_starts_above_all_writes_since_the_one_before_whichever_snapshot_it_takes() {
        let written = SHORT_NOW + 10 * 100_000;
        for snapshot in [0, 7, 1_000_000_007, SHORT_NOW, SHORT_NOW + 5] {
            assert!(
                first(snapshot, &[], None, "2027-01-01T00:00:11Z") > written,
                "{snapshot}"
            );
        }
    }

    #[test]
    fn a_cluster_that_had_16_digits_keeps_them_even_from_an_older_snapshot() {
        assert_eq!(first(EARLIER_LONG, &[], None, NOW), LONG_NOW);
        assert_eq!(first(7, &[9, EARLIER_LONG], None, NOW), LONG_NOW);
        assert_eq!(first(7, &[SOME_LONG_REVISION], None, NOW), LONG_NOW);
    }

    #[test]
    fn a_chosen_scale_wins_but_never_lowers_the_revision_of_the_data() {
        assert_eq!(first(7, &[], Some(Long), NOW), LONG_NOW);
        assert_eq!(first(7, &[EARLIER_LONG], Some(Short), NOW), SHORT_NOW);
        let ahead = SHORT_NOW + 5;
        assert_eq!(first(7, &[EARLIER_LONG, ahead], Some(Short), NOW), ahead + STEP);
        assert_eq!(first(EARLIER_LONG, &[LONG_NOW], Some(Short), NOW), LONG_NOW + STEP);
    }

    #[test]
    fn a_wrong_clock_neither_lowers_the_revision_nor_leaves_the_scale() {
        for (chosen, end) in [(None, FIFTEEN_DIGITS), (Some(Long), INEXACT)] {
            let mut last = first(7, &[], chosen, NOW);
            for time in [
                "1969-01-01T00:00:00Z",
                NOW,
                "9999-01-01T00:00:00Z",
                "9999-01-01T00:00:00Z",
                NOW,
            ] {
                let next = first(7, &[last], chosen, time);
                assert!((last + STEP..end).contains(&next), "{next} after {last} at {time}");
                last = next;
            }
        }
    }

    #[test]
    fn a_damaged_note_is_disregarded() {
        assert_eq!(first(7, &[u64::MAX], None, NOW), SHORT_NOW);
    }
}
