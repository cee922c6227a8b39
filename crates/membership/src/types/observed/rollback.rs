//! What the birth record and the volume say about a rollback.

use std::collections::BTreeSet;

use crate::types::ids::{ClusterId, MemberId, Seat};

/// The rollback state in the birth record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Rollback {
    /// The operator's request.
    pub request: Option<RollbackRequest>,
    /// The progress of the last request that made any.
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
    /// Whether it had expired when the record was read.
    pub expired: bool,
}

/// The state of a rollback.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RollbackState {
    /// The members are stopping, and can still resume.
    Switching,
    /// The old cluster has stopped permanently.
    Begun,
    /// The new cluster has formed.
    Done,
    /// The old cluster continues.
    Failed,
}

/// The agents' progress on a request.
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
    /// The founder's [`Prepared::index_limit`]. A stored record may lack it.
    pub index_limit: Option<u64>,
}

/// The state of the new cluster's data directory, which `etcdutl` builds from the staged snapshot while etcd serves.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub enum Preparation {
    /// There was no attempt.
    #[default]
    NotStarted,
    /// `etcdutl` is running, perhaps for an earlier request.
    Running,
    /// The only attempt has failed, with a message that gives the cause and the remedy.
    Failed(String),
    /// It is complete and durable.
    Ready(Prepared),
}

/// The values that preparing the data directory has fixed.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Prepared {
    /// The token from which its cluster ID is derived.
    pub token: String,
    /// The raft index up to which the old cluster's revisions are below the new cluster's first.
    pub index_limit: u64,
}

/// The rollback state on the volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct RollbackNotes {
    /// Whether the volume is held: etcd must not start from it until the birth record says that the rollback has
    /// failed.
    pub held: bool,
    /// The ID of the request that the staged files belong to, if there are any.
    pub staging: Option<String>,
    /// Whether those files are a complete and verified snapshot.
    pub staged: bool,
    /// Whether the WAL may have a membership change that the voters of the present switch do not reflect. It is known only
    /// while the volume is held and etcd does not run.
    pub reconfigured: Option<bool>,
    /// The highest raft index in the WAL; 0 while `reconfigured` is unknown.
    pub last_index: u64,
    /// The data directory that is built from the staged snapshot.
    pub preparation: Preparation,
}
