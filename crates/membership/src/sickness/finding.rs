//! What a seat reports about a sick member, in place of what etcd says about itself.

use muster_reasons::Reason;

use super::Signs;
use super::incident::Incident;
use crate::advice;
use crate::busy::Work;
use crate::timing::{ELECTION_TIME, TIME_TO_STALL, TIME_TO_WITHDRAW};
use crate::types::{Me, Time};

/// Why the member does not serve, or soon will not.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finding {
    /// Writes to the volume do not complete.
    DiskStalled,
    /// Writes to the volume fail, with this message.
    DiskFails(String),
    /// It makes progress with this work.
    Busy(Work),
    /// It does not serve, and nothing is known about the others.
    Stuck,
    /// It does not serve, and a quorum of the others does.
    Alone {
        /// Whether etcd knows a leader.
        has_leader: bool,
    },
    /// It keeps starting without progress under a leader, and a quorum of the others serves.
    StartStalled,
}

impl Finding {
    /// The reason and the message that replace those of a decision with the reason `decided`. `None` if that says more.
    #[must_use]
    pub fn replacing(&self, decided: Option<Reason>, me: &Me) -> Option<(Reason, String)> {
        Some(match (self, decided) {
            (Self::DiskStalled, _) => (
                Reason::DiskStalled,
                format!(
                    "the disk hangs: writes to the volume do not complete; the member returns when they do; if the \
                     storage cannot be repaired, {}",
                    advice::replace(me)
                ),
            ),
            (Self::DiskFails(why), decided) if decided != Some(Reason::VolumeLockFailed) => {
                (Reason::VolumeUnreadable, why.clone())
            }
            (Self::Busy(work), Some(decided)) => return of_work(*work, decided),
            (Self::Stuck, Some(Reason::Serving)) => (
                Reason::CannotServe,
                "etcd completes no linearizable read; it is not known whether the other voters serve".into(),
            ),
            (Self::Stuck, Some(Reason::Defragmenting)) => (
                Reason::CannotServe,
                "etcd was restarted for a defragmentation, but makes no progress; check its log".into(),
            ),
            (Self::Alone { has_leader }, Some(Reason::Serving | Reason::NoQuorum)) => {
                let cause = if *has_leader {
                    "etcd is stuck or overloaded; check its log, its CPU and its disk"
                } else {
                    // A starting etcd reports no leader until it has applied a backlog that includes a membership change.
                    "it knows no leader, and returns when it does; check the network between the pods, or its disk and its log \
                     if it has restarted with a backlog of writes"
                };
                let why = format!("this member cannot serve, but a quorum of the other voters does: {cause}");
                (Reason::CannotServe, why)
            }
            (Self::StartStalled, Some(Reason::EtcdStarting)) => (
                Reason::CannotServe,
                format!(
                    "etcd hears the leader but has applied nothing for minutes, while a quorum of the other voters serves; first check \
                     that the network lets the other members connect to this pod's peer port, because the leader sends its snapshot \
                     that way; otherwise this member's log conflicts with theirs, as after a restore of volumes that were copied at \
                     different times, and a restart does not help; in that case, to discard the writes that only it has, {}",
                    advice::replace(me)
                ),
            ),
            _ => return None,
        })
    }
}

fn of_work(work: Work, decided: Reason) -> Option<(Reason, String)> {
    let (reason, activity) = match work {
        Work::Defragmenting => (Reason::Defragmenting, "defragmenting its database"),
        Work::ReceivingSnapshot => (Reason::CatchingUp, "receiving the leader's snapshot"),
        Work::LoadingSnapshot => (Reason::CatchingUp, "loading the leader's snapshot"),
        Work::Applying => (Reason::EtcdNotAnswering, "applying a backlog of writes"),
        Work::ReadingDisk => (Reason::EtcdNotAnswering, "reading its database from the disk"),
    };
    let says_more = match decided {
        Reason::EtcdNotAnswering | Reason::Serving => true,
        // While the snapshot arrives, that message says how much of it has.
        Reason::EtcdStarting => work == Work::LoadingSnapshot,
        // Only a leader sends a snapshot.
        Reason::NoQuorum => reason == Reason::CatchingUp,
        _ => false,
    };
    says_more.then(|| {
        (
            reason,
            format!("etcd is busy {activity}, and serves again when it has finished"),
        )
    })
}

pub(super) fn of_disk(signs: &Signs, now: Time) -> Option<Finding> {
    let clients_wait = signs.has_started
        && signs
            .unserved_since
            .is_some_and(|since| now.since(since) >= TIME_TO_WITHDRAW);
    let is_copying = signs.disk.copy_bytes.is_some();
    let limit = if clients_wait && !is_copying {
        TIME_TO_WITHDRAW
    } else {
        TIME_TO_STALL
    };
    let stalled = (signs.disk.pending_for(now) >= limit).then_some(Finding::DiskStalled);
    stalled.or_else(|| signs.disk.failure.clone().map(Finding::DiskFails))
}

pub(super) fn of_member(incident: &Incident, signs: &Signs, start_stalls: bool, now: Time) -> Option<Finding> {
    if signs.is_being_replaced {
        return None;
    }
    let proof = incident.lasting_proof(signs, now);
    // This goes before the work, which may be snapshots that etcd ignores.
    if proof.is_some() && start_stalls && !signs.is_defragmenting {
        return Some(Finding::StartStalled);
    }
    // Every start reads and applies, even that of a member that is cut off.
    let explains = |work: &Work| {
        signs.leaderless_since.is_none() || matches!(work, Work::ReceivingSnapshot | Work::LoadingSnapshot)
    };
    if let Some(work) = incident.work(now).filter(explains) {
        return Some(Finding::Busy(work));
    }
    let stuck_for = now.since(incident.stuck_since);
    let has_leader = signs.leaderless_since.is_none();
    let is_cut_off = proof.is_some() && !has_leader;
    // No client waits for such a member, and its start takes time.
    if signs.is_defragmenting && !is_cut_off {
        return incident.stands_still(now).then_some(Finding::Stuck);
    }
    if proof.is_some() {
        return (stuck_for >= TIME_TO_WITHDRAW).then_some(Finding::Alone { has_leader });
    }
    let outlasts_election = stuck_for >= ELECTION_TIME + signs.election_slack;
    (signs.has_started && outlasts_election).then_some(Finding::Stuck)
}
