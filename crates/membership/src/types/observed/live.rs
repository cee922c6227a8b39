//! Live members: those with a fresh Status response that has this cluster's ID.

use std::collections::{BTreeMap, BTreeSet};

use super::{AgentReport, EtcdStatus, Identity, MemberList, Observed, Stop, Wanted};
use crate::types::ids::{ClusterId, MemberId, Seat, Time};

/// The live members of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Live {
    /// The members that respond to Status.
    pub answering: BTreeSet<MemberId>,
    /// Those of them that follow the same leader. Only these count toward a quorum, because two voters that both
    /// respond to this agent may still be partitioned from each other.
    pub following_one_leader: BTreeSet<MemberId>,
}

impl Observed {
    /// The live members of `cluster`, each with the leader that it follows.
    fn answers(&self, cluster: ClusterId, now: Time) -> BTreeMap<MemberId, Option<MemberId>> {
        self.statuses(now)
            .filter(|status| status.identity.cluster == cluster)
            .map(|status| (status.identity.member, status.leader))
            .collect()
    }

    /// All fresh Status responses: from the peers, the external members and the local etcd.
    fn statuses(&self, now: Time) -> impl Iterator<Item = &EtcdStatus> {
        let peers = self.peers.seen.iter().flat_map(|(_, peers)| peers.values());
        peers
            .filter_map(move |peer| peer.etcd.fresh(now))
            .chain(self.elsewhere.values().filter_map(move |etcd| etcd.fresh(now)))
            .chain(self.local.fresh(now))
    }

    /// The leader that the largest number of the live members of `cluster` follow.
    #[must_use]
    pub fn leader_of(&self, cluster: ClusterId, now: Time) -> Option<MemberId> {
        most_followed(&self.answers(cluster, now))
    }

    /// The live members of `cluster`, and those of them that follow [`Self::leader_of`].
    #[must_use]
    pub fn live(&self, cluster: ClusterId, now: Time) -> Live {
        let answers = self.answers(cluster, now);
        let leader = most_followed(&answers);
        let followers = answers
            .iter()
            .filter(|(_, followed)| leader.is_some() && **followed == leader);
        Live {
            following_one_leader: followers.map(|(id, _)| *id).collect(),
            answering: answers.into_keys().collect(),
        }
    }

    /// Like [`Self::live`], but a member of a wanted seat does not count toward the quorum if it is about to stop
    /// for a while. A member of an unwanted seat still counts, because its own removal gets a
    /// quorum check. An outvoted member never counts, because it is about to set its data aside.
    #[must_use]
    pub(crate) fn staying(&self, list: &MemberList, wanted: Wanted, now: Time) -> Live {
        self.live_without(list, now, |seat| {
            let stops = wanted.wants(seat) && self.stop_of(seat, now) != Stop::Unplanned;
            stops || self.is_outvoted(seat, now)
        })
    }

    /// Like [`Self::live`], but the members of the seats that `stop` do not count toward the quorum.
    pub(crate) fn live_without(&self, list: &MemberList, now: Time, stop: impl Fn(Seat) -> bool) -> Live {
        let mut live = self.live(list.cluster, now);
        let ends = |id: &MemberId| list.members.get(id).and_then(|member| member.seat).is_some_and(&stop);
        live.following_one_leader.retain(|id| !ends(id));
        live
    }

    /// The Status of a member, if it is live.
    #[must_use]
    pub fn status_of(&self, identity: Identity, now: Time) -> Option<&EtcdStatus> {
        self.statuses(now).find(|status| status.identity == identity)
    }

    /// The fresh report of another seat's agent.
    pub(crate) fn report_of(&self, seat: Seat, now: Time) -> Option<&AgentReport> {
        self.peers.fresh(now)?.get(&seat)?.agent.fresh(now)
    }

    /// Whether the agent of another seat reports that a majority of the voters has other data than its member.
    pub(crate) fn is_outvoted(&self, seat: Seat, now: Time) -> bool {
        self.report_of(seat, now).is_some_and(|report| report.outvoted)
    }

    /// Whether a fresh read shows that `seat` has no pod.
    #[must_use]
    pub fn pod_is_gone(&self, seat: Seat, now: Time) -> bool {
        seat != self.me.seat && self.peers.fresh(now).is_some_and(|peers| !peers.contains_key(&seat))
    }

    /// Whether the etcd of another seat is about to stop. A silent agent awaits no turn.
    pub(crate) fn stop_of(&self, seat: Seat, now: Time) -> Stop {
        match self.report_of(seat, now).map(|report| report.stop).unwrap_or_default() {
            Stop::Unplanned if self.pod_is_terminating(seat, now) => Stop::Imminent,
            reported => reported,
        }
    }

    /// Whether a fresh read shows that the pod of `seat` is terminating.
    #[must_use]
    pub(crate) fn pod_is_terminating(&self, seat: Seat, now: Time) -> bool {
        let pod = self.peers.fresh(now).and_then(|peers| peers.get(&seat));
        pod.is_some_and(|pod| pod.terminating)
    }
}

fn most_followed(answers: &BTreeMap<MemberId, Option<MemberId>>) -> Option<MemberId> {
    let followers = |leader: MemberId| answers.values().filter(|followed| **followed == Some(leader)).count();
    let leaders: BTreeSet<_> = answers.values().flatten().copied().collect();
    leaders.into_iter().max_by_key(|leader| followers(*leader))
}
