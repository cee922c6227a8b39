//! When two members are hashed although their clients pause for it. A finding can last for days, with a comparison every few seconds.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Likeness;
use crate::timing::TIME_TO_SET_ASIDE;
use crate::types::{MemberId, Time};

/// How long different hashes stand. A snapshot from the leader can make the two members equal.
const DIFFERENCE_LIFETIME: Duration = Duration::from_secs(900);
/// After hashes that showed nothing, as across a compaction, the next attempt waits this many times as long as they took.
const BACKOFF_FACTOR: u32 = 20;

/// The results of such hashes during one finding.
#[derive(Debug, Default)]
pub struct Hashed {
    /// Each pair's result, and when it is outdated.
    pairs: BTreeMap<(MemberId, MemberId), (Likeness, Time)>,
}

impl Hashed {
    /// The result that stands for a pair with the same events. `None` if the pair is to be hashed. Equal hashes are renewed only for a
    /// member that `has_claimed` its turn to set its data aside.
    #[must_use]
    pub fn standing(&self, pair: (MemberId, MemberId), has_claimed: bool, now: Time) -> Option<Likeness> {
        let (likeness, outdated_at) = *self.pairs.get(&pair)?;
        let needs_no_renewal = likeness == Likeness::SameHash && !has_claimed;
        (now < outdated_at || needs_no_renewal).then_some(likeness)
    }

    /// Records what the hashes that `began` then have shown, if anything, and returns the result that stands now.
    pub fn note(&mut self, pair: (MemberId, MemberId), shown: Option<Likeness>, began: Time, now: Time) -> Likeness {
        let earlier = self.pairs.get(&pair).map(|(likeness, _)| *likeness);
        let (likeness, lifetime) = match (shown, earlier) {
            (Some(Likeness::SameHash), _) => (Likeness::SameHash, TIME_TO_SET_ASIDE),
            (Some(Likeness::Differs), _) | (_, Some(Likeness::Differs)) => (Likeness::Differs, DIFFERENCE_LIFETIME),
            _ => (Likeness::SameEvents, now.since(began) * BACKOFF_FACTOR),
        };
        self.pairs.insert(pair, (likeness, now.after(lifetime)));
        likeness
    }
}

#[cfg(test)]
mod tests {
    use super::Likeness::{Differs, SameEvents, SameHash};
    use super::*;

    const PAIR: (MemberId, MemberId) = (MemberId(1), MemberId(2));

    /// What stands at this second, after hashes that took the first 2 s and showed these results.
    fn standing(shown: &[Option<Likeness>], has_claimed: bool, second: u64) -> Option<Likeness> {
        let mut hashed = Hashed::default();
        for shown in shown {
            hashed.note(PAIR, *shown, Time(0), Time(2_000));
        }
        hashed.standing(PAIR, has_claimed, Time(second * 1_000))
    }

    #[test]
    fn a_majority_is_hashed_once_and_again_only_to_set_data_aside_later() {
        assert_eq!(standing(&[], false, 0), None);
        assert_eq!(standing(&[Some(SameHash)], false, 86_400), Some(SameHash));
        assert_eq!(standing(&[Some(SameHash)], true, 61), Some(SameHash));
        assert_eq!(standing(&[Some(SameHash)], true, 62), None);
    }

    #[test]
    fn different_hashes_stand_until_equal_ones_replace_them() {
        assert_eq!(standing(&[Some(Differs)], false, 901), Some(Differs));
        assert_eq!(standing(&[Some(Differs)], false, 902), None);
        assert_eq!(standing(&[Some(Differs), None], false, 3), Some(Differs));
        assert_eq!(standing(&[Some(Differs), Some(SameHash)], false, 3), Some(SameHash));
    }

    #[test]
    fn hashes_that_show_nothing_take_back_a_proof_and_are_repeated_after_a_backoff() {
        assert_eq!(standing(&[Some(SameHash), None], true, 41), Some(SameEvents));
        assert_eq!(standing(&[None], false, 42), None);
    }
}
