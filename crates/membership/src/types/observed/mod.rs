//! The core's input: everything that one agent has observed. Values from the network are timestamped [`Reading`]s.

mod birth;
mod deletion;
mod demand;
mod difference;
mod live;
mod members;
mod peer;
mod reading;
mod rollback;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use birth::{Birth, BirthPhase, Provenance, StoreListing};
pub use deletion::{Absence, Deletion, PlannedRestart, RestartPurpose, RestartStage, Stop};
pub(crate) use demand::Demand;
pub use demand::{Order, Wanted, Workload};
pub use difference::{Difference, Repair};
pub use live::Live;
pub use members::{Member, MemberList};
pub use peer::{AgentReport, Peer, Service};
pub use reading::{Freshness, Reading, Unread};
pub use rollback::{Preparation, Prepared, Rollback, RollbackNotes, RollbackProgress, RollbackRequest, RollbackState};

use crate::timing::ELECTION_TIME;
use crate::types::action::Action;
use crate::types::ids::{ClusterId, MemberId, Seat, Time};

/// This agent's own seat.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Me {
    /// The seat.
    pub seat: Seat,
    /// The seat's pod name, which is also etcd's `--name`.
    pub name: String,
    /// The seat's peer URL with the default port. A cluster is bootstrapped with this URL.
    pub peer_url: String,
    /// The volume's current ID, a UUID.
    pub volume: String,
}

impl Me {
    /// The cluster's name: the pod name without its ordinal.
    pub(crate) fn cluster_name(&self) -> &str {
        self.name.rsplit_once('-').map_or(&self.name, |(cluster, _)| cluster)
    }

    /// The peer URL of another seat of this cluster.
    pub(crate) fn peer_url_of(&self, seat: Seat) -> String {
        let name = format!("{}-{}", self.cluster_name(), seat.0);
        self.peer_url.replacen(&self.name, &name, 1)
    }

    /// Whether `url` has this seat's host. Scheme and port are ignored, because they may have changed.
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
    /// The member that was added for this volume, recorded before etcd wrote a WAL.
    pub join: Option<Identity>,
    /// Whether this volume is marked as having had a WAL.
    pub wal_seen: bool,
    /// Whether there are files from a start that failed before it wrote a WAL.
    pub leftovers: bool,
    /// Whether the volume has no recorded owner: format 1 has none, or the data came without an identity
    /// file.
    pub nameless: bool,
    /// A member that was removed from its cluster, and whose data must not start again.
    pub tombstone: Option<Identity>,
    /// The volume's ID before it released its bootstrap claim.
    pub former_name: Option<String>,
    /// Whether data on this volume was already archived as corrupt or as differing, which is done only once.
    pub corrupt_before: bool,
    /// The cluster for which this volume has claimed the birth record.
    pub claimed: Option<ClusterId>,
    /// Whether etcd has just exited, and added entries to its WAL while this volume claimed a successor.
    pub late_entries: bool,
    /// If there is a snapshot to bootstrap from, the token of the claim that it is for.
    pub snapshot: Option<String>,
    /// Whether the data is another cluster's, and can only seed a new cluster.
    pub foreign: bool,
    /// The last revision in the database when etcd last did not run, or while the seat offers it for an adoption; 0 if it is unknown.
    pub revision: u64,
    /// Whether the volume is `unreadable` because it belongs to another seat or cluster.
    pub of_another: bool,
    /// Whether the data's cluster has its own key for login tokens. Only for messages.
    pub own_token_key: bool,
    /// Why the volume cannot be used, as a message.
    pub unreadable: Option<String>,
    /// The volume's markers and files for a rollback.
    pub rollback: RollbackNotes,
}

/// The state of the etcd container, as its launcher reports it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum Launcher {
    /// The launcher is not connected.
    #[default]
    Absent,
    /// It waits for the volume lock, which another pod holds.
    Blocked,
    /// It cannot lock the volume, because that is not writable, and is retrying.
    LockFails {
        /// The file and the operating system's error.
        why: String,
    },
    /// It holds the volume lock and waits for a start plan.
    AwaitingPlan {
        /// Whether the last etcd on this volume exited with a known error for data that it cannot open, although its
        /// image and settings were those of the last successful start.
        corrupt: bool,
    },
    /// etcd is running.
    Running,
}

/// An etcd server's response to Status.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct EtcdStatus {
    /// The responding member and its cluster.
    pub identity: Identity,
    /// The leader that it follows.
    pub leader: Option<MemberId>,
    /// Whether it is a learner.
    pub learner: bool,
    /// Its applied raft index.
    pub applied: u64,
}

/// This pod's own entry in the EndpointSlices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Endpoint {
    /// Not listed yet, or listed with another pod's UID or address.
    Unpublished,
    /// Listed with this pod's UID and address.
    Published,
}

/// The members in the EtcdCluster's status.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Published {
    /// The EtcdCluster's resource version. A write is conditional on it.
    pub version: String,
    /// The name of the leader's pod.
    pub leader: Option<String>,
    /// The members, if a cluster ID is published.
    pub list: Option<MemberList>,
}

/// Consecutive runs of etcd that exited with the same error before they served.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct FailedStarts {
    /// The error from etcd or the operating system, as one clause.
    pub error: String,
    /// The number of these runs.
    pub count: u32,
    /// When the last one exited.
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

/// A mismatch between the etcd versions of the external cluster and the seats. They cannot, or should not, be mixed.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct VersionGap {
    /// The version that an external member runs.
    pub there: String,
    /// The version that this seat would run.
    pub here: String,
    /// A version that the seats could run instead. `None` if Muster does not support the external minor version.
    pub fitting: Option<String>,
}

/// An etcd limit that is lower for the seats than the external cluster needs.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct LimitGap {
    /// The flag that sets it.
    pub flag: &'static str,
    /// Its value for the seats.
    pub here: u64,
    /// A sufficient value, if one is known.
    pub needed: Option<i64>,
}

/// All observations that one decision is based on.
///
/// Fields described as *hints* come from a watch or an unfenced read and may be outdated. A hint justifies a read,
/// never an action.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Observed {
    /// This agent's own seat.
    pub me: Me,
    /// The peer URL that the member list should have for this member. If `None`, a member keeps its URL, and a new one
    /// gets the default.
    pub listed_at: Option<String>,
    /// Whether the preStop hook is waiting, because the pod is terminating or a probe failed.
    pub hook_waits: bool,
    /// Whether the etcd container is about to stop: the hook has run since it started, even if it was released, or the
    /// pod is terminating.
    pub container_ends: bool,
    /// The pod's deletion, while the hook waits. `None` if only the container stops, or no pod can replace this one.
    pub deletion: Option<Deletion>,
    /// The local member's planned restart.
    pub restart: Option<PlannedRestart>,
    /// Whether Kubernetes' own rollout has yet to replace this pod. From 1.37 on, it deletes such a pod as soon as that is not ready.
    pub awaits_rollout: bool,
    /// While this member seeks a turn: for each seat, the seats that its etcd has reached at their peer URLs. A seat whose agent
    /// cannot tell is left out.
    pub links: BTreeMap<Seat, BTreeSet<Seat>>,
    /// See [`election_slack`](crate::timing::election_slack).
    pub election_slack: Duration,
    /// The seat's volume.
    pub disk: Disk,
    /// Whether writes to the volume have [stalled](crate::sickness::Finding::DiskStalled).
    pub disk_hangs: bool,
    /// The finding that the local member has other data than a majority.
    pub difference: Option<Difference>,
    /// Whether it may then set that data aside.
    pub repair: Repair,
    /// The etcd container.
    pub launcher: Launcher,
    /// Whether the launcher has reported that etcd's image has no `etcdutl`.
    pub lacks_etcdutl: bool,
    /// Whether a new cluster is to have a root password, and the pod has none that etcd can use.
    pub lacks_password: bool,
    /// Whether Services have stopped sending new clients to this pod.
    pub drained: bool,
    /// The failed starts of etcd, if the last start failed. Cleared when etcd serves.
    pub failed_starts: Option<FailedStarts>,
    /// The last start of etcd, if this agent started it as a new learner and has not restarted it.
    pub first_start: Option<FirstStart>,
    /// The StatefulSet, read from the API server.
    pub workload: Reading<Workload>,
    /// The StatefulSet according to the watch. A hint.
    pub hint: Option<Workload>,
    /// The replacement order from the same read as `workload`, and as fresh as that. A malformed order counts as none.
    pub order: Option<Order>,
    /// Whether the StatefulSet had a replacement order when it was last seen. A hint.
    pub order_hinted: bool,
    /// Whether the StatefulSet announced a rollback when it was last seen. A hint.
    pub rollback_hinted: bool,
    /// The StatefulSet's replicas according to the watch. Only for messages.
    pub replicas: Option<u32>,
    /// The birth record; `None` if the API server says that there is none.
    pub birth: Reading<Option<Birth>>,
    /// Whether the watch has seen a formed birth record being overwritten with an unclaimed one, or with a copy. A hint.
    pub record_overwritten: bool,
    /// Whether the API server denies access to a service account that is new to this volume. A tool that restores a namespace may
    /// create the pods before their Role. The agent limits the time for which it says so.
    pub awaits_permissions: bool,
    /// The last listing of the cluster's own store. With an operator there is none, because that changes the birth record instead.
    pub own_store: Option<StoreListing>,
    /// The cluster ID in the EtcdCluster's status.
    pub status_cluster: Reading<Option<ClusterId>>,
    /// The members in the EtcdCluster's status; `None` if there is no EtcdCluster.
    pub published: Reading<Option<Published>>,
    /// This pod's own entry in the EndpointSlices.
    pub endpoint: Reading<Endpoint>,
    /// The other seats' pods, read from the EndpointSlices. The readings of each [`Peer`] have their own timestamps.
    pub peers: Reading<BTreeMap<Seat, Peer>>,
    /// The Status of each external member, by its client URL in the birth record.
    pub elsewhere: BTreeMap<String, Reading<EtcdStatus>>,
    /// A mismatch with the external cluster's minor version.
    pub version_gap: Option<VersionGap>,
    /// A limit that is too low for the external cluster.
    pub limit_gap: Option<LimitGap>,
    /// Whether the external members should be removed, according to the watch.
    pub retires: bool,
    /// The size in bytes of the largest database that the other seats' members last reported.
    pub database: u64,
    /// Whether the local member leads, and has received nothing from a voter for some seconds. A hint.
    pub misses_a_voter: bool,
    /// The local etcd's Status.
    pub local: Reading<EtcdStatus>,
    /// Since when the local etcd has run without a leader.
    pub leaderless_since: Option<Time>,
    /// The name of this outage. An administrator quotes it to request a recovery from this seat's data.
    pub outage: Option<String>,
    /// The local etcd's member list, unfenced. A hint.
    pub local_list: Option<MemberList>,
    /// A raft index that the local etcd had applied before it returned `local_list`. The two may start a rollback's
    /// switch, because each member then checks that the membership has not changed since that index.
    pub local_list_index: Option<u64>,
    /// Since when the local etcd has shown the same members and the same leader. A hint.
    pub view_since: Option<Time>,
    /// When the last voter appeared that another agent may still take for a learner and evict. Known from the local
    /// etcd's list, or from another seat whose etcd shows the same voters.
    pub voters_since: Option<Time>,
    /// A fenced member list: one that was read after a linearizable read on the same endpoint.
    pub list: Reading<MemberList>,
    /// etcd's error, if it refused this agent's last membership request.
    pub refusal: Option<String>,
    /// When the leader refused this agent's last removal, if the cause was a member that it counts as disconnected.
    pub removal_refused_at: Option<Time>,
    /// This agent's last failed action and its error message. Cleared when an action succeeds.
    pub setback: Option<(Action, String)>,
    /// A cluster token that is unique to this bootstrap attempt. The agent supplies it because the core has no
    /// randomness.
    pub token: String,
}

impl Observed {
    /// The birth record as it was last read, even if that is stale.
    #[must_use]
    pub fn known_record(&self) -> Option<&Birth> {
        let (_, record) = self.birth.seen.as_ref()?;
        record.as_ref()
    }

    /// Whether the birth record, as last read, asks the seats to join an external cluster.
    pub(crate) fn is_migrating(&self) -> bool {
        self.known_record().is_some_and(|birth| !birth.joins.is_empty())
    }

    /// Whether the local etcd has lacked a leader for longer than an election takes.
    #[must_use]
    pub fn has_lost_quorum(&self, now: Time) -> bool {
        self.leaderless_since
            .is_some_and(|since| now.since(since) >= ELECTION_TIME + self.election_slack)
    }

    /// Whether the leader is an external member, which has no agent.
    pub(crate) fn has_external_leader(&self, status: &EtcdStatus) -> bool {
        let members = self.local_list.as_ref().map(|list| &list.members);
        let leader = status.leader.and_then(|leader| members?.get(&leader));
        leader.is_some_and(|leader| leader.seat.is_none())
    }

    /// The observations before anything has been read.
    #[must_use]
    pub fn nothing_yet(me: Me, token: String) -> Self {
        Self {
            me,
            listed_at: None,
            hook_waits: false,
            container_ends: false,
            deletion: None,
            restart: None,
            awaits_rollout: false,
            links: BTreeMap::new(),
            election_slack: Duration::ZERO,
            disk: Disk::default(),
            launcher: Launcher::Absent,
            disk_hangs: false,
            difference: None,
            repair: Repair::Allowed,
            lacks_etcdutl: false,
            lacks_password: false,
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
            record_overwritten: false,
            awaits_permissions: false,
            own_store: None,
            status_cluster: Reading::default(),
            published: Reading::default(),
            endpoint: Reading::default(),
            peers: Reading::default(),
            elsewhere: BTreeMap::new(),
            version_gap: None,
            limit_gap: None,
            retires: false,
            database: 0,
            misses_a_voter: false,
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
