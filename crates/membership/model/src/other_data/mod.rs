//! A separate model for volumes with different data: the members compare, and those that a majority outvotes rejoin, while the leader
//! changes, pods are deleted with or without their data, and the cluster grows or shrinks.
//!
//! An agent decides, and its report and its action follow in a later move. A comparison may miss a difference between two other members.

mod view;

use muster_membership::comparison::Verdict;
use muster_membership::quorum::quorum;
use muster_membership::{Action, ArchiveReason, Decision, Difference, StartPlan, Time, Turn};

use crate::exhaustive::{Broken, Fingerprints, SmallWorld, ensure};
use crate::time::{LONG_AGO, NOW};

/// The times of a comparison before a claim, of the claim, and of a comparison after it.
const BEFORE_CLAIM: Time = Time(NOW.0 - 3);
const CLAIM: Time = Time(NOW.0 - 2);
const AFTER_CLAIM: Time = Time(NOW.0 - 1);

/// A deliberate bug, which the search must find.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Bug {
    /// A member does not report its claim to set its data aside.
    HidesItsClaim,
    /// Equal events count as a proof.
    TrustsEvents,
    /// A member does not report that it is outvoted.
    HidesTheFinding,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Etcd {
    Runs,
    /// The launcher waits for a plan.
    Stopped,
    /// The seat has no pod.
    Gone,
}

/// The part of an agent's memory that matters here, and that its report shows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
struct Notes {
    turn: Option<Turn>,
    repair_turn: Option<Turn>,
    outvoted_since: Option<Time>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Seat {
    /// The copy of the data on its volume.
    data: Option<u8>,
    /// Whether the member list has a voter for it, and how many it had before.
    is_listed: bool,
    generation: u8,
    etcd: Etcd,
    is_deleted: bool,
    is_verified: bool,
    difference: Option<Difference>,
    notes: Notes,
    /// What its agent has decided, and not done yet.
    decided: Option<(Notes, Vec<Action>)>,
}

impl Seat {
    fn new(data: Option<u8>) -> Self {
        Self {
            data,
            is_listed: data.is_some(),
            generation: 0,
            etcd: if data.is_some() { Etcd::Runs } else { Etcd::Stopped },
            is_deleted: false,
            is_verified: false,
            difference: None,
            notes: Notes::default(),
            decided: None,
        }
    }
}

/// The remaining budget of events.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Events {
    /// Needless leader changes.
    pub elections: u8,
    /// Deletions of a pod.
    pub deletions: u8,
    /// Deletions of a majority member's pod that lose its data, once every member has been compared.
    pub losses: u8,
    /// The size to which the cluster may be scaled.
    pub size: Option<usize>,
}

/// The state of this model.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct World {
    seats: Vec<Seat>,
    leader: usize,
    wanted: usize,
    /// The copy that a majority had at the start.
    right: Option<u8>,
    events: Events,
    bug: Option<Bug>,
}

impl World {
    /// A cluster that has just resumed from these copies. Seat 0 leads.
    #[must_use]
    pub fn restored(copies: &[u8], events: Events, bug: Option<Bug>) -> Self {
        let mut world = Self {
            seats: copies.iter().map(|copy| Seat::new(Some(*copy))).collect(),
            leader: 0,
            wanted: copies.len(),
            right: None,
            events,
            bug,
        };
        world.right = world.majority();
        world
    }

    fn voters(&self) -> impl Iterator<Item = (usize, &Seat)> + Clone {
        self.seats.iter().enumerate().filter(|(_, seat)| seat.is_listed)
    }

    fn running(&self) -> impl Iterator<Item = usize> {
        self.voters()
            .filter(|(_, seat)| seat.etcd == Etcd::Runs)
            .map(|(number, _)| number)
    }

    /// The copy that a majority of the voters has.
    fn majority(&self) -> Option<u8> {
        let copies = self.voters().filter_map(|(_, seat)| seat.data);
        let needed = quorum(self.voters().count());
        copies
            .clone()
            .find(|copy| copies.clone().filter(|other| other == copy).count() >= needed)
    }

    /// A comparison by this seat's agent. If it `lacks_hashes`, the others have the same events, whatever their data.
    fn compare(&self, number: usize, lacks_hashes: bool) -> Option<Self> {
        let seat = &self.seats[number];
        if seat.etcd != Etcd::Runs || seat.decided.is_some() || matches!(seat.notes.repair_turn, Some(Turn::Taken(_))) {
            return None;
        }
        let verdict = self.comparison(number, lacks_hashes).judge(seat.difference.as_ref());
        let mut next = self.clone();
        let seat = &mut next.seats[number];
        match verdict {
            Verdict::Agrees => (seat.difference, seat.is_verified) = (None, true),
            Verdict::Differs(found) => (seat.difference, seat.is_verified) = (Some(found), true),
            Verdict::Open => seat.difference.iter_mut().for_each(|known| known.proven_at = None),
        }
        (next != *self).then_some(next)
    }

    /// The next move of a seat's agent, or of Kubernetes for that seat.
    fn step(&self, number: usize) -> Result<Option<Self>, Broken> {
        let mut next = self.clone();
        let seat = &mut next.seats[number];
        if seat.etcd == Etcd::Gone {
            if number < self.wanted {
                seat.etcd = Etcd::Stopped;
            }
        } else if number >= self.wanted && seat.data.is_none() && seat.decided.is_none() {
            // The leader's agent removes the member of an unwanted seat that does not leave, as in the main model.
            (seat.is_listed, seat.etcd) = (false, Etcd::Gone);
        } else if let Some((notes, actions)) = seat.decided.take() {
            let is_new_claim = notes.repair_turn.is_some() && seat.notes.repair_turn.is_none();
            if let Some(difference) = &mut seat.difference
                && is_new_claim
            {
                difference.proven_at = difference.proven_at.and(Some(BEFORE_CLAIM));
            }
            seat.notes = notes;
            actions.iter().try_for_each(|action| next.act(number, action))?;
        } else {
            let (notes, actions) = outcome(self.decision(number));
            if notes != seat.notes || !actions.is_empty() {
                seat.decided = Some((notes, actions));
            }
        }
        let running = Vec::from_iter(next.running());
        ensure(running.len() >= quorum(next.voters().count()), "the quorum is lost")?;
        if !running.contains(&next.leader) {
            next.leader = running[0];
        }
        Ok((next != *self).then_some(next))
    }

    fn act(&mut self, number: usize, action: &Action) -> Result<(), Broken> {
        let majority = self.majority();
        let leaders_data = self.seats[self.leader].data;
        let is_absent = |seat: &Seat| seat.data.is_none() && seat.generation > 0;
        let another_is_absent = self.seats.iter().any(is_absent);
        let successor = |to| self.running().find(|other| self.id(*other) == to);
        if let Action::MoveLeader { to } = action {
            self.leader = successor(*to).unwrap_or(self.leader);
        }
        let seat = &mut self.seats[number];
        match action {
            Action::StopToRejoin | Action::End => seat.etcd = Etcd::Stopped,
            Action::Start(StartPlan::Resume) => seat.etcd = Etcd::Runs,
            Action::Archive(ArchiveReason::Differs) => {
                let is_outvoted = majority.is_some() && majority != seat.data && majority == self.right;
                ensure(is_outvoted, "data is discarded that no majority has outvoted")?;
                ensure(!another_is_absent, "two members go at once")?;
                (seat.data, seat.difference) = (None, None);
                seat.generation += 1;
            }
            Action::Remove { .. } => seat.is_listed = false,
            Action::Tombstone => seat.etcd = Etcd::Gone,
            // The start and the promotion of the learner are in the main model.
            Action::AddLearner => {
                ensure(
                    leaders_data == self.right,
                    "a new member gets other data than the majority's",
                )?;
                (seat.data, seat.is_listed, seat.is_verified, seat.etcd) = (leaders_data, true, true, Etcd::Runs);
            }
            Action::ReleaseHook { left: false } => {
                *seat = Seat {
                    generation: seat.generation,
                    etcd: Etcd::Gone,
                    ..Seat::new(seat.data)
                };
            }
            _ => {}
        }
        Ok(())
    }

    /// Lets every timeout expire. No agent acts on a decision that old.
    fn later(&self) -> Option<Self> {
        let mut next = self.clone();
        for seat in &mut next.seats {
            seat.notes.outvoted_since = seat.notes.outvoted_since.and(Some(LONG_AGO));
        }
        let is_idle = self.seats.iter().all(|seat| seat.decided.is_none());
        (is_idle && self.wanted < self.seats.len() && next != *self).then_some(next)
    }

    /// What a user or Raft can do.
    fn events(&self) -> Vec<Self> {
        let mut worlds = Vec::new();
        let has_decided = |seat: &Seat| seat.decided.is_some();
        for number in self.running() {
            // An election during the request to add a learner is among the protocol's limits.
            if self.events.elections > 0 && !self.seats.iter().any(|seat| seat.data.is_none() && has_decided(seat)) {
                let mut next = self.clone();
                next.events.elections -= 1;
                next.leader = number;
                worlds.push(next);
            }
            if self.events.deletions > 0 && !has_decided(&self.seats[number]) && !self.seats[number].is_deleted {
                let mut next = self.clone();
                next.events.deletions -= 1;
                next.seats[number].is_deleted = true;
                worlds.push(next);
            }
        }
        // A rollout waits for the pod that it has replaced last.
        let is_calm = |seat: &Seat| {
            seat.is_verified && seat.etcd == Etcd::Runs && !has_decided(seat) && seat.notes.repair_turn.is_none()
        };
        if self.events.losses > 0 && self.seats.iter().all(is_calm) {
            for number in self.running().filter(|number| self.seats[*number].data == self.right) {
                let mut next = self.clone();
                next.events.losses -= 1;
                next.seats[number] = Seat {
                    is_listed: true,
                    generation: self.seats[number].generation + 1,
                    ..Seat::new(None)
                };
                if self.leader == number {
                    // etcd chooses its successor itself.
                    worlds.extend(next.running().map(|leader| Self { leader, ..next.clone() }));
                } else {
                    worlds.push(next);
                }
            }
        }
        if let Some(size) = self.events.size {
            let mut next = self.clone();
            (next.events.size, next.wanted) = (None, size);
            next.seats.resize(size.max(self.seats.len()), Seat::new(None));
            worlds.push(next);
        }
        worlds
    }

    /// Whether the wanted seats are the voters, and all have the majority's data. Without a majority, nothing may change.
    fn is_settled(&self) -> bool {
        let majority = self.majority();
        let serves = |(number, seat): (usize, &Seat)| {
            let has_right_data = majority.is_none() || (seat.data == self.right && seat.difference.is_none());
            let is_idle = seat.etcd == Etcd::Runs && !seat.is_deleted && seat.decided.is_none();
            number < self.wanted && is_idle && has_right_data
        };
        self.voters().count() == self.wanted && self.voters().all(serves)
    }
}

/// The notes and the modeled actions of a decision.
fn outcome(decision: Decision) -> (Notes, Vec<Action>) {
    let earlier = |turn| match turn {
        Turn::Claimed(_) => Turn::Claimed(CLAIM),
        other => other,
    };
    let notes = Notes {
        turn: decision.memory.turn.map(earlier),
        repair_turn: decision.memory.repair_turn.map(earlier),
        outvoted_since: decision.memory.outvoted_since,
    };
    let mut actions = decision.actions;
    actions.retain(|action| *action != Action::PruneArchives);
    (notes, actions)
}

impl SmallWorld for World {
    fn next(&self) -> Vec<Result<Self, Broken>> {
        let seats = || 0..self.seats.len();
        let steps = seats().filter_map(|number| self.step(number).transpose());
        let comparisons = seats().flat_map(|number| [self.compare(number, false), self.compare(number, true)]);
        let others = comparisons.flatten().chain(self.later()).chain(self.events());
        steps.chain(others.map(Ok)).collect()
    }

    /// The seats move in lockstep, which is the worst case for competing claims.
    fn ends_well(&self, good: &mut Fingerprints) -> bool {
        let mut world = Self {
            events: Events::default(),
            ..self.clone()
        };
        let mut passed = Vec::new();
        while !good.contains(&world) && !world.is_settled() {
            if passed.contains(&world) {
                return false;
            }
            passed.push(world.clone());
            for number in 0..world.seats.len() {
                world = world.compare(number, false).unwrap_or(world);
                match world.step(number) {
                    Ok(next) => world = next.unwrap_or(world),
                    // The search reports that itself, with the path.
                    Err(_) => return true,
                }
            }
            world = world.later().unwrap_or(world);
        }
        good.extend(passed);
        true
    }
}
