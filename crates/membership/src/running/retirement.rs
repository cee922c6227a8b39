//! The last stage of a migration: removing the external members.

use muster_reasons::Reason;

use crate::quorum;
use crate::running::fallback::is_fallback;
use crate::running::housekeeping;
use crate::timing::RETRY_INTERVAL;
use crate::types::{Action, Draft, EtcdStatus, MemberList, Observed, Phase, Time};

/// Removes the external members one by one, once `retire` is set and all wanted seats vote. `None` if there is nothing
/// to do, or another agent does it.
pub(crate) fn retirement(observed: &Observed, status: &EtcdStatus, leads: bool, now: Time) -> Option<Draft> {
    let elsewhere = |list: &MemberList| list.members.values().any(|member| member.seat.is_none());
    if !observed.retires || !observed.local_list.as_ref().is_some_and(elsewhere) {
        return None;
    }
    if !leads && !observed.has_external_leader(status) {
        return None;
    }
    let (wanted, list) = match housekeeping::fresh_membership(observed, status.identity.cluster, now) {
        Ok(fresh) => fresh,
        Err(draft) => return Some(draft),
    };
    let all = housekeeping::needs(list.cluster);
    let live = observed.staying(list, wanted, now);
    let votes = |seat| {
        let mut members = list.of(seat);
        members.any(|(id, member)| !member.learner && live.following_one_leader.contains(id))
    };
    if let Some(seat) = wanted.seats().find(|seat| !votes(*seat)) {
        let why = format!("keeping the external members until {seat} is a voter");
        return Some(housekeeping::busy(Reason::AwaitingMembers, &why, all));
    }
    if !leads {
        let me = status.identity.member;
        let why = "serving; transferring leadership from an external member to this seat";
        let lead = Draft::act(Phase::Voter, Reason::MovingLeader, why, [Action::MoveLeader { to: me }]);
        return is_fallback(observed, list, status, now).then(|| lead.within(RETRY_INTERVAL).reading(all));
    }
    // Unresponsive members go first, because removing them costs no live vote.
    let mut others: Vec<_> = list
        .members
        .iter()
        .filter(|(_, member)| member.seat.is_none())
        .collect();
    others.sort_by_key(|(id, _)| live.answering.contains(id));
    let mut blocked = None;
    for (id, member) in others {
        match quorum::may_remove(list, &live, wanted, *id) {
            Ok(()) => {
                let why = format!("serving; removing external member {}", member.label());
                let remove = [Action::Remove { member: *id }];
                let draft = Draft::act(Phase::Voter, Reason::RemovingMember, why, remove);
                return Some(draft.within(RETRY_INTERVAL).reading(all));
            }
            Err(why) => _ = blocked.get_or_insert(format!("{} cannot be removed yet: {why}", member.label())),
        }
    }
    blocked.map(|why| housekeeping::busy(Reason::QuorumAtRisk, &why, all))
}
