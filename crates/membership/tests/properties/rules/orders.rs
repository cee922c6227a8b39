//! The rules for replacement orders: what the removal and the answer require, and that the seat does not join
//! meanwhile.

use muster_membership::*;

use super::{Seen, ensure, fresh};
use crate::properties::arbitrary::NOW;

impl Seen<'_> {
    /// The order, from a fresh read of a StatefulSet that wants at least one seat.
    fn order(&self) -> Result<&Order, String> {
        ensure(self.wanted().is_some_and(|n| n > 0), "the StatefulSet was not read")?;
        self.o.order.as_ref().ok_or_else(|| "there is no order".to_owned())
    }

    /// This agent's timers for this order, if its checks had no gap.
    fn watch(&self, order: &Order) -> Option<&OrderWatch> {
        let watch = self.m.order.as_ref();
        watch.filter(|watch| watch.order == order.text && watch.checked.0 + 10_000 >= NOW.0)
    }

    /// The exception to invariant 6.
    pub(super) fn removes_by_order(&self, target: MemberId) -> Result<(), String> {
        let (order, list) = (self.order()?, self.list()?);
        let named = order.member == target && list.of(order.seat).any(|(id, _)| *id == target);
        ensure(named, "a member of a wanted seat that may be healthy")?;
        let since = self.watch(order).and_then(|watch| watch.silent_since);
        ensure(
            since.is_some_and(|at| at.0 + 60_000 <= NOW.0),
            "it was not silent for 60 s",
        )?;
        let peers = fresh(&self.o.peers).ok_or("the pods are not known")?;
        let agent = peers.get(&order.seat).is_some_and(|peer| fresh(&peer.agent).is_some());
        ensure(!agent && order.seat != self.o.me.seat, "its agent answers")?;
        ensure(!self.answers(target, list.cluster), "it answers")?;
        let voters = list.voters().count();
        ensure(voters >= 3, "there are fewer than three voters")?;
        ensure(self.together(list, Some(target)) == voters - 1, "another voter is down")?;
        let status = fresh(&self.o.local).ok_or("the local etcd does not answer")?;
        if status.leader == Some(status.identity.member) {
            return Ok(());
        }
        let leader = status.leader.and_then(|id| peers.get(&list.members.get(&id)?.seat?));
        let report = leader.and_then(|peer| fresh(&peer.agent));
        ensure(report.is_none_or(|report| report.cut_off), "the leader's agent can act")?;
        self.is_fallback(status)
    }

    /// The exception to invariant 8: no PVC of a member is deleted.
    pub(super) fn keeps_to_the_order(&self, decision: &Decision) -> Result<(), String> {
        let adds = decision.actions.contains(&Action::AddLearner);
        let starts = |action: &Action| matches!(action, Action::Start(StartPlan::Existing { .. }));
        let held = self.order().is_ok_and(|order| order.seat == self.o.me.seat);
        ensure(
            !held || !(adds || decision.actions.iter().any(starts)),
            "it joins despite the order",
        )?;
        ensure(
            !adds || decision.needs.contains(&Need::Workload),
            "it may start without seeing an order",
        )?;
        let Some(answer) = &decision.answer else { return Ok(()) };
        let (order, list) = (self.order()?, self.list()?);
        ensure(answer.order == order.text, "it answers another order")?;
        if answer.state != OrderState::Removed {
            return Ok(());
        }
        ensure(!list.members.contains_key(&order.member), "the member is listed")?;
        ensure(list.of(order.seat).next().is_none(), "the seat has another member")?;
        let seen = self.watch(order).map_or(NOW, |watch| watch.seen);
        let newer = self.o.list.seen.as_ref().is_some_and(|(asked, _)| *asked >= seen);
        ensure(newer, "the list may be older than the order")
    }
}
