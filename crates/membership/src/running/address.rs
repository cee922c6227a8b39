//! The URL at which the other members reach this one.
//!
//! It is in the member list, and changes when a running cluster is switched between plain text and TLS. A pod listens at
//! the old place and at the new one meanwhile, so that nothing has to happen at the same moment.

use muster_reasons::Reason;

use crate::timing::RETRY_INTERVAL;
use crate::types::{Action, Draft, EtcdStatus, Freshness, MemberList, Need, Observed, Phase, Time};

/// Decides whether the member gets another URL. `None`: it keeps the one that it has.
pub(crate) fn address(observed: &Observed, status: &EtcdStatus, now: Time) -> Option<Draft> {
    let wanted = observed.listed_at.as_ref()?;
    let cluster = status.identity.cluster;
    // etcd would forget that a learner is one.
    let moves = |list: &MemberList| {
        let own = list.members.get(&status.identity.member);
        own.is_some_and(|own| !own.learner && own.peer_urls != [wanted.clone()])
    };
    if !observed.local_list.as_ref().is_some_and(moves) {
        return None;
    }
    // The leader is asked, and found among the peers.
    let needs = [Need::Peers, Need::List(Some(cluster))];
    let list = match (observed.list.check(now), observed.peers.check(now)) {
        (Freshness::Stale, _) | (_, Freshness::Stale) => return Some(Draft::look(needs)),
        (Freshness::Fresh(list), _) if list.cluster == cluster && moves(list) => list,
        _ => return None,
    };
    // It compares the whole list with the one that it was started with.
    if list.learners().next().is_some() {
        return None;
    }
    let why = format!("serving; changing the peer URL to {wanted}");
    let action = Action::ChangePeerUrl { url: wanted.clone() };
    let draft = Draft::act(Phase::Voter, Reason::ChangingPeerUrl, why, [action]);
    Some(draft.within(RETRY_INTERVAL).reading(needs))
}
