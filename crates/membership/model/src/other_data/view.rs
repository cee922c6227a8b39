//! What one agent of this model observes, and what it decides.

use std::collections::BTreeMap;

use muster_membership::comparison::{Comparison, Likeness};
use muster_membership::{
    AgentReport, Birth, BirthPhase, ClusterId, Decision, Deletion, Disk, Endpoint, EtcdStatus, Identity, Launcher, Me,
    Member, MemberId, MemberList, Memory, Observed, Peer, Reading, Seat, Stop, Time, Turn, Wanted, Workload, decide,
};

use super::{AFTER_CLAIM, BEFORE_CLAIM, Bug, Etcd, World};
use crate::recovery::view::{member, read, url};
use crate::time::{LONG_AGO, NOW};

const CLUSTER: ClusterId = ClusterId(1);

impl World {
    /// The seat's member in the list. That is the earlier one until a seat that has set its data aside is added again.
    pub(super) fn id(&self, number: usize) -> MemberId {
        let seat = &self.seats[number];
        let is_earlier = seat.data.is_none() && seat.generation > 0;
        member(seat.generation - u8::from(is_earlier), number)
    }

    fn identity(&self, number: usize) -> Identity {
        Identity {
            member: self.id(number),
            cluster: CLUSTER,
        }
    }

    pub(super) fn comparison(&self, own: usize, lacks_hashes: bool) -> Comparison {
        let likeness = |one: usize, other: usize| {
            let is_unhashed = lacks_hashes && one != own && other != own;
            if !is_unhashed && self.seats[one].data == self.seats[other].data {
                Likeness::SameHash
            } else if !is_unhashed {
                Likeness::Differs
            } else if self.bug == Some(Bug::TrustsEvents) {
                Likeness::SameHash
            } else {
                Likeness::SameEvents
            }
        };
        let pairs = self
            .running()
            .flat_map(|one| self.running().map(move |other| (one, other)));
        let pairs = pairs.filter(|(one, other)| one < other);
        let has_claimed = self.seats[own].notes.repair_turn.is_some();
        Comparison {
            own: self.identity(own),
            voters: self.voters().map(|(number, _)| self.id(number)).collect(),
            began: if has_claimed { AFTER_CLAIM } else { BEFORE_CLAIM },
            revision: 1,
            pairs: (pairs.map(|(one, other)| ((self.id(one), self.id(other)), likeness(one, other)))).collect(),
        }
    }

    pub(super) fn decision(&self, number: usize) -> Decision {
        let seat = &self.seats[number];
        let memory = Memory {
            turn: seat.notes.turn,
            repair_turn: seat.notes.repair_turn,
            outvoted_since: seat.notes.outvoted_since,
            hook_since: seat.is_deleted.then_some(NOW),
            formed_as_of: Some(NOW),
            pruned: true,
            ..Memory::default()
        };
        decide(&self.observed(number), &memory, NOW)
    }

    fn status(&self, number: usize) -> Reading<EtcdStatus> {
        let status = EtcdStatus {
            identity: self.identity(number),
            leader: Some(self.id(self.leader)),
            learner: false,
            applied: 1,
        };
        read(self.seats[number].etcd == Etcd::Runs, status)
    }

    fn peer(&self, number: usize) -> Peer {
        let seat = &self.seats[number];
        let claims = seat.notes.repair_turn.is_some() && self.bug != Some(Bug::HidesItsClaim);
        let is_outvoted = seat.difference.as_ref().is_some_and(|found| found.is_outvoted());
        let report = AgentReport {
            has_data: seat.data.is_some(),
            learner_places: 1,
            stop: match seat.notes.turn {
                Some(Turn::Awaited) => Stop::AwaitsTurn,
                turn if turn.is_some() || claims => Stop::Imminent,
                _ => Stop::Unplanned,
            },
            unverified: !seat.is_verified,
            outvoted: is_outvoted && self.bug != Some(Bug::HidesTheFinding),
            ..AgentReport::default()
        };
        Peer {
            terminating: seat.is_deleted,
            etcd: self.status(number),
            agent: read(true, report),
        }
    }

    fn observed(&self, number: usize) -> Observed {
        let seat = &self.seats[number];
        let voters = self.voters().map(|(number, _)| (self.id(number), voter(number)));
        let list = MemberList {
            cluster: CLUSTER,
            members: voters.collect(),
        };
        let others = (0..self.seats.len()).filter(|other| *other != number && self.seats[*other].etcd != Etcd::Gone);
        let peers = others.map(|other| (Seat(other as u32), self.peer(other)));
        let workload = Workload::Wants(Wanted(self.wanted as u32));
        let runs = seat.etcd == Etcd::Runs;
        let me = Me {
            seat: Seat(number as u32),
            name: format!("c-{number}"),
            peer_url: url(number),
            volume: String::new(),
        };
        Observed {
            hook_waits: seat.is_deleted,
            container_ends: seat.is_deleted,
            deletion: seat.is_deleted.then(|| Deletion {
                grace_ends: Time(u64::MAX),
                absences: BTreeMap::new(),
            }),
            disk: Disk {
                wal: seat.data.map(|_| self.identity(number)),
                wal_seen: seat.data.is_some(),
                corrupt_before: seat.generation > 0,
                ..Disk::default()
            },
            difference: seat.difference.clone(),
            launcher: if runs {
                Launcher::Running
            } else {
                Launcher::AwaitingPlan { corrupt: false }
            },
            drained: true,
            hint: Some(workload),
            workload: read(true, workload),
            birth: read(true, Some(formed())),
            endpoint: read(true, Endpoint::Published),
            peers: read(true, peers.collect()),
            voters_since: Some(LONG_AGO),
            local: self.status(number),
            local_list: runs.then(|| list.clone()),
            list: read(true, list),
            ..Observed::nothing_yet(me, String::new())
        }
    }
}

fn voter(number: usize) -> Member {
    Member {
        seat: Some(Seat(number as u32)),
        name: format!("c-{number}"),
        peer_urls: vec![url(number)],
        learner: false,
    }
}

fn formed() -> Birth {
    Birth {
        phase: BirthPhase::Formed,
        no_older_volumes: true,
        cluster: Some(CLUSTER),
        of_here: true,
        ..Birth::default()
    }
}
