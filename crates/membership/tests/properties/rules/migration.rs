//! The rules for a migration: the birth record names the cluster that responds, and external members are removed only
//! on request.

use muster_membership::*;

use super::{Seen, ensure, fresh};

impl Seen<'_> {
    pub(super) fn join_external(&self, cluster: ClusterId) -> Result<(), String> {
        let birth = fresh(&self.o.birth)
            .and_then(|birth| birth.as_ref())
            .ok_or("no record")?;
        ensure(birth.phase == BirthPhase::Unclaimed, "the record says something")?;
        ensure(!birth.joins.is_empty() && self.wants_me(), "the seat is to join nobody")?;
        let list = fresh(&self.o.list).ok_or("no fenced list")?;
        ensure(list.cluster == cluster, "another cluster")?;
        let is_there = |url: &String| {
            let status = self.o.elsewhere.get(url).and_then(fresh);
            status.is_some_and(|status| status.identity.cluster == cluster)
        };
        ensure(
            birth.joins.iter().all(is_there),
            "an endpoint of no cluster, or of a third one",
        )?;
        ensure(
            list.members.values().all(|member| member.seat.is_none()),
            "a member there is called as a seat",
        )?;
        let peers = fresh(&self.o.peers).ok_or("the pods are not known")?;
        let has_data = |peer: &Peer| fresh(&peer.agent).is_some_and(|report| report.has_data);
        ensure(!peers.values().any(has_data), "a seat has data of its own")
    }

    /// Whether the birth record, even a stale one, names external members.
    pub(super) fn is_migrating(&self) -> bool {
        let record = self.o.birth.seen.as_ref().and_then(|(_, record)| record.as_ref());
        record.is_some_and(|birth| !birth.joins.is_empty())
    }

    /// Whether the member is external, and an administrator has requested the removal of such members.
    pub(super) fn retires(&self, member: &Member) -> bool {
        self.o.retires && member.seat.is_none()
    }
}
