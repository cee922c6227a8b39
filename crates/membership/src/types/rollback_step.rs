//! What the core asks the agent to do for a rollback.

use std::collections::BTreeSet;

use crate::types::ids::{ClusterId, MemberId};

/// A step of a rollback. The writes to the birth record are compare-and-swap on what was read.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum RollbackStep {
    /// Have the launcher make the new cluster's data directory from the staged snapshot.
    Prepare {
        /// The token of the cluster to come.
        token: String,
        /// The raft index that the local etcd has applied.
        applied: u64,
    },
    /// Write that the members are to stop.
    Switch {
        /// The voters.
        voters: BTreeSet<MemberId>,
        /// A raft index up to which they reflect every membership change.
        index: u64,
        /// The highest raft index that a member may have when it stops.
        index_limit: u64,
    },
    /// Note on the volume that etcd must not start from its data.
    Hold,
    /// Write that this member has stopped.
    Report {
        /// The member.
        member: MemberId,
    },
    /// Claim the record for the new cluster, as one that has begun.
    Begin {
        /// The token of the cluster to come.
        token: String,
        /// Its ID.
        cluster: ClusterId,
    },
    /// Make the prepared data that of the claimed cluster, and archive the volume's data.
    Replace,
    /// Write that the rollback has failed.
    Fail {
        /// The ID of its request.
        id: String,
        /// The cause, and what to do.
        why: String,
    },
    /// Remove the note that holds the volume.
    Release,
    /// Delete the staged files.
    Discard,
}
