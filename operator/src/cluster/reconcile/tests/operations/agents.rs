//! The agents and etcd, reduced to the rules by which they wait. One change of the membership happens in each round.

use std::collections::{BTreeMap, BTreeSet};

use muster_api::crd::status::{MemberStatus, Quorum, Role, SeatPhase, SeatStatus};
use muster_api::protocol::birth::{BirthRecord, Claim, Formed, Founding};
use muster_api::protocol::orders::replacement::{self, Answer, Order};
use muster_api::protocol::rollback::record::{Progress, State};
use muster_api::protocol::transport::PeerListener;
use muster_api::protocol::workload;
use muster_api::values::version::{MinorVersion, Version};
use muster_api::{HexId, Reason};
use serde_json::json;

use super::alarms::Alarm;
use super::world::{World, names};
use crate::k8s::template;

/// The version that wrote the snapshot of a restore.
const SNAPSHOT_VERSION: Version = Version::new(3, 7, 3);

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Etcd {
    id: Option<HexId>,
    /// By seat.
    pub(super) members: BTreeMap<u32, Member>,
    /// The members of a migration that have no seat. They never fail.
    old_members: usize,
    pub(super) alarm: Option<Alarm>,
}

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Member {
    pub(super) id: HexId,
    is_learner: bool,
    listener: PeerListener,
    /// The UID of the PVC with its data.
    volume: String,
    /// The version that it ran last.
    version: Version,
}

impl Etcd {
    pub(super) fn voters(&self) -> BTreeSet<u32> {
        let voters = self.members.iter().filter(|(_, member)| !member.is_learner);
        voters.map(|(seat, _)| *seat).collect()
    }

    fn cluster_version(&self) -> Option<MinorVersion> {
        self.members.values().map(|it| it.version.minor_version()).min()
    }
}

impl World {
    fn runs(&self, seat: u32) -> bool {
        self.pod(seat)
            .is_some_and(|pod| !pod.terminating && self.has_node(pod) && !self.is_broken(pod))
    }

    fn volume(&self, seat: u32) -> Option<&String> {
        let mut pvcs = self.observed.pvcs.iter();
        pvcs.find(|pvc| pvc.seat == seat && !pvc.deleted).map(|pvc| &pvc.uid)
    }

    pub(super) fn has_data(&self, seat: u32) -> bool {
        let member = self.etcd.members.get(&seat);
        member.is_some_and(|member| Some(&member.volume) == self.volume(seat))
    }

    pub(super) fn is_live(&self, seat: u32) -> bool {
        self.runs(seat) && self.has_data(seat)
    }

    /// The numbers of live voters and of all voters, without the member of `except`.
    fn votes(&self, except: Option<u32>) -> (usize, usize) {
        let voters = self.etcd.voters().into_iter().filter(|seat| Some(*seat) != except);
        let (live, down): (Vec<u32>, Vec<u32>) = voters.partition(|seat| self.is_live(*seat));
        let live = live.len() + self.etcd.old_members;
        (live, live + down.len())
    }

    pub(super) fn has_quorum(&self) -> bool {
        let (live, all) = self.votes(None);
        2 * live > all
    }

    /// Whether every voter but that of `seat` is live.
    pub(super) fn others_are_live(&self, seat: u32) -> bool {
        let (live, all) = self.votes(Some(seat));
        live == all
    }

    fn version(&self, seat: u32) -> Version {
        let template = &self.templates[self.pod(seat).unwrap().revision.as_ref().unwrap()];
        Version::of_image(&template::etcd_of(template).unwrap().0).unwrap()
    }

    fn record(&self) -> BirthRecord {
        BirthRecord::from_data(self.observed.record.as_ref().unwrap().data.as_ref().unwrap()).unwrap()
    }

    fn set_record(&mut self, record: &BirthRecord) {
        self.observed.record.as_mut().unwrap().data = Some(record.to_data());
    }

    /// The message of a restore Job that refuses the snapshot.
    pub(super) fn snapshot_refusal(&self) -> Option<String> {
        let awaited = self.etcd.id.is_none() && self.record().snapshot.is_some();
        let is_too_new = self.runs(0) && self.version(0).minor_version() < SNAPSHOT_VERSION.minor_version();
        (awaited && is_too_new).then(|| format!("set spec.version to {SNAPSHOT_VERSION} or later"))
    }

    pub(super) fn run_agents(&mut self) {
        let Some(set) = self.observed.set.clone() else { return };
        for seat in (0..10).filter(|seat| self.is_live(*seat)).collect::<Vec<_>>() {
            self.etcd.members.get_mut(&seat).unwrap().version = self.version(seat);
        }
        let order = replacement::order(&set).map(Result::unwrap);
        if self.etcd.id.is_none() {
            self.bootstrap();
        } else if self.has_quorum() && !self.roll_back() {
            let removed = order.as_ref().and_then(|order| self.follow_order(order));
            removed.or_else(|| self.change_membership(workload::wanted_seats(&set), order.map(|it| it.seat)));
        }
        self.disarm();
        self.publish();
    }

    fn bootstrap(&mut self) {
        let mut record = self.record();
        match &record.phase {
            _ if !self.runs(0) => return,
            Founding::Unclaimed if record.joins.is_empty() => {
                record.phase = Founding::Claimed(Claim {
                    token: "t".into(),
                    seat: 0,
                    volume: self.volume(0).cloned(),
                    cluster_id: HexId(1),
                });
            }
            _ if self.snapshot_refusal().is_some() => return,
            _ => {
                self.etcd.old_members = 3 * record.joins.len();
                self.found(&mut record, 0, HexId(1));
            }
        }
        self.set_record(&record);
    }

    fn found(&mut self, record: &mut BirthRecord, seat: u32, cluster_id: HexId) {
        let claim = record.claim().cloned();
        record.phase = Founding::Formed(Formed { cluster_id, claim });
        record.snapshot = None;
        (self.etcd.id, self.etcd.members) = (Some(cluster_id), BTreeMap::new());
        self.add(seat, false);
    }

    /// Takes the next step of a requested rollback. Returns whether there was one.
    fn roll_back(&mut self) -> bool {
        let mut record = self.record();
        let (request, progress) = (record.rollback_request(), record.rollback_progress());
        let is_withdrawn = |it: &Progress| request.as_ref().is_none_or(|request| request.id != it.id);
        if let Some(switch) = progress
            .clone()
            .filter(|it| it.state == State::Switching && is_withdrawn(it))
        {
            let state = State::Failed;
            self.set_record(&record.with_rollback_progress(&Progress { state, ..switch }));
            return true;
        }
        let Some(request) = request else { return false };
        let (state, successor) = match progress.filter(|it| it.id == request.id) {
            None if self.is_live(request.seat) => (State::Switching, None),
            Some(it) if it.state == State::Switching && !self.is_live(request.seat) => (State::Failed, None),
            Some(it) if it.state == State::Switching => (State::Done, Some(HexId(self.next_serial()))),
            _ => return false,
        };
        if let Some(successor) = successor {
            record.predecessors.push(request.cluster_id);
            self.found(&mut record, request.seat, successor);
        }
        let progress = json!({ "id": request.id, "clusterID": request.cluster_id, "state": state });
        let progress: Progress = serde_json::from_value(progress).unwrap();
        self.set_record(&record.with_rollback_progress(&progress));
        true
    }

    /// Answers the order. Returns `Some` if it removed the member.
    fn follow_order(&mut self, order: &Order) -> Option<()> {
        let member = self.etcd.members.get(&order.seat).cloned();
        let state = match &member {
            None => replacement::State::Removed,
            Some(member) if member.id != order.member => replacement::State::Obsolete,
            Some(_) if self.runs(order.seat) => replacement::State::MemberAnswers,
            Some(_) => replacement::State::Waiting,
        };
        self.status().replacement = Some(Answer {
            order: order.to_string(),
            state,
            message: String::new(),
        });
        let is_due = state == replacement::State::Waiting && !member?.is_learner;
        (is_due && self.votes(None).1 >= 3 && self.others_are_live(order.seat)).then(|| self.remove(order.seat))
    }

    fn change_membership(&mut self, wanted: u32, ordered: Option<u32>) -> Option<()> {
        // A StatefulSet that is scaled to 0 removes no member.
        let seats: Vec<u32> = self.etcd.members.keys().copied().filter(|_| wanted > 0).collect();
        let voters = self.etcd.voters();
        let may_remove = |seat: &u32| {
            let (live, all) = self.votes(Some(*seat));
            let wanted_stays = voters.iter().any(|it| *it < wanted && self.is_live(*it));
            !voters.contains(seat) || (2 * live > all && (wanted_stays || !self.is_live(*seat)))
        };
        let is_surplus = |seat: &u32| {
            let is_stalled = !voters.contains(seat) && !self.is_live(*seat);
            let is_rejected = self.is_live(*seat) && self.pod(*seat).is_some_and(|pod| pod.stale_token);
            (*seat >= wanted && !is_rejected) || is_stalled || (self.runs(*seat) && !self.has_data(*seat))
        };
        if let Some(seat) = seats.iter().copied().filter(is_surplus).rfind(may_remove) {
            self.remove(seat);
            return Some(());
        }
        let (live, all) = self.votes(None);
        let learner = seats.iter().find(|seat| !voters.contains(seat));
        if let Some(seat) = learner.filter(|_| live == all || 2 * live > all + 1) {
            self.etcd.members.get_mut(seat)?.is_learner = false;
            return Some(());
        }
        let set = self.observed.set.as_ref()?;
        let is_closed = workload::downgrade(set).is_some_and(|target| Some(target) < self.etcd.cluster_version());
        let joins = |seat: &u32| self.runs(*seat) && !seats.contains(seat) && Some(*seat) != ordered && !is_closed;
        if let Some(seat) = (0..wanted).find(joins) {
            self.add(seat, true);
            return Some(());
        }
        if wanted > 0 && (0..wanted).all(|seat| voters.contains(&seat) && self.is_live(seat)) {
            self.etcd.old_members = self.etcd.old_members.saturating_sub(1);
        }
        let listener = workload::peer_listener(self.observed.set.as_ref()?).filter(|_| learner.is_none())?;
        let moves = |seat: &u32| self.is_live(*seat) && self.etcd.members[seat].listener != listener;
        let seat = seats.into_iter().find(moves)?;
        self.etcd.members.get_mut(&seat)?.listener = listener;
        Some(())
    }

    fn add(&mut self, seat: u32, is_learner: bool) {
        let template = &self.templates[self.pod(seat).unwrap().revision.as_ref().unwrap()];
        let transport = template::transport(template);
        let named = workload::peer_listener(self.observed.set.as_ref().unwrap());
        let member = Member {
            listener: named
                .filter(|named| transport.listeners().contains(named))
                .unwrap_or(transport.at_rest()),
            id: HexId(self.next_serial()),
            is_learner,
            volume: self.volume(seat).cloned().unwrap_or_default(),
            version: self.version(seat),
        };
        self.etcd.members.insert(seat, member);
    }

    fn remove(&mut self, seat: u32) {
        self.etcd.members.remove(&seat);
    }

    /// Updates the pods' readiness and the agents' part of the status.
    fn publish(&mut self) {
        let (serves, voters, now) = (self.has_quorum(), self.etcd.voters(), self.now);
        let ready: Vec<u32> = voters.into_iter().filter(|it| serves && self.is_live(*it)).collect();
        for pod in &mut self.observed.pods {
            pod.ready = ready.contains(&pod.seat) && !matches!(self.etcd.alarm, Some(Alarm::Corrupt(_)));
            pod.unready_since = pod
                .unready_since
                .or(Some(now))
                .filter(|_| !pod.ready && pod.node.is_some());
        }
        let entries: Vec<SeatStatus> = (0..10).filter(|it| self.runs(*it)).map(|it| self.entry(it)).collect();
        let seats = &mut self.status().seats;
        seats.retain(|known| entries.iter().all(|entry| entry.name != known.name));
        seats.extend(entries);
        seats.sort_by(|a, b| a.name.cmp(&b.name));
        let Some(leader) = ready.first() else { return };
        let (members, id) = (self.members(), self.etcd.id);
        let question = workload::question(self.observed.set.as_ref().unwrap()).map(str::to_owned);
        let status = self.status();
        (status.members, status.members_confirmed) = (members, question);
        (status.cluster_id, status.leader) = (id, Some(names().pod(*leader)));
        status.auth = serde_json::from_value(json!({ "enabled": false })).unwrap();
    }

    fn members(&self) -> Vec<MemberStatus> {
        let own = self.etcd.members.iter().map(|(seat, member)| MemberStatus {
            id: member.id,
            name: names().pod(*seat),
            peer_url: names().peer_url(member.listener, *seat, "ns", "cluster.local"),
            role: if member.is_learner { Role::Learner } else { Role::Voter },
            started: true,
        });
        let old = (0..self.etcd.old_members).map(|number| MemberStatus {
            id: HexId(0xa00 + number as u64),
            name: format!("old-{number}"),
            peer_url: format!("https://old-{number}:2380"),
            role: Role::Voter,
            started: true,
        });
        own.chain(old).collect()
    }

    fn entry(&self, seat: u32) -> SeatStatus {
        let member = self.etcd.members.get(&seat).filter(|_| self.has_data(seat));
        let target = workload::downgrade(self.observed.set.as_ref().unwrap());
        let storage = target.into_iter().chain(self.etcd.cluster_version()).min();
        let awaits_snapshot = seat == 0 && self.snapshot_refusal().is_some();
        SeatStatus {
            name: names().pod(seat),
            phase: match member {
                None => SeatPhase::Waiting,
                Some(member) if member.is_learner => SeatPhase::Learner,
                Some(_) => SeatPhase::Voter,
            },
            reason: String::from_iter(awaits_snapshot.then_some(Reason::WaitingForSnapshot.name())),
            member_id: member.map(|member| member.id),
            quorum: match member {
                None => Quorum::Unknown,
                Some(_) if self.has_quorum() => Quorum::Ok,
                Some(_) => Quorum::Lost,
            },
            voters: self.votes(None).1 as i32,
            version: member.map(|member| member.version.to_string()),
            log_version: member.map(|_| "3.6".into()),
            storage_version: member.and(storage).map(|version| version.to_string()),
            old_members_live: Some(self.etcd.old_members as i32).filter(|live| *live > 0),
            agent_version: Some(env!("CARGO_PKG_VERSION").into()),
            ..self.alarm_entry(seat)
        }
    }
}
