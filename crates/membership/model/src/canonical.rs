//! State reduction: states that differ only in member IDs, or in memories of removed members, get one canonical form.

use muster_membership::Action;

use crate::etcd;
use crate::intern::Pools;
use crate::state::{Grounds, Id, Order, Pending, State};

impl State {
    /// The members that any part of the state still refers to.
    #[must_use]
    pub fn mentioned(&self, pools: &Pools) -> u64 {
        let pending = self.pending.map_or(0, |p| p.change.target().bit());
        let leader = self.leader.map_or(0, Id::bit);
        let seats = self.seats.iter().map(|seat| {
            let disk = [seat.wal, seat.join, seat.tombstone].into_iter().flatten();
            let pooled = pools.configs.mentions(seat.view)
                | pools.memories.mentions(seat.memory)
                | pools.plans.mentions(seat.plan);
            disk.fold(pooled, |set, id| set | id.bit())
        });
        seats.fold(pending | leader | pools.configs.mentions(self.config), |set, ids| {
            set | ids
        })
    }

    /// Renumbers the members, and clears all state that can no longer be observed.
    pub fn canonical(&mut self, pools: &mut Pools) {
        let members = pools.configs.mentions(self.config);
        for seat in &mut self.seats {
            seat.stalled &= seat.running;
            seat.first_start &= seat.stalled;
            if !seat.running {
                seat.miscounts = 0;
            }
            let memory = seat.memory;
            if pools.memories.mentions(memory) & !members != 0 {
                seat.memory = pools.memories.keep(memory, members);
            }
        }
        for order in self.orders() {
            order.member = order.member.filter(|id| members & id.bit() != 0);
        }
        let used = self.mentioned(pools);
        self.caught_up &= members;
        self.born &= used;
        let names = names(used);
        if names.iter().any(|(old, new)| old != new) {
            self.rename(pools, &names);
        }
    }

    /// Updates the [`Grounds`] of pending plans, so that a crash or partition in this move is not blamed on their
    /// agents.
    pub fn excuse_faults(&mut self, before: &State, pools: &mut Pools) {
        let config = pools.configs.get(self.config);
        let ended = before.running() & !self.running() & pools.configs.mentions(self.config);
        let voters = ended & !etcd::learners(config);
        let excuse = |grounds: Grounds, cut: u16| Grounds {
            ran: grounds.ran | ended,
            cut: grounds.cut & cut,
            ..grounds
        };
        let cut = self.cut;
        if ended == 0 && before.cut == cut {
            return;
        }
        if let Some(pending) = &mut self.pending {
            pending.grounds = excuse(pending.grounds, cut);
        }
        for seat in &mut self.seats {
            let plan = pools.plans.get(seat.plan);
            let mut grounds = excuse(plan.grounds, cut);
            if plan.actions.contains(&Action::End) {
                grounds.lost |= voters;
            }
            if plan.grounds.ran != 0 && grounds != plan.grounds {
                let mut plan = plan.clone();
                plan.grounds = grounds;
                seat.plan = pools.plans.number(&plan);
            }
        }
    }

    /// Removes `id` from the other plans' [`Grounds`]. It was stopped on purpose, so a plan that relied on it is not
    /// excused.
    pub fn blame(&mut self, pools: &mut Pools, id: Id) {
        let without = |grounds: Grounds| Grounds {
            ran: grounds.ran & !id.bit(),
            ..grounds
        };
        if let Some(pending) = &mut self.pending {
            pending.grounds = without(pending.grounds);
        }
        for (_, seat) in self.seats.iter_mut().enumerate().filter(|(i, _)| *i != id.seat()) {
            let plan = pools.plans.get(seat.plan);
            if plan.grounds.ran & id.bit() != 0 {
                let mut plan = plan.clone();
                plan.grounds = without(plan.grounds);
                seat.plan = pools.plans.number(&plan);
            }
        }
    }

    /// The order, and the copies of orders that agents have read.
    fn orders(&mut self) -> impl Iterator<Item = &mut Order> {
        let read = self
            .seats
            .iter_mut()
            .filter_map(|seat| seat.read.as_mut()?.order.as_mut());
        read.chain(&mut self.healing.order)
    }

    fn rename(&mut self, pools: &mut Pools, names: &[(Id, Id)]) {
        let new = |id: Id| names.iter().find(|(old, _)| *old == id).map_or(id, |(_, new)| *new);
        let set = |set: u64| {
            let kept = names.iter().filter(|(old, _)| set & old.bit() != 0);
            kept.fold(0, |set, (_, new)| set | new.bit())
        };
        for seat in &mut self.seats {
            seat.wal = seat.wal.map(new);
            seat.join = seat.join.map(new);
            seat.tombstone = seat.tombstone.map(new);
            seat.view = pools.configs.rename(seat.view, &new, &set);
            seat.memory = pools.memories.rename(seat.memory, &new, &set);
            seat.plan = pools.plans.rename(seat.plan, &new, &set);
        }
        self.orders().for_each(|order| order.member = order.member.map(new));
        self.config = pools.configs.rename(self.config, &new, &set);
        self.leader = self.leader.map(new);
        self.caught_up = set(self.caught_up);
        self.born = set(self.born);
        self.pending = self.pending.map(|p| Pending {
            change: p.change.with(new(p.change.target())),
            grounds: Grounds {
                ran: set(p.grounds.ran),
                exempt: set(p.grounds.exempt),
                ..p.grounds
            },
        });
    }
}

/// New IDs for the members in `used`, numbered from 0 within each seat.
fn names(used: u64) -> Vec<(Id, Id)> {
    let mut names: Vec<(Id, Id)> = vec![];
    for old in Id::in_set(used) {
        let before = names.iter().filter(|(id, _)| id.seat() == old.seat()).count();
        names.push((old, Id::new(old.seat(), u8::try_from(before).unwrap_or(0))));
    }
    names
}
