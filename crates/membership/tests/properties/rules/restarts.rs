//! The rules for restarts of the local etcd.

use muster_membership::*;

use super::{Seen, ensure, fresh};
use crate::properties::arbitrary::NOW;

impl Seen<'_> {
    /// Invariants 3 and 7: etcd has never served, and no agent can be promoting it.
    pub(super) fn restart_learner(&self) -> Result<(), String> {
        let o = self.o;
        let start = o.first_start.ok_or("it is not a new learner")?;
        ensure(start.stalled && start.at.0 + 3_000 > NOW.0, "not stalled, or too old")?;
        ensure(o.local.seen.is_none(), "it has responded")?;
        ensure(o.launcher == Launcher::Running, "it does not run")?;
        ensure(o.disk.wal.is_some() && !o.container_ends, "it would not resume")
    }

    /// Invariant 3: a turn is taken only on a reading that follows its claim, and shows a quorum of others that do not stop.
    pub(super) fn takes_its_turn(&self, decision: &Decision) -> Result<(), String> {
        let is_taken = matches!(decision.memory.turn, Some(Turn::Taken(_)));
        let is_renewal = self
            .o
            .restart
            .is_some_and(|restart| restart.purpose == RestartPurpose::RenewedCa);
        let has_no_turns = self.wanted().is_some_and(|wanted| wanted < 3);
        ensure(
            is_taken || (is_renewal && has_no_turns) || !decision.actions.contains(&Action::RestartWithoutClients),
            "it restarts out of turn",
        )?;
        if !is_taken || decision.memory.turn == self.m.turn {
            return Ok(());
        }
        let Some(Turn::Claimed(claimed_at)) = self.m.turn else {
            return Err("the turn was not claimed".into());
        };
        let is_second_reading = self.o.peers.seen.as_ref().is_some_and(|(at, _)| *at > claimed_at);
        ensure(is_second_reading, "the other seats were not read after the claim")?;
        let peers = fresh(&self.o.peers).ok_or("the other seats are unknown")?;
        let list = self.o.local_list.as_ref().ok_or("the members are unknown")?;
        let wanted = self.wanted().ok_or("who is wanted is not known")?;
        let stops = |seat: Seat| {
            let report = peers.get(&seat).and_then(|peer| fresh(&peer.agent));
            seat == self.o.me.seat || (seat.0 < wanted && report.is_some_and(|report| report.stop == Stop::Imminent))
        };
        let staying = list
            .voters()
            .filter(|(id, voter)| self.answers(**id, list.cluster) && !voter.seat.is_some_and(stops));
        ensure(2 * staying.count() > list.voters().count(), "the turn costs the quorum")
    }

    pub(super) fn restart_without_clients(&self) -> Result<(), String> {
        ensure(!self.o.awaits_rollout, "Kubernetes would delete the pod")?;
        ensure(
            self.o.restart.is_some_and(PlannedRestart::is_requested),
            "it was not requested",
        )
    }
}
