//! A model of its own for recoveries: three seats whose quorum may be gone, and a person who orders to go on from one of them.
//!
//! The large model has one cluster. Here there may be two at a time, the old one and its successor, and what matters is which of
//! them runs where. So membership is left out: a seat without data joins whatever cluster serves.

mod step;
pub(crate) mod view;

use std::collections::HashSet;

use muster_membership::{Action, Memory, decide};

use crate::exhaustive::{Broken, SmallWorld};
use crate::time::NOW;

/// The number of seats.
pub const SEATS: usize = 3;
/// The cluster that there is at the beginning; its successors have higher numbers.
pub const OLD: u8 = 1;

/// A volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct SeatVolume {
    /// Its name.
    pub name: u8,
    /// The cluster whose data is on it; 0 for none.
    pub data: u8,
    /// The cluster that it has claimed to found; 0 for none.
    pub claim: u8,
    /// The cluster for which a database was kept; 0 for none.
    pub kept: u8,
}

/// A seat with its agent.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct RecoveringSeat {
    /// Its disk.
    pub volume: SeatVolume,
    /// True if its pod is there.
    pub up: bool,
    /// True if etcd runs.
    pub running: bool,
    /// True if it started a moment ago, and has not said anything yet.
    pub starting: bool,
    /// True if its agent has ended etcd for a successor.
    pub ended: bool,
    /// The number of its present outage.
    pub outage: u8,
    /// A step that was decided and not begun yet, and the record that it was decided from.
    pub plan: Option<Plan>,
}

/// A step that was decided, and what it was decided from.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Plan {
    /// The step.
    pub action: Action,
    /// The birth record.
    pub record: Record,
}

/// The birth record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Record {
    /// True if the cluster has served.
    pub formed: bool,
    /// The cluster.
    pub cluster: u8,
    /// The seat and the volume that found it, if known.
    pub founder: Option<(u8, u8)>,
    /// The cluster that it goes on from; 0 for none.
    pub predecessor: u8,
    /// The successor whose place it has taken again; 0 for none.
    pub outdone: u8,
    /// The cluster that a person has given up; 0 for none.
    pub abandoned: u8,
    /// True if the cluster has begun: the one before it does not take the claim back.
    pub begun: bool,
    /// The seat and the outage of an order.
    pub recover: Option<(u8, u8)>,
}

/// All of it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct World {
    /// The seats.
    pub seats: [RecoveringSeat; SEATS],
    /// The record.
    pub record: Record,
    /// The seat that reaches no other, if one is cut off.
    pub cut: Option<u8>,
    /// The seat that founds each cluster.
    pub founders: [u8; 6],
    /// The highest number of a cluster so far.
    pub clusters: u8,
    /// The number of volumes so far.
    pub volumes: u8,
    /// The clusters that ever served, as bits.
    pub served: u8,
    /// Faults, and orders of a person, that are left.
    pub left: (u8, u8),
}

impl World {
    /// Three members that serve, with so many faults and orders to come.
    #[must_use]
    pub fn serving(faults: u8, orders: u8) -> Self {
        let seat = |name| RecoveringSeat {
            volume: SeatVolume {
                name,
                data: OLD,
                ..SeatVolume::default()
            },
            up: true,
            running: true,
            ..RecoveringSeat::default()
        };
        Self {
            seats: [seat(0), seat(1), seat(2)],
            record: Record {
                formed: true,
                cluster: OLD,
                founder: Some((0, 0)),
                ..Record::default()
            },
            cut: None,
            founders: [0; 6],
            clusters: OLD,
            volumes: 3,
            served: 1 << OLD,
            left: (faults, orders),
        }
    }

    /// True if two seats reach each other.
    #[must_use]
    pub fn reach(&self, one: usize, other: usize) -> bool {
        one == other || ![Some(one), Some(other)].contains(&self.cut.map(usize::from))
    }

    /// The seat that leads `cluster`, if that has a quorum within reach of `seat`. A successor has one from its first member on.
    fn leader(&self, seat: usize, cluster: u8) -> Option<usize> {
        let runs = |other: &usize| {
            let it = &self.seats[*other];
            it.up && it.running && it.volume.data == cluster && self.reach(seat, *other)
        };
        let others = if cluster == OLD { 1 } else { 0 };
        let mut together = (0..SEATS).filter(runs).filter(|_| cluster > 0);
        let leader = together.next()?;
        (together.count() >= others).then_some(leader)
    }

    /// True if `cluster` has a quorum that reaches `seat`.
    #[must_use]
    pub fn serves(&self, seat: usize, cluster: u8) -> bool {
        self.leader(seat, cluster).is_some()
    }

    /// The seat without an agent's memory: a step that was not begun is forgotten, and so is the outage's name.
    fn forget(&mut self, seat: usize) {
        let seat = &mut self.seats[seat];
        (seat.plan, seat.ended) = (None, false);
        seat.outage = (seat.outage + 1) % 3;
    }

    fn faults(&self) -> Vec<Self> {
        let mut next = vec![];
        if self.cut.is_some() {
            next.push(Self {
                cut: None,
                ..self.clone()
            });
        }
        for seat in (0..SEATS).filter(|seat| !self.seats[*seat].up) {
            let mut back = self.clone();
            back.seats[seat].up = true;
            next.push(back);
        }
        let Some(left) = self.left.0.checked_sub(1) else {
            return next;
        };
        let mut fault = |change: &dyn Fn(&mut Self)| {
            let mut after = self.clone();
            after.left.0 = left;
            change(&mut after);
            next.push(after);
        };
        for seat in 0..SEATS {
            let restart = |world: &mut Self| {
                world.forget(seat);
                world.seats[seat].running = false;
            };
            fault(&|world| world.forget(seat));
            fault(&restart);
            fault(&|world| {
                restart(world);
                world.seats[seat].up = false;
            });
            fault(&|world| {
                restart(world);
                world.seats[seat].volume = SeatVolume {
                    name: world.volumes,
                    ..SeatVolume::default()
                };
                world.volumes += 1;
            });
            fault(&|world| world.cut = Some(seat as u8));
        }
        next
    }

    /// True if no volume has the data of a successor, or will.
    fn is_lost(&self, record: Record) -> bool {
        let has = |seat: &RecoveringSeat| [seat.volume.data, seat.volume.claim].contains(&record.cluster);
        record.predecessor > 0 && !self.seats.iter().any(has)
    }

    /// True if the cluster before a successor has its quorum again, before anybody has heard that the successor serves.
    fn is_back(&self) -> bool {
        let before = self.record.predecessor;
        let serves = |seat: usize| self.seats[seat].up && self.serves(seat, before);
        !self.record.formed && before > 0 && (0..SEATS).any(serves)
    }

    /// True if a successor was given up for the cluster before it, which has since lost its quorum for good, and the successor's
    /// volume still has the data. The user then takes the giving up back.
    fn is_worth_resuming(&self) -> bool {
        let Record {
            cluster,
            abandoned,
            predecessor,
            ..
        } = self.record;
        let has_data = |seat: &RecoveringSeat| [seat.volume.data, seat.volume.kept].contains(&cluster);
        let old_members = self.seats.iter().filter(|seat| seat.volume.data == predecessor).count();
        abandoned == cluster && predecessor > 0 && old_members < 2 && self.seats.iter().any(has_data)
    }

    /// The state after the patch that a seat without data reports when a predecessor outlives the record's cluster.
    fn patched_as_advised(&self) -> Option<Self> {
        let record = self.record;
        let pairs = [
            (record.outdone, record.predecessor),
            (record.predecessor, record.outdone),
        ];
        let (cluster, outdone) = pairs.into_iter().find(|(cluster, _)| self.is_advised(*cluster))?;
        let mut after = self.clone();
        after.record = Record {
            cluster,
            founder: None,
            predecessor: record.cluster,
            outdone,
            abandoned: 0,
            ..record
        };
        Some(after)
    }

    /// True if the core's message for some seat has a patch that makes `cluster` that of the record.
    fn is_advised(&self, cluster: u8) -> bool {
        let runs = |seat: &RecoveringSeat| seat.running && seat.volume.data == cluster;
        let waits = |seat: &usize| self.seats[*seat].up && self.seats[*seat].volume.data == 0;
        let advises = |seat: usize| {
            let why = decide(&self.observed(seat, true), &Memory::default(), NOW).why;
            why.contains(&format!("{{\"clusterID\":\"{}\"", self.id(cluster)))
        };
        self.seats.iter().any(runs) && (0..SEATS).filter(waits).any(advises)
    }

    /// An administrator applies the patch that a seat reports, or gives an order.
    fn orders(&self) -> Vec<Self> {
        let Some(left) = self.left.1.checked_sub(1) else {
            return vec![];
        };
        let mut after = self.clone();
        after.left.1 = left;
        after
            .patched_as_advised()
            .into_iter()
            .chain(self.recovery_orders(after))
            .collect()
    }

    /// An administrator abandons a successor that has lost its volumes or is no longer needed, and requests a recovery from a
    /// seat without a leader, if there is one.
    fn recovery_orders(&self, mut after: Self) -> Vec<Self> {
        if self.is_back() && self.record.abandoned != self.record.cluster {
            after.record.abandoned = self.record.cluster;
            return vec![after];
        }
        if self.is_worth_resuming() {
            after.record.abandoned = 0;
            return vec![after];
        }
        if self.is_lost(self.record) {
            after.record.abandoned = self.record.cluster;
        } else if !self.record.formed && self.record.abandoned != self.record.cluster {
            // A successor that is under way and has not been given up needs no further order.
            return vec![];
        }
        let order = |seat: usize| {
            let mut after = after.clone();
            after.record.recover = Some((seat as u8, self.seats[seat].outage));
            after
        };
        let orders: Vec<_> = (0..SEATS).filter(|seat| self.is_leaderless(*seat)).map(order).collect();
        if orders.is_empty() && after.record != self.record {
            vec![after]
        } else {
            orders
        }
    }

    /// The same when an etcd that was started has had its time to find a leader.
    fn settled(&self, seat: usize) -> Option<Self> {
        let mut after = self.clone();
        let started = std::mem::take(&mut after.seats[seat].starting);
        after.seats[seat].ended &= !after.serves(seat, after.seats[seat].volume.data);
        started.then_some(after)
    }

    fn is_leaderless(&self, seat: usize) -> bool {
        let it = &self.seats[seat];
        it.up && it.running && !it.starting && !self.serves(seat, it.volume.data)
    }

    /// The data of a withdrawn recovery is only in the archive, from which the user restores it like any other snapshot.
    fn is_at_its_end(&self) -> bool {
        let first = self.seats[0].volume.data;
        (0..SEATS).all(|seat| self.seats[seat].volume.data == first && self.serves(seat, first))
            || self
                .seats
                .iter()
                .all(|seat| seat.volume.data == 0 && seat.volume.kept != self.record.cluster)
    }

    /// Each seat takes as many steps as it can, and a person orders what they wait for.
    fn one_round(self) -> Self {
        let mut world = self;
        for seat in 0..SEATS {
            world = world.settled(seat).unwrap_or(world);
            for _ in 0..4 {
                let Some(Ok(next)) = world.turn(seat).into_iter().next() else {
                    break;
                };
                world = next;
            }
        }
        if let Some(patched) = world.patched_as_advised() {
            return patched;
        }
        let served = (0..SEATS).any(|seat| world.serves(seat, world.seats[seat].volume.data));
        let lost = world.is_lost(world.record) && world.record.abandoned != world.record.cluster;
        let waits = world
            .record
            .recover
            .is_some_and(|(seat, outage)| world.seats[usize::from(seat)].outage == outage);
        // A request is ignored until the lost successor is abandoned, which the manual says to do next.
        if !world.is_worth_resuming() && !lost && (served || waits) {
            return world;
        }
        world.orders().into_iter().next().unwrap_or(world)
    }
}

impl SmallWorld for World {
    fn next(&self) -> Vec<Result<Self, Broken>> {
        let mut next = vec![];
        for seat in 0..SEATS {
            next.extend(self.turn(seat));
            next.extend(self.settled(seat).map(Ok));
        }
        next.extend(self.faults().into_iter().map(Ok));
        next.extend(self.orders().into_iter().map(Ok));
        next
    }

    /// Runs without further faults, with an administrator who orders what is needed; true if all seats serve one cluster in the end, or
    /// nobody has data to go on from.
    fn ends_well(&self, good: &mut HashSet<Self>) -> bool {
        let mut world = self.clone();
        world.cut = None;
        world.seats.iter_mut().for_each(|seat| seat.up = true);
        let mut passed = vec![];
        for _ in 0..60 {
            world.left = (0, 1);
            if good.contains(&world) || world.is_at_its_end() {
                good.extend(passed);
                return true;
            }
            passed.push(world.clone());
            world = world.one_round();
        }
        false
    }
}
