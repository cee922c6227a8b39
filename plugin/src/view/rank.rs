//! Ranks what a cluster and its seats report, so that `why` can lead with the root cause.

use muster_api::Reason as R;
use muster_api::crd::conditions::{RECONCILING, STALLED};
use muster_api::crd::status::SeatPhase;
use muster_api::reasons::Kind;

use super::conditions::TROUBLES;
use super::messages::Line;
use super::seat::{SeatLine, shared_zone};
use super::wait::Waiting;
use crate::failure_modes::reason;

/// How likely a report is to be the root cause, the most likely first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// Lasts until the user acts.
    NeedsUser,
    /// A failure that is not caused by anything below.
    Fault,
    /// A Kubernetes error that is also seen briefly whenever pods start. It is the cause only if nothing above applies.
    Transient,
    /// Work in progress.
    Progress,
    /// Waiting for another seat, or for something above.
    Consequence,
    /// Blocks nothing.
    Warning,
}

/// Ranks a condition of `cluster` or the state of one of its seats.
pub(crate) fn rank(wait: &Waiting, cluster: &str) -> Rank {
    let (state, is_seat) = (wait.state.as_str(), wait.subject != cluster);
    let blocked = [STALLED, SeatPhase::Refused.name(), SeatPhase::Lost.name()];
    match reason(&wait.reason).map(R::kind) {
        _ if blocked.contains(&state) || wait.remedy.is_some() => Rank::NeedsUser,
        Some(Kind::NeedsUser) => Rank::NeedsUser,
        Some(Kind::Fault) => Rank::Fault,
        Some(Kind::SeatFault) if is_seat => Rank::Fault,
        Some(Kind::Transient) => Rank::Transient,
        Some(Kind::Consequence) => Rank::Consequence,
        // The seat's agent does not answer.
        _ if is_seat && wait.reason.is_empty() => Rank::Consequence,
        _ if is_seat || state == RECONCILING => Rank::Progress,
        _ if TROUBLES.contains(&state) => Rank::Fault,
        _ => Rank::Warning,
    }
}

/// The pod that a condition's reason is about, if that is certain. Other conditions also name healthy pods: the
/// message about a lost quorum names the survivors.
pub(crate) fn affected_pod<'a>(reason: R, lines: &'a [Line], seats: &'a [SeatLine]) -> Option<&'a str> {
    if reason == R::MembersShareNode {
        let shares =
            |seat: &&SeatLine| seat.node.is_some() && seats.iter().filter(|it| it.node == seat.node).count() > 1;
        return seats.iter().rfind(shares).map(|seat| seat.name.as_str());
    }
    if reason == R::MembersShareZone {
        return shared_zone(seats, seats.len().try_into().ok()?)?.pod_to_move();
    }
    let of_seat = [
        R::EtcdDoesNotStart,
        R::VolumeFull,
        R::SeatRefused,
        R::MemberProbablyLost,
        R::HealingHeld,
    ];
    let is_of_kubernetes = matches!(reason.kind(), Kind::PodFault | Kind::Transient) && reason != R::SeatsSilent;
    if is_of_kubernetes || of_seat.contains(&reason) {
        lines.first()?.pod.as_deref()
    } else {
        None
    }
}
