//! The deputy: the seat whose agent does what the agent beside the leader leaves undone.

use std::time::Duration;

use crate::timing::TIME_TO_DEPUTISE;
use crate::types::{ClusterId, Draft, EtcdStatus, Freshness, MemberList, Need, Observed, Seat, Time};

/// True if the local etcd is that of the deputy: the lowest seat among the live voters that do not lead, and whose agents
/// can do anything.
///
/// The leader is left out, because its agent is the one that fails. So is a seat whose agent is silent, or cut off from the
/// API server like the leader's: a whole node or zone may be. A seat that is wanted is lower than one that is not, so the
/// deputy is of a wanted seat if there is one; if there is none, somebody has to act all the same.
pub(crate) fn is_deputy(observed: &Observed, list: &MemberList, local: &EtcdStatus, now: Time) -> bool {
    let live = observed.live(list.cluster, now);
    let deputy = list
        .voters()
        .filter(|(id, _)| live.answering.contains(id) && Some(**id) != local.leader)
        .filter_map(|(id, member)| member.seat.map(|seat| (seat, *id)))
        .filter(|(seat, id)| *id == local.identity.member || agent_can_act(observed, *seat, now))
        .min();
    deputy.is_some_and(|(_, id)| id == local.identity.member)
}

/// True if this is the deputy, and the leader has no agent that responds and reaches the API server.
pub(crate) fn stands_in(observed: &Observed, list: &MemberList, local: &EtcdStatus, now: Time) -> bool {
    let leader = local.leader.and_then(|id| list.members.get(&id)?.seat);
    leader.is_none_or(|seat| !agent_can_act(observed, seat, now)) && is_deputy(observed, list, local, now)
}

/// The time that the leader's agent gets for due work: none if it leads from elsewhere, where there is no agent.
pub(crate) fn patience(observed: &Observed, local: &EtcdStatus) -> Duration {
    match observed.is_led_from_elsewhere(local) {
        true => Duration::ZERO,
        false => TIME_TO_DEPUTISE,
    }
}

fn agent_can_act(observed: &Observed, seat: Seat, now: Time) -> bool {
    let peer = observed.peers.fresh(now).and_then(|peers| peers.get(&seat));
    peer.and_then(|peer| peer.agent.fresh(now))
        .is_some_and(|report| !report.cut_off)
}

/// The records that the agents beside followers look at now and then. Read together: in turns, on a slow API server, one
/// would be stale when the other is there, without end.
pub(crate) const RECORDS: [Need; 2] = [Need::Birth, Need::Published];

/// Everything that any duty of a deputy is decided from, read together for the same reason.
pub(crate) fn needs(cluster: ClusterId) -> [Need; 5] {
    let list = Need::List(Some(cluster));
    [Need::Birth, Need::Published, Need::Workload, Need::Peers, list]
}

/// The fenced members, if they and the peers are fresh; else what to look at, or nothing if that failed.
pub(crate) fn members(observed: &Observed, cluster: ClusterId, now: Time) -> Result<&MemberList, Option<Draft>> {
    match (observed.list.check(now), observed.peers.check(now)) {
        (Freshness::Stale, _) | (_, Freshness::Stale) => Err(Some(Draft::look(needs(cluster)))),
        (Freshness::Fresh(list), Freshness::Fresh(_)) => Ok(list),
        _ => Err(None),
    }
}
