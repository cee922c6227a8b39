//! The birth record, as far as decisions depend on it, and the listing that it can ask for.

use super::{Rollback, RollbackProgress, RollbackState};
use crate::types::ids::{ClusterId, Seat};

/// The progress of the bootstrap.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum BirthPhase {
    /// No volume has claimed the birth record.
    #[default]
    Unclaimed,
    /// One volume has claimed it.
    Claimed,
    /// The founder has served.
    Formed,
}

/// What the UID in the birth record says about its ConfigMap.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Provenance {
    /// A member has served under this very object.
    #[default]
    Original,
    /// The record has no UID yet.
    Unmarked,
    /// The record was written to another object, which a tool has restored.
    Copied,
}

/// What the etcd chart's Job has found in the cluster's own backup store.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum StoreListing {
    /// It has no data of this namespace and name.
    Empty,
    /// It has data of this cluster, which the text describes.
    Holds(ClusterId, String),
    /// It cannot be listed, for this cause.
    Failed(String),
}

/// The birth record: the ConfigMap that says whether the cluster was bootstrapped, and by which volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Birth {
    /// The progress of the bootstrap.
    pub phase: BirthPhase,
    /// Whether the record's creator attests that the cluster had no PVCs at that time.
    pub no_older_volumes: bool,
    /// The cluster token and the founder's seat and volume, if known. The volume is `None` once it has released the
    /// claim.
    pub founder: Option<(String, Seat, Option<String>)>,
    /// The cluster's ID.
    pub cluster: Option<ClusterId>,
    /// The cluster that an administrator has abandoned.
    pub abandoned: Option<ClusterId>,
    /// Whether the record names this namespace. Only a record without a founder names one.
    pub of_here: bool,
    /// Whether the record is a copy.
    pub provenance: Provenance,
    /// A description of the snapshot that the cluster starts from. `None` if it starts empty.
    pub snapshot: Option<String>,
    /// The snapshot that the next cluster starts from if this one is abandoned. Only for messages.
    pub restore: Option<String>,
    /// Whether the cluster would start empty, and its own backup store has yet to show that no earlier cluster had this name.
    pub checks_store: bool,
    /// The name of the outage for which an administrator has requested a recovery.
    pub recover: Option<String>,
    /// The clusters that this one has replaced through such requests. The last is its direct predecessor.
    pub predecessors: Vec<ClusterId>,
    /// Whether the claimed successor has begun, so that only its founder can withdraw the claim.
    pub begun: bool,
    /// The client URLs of the external cluster that the seats should join. Empty if they bootstrap their own.
    pub joins: Vec<String>,
    /// Whether the cluster should start from another cluster's volumes.
    pub adopts: bool,
    /// The request for a rollback, and its progress.
    pub rollback: Rollback,
}

impl Birth {
    /// Whether an administrator has abandoned the cluster that the record names.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.cluster.is_some() && self.cluster == self.abandoned
    }

    /// Whether this is the copy of a record whose cluster had formed.
    pub(crate) fn is_formed_copy(&self) -> bool {
        self.phase == BirthPhase::Formed && self.provenance == Provenance::Copied
    }

    /// The rollback that created the cluster that the record names, unless that cluster was abandoned.
    pub(crate) fn begun_rollback(&self) -> Option<&RollbackProgress> {
        let progress = self.rollback.progress.as_ref().filter(|_| !self.is_abandoned())?;
        let has_begun = matches!(progress.state, RollbackState::Begun | RollbackState::Done);
        (has_begun && progress.successor.is_some() && progress.successor == self.cluster).then_some(progress)
    }
}
