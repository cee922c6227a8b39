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
//! The two proofs enclose a time in which the others served and this member did not. A disk gets 10 s, because a restart would
//! outlast a shorter pause. A [busy](crate::busy) member gets a minute, because a restart adds to its work, or passes its load on. The
//! time of a defragmentation or of the leader's snapshot does not count, because a restart would throw that work away.
//!
//! A voter that keeps starting under a leader is not restarted, but it is kept out of the Service on the same proof: see `stalled_start`.
//!
//! The rule changes neither the membership nor the volume, and to [`decide`](crate::decide()) the restart is a crash of etcd. It
//! is a function of its own because the agent must keep calling it while the volume hangs.

mod finding;
mod incident;
mod signs;
mod stalled_start;
#[cfg(test)]
mod tests;
mod witnesses;

use std::time::Duration;

pub use finding::Finding;
pub use signs::{DiskProbe, Proof, Signs};
pub use witnesses::{Others, Witness, others};

use self::incident::Incident;
use self::stalled_start::Start;
use crate::timing::{FIRST_RESTART_PAUSE, LONGEST_RESTART_PAUSE, TIME_TO_SUSPECT};
use crate::types::{MemberId, Time};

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
    /// Fail the readiness probe for some seconds, and then until etcd reports ready.
    Withdraw,
    /// Transfer leadership. While this member leads, nothing shows that the others can do without it.
    MoveLeader(MemberId),
    /// Restart etcd.
    Restart {
        /// If the disk hangs, etcd must close its connections itself: a killed process with a blocked thread keeps them.
        disk_hangs: bool,
    },
    /// Kill the etcd that was restarted while its disk hung. The disk is back, and the rest of the shutdown would only delay the start.
    FinishRestart,
}

/// The state that the rule carries from one call to the next.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct History {
    incident: Option<Incident>,
    start: Option<Start>,
    /// The time of the last restart, and the backoff that follows it.
    restarted: Option<(Time, Duration)>,
    /// Whether the disk has hung since that restart.
    awaits_disk: bool,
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
        if self.awaits_disk && !signs.disk.hangs(now) {
            self.awaits_disk = false;
            verdict.step = Some(Step::FinishRestart);
        }
        self.start = Start::after(self.start, signs, now);
        let start_is_slow = self.start.is_some_and(Start::is_slow);
        let start_stalls = self.start.is_some_and(Start::has_stalled);
        let known = self.incident.take();
        let Some(since) = signs.unserved_since else {
            return verdict;
        };
        let known = known.filter(|incident| incident.since == since);
        let mut incident = known.unwrap_or_else(|| Incident::new(since));
        incident.note(signs, now);
        let is_suspect = now.since(incident.stuck_since) >= TIME_TO_SUSPECT;
        if is_suspect && signs.can_be_outvoted(start_is_slow, now) {
            let backs_off = self.restarted.is_some_and(|(at, pause)| now.since(at) < pause);
            verdict.inquiry = Inquiry::Occasional;
            let restart_may_help = signs.has_started && incident.is_curable();
            if restart_may_help && signs.may_restart && !backs_off {
                verdict.inquiry = Inquiry::Urgent;
                verdict.step = verdict.step.or_else(|| incident.step(signs, now));
            } else if start_is_slow && incident.lasting_proof(signs, now).is_some() {
                verdict.step = verdict.step.or(Some(Step::Withdraw));
            }
        }
        if verdict.inquiry != Inquiry::Urgent {
            incident.forget_withdrawal();
        }
        if let Some(Step::Restart { disk_hangs }) = verdict.step {
            self.awaits_disk = disk_hangs;
            self.restarted = Some((now, self.next_pause(now)));
        }
        verdict.finding = verdict
            .finding
            .or_else(|| finding::of_member(&incident, signs, start_stalls, now));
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
