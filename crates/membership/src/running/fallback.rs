//! Chooses the fallback agent, which does the work that the leader's agent leaves undone.

use std::time::Duration;

use crate::timing::TIME_TO_DEPUTISE;
use crate::types::{ClusterId, Draft, EtcdStatus, Freshness, MemberList, Need, Observed, Seat, Time};

/// Whether this is the fallback agent: that of the lowest seat among the live, voting followers whose agents can act.
///
/// The leader is excluded because its agent is the one that failed. So is a seat whose agent is unresponsive or cannot
/// reach the API server, because a whole node or zone may be cut off along with the leader. Wanted seats are lower than
/// unwanted ones, so a wanted seat is preferred. If there is none, an unwanted seat has to act.
pub(crate) fn is_fallback(observed: &Observed, list: &MemberList, local: &EtcdStatus, now: Time) -> bool {
    let live = observed.live(list.cluster, now);
    let lowest = list
        .voters()
        .filter(|(id, _)| live.answering.contains(id) && Some(**id) != local.leader)
        .filter_map(|(id, member)| member.seat.map(|seat| (seat, *id)))
        .filter(|(seat, id)| *id == local.identity.member || agent_can_act(observed, *seat, now))
        .min();
    lowest.is_some_and(|(_, id)| id == local.identity.member)
}

/// Whether this is the fallback agent, and the leader has no agent that responds and reaches the API server.
pub(crate) fn replaces_leaders_agent(observed: &Observed, list: &MemberList, local: &EtcdStatus, now: Time) -> bool {
    let leader = local.leader.and_then(|id| list.members.get(&id)?.seat);
    leader.is_none_or(|seat| !agent_can_act(observed, seat, now)) && is_fallback(observed, list, local, now)
}

/// How long to leave pending work to the leader's agent. Zero if the leader is an external member, which has no agent.
pub(crate) fn patience(observed: &Observed, local: &EtcdStatus) -> Duration {
    if observed.has_external_leader(local) {
        Duration::ZERO
    } else {
        TIME_TO_DEPUTISE
    }
}

fn agent_can_act(observed: &Observed, seat: Seat, now: Time) -> bool {
    let peer = observed.peers.fresh(now).and_then(|peers| peers.get(&seat));
    peer.and_then(|peer| peer.agent.fresh(now))
        .is_some_and(|report| !report.cut_off)
}

/// The objects that the followers' agents check occasionally. They are read together: read alternately from a slow API
/// server, each could be stale when the other arrives, forever.
pub(crate) const RECORDS: [Need; 2] = [Need::Birth, Need::Published];

/// All reads for the fallback agent's duties, requested together for the same reason.
pub(crate) fn needs(cluster: ClusterId) -> [Need; 5] {
    let list = Need::List(Some(cluster));
    [Need::Birth, Need::Published, Need::Workload, Need::Peers, list]
}

/// The fenced member list, if both it and the peers are fresh. Otherwise the reads to make, or `None` if a read failed.
pub(crate) fn members(observed: &Observed, cluster: ClusterId, now: Time) -> Result<&MemberList, Option<Draft>> {
    match (observed.list.check(now), observed.peers.check(now)) {
        (Freshness::Stale, _) | (_, Freshness::Stale) => Err(Some(Draft::read(needs(cluster)))),
        (Freshness::Fresh(list), Freshness::Fresh(_)) => Ok(list),
        _ => Err(None),
    }
}
