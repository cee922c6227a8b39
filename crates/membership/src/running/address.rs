//! Updates this member's peer URL in the member list.
//!
//! The URL changes when a running cluster switches between plain text and TLS. Pods listen on both the old and the new
//! URL meanwhile, so the members need not switch at the same time.

use muster_reasons::Reason;

use crate::timing::RETRY_INTERVAL;
use crate::types::{Action, Draft, EtcdStatus, Freshness, MemberList, Need, Observed, Phase, Time};

/// Decides whether to change the member's peer URL. `None` if it stays.
pub(crate) fn address(observed: &Observed, status: &EtcdStatus, now: Time) -> Option<Draft> {
    let wanted = observed.listed_at.as_ref()?;
    let cluster = status.identity.cluster;
    // Only for a voter: etcd's update would drop a learner's flag.
    let moves = |list: &MemberList| {
        let own = list.members.get(&status.identity.member);
        own.is_some_and(|own| !own.learner && own.peer_urls != [wanted.clone()])
    };
    if !observed.local_list.as_ref().is_some_and(moves) {
        return None;
    }
    // The request goes to the leader, which is found among the peers.
    let needs = [Need::Peers, Need::List(Some(cluster))];
    let list = match (observed.list.check(now), observed.peers.check(now)) {
        (Freshness::Stale, _) | (_, Freshness::Stale) => return Some(Draft::read(needs)),
        (Freshness::Fresh(list), _) if list.cluster == cluster && moves(list) => list,
        _ => return None,
    };
    // A joining learner compares the whole member list with the one that it was started with.
    if list.learners().next().is_some() {
        return None;
    }
    let why = format!("serving; changing the peer URL to {wanted}");
    let action = Action::ChangePeerUrl { url: wanted.clone() };
    let draft = Draft::act(Phase::Voter, Reason::ChangingPeerUrl, why, [action]);
    Some(draft.within(RETRY_INTERVAL).reading(needs))
}
