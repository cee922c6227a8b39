//! Generates replacement orders, and an agent's timers for them.

use muster_membership::*;

use super::{Choices, NOW, leaving};

impl Choices<'_> {
    fn order_text(&mut self) -> String {
        if self.rarely(8) { "again" } else { "first" }.into()
    }

    pub(super) fn order_watch(&mut self) -> OrderWatch {
        OrderWatch {
            order: self.order_text(),
            seen: Time(NOW.0 - 20 * u64::from(self.byte())),
            checked: Time(NOW.0 - 50 * u64::from(self.byte())),
            silent_since: (!self.rarely(8)).then(|| self.since()),
        }
    }

    /// Adds an order to one observation in four.
    pub(super) fn order(&mut self, o: &mut Observed) {
        if !self.rarely(4) {
            return;
        }
        let seat = u32::from(self.up_to(5));
        o.order_hinted = !self.rarely(8);
        o.order = Some(Order {
            seat: Seat(seat),
            member: if self.rarely(8) {
                self.member()
            } else {
                self.member_of(seat)
            },
            text: self.order_text(),
        });
    }

    /// Makes the seat a voter that handles an order for seat 1. The removal would seldom be reached by chance.
    pub(super) fn healing(&mut self, o: &mut Observed) {
        leaving(self, o);
        o.workload = Reading::saw(NOW, Workload::Wants(Wanted(5)));
        o.hint = Some(Workload::Wants(Wanted(5)));
        (o.hook_waits, o.order_hinted) = (false, true);
        o.order = Some(Order {
            seat: Seat(1),
            member: MemberId(16),
            text: self.order_text(),
        });
        let (Some((_, peers)), Some((_, local))) = (&mut o.peers.seen, &mut o.local.seen) else {
            return;
        };
        if self.rarely(2) {
            local.leader = Some(local.identity.member);
        }
        for (seat, peer) in peers {
            if *seat == Seat(1) && !self.rarely(4) {
                peer.etcd.fail(NOW, Unread::Silent);
            }
            peer.etcd
                .seen
                .iter_mut()
                .for_each(|(_, status)| status.leader = local.leader);
            peer.agent = Reading::saw(NOW, self.report());
            if !self.rarely(3) {
                peer.agent.fail(NOW, Unread::Silent);
            }
        }
        if let Some((_, list)) = o.list.seen.as_mut().filter(|_| self.rarely(4)) {
            let last = list.members.keys().copied().max().filter(|_| self.rarely(2));
            list.members.remove(&last.unwrap_or(MemberId(16)));
        }
    }
}
