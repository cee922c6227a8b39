//! New voters that another agent may still take for learners, and be about to evict.
//!
//! A learner is evicted after [`EVICTION_PATIENCE`] at the earliest. So one that had its vote long before that is in
//! nobody's way, and only an older one has to be waited for. Its age is known only from watching: for a while, or since the
//! cluster was founded.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_membership::timing::{EVICTION_PATIENCE, FRESHNESS, TIME_TO_SETTLE};
use muster_membership::{MemberId, MemberList, Time};

/// Age up to which a learner is surely not being evicted, with room for a local etcd that lags behind.
const YOUNG: Duration = EVICTION_PATIENCE.checked_div(2).expect("two is not zero");

/// The members as the local etcd has shown them, look by look.
#[derive(Debug, Default)]
pub(crate) struct VoterWatch {
    /// True from the founding of a cluster by this seat's etcd until the first look at it.
    newborn: bool,
    /// The time since which no look has been missing, and that of the last one.
    watched: Option<(Time, Time)>,
    /// The members of the last look.
    voters: BTreeSet<MemberId>,
    learners: BTreeSet<MemberId>,
    /// The learners that were seen to appear, and when.
    appeared: BTreeMap<MemberId, Time>,
}

/// The latest time at which a voter may have got its vote that is not new at `now`.
pub(crate) fn settled_since(now: Time) -> Time {
    Time(now.0.saturating_sub(TIME_TO_SETTLE.as_millis() as u64))
}

impl VoterWatch {
    /// Notes that etcd starts; `founds` is true if it founds a cluster, of which this watch misses nothing then.
    pub(crate) fn note_start(&mut self, founds: bool) {
        if founds {
            *self = Self::default();
        }
        self.newborn = founds;
    }

    /// The voters that were judged last.
    pub(crate) fn voters(&self) -> &BTreeSet<MemberId> {
        &self.voters
    }

    /// Notes the members that the local etcd shows at `now`, while it knows a leader. True if a voter among them is new,
    /// and was not seen to be a learner for a short time only.
    pub(crate) fn note(&mut self, list: &MemberList, now: Time) -> bool {
        let first = match std::mem::take(&mut self.newborn) {
            true => settled_since(now),
            false => now,
        };
        let (since, last) = self.watched.unwrap_or((first, now));
        let since = if now.since(last) > FRESHNESS { now } else { since };
        self.watched = Some((since, now));
        // An etcd that has stood still shows old members first.
        let reliable = now.since(since) >= TIME_TO_SETTLE;
        let known = |id: &MemberId| self.voters.contains(id) || self.learners.contains(id);
        let (learners, voters): (BTreeSet<_>, BTreeSet<_>) = {
            let ids = |learner| {
                let of = list.members.iter().filter(move |(_, member)| member.learner == learner);
                of.map(|(id, _)| *id).collect()
            };
            (ids(true), ids(false))
        };
        if reliable {
            let new = learners.union(&voters).filter(|id| !known(id));
            self.appeared.extend(new.map(|id| (*id, now)));
        }
        let young = |id: &MemberId| self.appeared.get(id).is_some_and(|at| now.since(*at) < YOUNG);
        let risky = voters.difference(&self.voters).any(|id| !young(id));
        self.appeared.retain(|id, _| learners.contains(id));
        (self.voters, self.learners) = (voters, learners);
        risky
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::{ClusterId, Member};

    use super::*;

    fn list(voters: &[u64], learners: &[u64]) -> MemberList {
        let member = |learner| Member {
            seat: None,
            name: String::new(),
            peer_urls: vec![],
            learner,
        };
        let of = |ids: &[u64], learner| -> Vec<_> { ids.iter().map(|id| (MemberId(*id), member(learner))).collect() };
        MemberList {
            cluster: ClusterId(1),
            members: of(voters, false).into_iter().chain(of(learners, true)).collect(),
        }
    }

    /// Looks each second from `from` to `to`; true if one of the looks found a voter to wait for.
    fn look(watch: &mut VoterWatch, from: u64, to: u64, list: &MemberList) -> bool {
        (from..to).filter(|at| watch.note(list, Time(at * 1_000))).count() > 0
    }

    #[test]
    fn a_voter_is_waited_for_unless_it_was_a_learner_for_a_short_time() {
        let (one, learner, two) = (list(&[1], &[]), list(&[1], &[2]), list(&[1, 2], &[]));
        for (learns, risky) in [(0, false), (10, false), (59, false), (61, true)] {
            let mut watch = VoterWatch::default();
            assert!(look(&mut watch, 0, 30, &one), "at first nothing is known");
            assert!(!look(&mut watch, 30, 30 + learns, &learner));
            assert_eq!(look(&mut watch, 30 + learns, 40 + learns, &two), risky, "{learns} s");
        }
    }

    #[test]
    fn in_a_cluster_that_was_watched_from_its_founding_on_nobody_is_waited_for() {
        let (one, two) = (list(&[1], &[]), list(&[1, 2], &[]));
        for (founds, risky) in [(true, false), (false, true)] {
            let mut watch = VoterWatch::default();
            watch.note_start(true);
            // The founding may have failed, and the seat may have joined another seat's cluster instead.
            watch.note_start(founds);
            assert_eq!(look(&mut watch, 100, 105, &one), risky);
            assert_eq!(look(&mut watch, 105, 110, &two), risky);
        }
    }

    #[test]
    fn the_age_of_a_learner_is_not_known_after_looks_that_are_missing() {
        let (one, learner, two) = (list(&[1], &[]), list(&[1], &[2]), list(&[1, 2], &[]));
        let mut watch = VoterWatch::default();
        look(&mut watch, 0, 30, &one);
        // The etcd stood still for a minute, and shows first what it knew then.
        assert!(!look(&mut watch, 90, 91, &one));
        assert!(look(&mut watch, 91, 95, &two));
        let mut watch = VoterWatch::default();
        look(&mut watch, 0, 30, &learner);
        assert!(look(&mut watch, 30, 31, &two), "it was there at the first look");
    }
}
