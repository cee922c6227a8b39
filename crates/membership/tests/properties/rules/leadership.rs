//! The rules for leadership transfers.

use muster_membership::*;

use super::{Seen, ensure, fresh};
use crate::properties::arbitrary::NOW;

impl Seen<'_> {
    pub(super) fn move_leader(&self, to: MemberId) -> Result<(), String> {
        let list = self.list()?;
        let status = fresh(&self.o.local).ok_or("the local etcd does not answer")?;
        let member = list.members.get(&to).ok_or("it is not listed")?;
        let leader = status
            .leader
            .and_then(|leader| self.o.local_list.as_ref()?.members.get(&leader));
        let from_elsewhere = leader.is_some_and(|leader| self.retires(leader)) && to == status.identity.member;
        let hands_on = status.leader == Some(status.identity.member) && to != status.identity.member;
        ensure(
            (from_elsewhere || hands_on) && !member.learner,
            "it does not lead, or not another voter",
        )?;
        let wanted = self.wanted().ok_or("who is wanted is not known")?;
        ensure(member.seat.is_some_and(|s| s.0 < wanted), "its seat is not wanted")?;
        ensure(self.answers(to, list.cluster), "it does not answer")
    }

    /// Only after 15 s of refusals, while every voter follows one leader, and to another voter.
    pub(super) fn replace_leader(&self, to: MemberId) -> Result<(), String> {
        let list = self.list()?;
        let last = self.o.removal_refused_at.ok_or("no removal was refused")?;
        ensure(last.0 + 10_000 >= NOW.0, "the last refusal is old")?;
        let long = self.m.refused_since.is_some_and(|since| since.0 + 15_000 <= NOW.0);
        ensure(long, "removals were not refused for long")?;
        ensure(
            self.together(list, None) == list.voters().count(),
            "the leader may be right",
        )?;
        ensure(list.voters().any(|(id, _)| *id == to), "it is no voter")?;
        ensure(self.o.leader_of(list.cluster, NOW) != Some(to), "it leads already")
    }
}
