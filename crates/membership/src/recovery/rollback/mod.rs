//! In-place rollback, at an administrator's request: a cluster that may be serving is replaced by one that starts from
//! a snapshot.
//!
//! # Flow
//!
//! ```text
//!   request ── one seat prepares ──▶ switching ── a majority has stopped ──▶ begun ──▶ bootstrapped as after a recovery
//!      └─────────▶ failed ◀──────────────┘
//! ```
//!
//! 1. [`staging`]: one seat receives the snapshot and prepares a data directory. etcd keeps serving, and these steps
//!    are only appended to other decisions.
//! 2. [`switch`]: every seat *holds* its volume, stops etcd, and then reports the stop in the birth record.
//! 3. Once a majority has reported, the prepared seat writes `begun` and bootstraps the new cluster.
//!
//! # Guarantees
//!
//! - A held volume does not start etcd until the birth record says that the rollback has failed.
//! - `begun` and `failed` are written by compare-and-swap, so only one of them is ever written.
//! - The old cluster has no quorum after `begun`. A majority of the voters proves that only if the membership has not
//!   changed since the switch began. Any such change needs a quorum of those voters, so it is in the WAL of a member
//!   that stopped, and that seat fails the rollback instead of reporting.
//! - The new cluster's first revision is above every acknowledged revision, although it is fixed while the old cluster
//!   still accepts writes. A raft entry raises the revision by at most 1, and an acknowledged entry is in the WAL of a
//!   member that stopped. That seat fails the rollback if its last index exceeds the limit.
//!
//! # Caveats
//!
//! An agent that is partitioned, or too old to support rollbacks, reports nothing. Its member counts as running.

mod staging;
mod switch;

use std::time::Duration;

pub(crate) use switch::interrupt;

use crate::types::{
    Action, Birth, BirthPhase, Draft, Memory, Need, Observed, RollbackProgress, RollbackRequest, RollbackState,
    RollbackStep, Time,
};

/// Appends to `draft` the rollback steps that block nothing else, and the reads for them.
pub(crate) fn beside(draft: &mut Draft, observed: &Observed, memory: &mut Memory, now: Time) {
    let notes = &observed.disk.rollback;
    let switches = observed.known_record().and_then(switching).is_some();
    if observed.rollback_hinted || notes.held || notes.staging.is_some() || switches {
        draft.needs.insert(Need::Birth);
    }
    let Some(record) = observed.birth.fresh(now).filter(|_| !observed.hook_waits) else {
        return;
    };
    let write = record.as_ref().and_then(|birth| match switching(birth) {
        Some(progress) => switch::cancellation(observed, birth, progress, memory, now).map(|why| RollbackStep::Fail {
            id: progress.id.clone(),
            why,
        }),
        None => staging::next(observed, birth, draft.actions.is_empty(), now),
    });
    let discard = staging::is_obsolete(observed, record.as_ref()).then_some(RollbackStep::Discard);
    if write.is_some() {
        draft.needs.insert(Need::Birth);
        draft.pause = Duration::ZERO;
    }
    draft
        .actions
        .extend(write.into_iter().chain(discard).map(Action::Rollback));
}

/// The failure message if the old cluster may reach the new cluster's first revision.
const OUTRUN: &str = "the cluster's writes have come too close to the first revision of the prepared data: order the \
                      rollback again";

/// The request, if it has not expired and applies to the formed cluster that the birth record names.
fn standing(birth: &Birth) -> Option<&RollbackRequest> {
    let serves = birth.phase == BirthPhase::Formed && !birth.is_abandoned();
    let request = birth.rollback.request.as_ref();
    request.filter(|request| serves && birth.cluster == Some(request.cluster) && !request.expired)
}

/// Whether a rollback is requested and has not failed, or is switching.
pub(crate) fn is_under_way(birth: &Birth) -> bool {
    let progress = birth.rollback.progress.as_ref();
    let has_failed = |request: &RollbackRequest| {
        progress.is_some_and(|progress| progress.id == request.id && progress.state == RollbackState::Failed)
    };
    switching(birth).is_some() || standing(birth).is_some_and(|request| !has_failed(request))
}

fn switching(birth: &Birth) -> Option<&RollbackProgress> {
    let progress = birth.rollback.progress.as_ref();
    progress.filter(|progress| progress.state == RollbackState::Switching)
}
