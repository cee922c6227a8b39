//! What a seat reports about a sick member, in place of what etcd says about itself.

use muster_reasons::Reason;

use super::{Incident, Signs};
use crate::advice;
use crate::timing::{ELECTION_TIME, PROOF_LIFETIME, TIME_TO_STALL, TIME_TO_WITHDRAW};
use crate::types::{Me, Time};

/// A fault of the member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finding {
    /// Writes to the volume do not complete.
    DiskStalled,
    /// Writes to the volume fail, with this message.
    DiskFails(String),
    /// It does not serve, and nothing is known about the others.
    Stuck,
    /// It does not serve, and a quorum of the others does.
    Alone {
        /// Whether etcd knows a leader.
        has_leader: bool,
    },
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
            (Self::Stuck, Some(Reason::Serving)) => (
                Reason::CannotServe,
                "etcd completes no linearizable read; it is not known whether the other voters serve".into(),
            ),
            (Self::Alone { has_leader }, Some(Reason::Serving | Reason::NoQuorum)) => (
                Reason::CannotServe,
                format!(
                    "this member cannot serve, but a quorum of the other voters does: {}",
                    match has_leader {
                        true => "etcd is stuck or overloaded; check its log, its CPU and its disk",
                        false =>
                            "it has no connection to their leader, and returns when it has one; check the network between the pods",
                    }
                ),
            ),
            _ => return None,
        })
    }
}

pub(super) fn of_disk(signs: &Signs, now: Time) -> Option<Finding> {
    let suffers = signs.has_started
        && signs
            .unserved_since
            .is_some_and(|since| now.since(since) >= TIME_TO_WITHDRAW);
    let limit = if suffers && !signs.disk.has_copy {
        TIME_TO_WITHDRAW
    } else {
        TIME_TO_STALL
    };
    let stalled = (signs.disk.pending_for(now) >= limit).then_some(Finding::DiskStalled);
    stalled.or_else(|| signs.disk.failure.clone().map(Finding::DiskFails))
}

pub(super) fn of_member(incident: &Incident, signs: &Signs, now: Time) -> Option<Finding> {
    let stuck_for = now.since(incident.stuck_since);
    match incident.proof(signs, PROOF_LIFETIME, now) {
        _ if signs.is_being_replaced => None,
        Some(_) => (stuck_for >= TIME_TO_WITHDRAW).then_some(Finding::Alone {
            has_leader: signs.leaderless_since.is_none(),
        }),
        None => (signs.has_started && stuck_for >= ELECTION_TIME).then_some(Finding::Stuck),
    }
}
