//! Ranks what a cluster and its seats report, so that `why` can lead with the root cause.

use muster_api::Reason as R;
use muster_api::crd::conditions::{RECONCILING, STALLED};
use muster_api::crd::status::SeatPhase;

use super::conditions::TROUBLES;
use super::messages::Line;
use super::seat::SeatLine;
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

/// The reasons for which Kubernetes keeps failing to run a pod.
const POD_FAULTS: [R; 7] = [
    R::ContainerNotReady,
    R::CrashLoopBackOff,
    R::CreateContainerError,
    R::FailedCreate,
    R::ImagePullBackOff,
    R::OOMKilled,
    R::StuckTerminating,
];
/// The reasons that a pod also has while its PVC is being bound, or until its Secrets exist.
const TRANSIENT: [R; 5] = [
    R::FailedAttachVolume,
    R::FailedCreatePodSandBox,
    R::FailedMount,
    R::ProvisioningFailed,
    R::Unschedulable,
];
/// The reasons for which a seat cannot make progress by itself.
const SEAT_FAULTS: [R; 15] = [
    R::ApiServerRefused,
    R::ApiServerSilent,
    R::ApiServerUnreadable,
    R::BirthRecordDamaged,
    R::BirthRecordMissing,
    R::CannotServe,
    R::CorruptData,
    R::DiskStalled,
    R::EtcdDoesNotStart,
    R::OlderDataPossible,
    R::VersionMismatch,
    R::VolumeLockFailed,
    R::VolumeLocked,
    R::VolumeUnreadable,
    R::WaitingForVolume,
];
const CONSEQUENCES: [R; 9] = [
    R::AwaitingMembers,
    R::AwaitingTurn,
    R::LearnerSlotTaken,
    R::MembersNotReady,
    R::NoMemberAnswers,
    R::NoQuorum,
    R::QuorumAtRisk,
    R::WaitingForEtcdContainer,
    R::WaitingForFounder,
];

/// Ranks a condition of `cluster` or the state of one of its seats.
pub(crate) fn rank(wait: &Waiting, cluster: &str) -> Rank {
    let (state, is_seat) = (wait.state.as_str(), wait.subject != cluster);
    let blocked = [STALLED, SeatPhase::Refused.name(), SeatPhase::Lost.name()];
    match reason(&wait.reason) {
        _ if blocked.contains(&state) || wait.remedy.is_some() => Rank::NeedsUser,
        Some(R::RestoreHeldUp | R::MemberProbablyLost) => Rank::NeedsUser,
        Some(R::HealingHeld | R::HealingScheduled | R::HealingStarted | R::ReplacingVolume) => Rank::Fault,
        // Often the result of a pod that cannot run, whose condition then comes first.
        Some(R::SeatsSilent) => Rank::Transient,
        Some(reason) if TRANSIENT.contains(&reason) => Rank::Transient,
        Some(reason) if CONSEQUENCES.contains(&reason) => Rank::Consequence,
        Some(reason) if is_seat && SEAT_FAULTS.contains(&reason) => Rank::Fault,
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
        // The message names a pod to move last.
        let words = lines.iter().flat_map(|line| line.text.split([' ', ',']));
        return words.rev().find(|word| seats.iter().any(|seat| seat.name == *word));
    }
    let of_seat = [
        R::EtcdDoesNotStart,
        R::SeatRefused,
        R::MemberProbablyLost,
        R::HealingHeld,
    ];
    let of_pod = POD_FAULTS.contains(&reason) || TRANSIENT.contains(&reason) || of_seat.contains(&reason);
    lines.first().filter(|_| of_pod)?.pod.as_deref()
}
