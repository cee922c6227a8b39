//! Whether two members have the same revision, and whether a member agrees with a majority. The agents and backups share these rules.
//!
//! A linearizable read returns at least the revision of every read that ended before it began. So the revisions of reads that alternate
//! between two members never decrease, unless one of them has applied other writes. That needs no write and no hash, and a member that lags
//! only responds later. A write between two reads can hide a small difference, so a comparison takes many reads.
//! It ends early with a proof: a member that is ahead never returns the revision that the other has just returned.

use std::time::Duration;

/// How long a comparison may take. After that, it is judged by the reads so far.
pub const TIME_TO_COMPARE: Duration = Duration::from_secs(10);
/// The reads of a comparison, at both members together. At 350 writes a second, about one pair in eight shows a difference of one revision.
const READS: u32 = 120;
/// The reads without which an interrupted comparison shows no agreement.
const FEWEST_READS: u32 = 40;
/// The decreases that show a difference. One could be a single stale read.
const DECREASES: u32 = 2;
/// The reads at each member that repeat the revision of the other, and so prove that it is not ahead. One could be a stale read.
const REPEATS: u32 = 2;

/// The result of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Agreement {
    /// No difference was found.
    Agrees,
    /// The data differs.
    Differs,
}

/// Linearizable reads, one after the other, that alternate between two members of one cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AlternatingReads {
    reads: u32,
    decreases: u32,
    /// For each of the two members, the reads that returned the revision of the read before.
    repeats: [u32; 2],
    last: i64,
    highest: i64,
}

impl AlternatingReads {
    /// Reads the two members in turn, until there are enough reads or one fails. With `needs_proof`, an agreement without a proof is
    /// not enough. The caller cancels this after [`TIME_TO_COMPARE`], and still has the reads so far.
    pub async fn alternate<M: Copy, F>(&mut self, members: [M; 2], needs_proof: bool, read_revision: impl Fn(M) -> F)
    where
        F: Future<Output = Option<i64>>,
    {
        for member in members.into_iter().cycle() {
            let Some(revision) = read_revision(member).await else {
                return;
            };
            self.note(revision);
            let is_unproven = self.agreement() == Some(Agreement::Agrees) && !self.is_proven();
            let awaits_proof = needs_proof && is_unproven;
            if !self.needs_more() && !awaits_proof {
                return;
            }
        }
    }

    /// Records the revision of the next read.
    fn note(&mut self, revision: i64) {
        if revision < self.last {
            self.decreases += 1;
        } else if revision == self.last && self.reads > 0 {
            self.repeats[self.reads as usize % 2] += 1;
        }
        self.reads += 1;
        self.last = revision;
        self.highest = self.highest.max(revision);
    }

    /// Whether another read is needed. A first decrease doubles their number.
    fn needs_more(&self) -> bool {
        !self.is_proven() && self.decreases < DECREASES && self.reads < READS * (1 + self.decreases)
    }

    /// Whether neither member is ahead, so that no write can have hidden a difference.
    #[must_use]
    pub fn is_proven(&self) -> bool {
        self.decreases == 0 && self.repeats.iter().all(|repeats| *repeats >= REPEATS)
    }

    /// What the reads so far show, if anything.
    #[must_use]
    pub fn agreement(&self) -> Option<Agreement> {
        if self.decreases >= DECREASES {
            Some(Agreement::Differs)
        } else if self.is_proven() || (self.decreases == 0 && self.reads >= FEWEST_READS) {
            Some(Agreement::Agrees)
        } else {
            None
        }
    }

    /// The highest revision that either member has returned.
    #[must_use]
    pub fn highest_revision(&self) -> i64 {
        self.highest
    }
}

/// Judges one of `voters` by its comparisons with the others. It differs if a majority has other data, or if all were compared and it
/// is not in a majority. `None` if too few were compared.
#[must_use]
pub fn with_majority(comparisons: &[Agreement], voters: usize) -> Option<Agreement> {
    let differing = comparisons.iter().filter(|other| **other == Agreement::Differs).count();
    let compared = comparisons.len() + 1;
    if 2 * (compared - differing) > voters {
        Some(Agreement::Agrees)
    } else if 2 * differing > voters || compared >= voters {
        Some(Agreement::Differs)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::ready;
    use std::pin::pin;
    use std::task::{Context, Waker};

    use super::Agreement::{Agrees, Differs};
    use super::*;

    /// The result and the number of reads, if `revision` gives that of each read by its number, and at most `limit` succeed.
    fn compared(limit: i64, revision: impl Fn(i64) -> i64) -> (Option<Agreement>, i64) {
        alternated(false, limit, revision)
    }

    fn alternated(needs_proof: bool, limit: i64, revision: impl Fn(i64) -> i64) -> (Option<Agreement>, i64) {
        let mut reads = AlternatingReads::default();
        let count = Cell::new(0);
        let read = |member: i64| {
            let number = count.get();
            assert_eq!(member, number % 2);
            if number == limit {
                return ready(None);
            }
            count.set(number + 1);
            ready(Some(revision(number)))
        };
        let mut context = Context::from_waker(Waker::noop());
        let polled = pin!(reads.alternate([0, 1], needs_proof, read)).poll(&mut context);
        assert!(polled.is_ready());
        (reads.agreement(), count.get())
    }

    #[test]
    fn a_comparison_that_needs_a_proof_continues_until_the_writes_pause() {
        assert_eq!(alternated(true, 1_000, |read| read.min(300)), (Some(Agrees), 305));
    }

    #[test]
    fn members_agree_while_the_revisions_do_not_decrease() {
        assert_eq!(compared(1_000, |read| 7 + read), (Some(Agrees), 120));
    }

    #[test]
    fn equal_revisions_in_both_directions_end_the_comparison_with_a_proof() {
        assert_eq!(compared(1_000, |_| 7), (Some(Agrees), 5));
        assert_eq!(compared(1_000, |read| 7 + read / 3), (Some(Agrees), 6));
        // The second member is one revision ahead, and a write follows each read of it.
        assert_eq!(compared(1_000, |read| 7 + read / 2 + read % 2), (Some(Agrees), 120));
    }

    #[test]
    fn a_member_that_is_ahead_or_behind_differs_even_if_writes_mostly_hide_that() {
        assert_eq!(compared(1_000, |read| 7 + read % 2), (Some(Differs), 5));
        assert_eq!(compared(1_000, |read| 7 - read % 2), (Some(Differs), 4));
        let one_write_between_most_reads = |read: i64| read - read / 100 + read % 2;
        assert_eq!(compared(1_000, one_write_between_most_reads), (Some(Differs), 201));
    }

    #[test]
    fn one_stale_read_or_a_few_reads_show_nothing() {
        assert_eq!(compared(1_000, |read| if read == 3 { 6 } else { 7 }), (None, 240));
        assert_eq!(compared(39, |read| 7 + read).0, None);
        assert_eq!(compared(40, |read| 7 + read).0, Some(Agrees));
    }

    #[test]
    fn a_member_differs_if_the_majority_disagrees_or_there_is_none() {
        for (comparisons, voters, expected) in [
            (&[Agrees, Agrees][..], 3, Some(Agrees)),
            (&[Agrees, Differs], 3, Some(Agrees)),
            (&[Agrees], 3, Some(Agrees)),
            (&[Differs, Differs], 3, Some(Differs)),
            (&[Differs], 3, None),
            (&[], 3, None),
            (&[], 1, Some(Agrees)),
            (&[Differs], 2, Some(Differs)),
            (&[Agrees, Differs, Differs], 4, Some(Differs)),
            (&[Differs, Differs, Differs], 5, Some(Differs)),
        ] {
            assert_eq!(
                with_majority(comparisons, voters),
                expected,
                "{comparisons:?} of {voters}"
            );
        }
    }
}
