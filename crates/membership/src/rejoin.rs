//! Archives data whose member or cluster no longer exists, so that the seat can join as a new member.

use std::time::Duration;

use muster_reasons::Reason;

use crate::timing::{REST_INTERVAL, RETRY_INTERVAL};
use crate::types::{Action, ArchiveReason, Draft, Identity, Need, Observed, Phase, Time};

/// Archives the data of a member that was certainly removed, according to a fenced list or the tombstone on its volume.
pub(crate) fn removed(observed: &Observed, wal: Identity, now: Time) -> Result<Draft, Draft> {
    require_wanted(observed, wal, "the member on this volume was removed", now)?;
    Ok(Draft::act(
        Phase::Joining,
        Reason::MemberRemoved,
        format!(
            "member {} was removed: archiving its data to rejoin as a new member",
            wal.member
        ),
        [Action::Archive(ArchiveReason::Removed)],
    )
    .within(Duration::ZERO)
    .reading([Need::Birth, Need::Workload, Need::Peers, Need::List(Some(wal.cluster))]))
}

/// Archives the data of a cluster that a successor has replaced. `gone` says so in the message.
pub(crate) fn superseded_cluster(observed: &Observed, wal: Identity, gone: &str, now: Time) -> Result<Draft, Draft> {
    require_wanted(observed, wal, gone, now)?;
    Ok(Draft::act(
        Phase::Joining,
        Reason::Superseded,
        format!("{gone}: archiving this seat's data to rejoin"),
        [Action::Archive(ArchiveReason::Superseded)],
    ))
}

/// Returns `Ok` only if the seat is wanted. An unwanted seat does not join, so its data can stay where it is.
fn require_wanted(observed: &Observed, wal: Identity, gone: &str, now: Time) -> Result<(), Draft> {
    observed.wanted_here(
        now,
        &[Need::Workload, Need::List(Some(wal.cluster))],
        |cause| {
            let (reason, clause) = cause.of_api_server();
            let why = format!("{gone}; cannot check whether the seat is wanted again: {clause}");
            Draft::wait(Phase::Left, reason, why, RETRY_INTERVAL).reading([Need::Workload])
        },
        || {
            let why = format!("{gone}, and its seat is not wanted");
            Draft::wait(Phase::Left, Reason::SeatNotWanted, why, REST_INTERVAL).reading([Need::Workload])
        },
    )?;
    Ok(())
}
