//! Generates what the turns depend on: deletions, defragmentations, and what the other agents report about theirs.

use muster_membership::*;

use super::{Choices, NOW, leaving};

impl Choices<'_> {
    pub(super) fn stop(&mut self) -> Stop {
        match self.up_to(8) {
            7 => Stop::Imminent,
            6 => Stop::AwaitsTurn,
            _ => Stop::Unplanned,
        }
    }

    pub(super) fn turn(&mut self) -> Option<Turn> {
        match self.up_to(8) {
            7 => Some(Turn::Skipped(self.since())),
            6 => Some(Turn::Taken(self.since())),
            3..=5 => Some(Turn::Claimed(self.since())),
            2 => Some(Turn::Awaited),
            _ => None,
        }
    }

    fn deletion(&mut self) -> Deletion {
        let absence = if self.rarely(2) {
            Absence::NoPod(self.since())
        } else {
            Absence::Unready(self.since())
        };
        Deletion {
            grace_ends: Time(NOW.0 + 1_000 * u64::from(self.byte())),
            absences: [(Seat(self.up_to(9).into()), absence)].into(),
        }
    }

    fn purpose(&mut self) -> RestartPurpose {
        if self.rarely(2) {
            RestartPurpose::RenewedCa
        } else {
            RestartPurpose::Defragmentation
        }
    }

    pub(super) fn stopping(&mut self, o: &mut Observed) {
        use RestartStage::{Finished, Requested, Restarting, Running};
        o.deletion = (o.hook_waits && !self.rarely(4)).then(|| self.deletion());
        o.restart = self.rarely(7).then(|| PlannedRestart {
            stage: [Requested, Restarting, Running, Finished][usize::from(self.up_to(4))],
            purpose: self.purpose(),
        });
        o.awaits_rollout = self.rarely(8);
        if self.rarely(4) {
            let reached = (0..5).filter(|_| !self.rarely(4)).map(Seat).collect();
            o.links.insert(Seat(self.up_to(5).into()), reached);
        }
    }

    /// Makes the seat a wanted voter that seeks a turn. That needs too many conditions to arise by chance.
    pub(super) fn seeking_turn(&mut self, o: &mut Observed) {
        leaving(self, o);
        let seats = o.local_list.as_ref().map_or(0, |list| list.members.len());
        let workload = Workload::Wants(Wanted(seats as u32));
        o.workload = Reading::saw(NOW, workload);
        o.hint = Some(workload);
        o.leaderless_since = None;
        o.hook_waits = self.rarely(2);
        o.container_ends = o.hook_waits;
        o.deletion = o.hook_waits.then(|| self.deletion());
        o.restart = (!o.hook_waits).then(|| PlannedRestart {
            purpose: self.purpose(),
            stage: RestartStage::Requested,
        });
        for peer in o.peers.seen.iter_mut().flat_map(|(_, peers)| peers.values_mut()) {
            peer.agent = Reading::saw(NOW, self.report());
        }
    }
}
