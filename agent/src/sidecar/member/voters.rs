//! Tracks new voters that another agent may still take for learners and be about to evict.
//!
//! A learner is evicted after [`EVICTION_PATIENCE`] at the earliest. A member that was promoted long before that is not
//! at risk, so only an older one has to be waited for. Its age is known only from watching the member list, either for
//! a while or since bootstrap.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_membership::timing::{EVICTION_PATIENCE, FRESHNESS, TIME_TO_SETTLE};
use muster_membership::{MemberId, MemberList, Time};

/// The age up to which a learner is certainly not being evicted, with a margin for a local etcd that lags.
const YOUNG: Duration = EVICTION_PATIENCE.checked_div(2).expect("two is not zero");

/// The history of the local etcd's member list.
#[derive(Debug, Default)]
pub(crate) struct VoterWatch {
    /// Whether the local etcd has bootstrapped a cluster that has not been polled yet.
    newborn: bool,
    /// The start of the current series of uninterrupted polls, and the time of the last poll.
    watched: Option<(Time, Time)>,
    /// The members at the last poll.
    voters: BTreeSet<MemberId>,
    learners: BTreeSet<MemberId>,
    /// The learners that were seen to appear, and when.
    appeared: BTreeMap<MemberId, Time>,
}

/// The latest promotion time of a voter that no longer counts as new at `now`.
pub(crate) fn settled_since(now: Time) -> Time {
    Time(now.0.saturating_sub(TIME_TO_SETTLE.as_millis() as u64))
}

impl VoterWatch {
    /// Records a start of etcd. `founds` is true if it bootstraps a cluster, whose whole history is then seen.
    pub(crate) fn note_start(&mut self, founds: bool) {
        if founds {
            *self = Self::default();
        }
        self.newborn = founds;
    }

    /// The voters at the last poll.
    pub(crate) fn voters(&self) -> &BTreeSet<MemberId> {
        &self.voters
    }

    /// Records the member list of a local etcd that has a leader. Returns whether it has a new voter that is not known
    /// to have been a learner only briefly.
    pub(crate) fn note(&mut self, list: &MemberList, now: Time) -> bool {
        let first = if std::mem::take(&mut self.newborn) {
            settled_since(now)
        } else {
            now
        };
        let (since, last) = self.watched.unwrap_or((first, now));
        let since = if now.since(last) > FRESHNESS { now } else { since };
        self.watched = Some((since, now));
        // After a stall, etcd first reports a stale member list.
        let reliable = now.since(since) >= TIME_TO_SETTLE;
        let known = |id: &MemberId| self.voters.contains(id) || self.learners.contains(id);
        let learners: BTreeSet<_> = list.learners().map(|(id, _)| *id).collect();
        let voters: BTreeSet<_> = list.voters().map(|(id, _)| *id).collect();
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

    /// Polls once per second from `from` to `to`. Returns whether any poll found a voter to wait for.
    fn poll(watch: &mut VoterWatch, from: u64, to: u64, list: &MemberList) -> bool {
        (from..to).filter(|at| watch.note(list, Time(at * 1_000))).count() > 0
    }

    #[test]
    fn a_voter_is_waited_for_unless_it_was_a_learner_for_a_short_time() {
        let (one, learner, two) = (list(&[1], &[]), list(&[1], &[2]), list(&[1, 2], &[]));
        for (learns, risky) in [(0, false), (10, false), (59, false), (61, true)] {
            let mut watch = VoterWatch::default();
            assert!(poll(&mut watch, 0, 30, &one), "at first nothing is known");
            assert!(!poll(&mut watch, 30, 30 + learns, &learner));
            assert_eq!(poll(&mut watch, 30 + learns, 40 + learns, &two), risky, "{learns} s");
        }
    }

    #[test]
    fn no_voter_is_waited_for_in_a_cluster_watched_since_bootstrap() {
        let (one, two) = (list(&[1], &[]), list(&[1, 2], &[]));
        for (founds, risky) in [(true, false), (false, true)] {
            let mut watch = VoterWatch::default();
            watch.note_start(true);
            // The bootstrap may have failed, and the seat may have joined another seat's cluster instead.
            watch.note_start(founds);
            assert_eq!(poll(&mut watch, 100, 105, &one), risky);
            assert_eq!(poll(&mut watch, 105, 110, &two), risky);
        }
    }

    #[test]
    fn the_age_of_a_learner_is_unknown_after_missed_polls() {
        let (one, learner, two) = (list(&[1], &[]), list(&[1], &[2]), list(&[1, 2], &[]));
        let mut watch = VoterWatch::default();
        poll(&mut watch, 0, 30, &one);
        // etcd stalled for 1 min, and first reports the list from before the stall.
        assert!(!poll(&mut watch, 90, 91, &one));
        assert!(poll(&mut watch, 91, 95, &two));
        let mut watch = VoterWatch::default();
        poll(&mut watch, 0, 30, &learner);
        assert!(poll(&mut watch, 30, 31, &two), "it was there at the first look");
    }
}
