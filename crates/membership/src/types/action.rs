//! The actions that a decision can request, and the phases of a seat.

use std::fmt;

use crate::types::ids::{ClusterId, MemberId};
use crate::types::rollback_step::RollbackStep;

/// How the launcher starts etcd.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum StartPlan {
    /// As the only member of a new cluster.
    New {
        /// The cluster token from the birth record.
        token: String,
        /// Whether the data is restored from the snapshot on the volume. If that fails, etcd must not start.
        from_snapshot: bool,
    },
    /// As a member that was added to an existing cluster and has never run.
    Existing {
        /// The name and peer URL of each member. The URLs match the member list byte for byte.
        initial_cluster: Vec<(String, String)>,
        /// The number of learner slots. It equals that of the other members, and never changes.
        learner_places: u32,
    },
    /// From the data on the volume. etcd then ignores the `--initial-cluster` flags.
    Resume,
}

/// Why data is archived.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ArchiveReason {
    /// The member was removed from the cluster.
    Removed,
    /// etcd cannot open the data.
    Corrupt,
    /// A majority of the voters has other data.
    Differs,
    /// The volume had a WAL, which is gone.
    LostWal,
    /// A start failed before it wrote a WAL, and its member has been removed.
    Leftovers,
    /// The cluster was replaced by one with another ID, bootstrapped from another seat's data.
    Superseded,
}

impl fmt::Display for ArchiveReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Removed => "removed",
            Self::Corrupt => "corrupt",
            Self::Differs => "differs",
            Self::LostWal => "lost-wal",
            Self::Leftovers => "leftovers",
            Self::Superseded => "superseded",
        })
    }
}

/// A step for the agent to take. Each is safe to repeat or interrupt, and safe if its reply is lost.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Action {
    /// Claim the birth record for this volume, by compare-and-swap. The record is unclaimed, or the seat's previous
    /// volume has released the claim.
    ClaimBirth {
        /// The new cluster's token.
        token: String,
        /// The new cluster's ID.
        cluster: ClusterId,
    },
    /// Give the volume a new ID, and then release its claim by compare-and-swap.
    ReturnClaim {
        /// The volume's ID in the birth record.
        volume: String,
    },
    /// Claim the birth record, by compare-and-swap, for a successor that starts from this volume's data. An
    /// administrator has requested that.
    ClaimRecovery {
        /// The new cluster's token.
        token: String,
        /// The new cluster's ID.
        cluster: ClusterId,
    },
    /// Withdraw a recovery's claim, so that the birth record names the previous cluster again.
    WithdrawRecovery,
    /// Record, by compare-and-swap, that the successor begins. From then on, the previous cluster cannot withdraw the
    /// claim.
    BeginRecovery,
    /// Stop the local etcd, because another cluster has taken the place of its own, or is about to.
    EndForSuccessor,
    /// Archive the volume's data, but keep its database as the snapshot that the successor starts from.
    KeepDatabase,
    /// Record on the volume that its data is a copy, which can only seed a new cluster.
    AdoptVolume,
    /// Take a step of a rollback.
    Rollback(RollbackStep),
    /// Set the claimed birth record to `formed`.
    MarkFormed,
    /// Write a missing or unclaimed birth record as `formed`, or give a formed one its own UID.
    RepublishBirth {
        /// The cluster that it names.
        cluster: ClusterId,
    },
    /// Ask the leader to update this member's peer URL.
    ChangePeerUrl {
        /// The new URL.
        url: String,
    },
    /// Publish the fenced member list and the leader in the EtcdCluster's status, unless that has changed since it was
    /// read.
    PublishMembers,
    /// Start etcd.
    Start(StartPlan),
    /// Add this seat as a learner, and record the member's ID on the volume before anything else.
    AddLearner,
    /// Stop the local etcd, a new learner that is stalled, so that it is started again from its data. Skip this unless
    /// [`Observed::is_new_learner`](crate::Observed::is_new_learner) still holds.
    RestartLearner,
    /// Ask the leader to promote a learner.
    Promote {
        /// The learner.
        member: MemberId,
    },
    /// Stop the local etcd gracefully: it finishes its requests and tells its clients to reconnect. It votes until it
    /// exits.
    End,
    /// Stop the local etcd gracefully, so that it starts again with its client ports closed to other pods.
    RestartWithoutClients,
    /// Stop the local etcd gracefully, so that its data can be archived.
    StopToRejoin,
    /// Remove a member.
    Remove {
        /// The member.
        member: MemberId,
    },
    /// Transfer leadership.
    MoveLeader {
        /// A live voter of a wanted seat.
        to: MemberId,
    },
    /// Ask a leader that keeps refusing a removal to transfer leadership, and clear
    /// [`Observed::removal_refused_at`](crate::Observed::removal_refused_at).
    ReplaceLeader {
        /// A live voter that is not being removed.
        to: MemberId,
    },
    /// Record on the volume that its member was removed.
    Tombstone,
    /// Record on the volume that it has had a WAL.
    NoteWal,
    /// Archive the volume's data, and give the volume a new ID.
    Archive(ArchiveReason),
    /// Delete older archives, now that the seat votes. Making space for a joining member's database is up to the agent.
    PruneArchives,
    /// Let the waiting preStop hook return.
    ReleaseHook {
        /// Whether this seat has left the cluster.
        left: bool,
    },
}

impl Action {
    /// Whether this works around a defect of etcd. Such an action is best effort, and its outcome is not reported.
    #[must_use]
    pub fn is_workaround(&self) -> bool {
        matches!(self, Self::RestartLearner | Self::ReplaceLeader { .. })
    }
}

/// The state of a seat.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Phase {
    /// Waiting for what the message says.
    Waiting,
    /// Bootstrapping the cluster.
    Founding,
    /// Joining the cluster, or restarting.
    Joining,
    /// Running as a learner.
    Learner,
    /// Running as a voter.
    Voter,
    /// Leaving the cluster.
    Leaving,
    /// No longer a member.
    Left,
    /// Refusing to continue until an administrator intervenes.
    Refused,
    /// Every volume of the cluster is gone.
    Lost,
}
