//! Chooses the target of a planned leadership transfer, for the core, the agent's maintenance tasks and the plugin.
//!
//! A slow disk is avoided, but never prevents a transfer: a slow leader is better than an election. A member that a majority
//! has outvoted is no candidate, because its snapshots would overwrite the right data.

use std::cmp::Reverse;

use crate::types::{EtcdStatus, Identity, MemberId, MemberList, Observed, Seat, Time};

/// The number of entries by which a caught-up member may appear to lag, because the members are not read at the same
/// instant.
const MOST_LAG: u64 = 100;

/// A voter that responds, and that may become the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Transferee {
    /// Its member ID.
    pub id: MemberId,
    /// Whether it follows the leader that transfers leadership.
    pub follows: bool,
    /// Its applied raft index.
    pub applied: u64,
    /// Its agent's uptime, which stands for the age of its pod. `None` if that is not known.
    pub uptime_seconds: Option<u64>,
    /// Whether its agent reports a slow disk. False if that is not known.
    pub slow_disk: bool,
}

impl Transferee {
    /// Whether it follows the leader and is close to the raft index `furthest`. etcd drops writes until a transferee has
    /// caught up.
    #[must_use]
    pub fn has_caught_up(&self, furthest: u64) -> bool {
        self.follows && furthest.saturating_sub(self.applied) <= MOST_LAG
    }
}

/// The live voters of the eligible seats to which the local member, whose Status is `own`, could transfer leadership.
pub(crate) fn candidates(
    observed: &Observed,
    own: &EtcdStatus,
    list: &MemberList,
    now: Time,
    is_eligible: impl Fn(Seat) -> bool,
) -> Vec<Transferee> {
    let Identity { member: me, cluster } = own.identity;
    let others = list.voters().filter(|(id, _)| **id != me && list.cluster == cluster);
    let candidates = others.filter_map(|(id, member)| {
        let seat = member.seat?;
        let status = observed.status_of(Identity { member: *id, cluster }, now)?;
        if status.learner || !is_eligible(seat) || observed.is_outvoted(seat, now) {
            return None;
        }
        let report = observed.report_of(seat, now);
        Some(Transferee {
            id: *id,
            follows: status.leader == Some(me),
            applied: status.applied,
            uptime_seconds: report.and_then(|report| report.uptime_seconds),
            slow_disk: report.is_some_and(|report| report.slow_disk),
        })
    });
    candidates.collect()
}

/// Chooses the youngest pod among the candidates that have caught up: when nodes are drained in turn, that pod has
/// already moved. If none reports its age, the highest applied index wins. A slow disk is chosen only if no other
/// candidate has caught up. `None` only if there is no candidate.
#[must_use]
pub fn choose(candidates: &[Transferee]) -> Option<MemberId> {
    let furthest = candidates.iter().map(|candidate| candidate.applied).max()?;
    let has_fast = (candidates.iter()).any(|candidate| !candidate.slow_disk && candidate.has_caught_up(furthest));
    let best = candidates.iter().max_by_key(|candidate| {
        let avoided = has_fast && candidate.slow_disk;
        let age = candidate.uptime_seconds.filter(|_| candidate.has_caught_up(furthest));
        (!avoided, age.map(Reverse), candidate.applied, Reverse(candidate.id))
    });
    best.map(|candidate| candidate.id)
}

/// Chooses among voters of which some are about to leave: the lowest seat, which is a wanted one if there is any. A seat
/// that is `wanted_and_fast` comes first.
pub(crate) fn lowest_seat(
    voters: impl Iterator<Item = (Seat, MemberId)>,
    wanted_and_fast: impl Fn(Seat) -> bool,
) -> Option<MemberId> {
    let best = voters.min_by_key(|(seat, id)| (!wanted_and_fast(*seat), *seat, *id));
    best.map(|(_, id)| id)
}
