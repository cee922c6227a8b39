//! A separate model for recoveries: three seats that may lose their quorum, and an administrator who requests a
//! recovery.
//!
//! The main model has one cluster. Here the old cluster and its successor may exist at once, and what matters is which
//! of them runs where. Membership changes are therefore left out: a seat without data joins the cluster that serves.

mod step;
pub(crate) mod view;

use muster_membership::{Action, Memory, decide};

use crate::exhaustive::{Broken, Fingerprints, SmallWorld};
use crate::time::NOW;

/// The number of seats.
pub const SEATS: usize = 3;
/// The initial cluster. Its successors have higher numbers.
pub const OLD: u8 = 1;

/// A deliberate bug, which the search must find.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Bug {
    /// The founder archives its data before it records `begun`.
    ArchivesFirst,
    /// The founder does not check its WAL after etcd has stopped.
    IgnoresLateEntries,
}

/// A volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct SeatVolume {
    /// Its ID.
    pub name: u8,
    /// The cluster whose data is on it; 0 for none.
    pub data: u8,
    /// The cluster for which it has claimed the birth record; 0 for none.
    pub claim: u8,
    /// The cluster for which a database was kept; 0 for none.
    pub kept: u8,
    /// Whether its member had a leader when it was stopped for this volume's claim, and has not started since.
    pub late_entries: bool,
}

/// A seat with its agent.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct RecoveringSeat {
    /// Its volume.
    pub volume: SeatVolume,
    /// Whether its pod exists.
    pub up: bool,
    /// True if etcd runs.
    pub running: bool,
    /// Whether etcd has just started, and does not respond yet.
    pub starting: bool,
    /// Whether its agent has stopped etcd for a successor.
    pub ended: bool,
    /// The number of its current outage.
    pub outage: u8,
    /// The action that it has decided on but not taken yet.
    pub plan: Option<Plan>,
}

/// An action, and the birth record that it was decided from.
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
    /// The founder's seat and volume, if known.
    pub founder: Option<(u8, u8)>,
    /// The cluster that it replaces; 0 for none.
    pub predecessor: u8,
    /// An abandoned successor, from which it has taken the record back; 0 for none.
    pub outdone: u8,
    /// The cluster that an administrator has abandoned; 0 for none.
    pub abandoned: u8,
    /// Whether the cluster has begun, so that its predecessor cannot withdraw the claim.
    pub begun: bool,
    /// The seat and the outage that a recovery request names.
    pub recover: Option<(u8, u8)>,
}

/// The state of this model.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct World {
    /// The seats.
    pub seats: [RecoveringSeat; SEATS],
    /// The record.
    pub record: Record,
    /// The seat that is partitioned from all others, if any.
    pub cut: Option<u8>,
    /// The founder of each cluster.
    pub founders: [u8; 6],
    /// The highest number of a cluster so far.
    pub clusters: u8,
    /// The number of volumes so far.
    pub volumes: u8,
    /// The clusters that ever served, as bits.
    pub served: u8,
    /// The remaining budget of faults and of requests.
    pub left: (u8, u8),
    /// The deliberate bug, if any.
    pub bug: Option<Bug>,
}

impl World {
    /// Three serving members, with this budget of faults and requests.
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
            bug: None,
        }
    }

    /// True if two seats reach each other.
    #[must_use]
    pub fn reach(&self, one: usize, other: usize) -> bool {
        one == other || ![Some(one), Some(other)].contains(&self.cut.map(usize::from))
    }

    /// The seat that leads `cluster`, if that has a quorum that `seat` reaches. A successor's first member is a quorum.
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

    /// Clears the agent's memory: its pending action and the outage's name.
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

    /// Whether the record names a successor whose data no volume has or will have.
    fn is_lost(&self, record: Record) -> bool {
        let has = |seat: &RecoveringSeat| [seat.volume.data, seat.volume.claim].contains(&record.cluster);
        record.predecessor > 0 && !self.seats.iter().any(has)
    }

    /// Whether the predecessor has regained its quorum before the successor is recorded as formed.
    fn is_back(&self) -> bool {
        let before = self.record.predecessor;
        let serves = |seat: usize| self.seats[seat].up && self.serves(seat, before);
        !self.record.formed && before > 0 && (0..SEATS).any(serves)
    }

    /// Whether a successor was abandoned for its predecessor, which has since lost its quorum permanently, while the
    /// successor's volume still has the data. The administrator then reverts the abandonment.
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

    /// The state after the patch that an empty seat suggests when a predecessor outlives the recorded cluster.
    fn patched_as_advised(&self) -> Option<Self> {
        let record = self.record;
        let pairs = [
            (record.outdone, record.predecessor),
            (record.predecessor, record.outdone),
        ];
        let (cluster, outdone) = pairs.into_iter().find(|(cluster, _)| self.is_advised(*cluster))?;
        let mut after = self.clone();
        after.record = Record {
            formed: true,
            cluster,
            founder: None,
            predecessor: record.cluster,
            outdone,
            abandoned: 0,
            ..record
        };
        Some(after)
    }

    /// Whether the core's message for some seat has a patch that writes `cluster` to the record.
    fn is_advised(&self, cluster: u8) -> bool {
        let runs = |seat: &RecoveringSeat| seat.running && seat.volume.data == cluster;
        let waits = |seat: &usize| self.seats[*seat].up && self.seats[*seat].volume.data == 0;
        let advises = |seat: usize| {
            let why = decide(&self.observed(seat, true), &Memory::default(), NOW).why;
            why.contains(&format!("\"clusterID\":\"{}\"", self.id(cluster)))
        };
        self.seats.iter().any(runs) && (0..SEATS).filter(waits).any(advises)
    }

    /// An administrator applies the patch that a seat suggests, or makes a request.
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
            // A successor that is in progress and not abandoned needs no further request.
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

    /// The state after a newly started etcd has had time to find a leader.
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

    /// Whether all seats serve one cluster, or none has data. The data of a withdrawn recovery does not count: it is
    /// only in the archive, from which an administrator restores it like any other snapshot.
    fn is_at_its_end(&self) -> bool {
        let first = self.seats[0].volume.data;
        (0..SEATS).all(|seat| self.seats[seat].volume.data == first && self.serves(seat, first))
            || self
                .seats
                .iter()
                .all(|seat| seat.volume.data == 0 && seat.volume.kept != self.record.cluster)
    }

    /// Each seat takes as many steps as it can, and an administrator makes the request that they wait for.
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

    /// Runs without further faults, with an administrator who makes the necessary requests. True if in the end all
    /// seats serve one cluster, or none has data to recover from.
    fn ends_well(&self, good: &mut Fingerprints) -> bool {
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
