//! The moves that no agent decides: faults, requests, the snapshot's upload, `etcdutl`, and joins.

use super::{Bug, FOUNDER, Made, SEATS, Volume, World};
use crate::time::NOW;

impl Volume {
    fn interrupt_etcdutl(&mut self) {
        if let Made::Partly(_) = self.made {
            self.made = Made::Failed;
        }
    }
}

impl World {
    /// The states after one fault occurs or is repaired.
    pub(super) fn after_faults(&self) -> Vec<Self> {
        let mut next = vec![];
        let mut change = |cost: u8, change: &dyn Fn(&mut Self)| {
            let Some(faults) = self.faults.checked_sub(cost) else {
                return;
            };
            let mut after = self.clone();
            change(&mut after);
            if after != *self {
                next.push(Self { faults, ..after });
            }
        };
        change(0, &|world| world.cut = None);
        // The request is withdrawn or expires.
        change(1, &|world| world.record.request = None);
        change(1, &|world| world.seats[FOUNDER].volume.interrupt_etcdutl());
        for seat in 0..SEATS {
            change(0, &|world| world.seats[seat].down = false);
            change(1, &|world| world.seats[seat].plan = None);
            change(1, &|world| world.cut = Some(seat));
            change(1, &|world| world.restart(seat).down = true);
            change(1, &|world| world.restart(seat).outdated = true);
            change(1, &|world| {
                let volume = &mut world.restart(seat).volume;
                *volume = Volume {
                    name: volume.name + 1,
                    ..Volume::default()
                };
            });
            change(1, &|world| world.take_vote(seat));
        }
        next
    }

    fn restart(&mut self, seat: usize) -> &mut super::Seat {
        let seat = &mut self.seats[seat];
        (seat.plan, seat.running) = (None, false);
        seat.volume.interrupt_etcdutl();
        seat.volume.held &= self.bug != Some(Bug::ForgetsTheHold);
        seat
    }

    /// Removes a voter, as a scale-down does, regardless of any rollback.
    fn take_vote(&mut self, seat: usize) {
        let cluster = self.record.cluster;
        let voters = self.config(cluster).voters;
        let others = voters & !(1 << seat);
        if self.serves(cluster) && others != voters && others != 0 {
            self.reconfigure(cluster, others);
        }
    }

    /// An empty seat or a learner becomes a voter of the recorded cluster in one step. The main model checks the join
    /// itself.
    pub(super) fn joined(&self, seat: usize) -> Option<Self> {
        let (it, cluster) = (&self.seats[seat], self.record.cluster);
        let voters = self.config(cluster).voters;
        let learns = it.volume.data == cluster && it.running && voters >> seat & 1 == 0;
        let formed = self.record.claimed_by.is_none() && self.leader(seat, cluster).is_some();
        ((it.volume.data == 0 || learns) && !it.down && it.plan.is_none() && formed).then(|| {
            let mut after = self.clone();
            let it = &mut after.seats[seat];
            (it.volume.data, it.running) = (cluster, true);
            after.reconfigure(cluster, voters | 1 << seat);
            after
        })
    }

    /// The Job uploads the snapshot for the request that the founder accepts.
    pub(super) fn uploaded(&self) -> Option<Self> {
        let (request, _) = self.record.request.filter(|_| !self.seats[FOUNDER].down)?;
        let is_new = self.record.progress.is_none_or(|progress| progress.request != request);
        let waits = is_new && self.seats[FOUNDER].plan.is_none() && self.observed(FOUNDER, true).stages(NOW).is_some();
        waits.then(|| {
            let mut after = self.clone();
            after.seats[FOUNDER].volume.staged = request;
            after
        })
    }

    /// `etcdutl` completes the data directory.
    pub(super) fn prepared(&self) -> Option<Self> {
        let Made::Partly(cluster) = self.seats[FOUNDER].volume.made else {
            return None;
        };
        let mut after = self.clone();
        after.seats[FOUNDER].volume.made = Made::Ready(cluster);
        Some(after)
    }

    /// An administrator abandons a successor whose founder has lost its volume before the cluster formed.
    pub(super) fn given_up(&self) -> Option<Self> {
        let lost = self.record.claimed_by? != self.seats[FOUNDER].volume.name;
        (lost && self.record.abandoned != self.record.cluster).then(|| {
            let mut after = self.clone();
            after.record.abandoned = self.record.cluster;
            after
        })
    }

    /// An administrator requests a rollback, even if that replaces one in progress.
    pub(super) fn ordered(&self) -> Option<Self> {
        let mut after = self.clone();
        after.orders = self.orders.checked_sub(1)?;
        after.order();
        Some(after)
    }

    pub(super) fn order(&mut self) {
        self.requests += 1;
        self.record.request = Some((self.requests, self.record.cluster));
    }
}
