//! The safety check before every action that can lose data: which copies of a cluster's data exist, and which would
//! remain.
//!
//! ```text
//!   Facts ─▶ Copies::permit(Act) ─┬─▶ Permits   what the operator's and the plugin's destructive requests take
//!                                 └─▶ Hold      why the act waits; `Copies::advice` says how to continue
//! ```
//!
//! Only this module can make a permit. The rules are invariants 9 and 10 in docs/design/invariants.md.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};

use crate::crd::status::{EtcdClusterStatus, MemberStatus, Quorum, Role};
use crate::protocol::names::Names;

mod messages;
#[cfg(test)]
mod tests;

/// What was read about a cluster.
#[derive(Debug, Clone)]
pub struct Facts<'a> {
    /// The names of the cluster's objects.
    pub names: &'a Names,
    /// The members and seats that the agents have published.
    pub status: &'a EtcdClusterStatus,
    /// Whether the data is in the pods. PVCs with the cluster's names then belong to something else.
    pub ephemeral: bool,
    /// The present replicas.
    pub replicas: u32,
    /// The seats that can have data.
    pub holders: Holders,
    /// Whether a rollback or a recovery is ordered, which ends the members that serve now.
    pub superseded: bool,
    /// The pods, by seat.
    pub pods: BTreeMap<u32, PodFacts>,
    /// The PVCs, by seat.
    pub pvcs: BTreeMap<u32, PvcFacts>,
}

/// The seats that can have data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holders {
    /// The etcd cluster was never bootstrapped, or was abandoned.
    None,
    /// Only this seat: no member joins before the founder has served.
    Founder(u32),
    /// Any seat.
    Any,
}

/// A seat's pod.
#[derive(Debug, Clone, Default)]
pub struct PodFacts {
    /// The pod's UID.
    pub uid: String,
    /// Whether the pod has a node. Without one, it has no data and keeps no PVC from being deleted.
    pub scheduled: bool,
    /// Whether the pod's `Ready` condition is true.
    pub ready: bool,
    /// Whether the pod has a deletion timestamp.
    pub terminating: bool,
    /// Whether etcd itself was just seen as a voter with a leader, which is newer than the agents' reports and member list.
    pub has_leader: bool,
    /// While a `CORRUPT` alarm is raised, whether etcd has just said that only other members are at fault. That counts in place
    /// of `ready`, because the alarm makes every pod unready.
    pub sound: Option<bool>,
}

/// A seat's PVC.
#[derive(Debug, Clone, Default)]
pub struct PvcFacts {
    /// The PVC's UID.
    pub uid: String,
    /// Whether the PVC has a volume.
    pub bound: bool,
    /// Whether the PVC has a deletion timestamp.
    pub terminating: bool,
}

/// An action that can lose data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Act {
    /// Evict or delete this seat's pod.
    EndPod(u32),
    /// Delete this seat's volume and pod, so that a new member takes the seat.
    Replace(u32),
    /// Order the agents to remove this seat's member. It deletes nothing, so it has no permits. Learners do not count
    /// as voters here, because the agents check the quorum with a fresh member list.
    OrderRemoval(u32),
    /// Delete the volume and the pod of this seat, whose member was removed.
    DeleteLeftover(u32),
    /// Write the StatefulSet's replicas. 0 hibernates the cluster.
    Resize {
        /// The replicas to write.
        replicas: u32,
        /// The seats that keep their members: fewer than the replicas while a scale-down is announced.
        wanted: u32,
    },
}

/// The permission to evict or delete one pod, or to delete one PVC.
#[derive(Debug, Clone, PartialEq)]
pub struct Permit<K> {
    name: String,
    uid: String,
    kind: PhantomData<K>,
}

impl<K> Permit<K> {
    fn new(name: String, uid: &str) -> Self {
        let (uid, kind) = (uid.to_owned(), PhantomData);
        Self { name, uid, kind }
    }

    /// The object's name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The UID that the request must have as its precondition.
    #[must_use]
    pub fn uid(&self) -> &str {
        &self.uid
    }
}

/// The permission to write the StatefulSet's replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SizePermit(u32);

impl SizePermit {
    /// The replicas to write.
    #[must_use]
    pub fn replicas(self) -> u32 {
        self.0
    }
}

/// The requests that an act may send. An object that does not exist has no permit.
#[derive(Debug, Clone, PartialEq)]
pub struct Permits {
    /// The pod to evict or delete.
    pub pod: Option<Permit<Pod>>,
    /// The PVC to delete.
    pub pvc: Option<Permit<PersistentVolumeClaim>>,
    /// The replicas after the act.
    pub size: SizePermit,
}

/// An act that has to wait.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    /// The seats whose copies are at stake. Not empty.
    seats: Vec<u32>,
    cause: Cause,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Cause {
    /// No other member is known to have the data.
    LastCopy,
    /// The other serving voters are no quorum.
    Quorum { left: usize, needed: usize },
    /// Too few of the seats that a scale-down keeps have a PVC that stays.
    Fragile,
    /// The seat's volume is no leftover.
    StillMember,
    /// A rollback or a recovery is ordered.
    Superseded,
    /// All pods would terminate, and no member can ever keep data without its pod.
    Ephemeral,
}

/// How long a seat's volume exists if nothing deletes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Life {
    /// It is gone, or was never there.
    Gone,
    /// Until the pod terminates: the storage is ephemeral, or the PVC is terminating or was removed by force.
    WithPod,
    Lasting,
}

#[derive(Debug, Clone)]
struct Seat {
    pod: Option<PodFacts>,
    pvc: Option<PvcFacts>,
    life: Life,
    /// Whether the seat has a member that may vote.
    may_vote: bool,
    /// Whether the member list has the seat only as a learner.
    is_learner: bool,
    /// Whether the member list has the seat, in any role.
    listed: bool,
    /// Whether the seat is a voter that serves, with data that is not known to differ.
    serves: bool,
}

/// The copies of a cluster's data.
#[derive(Debug, Clone)]
pub struct Copies {
    names: Names,
    seats: BTreeMap<u32, Seat>,
    ephemeral: bool,
    replicas: u32,
    holders: Holders,
    superseded: bool,
    /// The members of a migration that have no seat, and how many of them are live.
    external: usize,
    external_live: usize,
}

/// A learner that has started may have been promoted since the list was published.
fn may_vote(member: &MemberStatus) -> bool {
    member.role != Role::Learner || member.started || !member.name.is_empty()
}

impl Facts<'_> {
    fn seat(&self, seat: u32) -> Seat {
        let (pod, name) = (self.pods.get(&seat), self.names.pod(seat));
        let pvc = self.pvcs.get(&seat).filter(|_| !self.ephemeral);
        let life = match pvc {
            Some(pvc) if pvc.bound && !pvc.terminating => Life::Lasting,
            _ if pod.is_some_and(|pod| pod.scheduled || pod.ready) => Life::WithPod,
            _ => Life::Gone,
        };
        let members = &self.status.members;
        let own = || {
            let is_own = |member: &&MemberStatus| self.names.seat_of_peer_url(&member.peer_url) == Some(seat);
            members.iter().filter(is_own)
        };
        let entry = self.status.seats.iter().find(|entry| entry.name == name);
        let has_quorum = |pod: &PodFacts| pod.has_leader || entry.is_some_and(|entry| entry.quorum == Quorum::Ok);
        let is_seen_voting = own().next().is_some() && pod.is_some_and(|pod| pod.has_leader);
        let votes =
            members.is_empty() || is_seen_voting || own().any(|member| member.role == Role::Voter && member.started);
        // Without a member list, any seat may be a voter.
        let presumed = members.is_empty() && (seat < self.replicas || pod.is_some());
        Seat {
            serves: votes
                && pod.is_some_and(|pod| pod.sound.unwrap_or(pod.ready) && !pod.terminating && has_quorum(pod))
                && entry.is_none_or(|entry| entry.differs_at.is_none()),
            may_vote: presumed || is_seen_voting || own().any(may_vote),
            is_learner: !is_seen_voting && own().next().is_some() && own().all(|member| member.role == Role::Learner),
            listed: members.is_empty() || own().next().is_some(),
            pod: pod.cloned(),
            pvc: pvc.cloned(),
            life,
        }
    }
}

impl Copies {
    /// Finds the copies.
    #[must_use]
    pub fn new(facts: &Facts<'_>) -> Self {
        let (names, status) = (facts.names, facts.status);
        let members = || status.members.iter().map(|it| names.seat_of_peer_url(&it.peer_url));
        let objects = facts.pods.keys().chain(facts.pvcs.keys()).copied();
        // A StatefulSet can be scaled directly to any number.
        let within = 0..facts.replicas.min(crate::crd::sizes::MAX_SIZE.cast_unsigned());
        let numbers: BTreeSet<u32> = within.chain(objects).chain(members().flatten()).collect();
        let seats: BTreeMap<u32, Seat> = numbers.into_iter().map(|seat| (seat, facts.seat(seat))).collect();
        let external = members().filter(Option::is_none).count();
        let serves = |name: &str| {
            names
                .seat_of_pod(name)
                .and_then(|seat| seats.get(&seat))
                .is_some_and(|it| it.serves)
        };
        let reports = status.seats.iter().filter(|entry| serves(&entry.name));
        let live = reports.map(|entry| entry.old_members_live).min().flatten();
        Self {
            names: names.clone(),
            ephemeral: facts.ephemeral,
            replicas: facts.replicas,
            holders: facts.holders,
            superseded: facts.superseded,
            external,
            external_live: live.and_then(|live| live.try_into().ok()).unwrap_or(0).min(external),
            seats,
        }
    }

    /// Permits an act unless it would cost the last copy of the data, or a quorum of the copies.
    ///
    /// # Errors
    /// The act has to wait.
    pub fn permit(&self, act: Act) -> Result<Permits, Hold> {
        let mut permits = Permits {
            pod: None,
            pvc: None,
            size: self.same_size(),
        };
        match act {
            Act::Resize { replicas, wanted } => {
                self.may_lose(self.ending_with_pods(|seat| seat >= replicas && seat < self.replicas))
                    .map_err(|hold| self.of_resize(hold, replicas))?;
                self.may_shrink(wanted.min(replicas))?;
                permits.size = SizePermit(replicas);
            }
            Act::EndPod(seat) => {
                self.may_lose(self.ending_with_pods(|other| other == seat))?;
                permits.pod = self.pod_permit(seat);
            }
            Act::OrderRemoval(seat) => {
                let mut listed = self.clone();
                listed.seats.values_mut().for_each(|it| it.may_vote &= !it.is_learner);
                listed.may_lose(vec![seat])?;
            }
            Act::DeleteLeftover(seat) if self.seats.get(&seat).is_some_and(|it| it.listed) => {
                let (seats, cause) = (vec![seat], Cause::StillMember);
                return Err(Hold { seats, cause });
            }
            Act::Replace(seat) | Act::DeleteLeftover(seat) => {
                if act == Act::DeleteLeftover(seat) || !self.is_vacant(seat) {
                    self.may_lose(vec![seat])?;
                }
                let pvc = self.seats.get(&seat).and_then(|it| it.pvc.as_ref());
                permits.pvc = pvc.map(|pvc| Permit::new(self.names.claim(seat), &pvc.uid));
                permits.pod = self.pod_permit(seat);
            }
        }
        Ok(permits)
    }

    /// Whether the seat has neither a volume nor a pod on a node, so that replacing it costs no copy and no vote.
    #[must_use]
    pub fn is_vacant(&self, seat: u32) -> bool {
        self.seats.get(&seat).is_some_and(|it| it.life == Life::Gone)
    }

    /// The permit for the present replicas, which costs nothing.
    #[must_use]
    pub fn same_size(&self) -> SizePermit {
        SizePermit(self.replicas)
    }

    /// The hold of a change to `replicas`. Neither waiting nor more members let ephemeral storage hibernate.
    fn of_resize(&self, mut hold: Hold, replicas: u32) -> Hold {
        if self.ephemeral && replicas == 0 {
            hold.cause = Cause::Ephemeral;
        }
        hold
    }

    fn pod_permit(&self, seat: u32) -> Option<Permit<Pod>> {
        let pod = self.seats.get(&seat)?.pod.as_ref()?;
        Some(Permit::new(self.names.pod(seat), &pod.uid))
    }

    /// Those of the `chosen` seats whose data ends with their pods. An ephemeral seat without a member has none, while
    /// a PVC may have the data of a former member.
    fn ending_with_pods(&self, chosen: impl Fn(u32) -> bool) -> Vec<u32> {
        let ends = |it: &Seat| it.life == Life::WithPod && (it.may_vote || !self.ephemeral);
        let seats = self.seats.iter().filter(|(seat, it)| chosen(**seat) && ends(it));
        seats.map(|(seat, _)| *seat).collect()
    }

    fn can_have_data(&self, seat: u32) -> bool {
        self.holders == Holders::Any || self.holders == Holders::Founder(seat)
    }

    /// Checks that the cluster can do without the volumes of `seats`. Only a member that serves is known to have the
    /// data. A voter's copy can be replaced only by a quorum of the others, which has to remove that voter first.
    fn may_lose(&self, mut seats: Vec<u32>) -> Result<(), Hold> {
        seats.retain(|seat| self.can_have_data(*seat));
        if seats.is_empty() {
            return Ok(());
        }
        let (lost, kept): (Vec<_>, Vec<_>) = self.seats.iter().partition(|(seat, _)| seats.contains(seat));
        let left = kept.iter().filter(|(_, it)| it.serves).count() + self.external_live;
        let needed = if lost.iter().any(|(_, it)| it.may_vote) {
            self.voters() / 2 + 1
        } else {
            1
        };
        let cause = match left {
            _ if self.superseded => Cause::Superseded,
            0 => Cause::LastCopy,
            _ if left < needed => Cause::Quorum { left, needed },
            _ => return Ok(()),
        };
        Err(Hold { seats, cause })
    }

    /// Checks that a scale-down to `wanted` seats leaves a quorum of them with PVCs that are not being deleted.
    fn may_shrink(&self, wanted: u32) -> Result<(), Hold> {
        let mut seats = self.losing_pvcs();
        seats.retain(|seat| *seat < wanted && self.can_have_data(*seat));
        let cause = Cause::Fragile;
        if wanted < self.replicas && !seats.is_empty() && 2 * seats.len() >= wanted as usize {
            Err(Hold { seats, cause })
        } else {
            Ok(())
        }
    }

    /// The seats whose PVCs are terminating, or were removed by force under a ready pod.
    fn losing_pvcs(&self) -> Vec<u32> {
        let loses = |it: &Seat| match &it.pvc {
            Some(pvc) => pvc.terminating,
            None => !self.ephemeral && it.pod.as_ref().is_some_and(|pod| pod.ready && !pod.terminating),
        };
        let seats = self.seats.iter().filter(|(_, it)| loses(it));
        seats.map(|(seat, _)| *seat).collect()
    }

    fn voters(&self) -> usize {
        self.seats.values().filter(|it| it.may_vote).count() + self.external
    }
}
