//! A separate model for recoveries: three seats that may lose their quorum, and an administrator who requests a
//! recovery.
//!
//! The main model has one cluster. Here the old cluster and its successor may exist at once, and what matters is which
//! of them runs where. Membership changes are therefore left out: a seat without data joins the cluster that serves.
//! In some searches the birth record is lost too, and volumes of an unrelated cluster appear. In those of [`restarts`], two clusters
//! have met, and pods restart any number of times.

mod admin;
pub mod restarts;
mod step;
pub(crate) mod view;

use muster_membership::{Action, Rival};

use crate::exhaustive::{Broken, Fingerprints, SmallWorld};

/// The number of seats.
pub const SEATS: usize = 3;
/// The initial cluster. Its successors have higher numbers.
pub const OLD: u8 = 1;
/// The cluster of an earlier installation, which also had three members.
pub const UNRELATED: u8 = 9;
/// The limit of the clusters' numbers.
const CLUSTERS: u8 = 10;

/// A deliberate bug, which the search must find.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Bug {
    /// The founder archives its data before it records `begun`.
    ArchivesFirst,
    /// The founder does not check its WAL after etcd has stopped.
    IgnoresLateEntries,
    /// No agent reports the cluster of its data.
    HidesItsCluster,
    /// No agent reports that it is about to start etcd.
    HidesItsStart,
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
    /// Whether its agent has announced that etcd is about to start.
    pub announced: bool,
    /// The seat to whose cluster it has given way.
    pub rival: Option<Rival>,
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
    /// The cluster; 0 if the record is unclaimed.
    pub cluster: u8,
    /// The founder's seat and volume, if known.
    pub founder: Option<(u8, u8)>,
    /// The cluster that it replaces; 0 for none.
    pub predecessor: u8,
    /// The other clusters that it has replaced, as bits, such as an abandoned successor from which it has taken the record back.
    pub earlier: u16,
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
    pub founders: [u8; CLUSTERS as usize],
    /// The highest number of a cluster so far.
    pub clusters: u8,
    /// The number of volumes so far.
    pub volumes: u8,
    /// The clusters that ever served, as bits.
    pub served: u16,
    /// The remaining budget of faults and of requests.
    pub left: (u8, u8),
    /// Whether the faults include the loss of the record, and volumes of the unrelated cluster.
    pub mixes: bool,
    /// Whether, among such faults, there has been a partition, or a seat has started without the API server.
    pub was_blind: bool,
    /// In a search of [`restarts`]: the cluster whose history the Service had last.
    pub history: Option<u8>,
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
            founders: [0; CLUSTERS as usize],
            clusters: OLD,
            volumes: 3,
            served: 1 << OLD | 1 << UNRELATED,
            mixes: false,
            was_blind: false,
            history: None,
            left: (faults, orders),
            bug: None,
        }
    }

    /// A new installation over volumes with these clusters' data, or empty ones. No etcd runs yet, and the record is unclaimed.
    #[must_use]
    pub fn reinstalled(data: [u8; SEATS], faults: u8, orders: u8) -> Self {
        let mut world = Self::serving(faults, orders);
        for (seat, data) in world.seats.iter_mut().zip(data) {
            (seat.volume.data, seat.running) = (data, false);
        }
        (world.record, world.mixes) = (Record::default(), true);
        world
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
        let others = usize::from([OLD, UNRELATED].contains(&cluster));
        let mut together = (0..SEATS).filter(runs).filter(|_| cluster > 0);
        let leader = together.next()?;
        (together.count() >= others).then_some(leader)
    }

    /// True if `cluster` has a quorum that reaches `seat`.
    #[must_use]
    pub fn serves(&self, seat: usize, cluster: u8) -> bool {
        self.leader(seat, cluster).is_some()
    }

    /// Whether two clusters serve in seats that reach each other.
    fn is_split(&self) -> bool {
        let serving = |seat: usize| {
            let it = &self.seats[seat];
            (it.up && it.running && self.serves(seat, it.volume.data)).then_some(it.volume.data)
        };
        let differ = |one, other| {
            serving(one)
                .zip(serving(other))
                .is_some_and(|(one, other)| one != other)
        };
        (0..SEATS).any(|one| (0..one).any(|other| self.reach(one, other) && differ(one, other)))
    }

    /// Clears the agent's memory: its pending action and the outage's name.
    fn forget(&mut self, seat: usize) {
        self.end_outage(seat);
        let seat = &mut self.seats[seat];
        (seat.plan, seat.ended) = (None, false);
        (seat.rival, seat.announced) = (None, false);
    }

    /// Gives the seat's next outage another name. That matters only if a request has the present one.
    fn end_outage(&mut self, seat: usize) {
        let outage = &mut self.seats[seat].outage;
        if self.record.recover == Some((seat as u8, *outage)) {
            *outage ^= 1;
        }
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
            let replace_volume = |world: &mut Self, data| {
                restart(world);
                world.seats[seat].volume = SeatVolume {
                    name: world.volumes,
                    data,
                    ..SeatVolume::default()
                };
                world.volumes += 1;
            };
            fault(&|world| replace_volume(world, 0));
            fault(&|world| (world.cut, world.was_blind) = (Some(seat as u8), self.mixes));
            if self.mixes && self.record.formed {
                fault(&|world| replace_volume(world, UNRELATED));
            }
        }
        if self.mixes && self.record.formed {
            fault(&|world| world.record = Record::default());
        }
        next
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
                .all(|seat| seat.volume.data == 0 && (seat.volume.kept == 0 || seat.volume.kept != self.record.cluster))
    }

    /// Each seat takes as many steps as it can.
    fn agents_round(self) -> Self {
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
        world
    }

    /// The seats take their steps, and an administrator makes the request that they wait for. `None` if only that would end a split.
    fn one_round(self) -> Option<Self> {
        let mut world = self.agents_round();
        if world.is_split() {
            world = world.agents_round();
        }
        (!world.is_split()).then(|| world.with_needed_order())
    }

    fn with_needed_order(self) -> Self {
        let world = self;
        // A choice stands for as long as a volume has that cluster's data.
        let is_chosen = world.record.formed && world.seats.iter().any(|seat| seat.volume.data == world.record.cluster);
        let keeps_choice = |patched: &Self| !is_chosen || patched.record.cluster == world.record.cluster;
        if let Some(patched) = world.patched_as_advised().into_iter().find(keeps_choice) {
            return patched;
        }
        let served = (0..SEATS).any(|seat| world.serves(seat, world.seats[seat].volume.data));
        let lost = world.is_lost(world.record) && world.record.abandoned != world.record.cluster;
        let waits = world.record.recover.is_some_and(|(seat, outage)| {
            let it = &world.seats[usize::from(seat)];
            it.outage == outage && (!is_chosen || it.volume.data == world.record.cluster)
        });
        // A request is ignored until the lost successor is abandoned, which the manual says to do next.
        if !world.is_worth_resuming() && !lost && (served || waits) {
            return world;
        }
        let requests = world.recovery_orders(world.clone());
        requests.into_iter().next().unwrap_or(world)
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
        next.extend(self.restarts().into_iter().map(Ok));
        next.into_iter().map(|after| after?.with_history()).collect()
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
            let Some(next) = world.one_round() else { break };
            world = next;
        }
        false
    }
}
