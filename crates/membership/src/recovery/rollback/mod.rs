//! A rollback in place: a cluster that may be serving is replaced by one that starts from a snapshot. Only an administrator can order that.
//!
//! ```text
//!   request ── one seat prepares ──▶ switching ── a majority has stopped ──▶ begun ──▶ bootstrapped as after a recovery
//!      └─────────▶ failed ◀──────────────┘
//! ```
//!
//! Until the switch etcd serves, and [`staging`] only adds steps to other decisions. In the switch ([`switch`]) every seat
//! *holds* its volume, stops etcd, and then says so in the birth record. A held volume starts no etcd until the record says
//! that the rollback has failed. `begun` and `failed` are written by compare-and-swap, so only one of them is.
//!
//! A majority of the voters is enough only while those are the voters. Any later membership change needs a quorum of them, so it
//! is in the WAL of a member that has stopped. That member fails the rollback instead of reporting. An agent that is cut off, or
//! that does not know rollbacks, reports nothing and counts as running.
//!
//! The new cluster's first revision is fixed while the old one still writes. A raft entry raises the revision by 1 at most, and an
//! acknowledged one is in the WAL of a member that has stopped. So that member also fails the rollback if its WAL is too long.

mod staging;
mod switch;

use std::time::Duration;

pub(crate) use switch::interrupt;

use crate::types::{
    Action, Birth, BirthPhase, Draft, Memory, Need, Observed, RollbackProgress, RollbackRequest, RollbackState,
    RollbackStep, Time,
};

/// Adds to a decision the steps of a rollback that hold up nothing else, and the reads for them.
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

/// The failure of a rollback whose first revision the old cluster may reach.
const OUTRUN: &str = "the cluster's writes have come too close to the first revision of the prepared data: order the \
                      rollback again";

/// The request, if it can still lead to a rollback of the cluster that the record names.
fn standing(birth: &Birth) -> Option<&RollbackRequest> {
    let serves = birth.phase == BirthPhase::Formed && !birth.is_given_up();
    let request = birth.rollback.request.as_ref();
    request.filter(|request| serves && birth.cluster == Some(request.cluster) && !request.expired)
}

fn switching(birth: &Birth) -> Option<&RollbackProgress> {
    let progress = birth.rollback.progress.as_ref();
    progress.filter(|progress| progress.state == RollbackState::Switching)
}
