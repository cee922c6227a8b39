//! Leadership transfers.

use muster_membership::*;

use super::{Seen, ensure, lately};

impl Seen<'_> {
    pub(super) fn move_leader(&self, to: MemberId) -> Result<(), String> {
        let list = self.list()?;
        let status = lately(&self.o.local).ok_or("the local etcd does not answer")?;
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
}
