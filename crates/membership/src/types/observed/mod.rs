//! Observations of one seat's agent, each part with the time at which it was seen.

mod demand;
mod live;
mod members;
mod reading;
mod rollback;

use std::collections::BTreeMap;

pub(crate) use demand::Demand;
pub use demand::{Order, Wanted, Workload};
pub use live::Live;
pub use members::{Member, MemberList};
pub use reading::{Freshness, Reading, Unread};
pub use rollback::{Preparation, Prepared, Rollback, RollbackNotes, RollbackProgress, RollbackRequest, RollbackState};

use crate::types::action::Action;
use crate::types::ids::{ClusterId, MemberId, Seat, Time};

/// The seat that this agent looks after.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Me {
    /// The seat.
    pub seat: Seat,
    /// The seat's pod name, which is also etcd's `--name`.
    pub name: String,
    /// The seat's peer URL at the usual port. A cluster is founded with it.
    pub peer_url: String,
    /// UUID of the volume as it is now.
    pub volume: String,
}

impl Me {
    /// The cluster's name: the seat's without its number.
    pub(crate) fn cluster_name(&self) -> &str {
        self.name.rsplit_once('-').map_or(&self.name, |(cluster, _)| cluster)
    }

    /// The peer URL of another seat of this cluster.
    pub(crate) fn peer_url_of(&self, seat: Seat) -> String {
        let name = format!("{}-{}", self.cluster_name(), seat.0);
        self.peer_url.replacen(&self.name, &name, 1)
    }

    /// True if the URL leads to this seat. Scheme and port may have been others.
    #[must_use]
    pub fn is_reached_at(&self, url: &str) -> bool {
        host_of(url).is_some_and(|host| Some(host) == host_of(&self.peer_url))
    }
}

/// The host in a URL with a port.
fn host_of(url: &str) -> Option<&str> {
    let (host, _port) = url.split_once("://")?.1.rsplit_once(':')?;
    Some(host)
}

/// An etcd identity: a member of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Identity {
    /// The member.
    pub member: MemberId,
    /// Its cluster.
    pub cluster: ClusterId,
}

/// The content of the seat's volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// The identity in the WAL's metadata record, if there is a WAL.
    pub wal: Option<Identity>,
    /// The member that this volume registered, before there was a WAL.
    pub join: Option<Identity>,
    /// True if a WAL was seen on this volume before.
    pub wal_seen: bool,
    /// True if there are files of a start that failed before it had a WAL.
    pub leftovers: bool,
    /// True if nothing on the volume says which cluster it is of: an earlier release did not note it, or its data came
    /// without an identity.
    pub nameless: bool,
    /// The identity that was removed from its cluster; its data must not start again.
    pub tombstone: Option<Identity>,
    /// The volume's name before it gave its claim back.
    pub former_name: Option<String>,
    /// True if data of this volume was set aside as corrupt before: that is done once.
    pub corrupt_before: bool,
    /// The cluster that this volume has claimed to found, if it has.
    pub claimed: Option<ClusterId>,
    /// The token of the claim under which somebody has handed in a snapshot, if one is here.
    pub snapshot: Option<String>,
    /// True if its data came from elsewhere, and is only good to begin another cluster with.
    pub foreign: bool,
    /// The last revision in such data.
    pub foreign_revision: u64,
    /// True if it cannot be read because it belongs to another seat or another cluster.
    pub of_another: bool,
    /// The sentence that says why the volume cannot be read, if it cannot.
    pub unreadable: Option<String>,
    /// Its notes and files of a rollback.
    pub rollback: RollbackNotes,
}

/// The etcd container, as far as its launcher tells.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum Launcher {
    /// Not connected.
    #[default]
    Absent,
    /// Waits for the lock on the volume, which another pod holds.
    Blocked,
    /// Cannot take the lock on the volume, and tries again: it cannot be written.
    LockFails {
        /// The file, and the operating system's words.
        why: String,
    },
    /// Holds the volume and waits for a plan.
    AwaitingPlan {
        /// True if the last etcd of this volume ended because it could not open its data, by a known message,
        /// with the image and settings of the last good start.
        corrupt: bool,
    },
    /// etcd runs.
    Running,
}

/// The progress of the founding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum BirthPhase {
    /// Nobody has claimed the founding.
    Unclaimed,
    /// One volume has.
    Claimed,
    /// The founder has served.
    Formed,
}

/// The birth record.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Birth {
    /// The progress of the founding.
    pub phase: BirthPhase,
    /// True if the record's creator attests that no volume claim of this name existed then.
    pub no_older_volumes: bool,
    /// The founder's token, seat and volume, where it is known; no volume once its last one gave the claim back.
    pub founder: Option<(String, Seat, Option<String>)>,
    /// The cluster founded.
    pub cluster: Option<ClusterId>,
    /// The cluster that a person gave up.
    pub abandoned: Option<ClusterId>,
    /// True if it says that it was written for this namespace. Only one without a founder does.
    pub of_here: bool,
    /// The snapshot that the cluster is to be formed from, in words; none if it begins empty.
    pub snapshot: Option<String>,
    /// The snapshot that the next cluster starts from if this one is abandoned. Only for messages.
    pub restore: Option<String>,
    /// The outage in which a person has ordered to go on from one seat's data.
    pub recover: Option<String>,
    /// The clusters that went on as this one, after such orders; the last one is the one whose data it began with.
    pub predecessors: Vec<ClusterId>,
    /// True once the data of the claimed successor is made: the cluster before it does not come back.
    pub begun: bool,
    /// Client URLs of a cluster that runs elsewhere, which the seats are to join; none if they make one of their own.
    pub joins: Vec<String>,
    /// True if the cluster is to begin with the data of volumes that came from elsewhere.
    pub adopts: bool,
    /// The request for a rollback, and its progress.
    pub rollback: Rollback,
}

impl Birth {
    /// True if a person has given up the cluster that it names.
    pub(crate) fn is_given_up(&self) -> bool {
        self.cluster.is_some() && self.cluster == self.abandoned
    }

    /// The rollback that has begun the cluster that the record names, unless an administrator has given that cluster up.
    pub(crate) fn begun_rollback(&self) -> Option<&RollbackProgress> {
        let progress = self.rollback.progress.as_ref().filter(|_| !self.is_given_up())?;
        let has_begun = matches!(progress.state, RollbackState::Begun | RollbackState::Done);
        (has_begun && progress.successor.is_some() && progress.successor == self.cluster).then_some(progress)
    }
}

/// An etcd server's answer to Status.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct EtcdStatus {
    /// The member that answers, and its cluster.
    pub identity: Identity,
    /// The leader it knows.
    pub leader: Option<MemberId>,
    /// True if it is a learner.
    pub learner: bool,
    /// Its applied raft index.
    pub applied: u64,
}

/// The report of another seat's agent about itself.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct AgentReport {
    /// True if its volume holds data, or is bound to a member.
    pub has_data: bool,
    /// Bytes of snapshot and log files on its volume, unless its etcd has said that it votes: what a learner gains while
    /// it receives a snapshot, and answers nobody.
    pub snapshot_bytes: u64,
    /// The learners that were added for its seat since it voted last: each gets twice the patience of the one before.
    pub join_attempts: u32,
    /// True if the API server has not answered it lately, so that it can stand in for nobody.
    pub cut_off: bool,
    /// Learners that its etcd has places for; 0 if that is not known yet.
    pub learner_places: u32,
    /// True if the version of its cluster keeps members of etcd 3.5 out. A new member learns that after seconds.
    pub beyond_3_5: bool,
    /// True if the cluster is to go back to an earlier version.
    pub downgrades: bool,
    /// The last revision in its data, if that came from another cluster and may be adopted.
    pub foreign_revision: Option<u64>,
    /// Seconds since it started, which stand for the age of its pod. An agent of an earlier release does not say.
    pub uptime_seconds: Option<u64>,
}

/// Another seat's pod.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Peer {
    /// True if it is being terminated.
    pub terminating: bool,
    /// Its etcd's Status.
    pub etcd: Reading<EtcdStatus>,
    /// Its agent's report.
    pub agent: Reading<AgentReport>,
}

/// This pod's own entry in the EndpointSlices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Endpoint {
    /// Not there yet, or there with another pod's UID or address.
    Unpublished,
    /// There, with this pod's UID and address.
    Published,
}

/// The members in the EtcdCluster's status.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Published {
    /// Version of the EtcdCluster that was read: a write is bound to it.
    pub version: String,
    /// Name of the leader's pod.
    pub leader: Option<String>,
    /// The members, if a cluster ID is published.
    pub list: Option<MemberList>,
}

/// Runs of etcd that ended before they served, one after the other and in the same way.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct FailedStarts {
    /// The cause in etcd's own words, or the operating system's: one clause.
    pub words: String,
    /// The number of these runs.
    pub count: u32,
    /// The end of the last one.
    pub last: Time,
}

/// The first run of the local etcd as a learner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct FirstStart {
    /// When this agent started it.
    pub at: Time,
    /// Whether its metrics show the leader's snapshot as applied, and a Status request after that got no response.
    pub stalled: bool,
}

/// Releases of etcd that cannot be in one cluster, or that nobody should bring into one.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct VersionGap {
    /// Release that a member elsewhere runs.
    pub there: String,
    /// Release that this seat would run.
    pub here: String,
    /// Release that the seats could run instead; none if Muster supports none of the minor version there.
    pub fitting: Option<String>,
}

/// A limit of etcd that is lower for the seats than the cluster that they are to join needs.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct LimitGap {
    /// The flag that sets it.
    pub flag: &'static str,
    /// Its value for the seats.
    pub here: u64,
    /// The value that is enough, if it is known.
    pub needed: Option<i64>,
}

/// Everything that one decision is made from.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Observed {
    /// The seat that this agent looks after.
    pub me: Me,
    /// The URL at which the other members are to reach this one; none if they may go on as they do, or begin with the usual
    /// one.
    pub listed_at: Option<String>,
    /// True if the preStop hook waits for an answer: the pod ends, or a probe failed.
    pub hook_waits: bool,
    /// True if the hook has asked since etcd's container started, also once it has its answer: this container ends.
    pub container_ends: bool,
    /// The seat's volume.
    pub disk: Disk,
    /// The etcd container.
    pub launcher: Launcher,
    /// True if the launcher has reported that etcd's image has no `etcdutl`.
    pub lacks_etcdutl: bool,
    /// True if no Service has sent new clients to this pod for a while.
    pub drained: bool,
    /// The starts of etcd that failed, if the last one did, until etcd serves.
    pub failed_starts: Option<FailedStarts>,
    /// The last start of etcd, if this agent started it as a new learner and has not restarted it.
    pub first_start: Option<FirstStart>,
    /// The StatefulSet, by a read of the API server.
    pub workload: Reading<Workload>,
    /// The StatefulSet, as the watch last told. Only ever a reason to look, never to act.
    pub hint: Option<Workload>,
    /// The order that came with the last answer in `workload`, and is as fresh as that. An unreadable order is none.
    pub order: Option<Order>,
    /// True if the StatefulSet had an order when it was last seen. Only ever a reason to look, never to act.
    pub order_hinted: bool,
    /// True if the StatefulSet announced a rollback when it was last seen. Only ever a reason to look, never to act.
    pub rollback_hinted: bool,
    /// The StatefulSet's replicas, as the watch last told. Only for what people read.
    pub replicas: Option<u32>,
    /// The birth record; `None` if the API server says that there is none.
    pub birth: Reading<Option<Birth>>,
    /// The cluster ID that the EtcdCluster's status knows.
    pub status_cluster: Reading<Option<ClusterId>>,
    /// The members in the EtcdCluster's status; `None` if there is no EtcdCluster.
    pub published: Reading<Option<Published>>,
    /// This pod's own entry in the EndpointSlices.
    pub endpoint: Reading<Endpoint>,
    /// The pods of the other seats, by a read of the EndpointSlices (the peers inside have their own times).
    pub peers: Reading<BTreeMap<Seat, Peer>>,
    /// The Status of each etcd that runs elsewhere, by the client URL in the birth record.
    pub elsewhere: BTreeMap<String, Reading<EtcdStatus>>,
    /// The difference between the minor versions there and here, if there is one.
    pub version_gap: Option<VersionGap>,
    /// A limit that is too low for the cluster there, if there is one.
    pub limit_gap: Option<LimitGap>,
    /// True if members that belong to no seat are to be removed, as the watch last told.
    pub retires: bool,
    /// Bytes of the largest database that another seat's etcd told of last.
    pub database: u64,
    /// The local etcd's Status.
    pub local: Reading<EtcdStatus>,
    /// The time since which the local etcd has run without knowing a leader.
    pub leaderless_since: Option<Time>,
    /// The name of that time, by which a person can order to recover the cluster from this seat's data.
    pub outage: Option<String>,
    /// The local etcd's member list, without a fence. Only ever a reason to look, never to act.
    pub local_list: Option<MemberList>,
    /// A raft index that the local etcd had applied before it gave that list. Together they can start the switch of a rollback,
    /// in which the members check that the list is still true.
    pub local_list_index: Option<u64>,
    /// The time since which the local etcd has shown the same members and the same leader, by its own list. Only ever
    /// a reason to look, never to act.
    pub view_since: Option<Time>,
    /// The time since which no voter is new that somebody may be about to evict as a learner: by the local etcd's list, or
    /// by another seat whose etcd shows the same voters.
    pub voters_since: Option<Time>,
    /// A member list that a linearizable read on the same endpoint fenced.
    pub list: Reading<MemberList>,
    /// etcd's answer to the last membership request of this agent, if it refused.
    pub refusal: Option<String>,
    /// When the leader refused this agent's last removal, if the cause was a member that it counts as disconnected.
    pub removal_refused_at: Option<Time>,
    /// The last step of this agent that was not done, and why, in the words of who refused it; none once a step was done.
    pub setback: Option<(Action, String)>,
    /// A token for founding, unique to this attempt (the core has no randomness).
    pub token: String,
}

impl Observed {
    /// The birth record as it was read last, however old that is.
    #[must_use]
    pub fn known_record(&self) -> Option<&Birth> {
        let (_, record) = self.birth.seen.as_ref()?;
        record.as_ref()
    }

    /// Whether the birth record, as last read, asks the seats to join an external cluster.
    pub(crate) fn moves_in(&self) -> bool {
        self.known_record().is_some_and(|birth| !birth.joins.is_empty())
    }

    /// Whether the leader is an external member, which has no agent.
    pub(crate) fn is_led_from_elsewhere(&self, status: &EtcdStatus) -> bool {
        let members = self.local_list.as_ref().map(|list| &list.members);
        let leader = status.leader.and_then(|leader| members?.get(&leader));
        leader.is_some_and(|leader| leader.seat.is_none())
    }

    /// The observation before anything was looked at.
    #[must_use]
    pub fn nothing_yet(me: Me, token: String) -> Self {
        Self {
            me,
            listed_at: None,
            hook_waits: false,
            container_ends: false,
            disk: Disk::default(),
            launcher: Launcher::Absent,
            lacks_etcdutl: false,
            drained: false,
            failed_starts: None,
            first_start: None,
            workload: Reading::default(),
            hint: None,
            order: None,
            order_hinted: false,
            rollback_hinted: false,
            replicas: None,
            birth: Reading::default(),
            status_cluster: Reading::default(),
            published: Reading::default(),
            endpoint: Reading::default(),
            peers: Reading::default(),
            elsewhere: BTreeMap::new(),
            version_gap: None,
            limit_gap: None,
            retires: false,
            database: 0,
            local: Reading::default(),
            leaderless_since: None,
            outage: None,
            local_list: None,
            local_list_index: None,
            view_since: None,
            voters_since: None,
            list: Reading::default(),
            refusal: None,
            removal_refused_at: None,
            setback: None,
            token,
        }
    }
}
