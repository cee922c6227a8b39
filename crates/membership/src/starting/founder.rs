//! Checks and waits that all ways of bootstrapping a cluster share.

use std::time::Duration;

use muster_reasons::Reason;

use crate::timing::ASK_INTERVAL;
use crate::types::{Draft, Need, Observed, Phase, Time, Unread, Wanted};

/// The wanted seats, if this seat is one of them and so may be the founder. `needs` are all reads of the bootstrap.
pub(crate) fn wanted_to_bootstrap(observed: &Observed, needs: &[Need], now: Time) -> Result<Wanted, Draft> {
    observed.wanted_here(
        now,
        needs,
        |cause| unread(cause, "cannot read the StatefulSet to choose the founder"),
        || wait_to_bootstrap(Reason::SeatNotWanted, "this seat is not wanted by the StatefulSet"),
    )
}

pub(crate) fn wait(reason: Reason, why: impl Into<String>, pause: Duration) -> Draft {
    Draft::wait(Phase::Waiting, reason, why, pause).reading([Need::Birth])
}

pub(crate) fn wait_for_founder() -> Draft {
    let why = "waiting for seat 0 to bootstrap the cluster";
    wait(Reason::WaitingForFounder, why, ASK_INTERVAL)
}

/// Waits, with a stable message, until a precondition of the bootstrap changes.
pub(crate) fn wait_to_bootstrap(reason: Reason, why: &str) -> Draft {
    wait(
        reason,
        format!("the cluster is not bootstrapped yet: {why}"),
        ASK_INTERVAL,
    )
    .reading([Need::Workload])
}

pub(crate) fn unread(cause: &Unread, rest: &str) -> Draft {
    let (reason, clause) = cause.of_api_server();
    wait_to_bootstrap(reason, &format!("{clause}; {rest}"))
}
