//! What an agent observes of another seat.

use super::{EtcdStatus, Reading, Stop};
use crate::types::ids::ClusterId;

/// Whether a seat's etcd serves clients.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Service {
    /// It does not run, or has found no quorum.
    #[default]
    Stopped,
    /// Its agent has announced the start, and the outcome is open.
    Starting,
    /// It has a leader.
    Serving,
}

/// What another seat's agent reports about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct AgentReport {
    /// Whether its volume holds data, or is bound to a member.
    pub has_data: bool,
    /// The cluster of the data from which its etcd runs, or would resume.
    pub cluster: Option<ClusterId>,
    /// The revision of that data; 0 if it is unknown. Only for messages.
    pub revision: u64,
    /// Whether its etcd serves clients.
    pub service: Service,
    /// Whether that cluster has its own key for login tokens. Only for messages.
    pub own_token_key: bool,
    /// The size of its snapshot and WAL files, unless its etcd is known to be a voter. This shows the progress of a
    /// learner that is receiving a snapshot and responds to no requests.
    pub snapshot_bytes: u64,
    /// The number of learners added for its seat since it last voted. Each gets twice the timeout of the one before.
    pub join_attempts: u32,
    /// Whether it has recently failed to reach the API server, and so cannot be the fallback agent.
    pub cut_off: bool,
    /// The number of learner slots of its etcd, or 0 if that is not known yet.
    pub learner_places: u32,
    /// Whether the cluster version excludes etcd 3.5 members. A new member takes some seconds to learn that.
    pub beyond_3_5: bool,
    /// Whether a downgrade of the cluster is enabled.
    pub downgrades: bool,
    /// The last revision in its data, if that came from another cluster and may be adopted.
    pub foreign_revision: Option<u64>,
    /// Whether that revision is of the seat's own data instead, whose etcd finds no quorum.
    pub offers_own_data: bool,
    /// Its uptime, which stands for the age of its pod. A report of format 1 lacks it.
    pub uptime_seconds: Option<u64>,
    /// Whether its disk is slow, so that leadership should go to another member.
    pub slow_disk: bool,
    /// Whether its etcd is about to stop.
    pub stop: Stop,
    /// Whether its etcd is [busy](crate::busy), and so will serve again by itself.
    pub busy: bool,
    /// Whether its member has resumed from its volume, and is being compared with the others for the first time.
    pub unverified: bool,
    /// Whether a majority of the voters has other data than its member.
    pub outvoted: bool,
}

/// Another seat's pod.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Peer {
    /// Whether it is terminating.
    pub terminating: bool,
    /// Its etcd's Status.
    pub etcd: Reading<EtcdStatus>,
    /// Its agent's report.
    pub agent: Reading<AgentReport>,
}
