//! The rule for a member that is running but cannot serve.
//!
//! etcd keeps such a member's client connections open, and answers their pings. So if the member has completed no linearizable
//! read for some seconds, and a quorum of the other voters serves, its pod leaves the Service and etcd is restarted once.
//!
//! ```text
//!   a read is pending ──1.5 s──▶ ask the others ──3 s──▶ leave the Service ──5 s──▶ restart
//!                                                first proof               second proof
//! ```
//!
//! The two proofs enclose a time in which the others served and this member did not. A member that is working, however slowly, is
//! not sick: a restart would only add to its work, or pass its load on.
//!
//! The rule changes neither the membership nor the volume, and to [`decide`](crate::decide()) the restart is a crash of etcd. It
//! is a function of its own because the agent must keep calling it while the volume hangs.

mod finding;
mod signs;
#[cfg(test)]
mod tests;
mod witnesses;

use std::time::Duration;

pub use finding::Finding;
pub use signs::{Counters, DiskProbe, Proof, Signs, Vitals};
pub use witnesses::{Others, Witness, others};

use crate::timing::{
    ELECTION_TIME, FIRST_RESTART_PAUSE, FRESHNESS, LONGEST_CONFIRMATION, LONGEST_RESTART_PAUSE,
    TIME_TO_CONFIRM_SICKNESS, TIME_TO_PASS_LOAD, TIME_TO_STALL, TIME_TO_SUSPECT, TIME_TO_WITHDRAW,
};
use crate::types::{MemberId, Time};

/// How old the last proof may get while the next is under way. It can be almost stale when it arrives, and the next can take as long.
const PROOF_GAP: Duration = FRESHNESS.saturating_mul(2);

/// What the agent does about its member now.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Verdict {
    /// Whether to ask if the others serve.
    pub inquiry: Inquiry,
    /// The step to take.
    pub step: Option<Step>,
    /// What to report.
    pub finding: Option<Finding>,
}

/// How much the agent needs a [`Proof`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Inquiry {
    /// Not at all.
    #[default]
    Idle,
    /// Now and then, for the seat's message.
    Occasional,
    /// Continuously, because a restart depends on it.
    Urgent,
}

/// A step against a sick member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Fail the readiness probe until etcd serves again.
    Withdraw,
    /// Transfer leadership. While this member leads, nothing shows that the others can do without it.
    MoveLeader(MemberId),
    /// Restart etcd.
    Restart {
        /// If the disk hangs, etcd must close its connections itself: a killed process with a blocked thread keeps them.
        disk_hangs: bool,
    },
}

/// The state that the rule carries from one call to the next.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct History {
    incident: Option<Incident>,
    /// The time of the last restart, and the backoff that follows it.
    restarted: Option<(Time, Duration)>,
}

/// An uninterrupted time in which the member has not served.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Incident {
    since: Time,
    /// The start of the incident, or the last sign of progress.
    stuck_since: Time,
    /// Whether a reading shows that it is not for lack of CPU.
    is_idle: bool,
    /// The last counters that etcd reported.
    counters: Option<Counters>,
    /// How long the others may have shared the trouble, which is until their first proof.
    shared_for: Option<Duration>,
    /// Since when proofs have kept arriving, and the pod has been out of the Service.
    withdrawn_at: Option<Time>,
    /// Whether it began just after another member released its clients, which may then be the cause.
    is_inherited: bool,
    has_moved_leader: bool,
    has_restarted: bool,
}

impl History {
    /// The time of the last restart.
    #[must_use]
    pub fn restarted_at(&self) -> Option<Time> {
        self.restarted.map(|(at, _)| at)
    }

    /// Applies the rule. While the member does not serve, call this several times a second.
    pub fn judge(&mut self, signs: &Signs, now: Time) -> Verdict {
        let mut verdict = Verdict {
            finding: finding::of_disk(signs, now),
            ..Verdict::default()
        };
        let known = self.incident.take();
        let Some(since) = signs.unserved_since else {
            return verdict;
        };
        let known = known.filter(|incident| incident.since == since);
        let mut incident = known.unwrap_or_else(|| Incident::new(since));
        incident.note(signs, now);
        if signs.can_be_outvoted(now) && now.since(incident.stuck_since) >= TIME_TO_SUSPECT {
            let backs_off = self.restarted.is_some_and(|(at, pause)| now.since(at) < pause);
            verdict.inquiry = Inquiry::Occasional;
            if signs.may_restart && signs.has_started && incident.is_curable() && !backs_off {
                verdict.inquiry = Inquiry::Urgent;
                verdict.step = incident.step(signs, now);
            }
        }
        if verdict.inquiry != Inquiry::Urgent {
            incident.withdrawn_at = None;
        }
        if let Some(Step::Restart { .. }) = verdict.step {
            self.restarted = Some((now, self.next_pause(now)));
        }
        verdict.finding = verdict.finding.or_else(|| finding::of_member(&incident, signs, now));
        self.incident = Some(incident);
        verdict
    }

    fn next_pause(&self, now: Time) -> Duration {
        match self.restarted {
            Some((at, pause)) if now.since(at) < pause + LONGEST_RESTART_PAUSE => {
                (pause * 2).min(LONGEST_RESTART_PAUSE)
            }
            _ => FIRST_RESTART_PAUSE,
        }
    }
}

impl Incident {
    fn new(since: Time) -> Self {
        Self {
            since,
            stuck_since: since,
            ..Self::default()
        }
    }

    fn note(&mut self, signs: &Signs, now: Time) {
        let vitals = signs
            .vitals
            .filter(|it| it.at >= self.since && now.since(it.at) <= FRESHNESS);
        let counters = vitals.and_then(|it| it.counters);
        let has_applied = (self.counters.zip(counters)).is_some_and(|(before, after)| before.applied != after.applied);
        self.counters = counters.or(self.counters);
        let is_busy = self.counters.is_some_and(|it| it.is_busy) || (counters.is_none() && signs.disk.has_copy);
        if signs.has_started && (has_applied || is_busy) {
            (self.stuck_since, self.shared_for) = (now, None);
        }
        // Clients that retry keep an etcd runnable, but more CPU would give it neither a leader nor a disk.
        let has_cause = counters.is_some_and(|it| !it.has_leader) || signs.disk.pending_for(now) >= TIME_TO_SUSPECT;
        // This needs no response from the pod, which may be slow on a busy node.
        let is_relayed = self.proof(signs, PROOF_GAP, now).is_some_and(|it| it.is_relayed);
        let is_cut_off = is_relayed && signs.leaderless_since.is_some();
        self.is_idle = is_cut_off
            || vitals
                .and_then(|it| it.is_runnable)
                .is_some_and(|is_runnable| !is_runnable || has_cause);
        if self.proof(signs, FRESHNESS, now).is_some() {
            self.shared_for.get_or_insert(now.since(self.stuck_since));
        }
        self.is_inherited |=
            (signs.other_restarts.iter()).any(|at| (*at..at.after(TIME_TO_PASS_LOAD)).contains(&self.since));
        // No load explains these two.
        self.is_inherited &= !is_cut_off && signs.disk.pending_for(now) < TIME_TO_STALL;
    }

    fn is_curable(&self) -> bool {
        self.is_idle && !self.has_restarted && !self.is_inherited
    }

    /// The last proof, if it is newer than the trouble and no older than `lifetime`.
    fn proof(&self, signs: &Signs, lifetime: Duration, now: Time) -> Option<Proof> {
        (signs.proof).filter(|it| it.asked_at > self.stuck_since && now.since(it.asked_at) <= lifetime)
    }

    fn step(&mut self, signs: &Signs, now: Time) -> Option<Step> {
        let is_due = now.since(self.stuck_since) >= TIME_TO_WITHDRAW;
        if !is_due || self.proof(signs, PROOF_GAP, now).is_none() {
            self.withdrawn_at = None;
            return None;
        }
        let proof = self.proof(signs, FRESHNESS, now)?;
        let Some(withdrawn_at) = self.withdrawn_at else {
            self.withdrawn_at = Some(now);
            return Some(Step::Withdraw);
        };
        // Members do not all recover at the same moment. After a partition, TCP's backoff can last almost as long again.
        let outage = self.shared_for?.saturating_sub(ELECTION_TIME);
        let confirmation = outage.clamp(TIME_TO_CONFIRM_SICKNESS, LONGEST_CONFIRMATION);
        if now.since(withdrawn_at) < confirmation || proof.asked_at < withdrawn_at {
            return None;
        }
        match proof.others {
            Others::Serve => {
                self.has_restarted = true;
                Some(Step::Restart {
                    disk_hangs: signs.disk.pending_for(now) >= TIME_TO_SUSPECT,
                })
            }
            Others::Follow { successor } => {
                (!std::mem::replace(&mut self.has_moved_leader, true)).then_some(Step::MoveLeader(successor))
            }
        }
    }
}
