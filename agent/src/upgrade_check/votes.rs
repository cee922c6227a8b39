//! Counts the votes that remain at each step that Kubernetes takes after a release.
//!
//! If a voter's agent does not respond, its seat is unknown, and it counts wherever it hurts most.

use super::facts::{Found, FoundPod};

/// The voters of a cluster.
pub(super) struct Votes<'a> {
    found: &'a Found,
    /// All voters. Unless a member serves, every replica may be one.
    all: u32,
    /// The voters that do not serve. A seat that never joined is not among them.
    pub(super) down: u32,
}

impl<'a> Votes<'a> {
    pub(super) fn of(found: &'a Found) -> Self {
        let reported = found.serving().filter_map(|pod| Some(pod.report.as_ref()?.voters));
        let all = reported.max().unwrap_or(found.replicas());
        Self {
            found,
            all,
            down: all.saturating_sub(count(found.serving())),
        }
    }

    /// Whether a seat may have a voter.
    pub(super) fn may_vote(&self, seat: u32) -> bool {
        let pods = &self.found.pods;
        let report = |seat: &u32| pods.get(seat)?.report.as_ref();
        let lists = || self.found.serving().filter_map(|pod| pod.report.as_ref());
        let is_listed = |id| lists().any(|it| it.settled_voters.contains(&id));
        let votes =
            |seat: &u32| self.found.serves(*seat) || report(seat).and_then(|it| it.member_id).is_some_and(is_listed);
        votes(&seat) || count(pods.keys().copied().filter(votes)) < self.all
    }

    /// The fewest replicas that drop no voter.
    pub(super) fn replicas(&self) -> u32 {
        let last = (0..self.found.replicas()).rfind(|seat| self.may_vote(*seat));
        last.map_or(0, |seat| seat + 1)
    }

    /// Whether the first `kept` seats have a quorum while the others leave, even if no voter that is down can be removed.
    pub(super) fn survive_scale_down(&self, kept: u32) -> bool {
        let serving = count((0..kept).filter(|seat| self.found.serves(*seat)));
        serving > self.down && 2 * serving > kept.min(self.all)
    }

    /// Whether stopping these seats together keeps the quorum, or costs no more than in a healthy cluster.
    pub(super) fn survive_without(&self, seats: &[u32]) -> bool {
        let stopping = count(seats.iter().filter(|seat| self.found.serves(**seat)));
        stopping == 0 || self.all < 3 || 2 * (self.all - self.down).saturating_sub(stopping) > self.all
    }

    /// Whether replacing a pod keeps the quorum, or costs no more than in a healthy cluster. Kubernetes first waits until the
    /// higher of the `kept` seats are ready, but ignores the lower ones.
    pub(super) fn survive_restart(&self, seat: u32, kept: u32) -> bool {
        let (found, replicas) = (self.found, self.found.replicas());
        // One of two members cannot serve without the other.
        let is_sound =
            |it: &u32| found.serves(*it) || (replicas == 2 && found.pods.get(it).is_some_and(FoundPod::votes));
        let serving = count((0..seat).filter(is_sound)) + count(seat + 1..kept);
        let ignored = (0..seat).chain(kept..replicas.max(self.all));
        let down = count(ignored.filter(|it| !is_sound(it) && self.may_vote(*it))).min(self.down);
        down == 0 || serving > down + 1 || !found.pods.contains_key(&seat)
    }
}

fn count<T>(items: impl Iterator<Item = T>) -> u32 {
    items.map(|_| 1).sum()
}
