//! What the birth record and the volume say about a rollback.

use std::collections::BTreeSet;

use crate::types::ids::{ClusterId, MemberId, Seat};

/// The birth record's part.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Rollback {
    /// The operator's request.
    pub request: Option<RollbackRequest>,
    /// The progress of the last request that had any.
    pub progress: Option<RollbackProgress>,
}

/// The request to replace a cluster with one that starts from a snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct RollbackRequest {
    /// Differs from that of every earlier request.
    pub id: String,
    /// The cluster to replace.
    pub cluster: ClusterId,
    /// The seat that stages the snapshot and bootstraps the new cluster.
    pub seat: Seat,
    /// True if its time was over when the record was read.
    pub expired: bool,
}

/// The state of a rollback.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RollbackState {
    /// The members are stopping, and can still resume.
    Switching,
    /// The old cluster has stopped for good.
    Begun,
    /// The new cluster has formed.
    Done,
    /// The old cluster continues.
    Failed,
}

/// What the agents have done about a request.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct RollbackProgress {
    /// The ID of the request.
    pub id: String,
    /// The cluster that is replaced.
    pub cluster: ClusterId,
    /// The cluster that replaces it, once the rollback has begun.
    pub successor: Option<ClusterId>,
    /// The state.
    pub state: RollbackState,
    /// The voters when the switch began.
    pub voters: BTreeSet<MemberId>,
    /// The voters that have stopped, and know of no later membership change.
    pub stopped: BTreeSet<MemberId>,
    /// The [`Prepared::index_limit`] of the founder. An agent that does not know it drops it from the record.
    pub index_limit: Option<u64>,
}

/// The data directory of the new cluster, which `etcdutl` makes from the staged snapshot while etcd serves.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum Preparation {
    /// There was no attempt.
    #[default]
    NotStarted,
    /// `etcdutl` runs, perhaps for an earlier request.
    Running,
    /// The only attempt has failed: the cause, and what to do.
    Failed(String),
    /// It is complete and durable.
    Ready(Prepared),
}

/// What a prepared data directory has fixed.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Prepared {
    /// The token from which its cluster ID is derived.
    pub token: String,
    /// The raft index up to which the old cluster's revisions are below the new cluster's first.
    pub index_limit: u64,
}

/// The volume's part.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct RollbackNotes {
    /// True if etcd must not start from the data until the birth record says that the rollback has failed.
    pub held: bool,
    /// The ID of the request that there are staged files of.
    pub staging: Option<String>,
    /// True if they are a complete and verified snapshot.
    pub staged: bool,
    /// Whether the WAL may have a membership change that the voters of the present switch do not reflect. It is known only
    /// while the volume is held and etcd does not run.
    pub reconfigured: Option<bool>,
    /// The highest raft index in the WAL; 0 while `reconfigured` is unknown.
    pub last_index: u64,
    /// The data directory that is made from the staged snapshot.
    pub preparation: Preparation,
}
