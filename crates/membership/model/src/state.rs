//! The state of the main model: seats, volumes, etcd's membership, the API server's objects, and partitions.
//!
//! States are copied and hashed often, so their large parts (member lists, memories, plans) are interned in pools, and
//! a state holds only their numbers.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};

/// The maximum number of seats.
pub const SEATS: usize = 5;

/// A member's ID: its seat, and a number that tells the members of one seat apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Id(u8);

impl Id {
    const PER_SEAT: u8 = 8;

    /// The member `number` of `seat`.
    #[must_use]
    pub fn new(seat: usize, number: u8) -> Self {
        Self(u8::try_from(seat).unwrap_or(0) * Self::PER_SEAT + number)
    }

    /// Its seat.
    #[must_use]
    pub fn seat(self) -> usize {
        usize::from(self.0 / Self::PER_SEAT)
    }

    /// Its bit in a set of members.
    #[must_use]
    pub fn bit(self) -> u64 {
        1 << self.0
    }

    /// The ID as the core's number.
    #[must_use]
    pub fn number(self) -> u64 {
        u64::from(self.0)
    }

    /// The ID of a number; none if no seat can have it.
    #[must_use]
    pub fn from_number(number: u64) -> Option<Self> {
        let id = Self(u8::try_from(number).ok()?);
        (id.seat() < SEATS).then_some(id)
    }

    /// The members in a set.
    pub fn in_set(set: u64) -> impl Iterator<Item = Self> {
        (0..64u8).filter(move |n| set >> n & 1 == 1).map(Self)
    }

    /// The IDs that a seat can have.
    pub fn of(seat: usize) -> impl Iterator<Item = Self> {
        (0..Self::PER_SEAT).map(move |number| Self::new(seat, number))
    }
}

impl std::fmt::Display for Id {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = char::from(b'a' + self.0 % Self::PER_SEAT);
        write!(f, "{name}{}", self.seat())
    }
}

/// An entry of etcd's membership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Entry {
    /// The member.
    pub id: Id,
    /// True if it has no vote.
    pub learner: bool,
    /// True if it has published its name.
    pub started: bool,
}

/// The entry of a started voter.
#[must_use]
pub fn voter(id: Id) -> Entry {
    Entry {
        id,
        learner: false,
        started: true,
    }
}

/// A membership, by ID.
pub type Config = Vec<Entry>;

/// The state of a seat's pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Pod {
    /// No pod.
    #[default]
    Gone,
    /// The pod runs.
    Up,
    /// The pod was deleted; its hook waits.
    Ending,
    /// A probe failed: the hook waits, and only the etcd container will restart.
    Restarting,
}

/// A seat: its pod, its volume, its etcd and its agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Seat {
    /// Its pod.
    pub pod: Pod,
    /// True if etcd runs.
    pub running: bool,
    /// The member in the WAL's metadata.
    pub wal: Option<Id>,
    /// The member in the join record.
    pub join: Option<Id>,
    /// The member that was removed.
    pub tombstone: Option<Id>,
    /// True if a WAL was seen on this volume.
    pub wal_seen: bool,
    /// True if a start failed before there was a WAL.
    pub leftovers: bool,
    /// True if etcd cannot open the data.
    pub corrupt: bool,
    /// True if that happened on this volume before.
    pub corrupt_before: bool,
    /// The number of the bootstrap claim that this volume holds, from 1; 0 for none.
    pub claim: u8,
    /// The claim that it held under its former ID.
    pub gave_back: u8,
    /// True if its etcd has several learner slots.
    pub several: bool,
    /// True if etcd is a new learner that does not respond yet.
    pub stalled: bool,
    /// True if, in addition, the agent knows that it has just started that etcd.
    pub first_start: bool,
    /// The seats that its etcd wrongly counts as disconnected.
    pub miscounts: u8,
    /// True if the leader refused the agent's last removal.
    pub removal_refused: bool,
    /// The membership that this volume's etcd has applied.
    pub view: u32,
    /// The agent's memory.
    pub memory: u32,
    /// The agent's plan (0: none).
    pub plan: u32,
    /// The number of the plan's steps that are done.
    pub step: u8,
    /// An earlier read of the API server, which the agent will use in its next decision.
    pub read: Option<ApiRead>,
}

/// A read of the API server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ApiRead {
    /// The number of wanted seats.
    pub wanted: u8,
    /// True if the StatefulSet is being deleted.
    pub deleting: bool,
    /// The birth record.
    pub record: Record,
    /// Its version.
    pub record_rev: u8,
    /// The order to replace a member.
    pub order: Option<Order>,
}

/// An order to replace a seat's member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Order {
    /// The seat.
    pub seat: u8,
    /// The member, unless it is gone.
    pub member: Option<Id>,
    /// Distinguishes it from other orders.
    pub token: u8,
}

/// The PVC that an order names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Pvc {
    /// It is not deleted.
    #[default]
    Kept,
    /// It is deleted, and stays as long as the pod does.
    Terminating,
    /// It is gone.
    Replaced,
}

/// The replacement of one seat's member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Healing {
    /// The seat.
    pub seat: u8,
    /// True if its node is down: the pod is still listed, but none of its processes runs.
    pub node_down: bool,
    /// Orders that may still be given.
    pub orders: u8,
    /// The order on the StatefulSet.
    pub order: Option<Order>,
    /// True if an agent has answered that its member is removed. The operator may learn of that at any later time.
    pub removed: bool,
    /// The seat's PVC.
    pub pvc: Pvc,
}

impl Healing {
    /// True if no pod of seat `i` can start.
    #[must_use]
    pub fn blocks(self, i: usize) -> bool {
        i == usize::from(self.seat) && (self.node_down || self.pvc == Pvc::Terminating)
    }
}

impl Seat {
    /// The seat with the same pod and another volume.
    #[must_use]
    pub fn with_new_volume(self) -> Self {
        Self {
            pod: self.pod,
            memory: self.memory,
            plan: self.plan,
            step: self.step,
            ..Self::default()
        }
    }

    /// The seat with the same volume and no pod.
    #[must_use]
    pub fn without_pod(self) -> Self {
        Self {
            pod: Pod::Gone,
            running: false,
            removal_refused: false,
            memory: 0,
            plan: 0,
            step: 0,
            read: None,
            ..self
        }
    }

    /// The seat after a restart of its agent.
    #[must_use]
    pub fn with_new_agent(self) -> Self {
        Self {
            first_start: false,
            removal_refused: false,
            memory: 0,
            plan: 0,
            step: 0,
            read: None,
            ..self
        }
    }

    /// True if the hook waits.
    #[must_use]
    pub fn hook_waits(&self) -> bool {
        matches!(self.pod, Pod::Ending | Pod::Restarting)
    }
}

/// The birth record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Record {
    /// No record.
    #[default]
    Missing,
    /// An unclaimed record.
    Unclaimed {
        /// True if its creator attests that there are no older volumes.
        attested: bool,
    },
    /// A record that seat 0 has claimed, with the claim's number, from 1.
    Claimed(u8),
    /// The same after the volume has released the claim.
    Returned(u8),
    /// The record of a cluster that has served.
    Formed {
        /// The claim.
        claim: u8,
        /// True if the record names the volume that claimed.
        founder_known: bool,
    },
}

/// A change of membership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Change {
    /// Add as a learner.
    Add(Id),
    /// Promote it.
    Promote(Id),
    /// Remove it.
    Remove(Id),
}

impl Change {
    /// The member that changes.
    #[must_use]
    pub fn target(self) -> Id {
        match self {
            Self::Add(id) | Self::Promote(id) | Self::Remove(id) => id,
        }
    }

    /// The same change of another member.
    #[must_use]
    pub fn with(self, id: Id) -> Self {
        match self {
            Self::Add(_) => Self::Add(id),
            Self::Promote(_) => Self::Promote(id),
            Self::Remove(_) => Self::Remove(id),
        }
    }
}

/// The state in which an action was decided. Invariants are judged against it, so that later faults do not count
/// against the agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Grounds {
    /// The members that were running.
    pub ran: u64,
    /// The links that were cut.
    pub cut: u16,
    /// The number of wanted seats, as read.
    pub wanted: u8,
    /// The members to be removed that were learners or unreachable.
    pub exempt: u64,
    /// For an action that stops etcd: the voters that have crashed since. Other agents may have removed them by now.
    pub lost: u64,
}

/// A change in the leader's log that is not committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Pending {
    /// The change.
    pub change: Change,
    /// The state in which it was decided.
    pub grounds: Grounds,
}

/// The learner slots of the initial members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, clap::ValueEnum)]
pub enum Places {
    /// One each: the cluster was bootstrapped with etcd 3.5.
    #[default]
    One,
    /// Several each: it was bootstrapped with a later version.
    Several,
    /// One in seat 0 and several in the others: that seat was downgraded to etcd 3.5.
    Mixed,
}

/// The state of the main model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct State {
    /// The seats.
    pub seats: [Seat; SEATS],
    /// The StatefulSet's replicas.
    pub replicas: u8,
    /// The target size during a scale-down by the operator.
    pub shrink: Option<u8>,
    /// True if the StatefulSet is being deleted.
    pub deleting: bool,
    /// The seats whose agents cannot reach the API server, as a bit set.
    pub api_cut: u8,
    /// True if the EtcdCluster's status names the cluster.
    pub published: bool,
    /// The links that are cut.
    pub cut: u16,
    /// The birth record.
    pub record: Record,
    /// Counts the record's deletions and recreations, in place of a resourceVersion.
    pub record_rev: u8,
    /// True if a delayed write that releases the claim may still take effect, because the record has not changed.
    pub returning: bool,
    /// The claims made so far.
    pub claims: u8,
    /// The claim whose cluster exists (0: none).
    pub cluster: u8,
    /// The members' learner slots.
    pub places: Places,
    /// The membership.
    pub config: u32,
    /// The leader; it may not know yet that it has lost its quorum.
    pub leader: Option<Id>,
    /// The change that the leader has proposed and not committed.
    pub pending: Option<Pending>,
    /// The learners that have caught up once, which is all that etcd's own promotion check requires.
    pub caught_up: u64,
    /// Members that ever had a WAL.
    pub born: u64,
    /// True if there is a learner so old that an agent may be about to evict it.
    pub old_learner: bool,
    /// True if such a learner was promoted a moment ago.
    pub new_voter: bool,
    /// The replacement of a member.
    pub healing: Healing,
    /// Faults that may still happen.
    pub faults: u8,
    /// Scalings that may still happen.
    pub scalings: u8,
}

impl State {
    /// True if seats `a` and `b` reach each other.
    #[must_use]
    pub fn linked(&self, a: usize, b: usize) -> bool {
        linked(self.cut, a, b)
    }

    /// True if `id`'s etcd runs.
    #[must_use]
    pub fn runs(&self, id: Id) -> bool {
        let seat = &self.seats[id.seat()];
        seat.running && seat.wal == Some(id)
    }

    /// The value of `api_cut` when the API server is down.
    pub const API_DOWN: u8 = (1 << SEATS) - 1;

    /// True if the agent of seat `i` reaches the API server.
    #[must_use]
    pub fn api_answers(&self, i: usize) -> bool {
        self.api_cut & 1 << i == 0
    }

    /// What the agent of seat `i` reads from the API server, if it reaches it.
    #[must_use]
    pub fn api(&self, i: usize) -> Option<ApiRead> {
        self.api_answers(i).then(|| ApiRead {
            wanted: self.wanted(),
            deleting: self.deleting,
            record: self.record,
            record_rev: self.record_rev,
            order: self.healing.order,
        })
    }

    /// The number of wanted seats.
    #[must_use]
    pub fn wanted(&self) -> u8 {
        self.shrink.unwrap_or(self.replicas)
    }

    /// The members that run.
    #[must_use]
    pub fn running(&self) -> u64 {
        let ids = self
            .seats
            .iter()
            .filter(|seat| seat.running)
            .filter_map(|seat| seat.wal);
        ids.fold(0, |set, id| set | id.bit())
    }
}

/// True if seats `a` and `b` reach each other when the links `cut` are cut.
#[must_use]
pub fn linked(cut: u16, a: usize, b: usize) -> bool {
    a == b || cut & link(a, b) == 0
}

/// The bit of the link between two seats.
#[must_use]
pub fn link(a: usize, b: usize) -> u16 {
    let (low, high) = (a.min(b), a.max(b));
    1 << (high * (high - 1) / 2 + low)
}

/// A state's fingerprint.
#[must_use]
pub fn fingerprint(s: &impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(s)
}
