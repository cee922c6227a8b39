//! The actions of a rollback.

use std::collections::BTreeSet;

use crate::types::ids::{ClusterId, MemberId};

/// A step of a rollback. All writes to the birth record are compare-and-swap.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum RollbackStep {
    /// Ask the launcher to build the new cluster's data directory from the staged snapshot.
    Prepare {
        /// The new cluster's token.
        token: String,
        /// The raft index that the local etcd has applied.
        applied: u64,
    },
    /// Write to the birth record that the members must stop.
    Switch {
        /// The voters.
        voters: BTreeSet<MemberId>,
        /// A raft index up to which `voters` reflects every membership change.
        index: u64,
        /// The highest raft index that a member may have when it stops.
        index_limit: u64,
    },
    /// Mark the volume as held, so that etcd does not start from its data.
    Hold,
    /// Write to the birth record that this member has stopped.
    Report {
        /// The member.
        member: MemberId,
    },
    /// Claim the birth record for the new cluster, and mark that as begun.
    Begin {
        /// The new cluster's token.
        token: String,
        /// The new cluster's ID.
        cluster: ClusterId,
    },
    /// Archive the volume's data, and move the prepared data directory into its place.
    Replace,
    /// Write to the birth record that the rollback has failed.
    Fail {
        /// The ID of its request.
        id: String,
        /// The cause and the remedy.
        why: String,
    },
    /// Remove the volume's hold.
    Release,
    /// Delete the staged files.
    Discard,
}
