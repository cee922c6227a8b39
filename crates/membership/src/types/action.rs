//! The actions that a decision can request, and the phases of a seat.

use std::fmt;

use crate::types::ids::{ClusterId, MemberId};
use crate::types::rollback_step::RollbackStep;

/// The way in which etcd is to be started.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum StartPlan {
    /// As the one member of a new cluster.
    New {
        /// The birth record's token.
        token: String,
        /// True if its data is made from the snapshot on the volume: if that fails, etcd must not start.
        from_snapshot: bool,
    },
    /// As a registered member of a cluster, for the first time.
    Existing {
        /// The cluster's members by name, with their peer URLs byte for byte.
        initial_cluster: Vec<(String, String)>,
        /// Places for learners, as many as the other members have: it keeps them for good.
        learner_places: u32,
    },
    /// From the data on the volume; etcd ignores the cluster flags then.
    Resume,
}

/// The cause for which data is set aside.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ArchiveReason {
    /// The member was removed from the cluster.
    Removed,
    /// etcd cannot open the data.
    Corrupt,
    /// The WAL that was here is gone.
    LostWal,
    /// A start failed before there was a WAL, under a member that is gone.
    Leftovers,
    /// The cluster goes on from another seat's data, under another ID.
    Superseded,
}

impl fmt::Display for ArchiveReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Removed => "removed",
            Self::Corrupt => "corrupt",
            Self::LostWal => "lost-wal",
            Self::Leftovers => "leftovers",
            Self::Superseded => "superseded",
        })
    }
}

/// A step to take. Each can be repeated, interrupted, or lose its reply without harm.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Action {
    /// Claim the birth record for this volume, by compare-and-swap on what was read: an unclaimed one, or the claim that
    /// this seat's last volume gave back.
    ClaimBirth {
        /// The token of the cluster to come.
        token: String,
        /// Its ID.
        cluster: ClusterId,
    },
    /// Give the volume another name, and then the claim of `volume` back, by compare-and-swap on what was read.
    ReturnClaim {
        /// The volume's name in the record.
        volume: String,
    },
    /// Claim the record of a cluster without a quorum, as a person ordered, for one that goes on from this volume's data: by
    /// compare-and-swap on what was read.
    ClaimRecovery {
        /// The token of the cluster to come.
        token: String,
        /// Its ID.
        cluster: ClusterId,
    },
    /// Take that claim back: the record is again that of the cluster before.
    WithdrawRecovery,
    /// Note in the record, by compare-and-swap on what was read, that the claimed cluster begins: from then on the one before it
    /// cannot take the claim back.
    BeginRecovery,
    /// End the local etcd, whose cluster goes on, or is about to, as another one.
    EndForSuccessor,
    /// Set the volume's data aside, and keep its database as the snapshot that the claimed cluster begins with.
    KeepDatabase,
    /// Take a step of a rollback.
    Rollback(RollbackStep),
    /// Note in the record claimed by this volume that the cluster has formed.
    MarkFormed,
    /// Write the missing record of this formed cluster.
    RepublishBirth {
        /// The cluster.
        cluster: ClusterId,
    },
    /// Have the others reach this member at another URL, asked of the leader.
    ChangePeerUrl {
        /// The URL.
        url: String,
    },
    /// Publish the fenced members and the leader in the EtcdCluster's status, if it is as it was read.
    PublishMembers,
    /// Start etcd.
    Start(StartPlan),
    /// Add this seat as a learner and note the member on the volume before anything else.
    AddLearner,
    /// Stop the local etcd, a new learner that is stalled, so that it is started again from its data. Skip this unless
    /// [`Observed::is_new_learner`](crate::Observed::is_new_learner) still holds.
    RestartLearner,
    /// Promote a learner, asked of the leader.
    Promote {
        /// The learner.
        member: MemberId,
    },
    /// End the local etcd, and first let it answer what it was asked and send its clients elsewhere. It votes until it
    /// has ended.
    End,
    /// Remove a member.
    Remove {
        /// The member.
        member: MemberId,
    },
    /// Hand leadership on.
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
    /// Note on the volume that its member was removed.
    Tombstone,
    /// Note on the volume that a WAL was seen.
    NoteWal,
    /// Set the volume's data aside and give the volume a new identity.
    Archive(ArchiveReason),
    /// Older archives may go: the seat votes. (What a joiner's database has no room beside is for the shell to see.)
    PruneArchives,
    /// Tell the waiting preStop hook that it may return.
    ReleaseHook {
        /// This seat has left the cluster.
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
    /// Waits; the sentence says for what.
    Waiting,
    /// Founds the cluster.
    Founding,
    /// Joins it.
    Joining,
    /// Runs without a vote.
    Learner,
    /// Runs with a vote.
    Voter,
    /// Leaves.
    Leaving,
    /// Has left.
    Left,
    /// Will not start what it found, until a person decides.
    Refused,
    /// Every volume of the cluster is gone.
    Lost,
}
