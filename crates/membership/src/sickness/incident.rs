//! One uninterrupted time in which the member has not served, and the steps that it leads to.

use std::time::Duration;

use super::{Others, Proof, Signs, Step};
use crate::busy::{Meter, Vitals, Work};
use crate::timing::{
    ELECTION_TIME, FRESHNESS, LONGEST_BUSY_TIME, LONGEST_CONFIRMATION, TIME_TO_CONFIRM_SICKNESS, TIME_TO_PASS_LOAD,
    TIME_TO_STALL, TIME_TO_WITHDRAW, TRANSFER_INTERVAL,
};
use crate::types::Time;

/// How old the last proof may get while the next is under way. It can be almost stale when it arrives, and the next can take as long.
const PROOF_GAP: Duration = FRESHNESS.saturating_mul(2);

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Incident {
    pub(super) since: Time,
    /// The start of the incident, or the last sign of progress.
    pub(super) stuck_since: Time,
    meter: Meter,
    /// How long its clients have waited, without the time of long work, and when that was last counted.
    waited: Duration,
    counted_at: Time,
    /// Whether only that wait justifies a restart, because the member is busy or may be.
    is_overdue: bool,
    /// Whether the disk hung at the previous call.
    disk_hung: bool,
    /// Whether the readings rule out that etcd only needs more CPU or disk time.
    is_blocked: bool,
    /// How long the others may have shared the trouble: from `since` until their first proof after the last progress.
    shared_for: Option<Duration>,
    /// Since when proofs have kept arriving, and the pod has been out of the Service.
    withdrawn_at: Option<Time>,
    /// Whether it began just after another member released its clients, which may then be the cause.
    is_inherited: bool,
    /// The time before which leadership is not transferred again.
    next_transfer_at: Time,
    has_restarted: bool,
}

impl Incident {
    pub(super) fn new(since: Time) -> Self {
        Self {
            since,
            stuck_since: since,
            counted_at: since,
            ..Self::default()
        }
    }

    pub(super) fn note(&mut self, signs: &Signs, now: Time) {
        let vitals = signs
            .vitals
            .filter(|vitals| vitals.at >= self.since && now.since(vitals.at) <= FRESHNESS);
        self.note_vitals(signs, vitals, now);
        // The last part of the minute is for the two proofs, which may be that far apart. `step` adds the election slack.
        let is_out_of_time = self.waited >= LONGEST_BUSY_TIME - LONGEST_CONFIRMATION;
        let has_no_excuse = is_out_of_time && vitals.is_some() && !self.meter.has_long_work(now);
        self.note_progress(signs, has_no_excuse, now);
        // This needs no response from the pod, which may be slow on a busy node.
        let is_relayed = self.proof(signs, PROOF_GAP, now).is_some_and(|proof| proof.is_relayed);
        let is_cut_off = is_relayed && signs.leaderless_since.is_some();
        // Clients that retry keep an etcd active, but more CPU would give it neither a leader nor a disk.
        let lacks_leader = vitals
            .and_then(|vitals| vitals.counters)
            .is_some_and(|counters| !counters.has_leader);
        let may_be_slow = self.meter.is_active(now) && !lacks_leader && !signs.disk.hangs(now);
        let was_examined = vitals.is_some_and(|vitals| vitals.process.is_some());
        self.is_blocked = is_cut_off || (was_examined && !may_be_slow);
        if self.proof(signs, FRESHNESS, now).is_some() {
            // Progress does not shorten it: after a partition, TCP delivers the old leader's last messages, which etcd applies.
            self.shared_for.get_or_insert(now.since(self.since));
        }
        let preceded = |restart: &Time| (*restart..restart.after(TIME_TO_PASS_LOAD)).contains(&self.since);
        let follows_restart = self.is_inherited || signs.other_restarts.iter().any(preceded);
        // Another member's clients can cause neither a partition nor a disk that stays hung.
        let has_own_fault = is_cut_off || signs.disk.pending_for(now) >= TIME_TO_STALL;
        self.is_inherited = follows_restart && !has_own_fault;
        self.is_overdue = has_no_excuse && (self.is_overdue || !self.is_blocked || self.is_inherited);
    }

    fn note_vitals(&mut self, signs: &Signs, vitals: Option<Vitals>, now: Time) {
        if !signs.is_running {
            self.meter = Meter::default();
        } else if let Some(vitals) = vitals {
            self.meter.note(vitals);
        }
        if signs.has_started && !self.meter.has_long_work(now) {
            self.waited += now.since(self.counted_at);
        }
        self.counted_at = now;
    }

    fn note_progress(&mut self, signs: &Signs, has_no_excuse: bool, now: Time) {
        let disk_hangs = signs.disk.hangs(now);
        let disk_is_back = self.disk_hung && !disk_hangs;
        self.disk_hung = disk_hangs;
        let progress_at = match self.meter.progress(now) {
            _ if disk_is_back => now,
            // A frozen file system can still be read.
            Some((_, Work::ReadingDisk)) if disk_hangs => return,
            Some((at, _)) => at,
            None => return,
        };
        if !signs.has_started || progress_at <= self.stuck_since {
            return;
        }
        if has_no_excuse {
            self.is_overdue = true;
        } else {
            self.stuck_since = progress_at;
            self.shared_for = None;
        }
    }

    /// What etcd has been busy with in the last moments.
    pub(super) fn work(&self, now: Time) -> Option<Work> {
        let (at, work) = self.meter.progress(now)?;
        (now.since(at) < TIME_TO_WITHDRAW).then_some(work)
    }

    pub(super) fn is_curable(&self) -> bool {
        let is_stuck = self.is_blocked && !self.is_inherited;
        (is_stuck || self.is_overdue) && !self.has_restarted
    }

    /// Whether etcd has shown neither progress nor activity for a minute.
    pub(super) fn stands_still(&self, now: Time) -> bool {
        let progress_at = self.meter.progress(now).map_or(self.since, |(at, _)| at);
        now.since(progress_at) >= LONGEST_BUSY_TIME && !self.meter.is_active(now)
    }

    /// The last proof, if it is newer than the trouble and no older than `lifetime`.
    pub(super) fn proof(&self, signs: &Signs, lifetime: Duration, now: Time) -> Option<Proof> {
        signs
            .proof
            .filter(|proof| proof.asked_at > self.stuck_since && now.since(proof.asked_at) <= lifetime)
    }

    /// The last proof, for as long as it counts for anything but a restart.
    pub(super) fn lasting_proof(&self, signs: &Signs, now: Time) -> Option<Proof> {
        self.proof(signs, signs.proof?.lifetime(self.since), now)
    }

    pub(super) fn forget_withdrawal(&mut self) {
        self.withdrawn_at = None;
    }

    pub(super) fn step(&mut self, signs: &Signs, now: Time) -> Option<Step> {
        let stuck_for = now.since(self.stuck_since).saturating_sub(signs.election_slack);
        if stuck_for < TIME_TO_WITHDRAW || self.proof(signs, PROOF_GAP, now).is_none() {
            self.forget_withdrawal();
            return None;
        }
        let proof = self.proof(signs, FRESHNESS, now)?;
        let Some(withdrawn_at) = self.withdrawn_at else {
            self.withdrawn_at = Some(now);
            return Some(Step::Withdraw);
        };
        // Members do not all recover at the same moment. After a partition, TCP's backoff can last almost as long again.
        let outage = self.shared_for?.saturating_sub(ELECTION_TIME + signs.election_slack);
        let confirmation = outage.clamp(TIME_TO_CONFIRM_SICKNESS, LONGEST_CONFIRMATION);
        let has_time_left = self.is_overdue && self.waited < LONGEST_BUSY_TIME + signs.election_slack;
        if now.since(withdrawn_at) < confirmation || proof.asked_at < withdrawn_at || has_time_left {
            return None;
        }
        let disk_hangs = signs.disk.hangs(now);
        match proof.others {
            Others::Serve if disk_hangs && stuck_for < TIME_TO_STALL => None,
            Others::Serve => {
                self.has_restarted = true;
                Some(Step::Restart { disk_hangs })
            }
            Others::Follow { .. } if now < self.next_transfer_at => None,
            Others::Follow { successor } => {
                self.next_transfer_at = now.after(TRANSFER_INTERVAL + signs.election_slack);
                Some(Step::MoveLeader(successor))
            }
        }
    }
}
