//! When the members' data is compared. No I/O and no clock.

use std::time::Duration;

use muster_membership::comparison::Verdict;
use muster_membership::timing::TIME_TO_VERIFY;
use muster_membership::{Identity, MemberId, Time};

/// The time from a promotion or an election to the next comparison, in which members that start together get ready.
const FIRST_DELAY: Duration = Duration::from_secs(15);
/// The interval after an agreement. It doubles with each, because heavy writes can hide a difference for a while.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(30);
const LONGEST_INTERVAL: Duration = Duration::from_secs(900);
/// The interval after any other result, which doubles too.
const SHORTEST_RETRY: Duration = Duration::from_millis(250);
const LONGEST_RETRY: Duration = Duration::from_secs(16);

/// One run of the local etcd under one leader. Restored volumes mean a new run, or a new leader if they are the others'.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) identity: Identity,
    /// The number of the launcher's start order.
    pub(super) plan: u64,
    pub(super) leader: MemberId,
    /// False if this etcd has just got its data from the leader.
    pub(super) has_resumed: bool,
}

#[derive(Debug, Default)]
pub(super) struct Schedule {
    run: Option<Run>,
    due: Option<Time>,
    began: Option<Time>,
    interval: Duration,
    retry: Duration,
    /// When this run was first seen, from its resumption until its first verdict.
    unverified_since: Option<Time>,
    /// The revision of a compaction whose hash was not that of a majority.
    suspect_at: Option<i64>,
    /// The same, when the last comparison began.
    compared_suspicion: Option<i64>,
}

impl Schedule {
    /// Records the reasons to compare: a new `run`, a compaction's hash that is `suspect_at` some revision, or the member's claim of a
    /// turn to set its data aside.
    pub(super) fn note(&mut self, run: Run, suspect_at: Option<i64>, claimed_at: Option<Time>, now: Time) {
        let is_new_process = self.run.is_none_or(|known| known.plan != run.plan);
        if is_new_process {
            self.unverified_since = run.has_resumed.then_some(now);
        }
        if is_new_process || self.run.is_some_and(|known| known.leader != run.leader) {
            self.interval = SHORTEST_INTERVAL;
            self.retry = SHORTEST_RETRY;
            self.bring_forward(now.after(FIRST_DELAY));
        }
        let is_newly_suspect = suspect_at.is_some() && suspect_at != self.compared_suspicion;
        if (is_new_process && run.has_resumed) || is_newly_suspect {
            self.bring_forward(now);
        }
        if let Some(claimed_at) = claimed_at.filter(|at| Some(*at) >= self.began) {
            self.bring_forward(claimed_at.after(Duration::from_millis(1)));
        }
        self.run = Some(run);
        self.suspect_at = suspect_at;
    }

    /// Frequent elections must not postpone a comparison for ever.
    fn bring_forward(&mut self, to: Time) {
        self.due = Some(self.due.map_or(to, |due| due.min(to)));
    }

    /// Whether to begin a comparison now.
    pub(super) fn begins(&mut self, now: Time) -> bool {
        let is_due = self.due.is_some_and(|due| due <= now);
        if is_due {
            // The verdict sets the time again, unless the comparison is canceled.
            self.due = Some(now.after(LONGEST_RETRY));
            self.began = Some(now);
            self.compared_suspicion = self.suspect_at;
        }
        is_due
    }

    pub(super) fn note_verdict(&mut self, verdict: &Verdict, now: Time) {
        if *verdict != Verdict::Open {
            self.unverified_since = None;
        }
        if *verdict == Verdict::Agrees {
            self.due = Some(now.after(self.interval));
            self.interval = (self.interval * 2).min(LONGEST_INTERVAL);
            self.retry = SHORTEST_RETRY;
        } else {
            self.due = Some(now.after(self.retry));
            self.retry = (self.retry * 2).min(LONGEST_RETRY);
        }
    }

    pub(super) fn due(&self) -> Option<Time> {
        self.due
    }

    /// Whether the next comparison must find copies that differ at equal revisions.
    pub(super) fn needs_hashes(&self) -> bool {
        self.unverified_since.is_some() || self.suspect_at.is_some()
    }

    pub(super) fn is_unverified(&self, now: Time) -> bool {
        self.unverified_since
            .is_some_and(|since| now.since(since) < TIME_TO_VERIFY)
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::ClusterId;

    use super::*;

    fn run(plan: u64, leader: u64, has_resumed: bool) -> Run {
        Run {
            identity: Identity {
                member: MemberId(1),
                cluster: ClusterId(9),
            },
            plan,
            leader: MemberId(leader),
            has_resumed,
        }
    }

    /// The seconds at which comparisons begin, if each has this verdict.
    fn comparisons(seconds: u64, verdict: &Verdict, run: fn(u64) -> Run) -> Vec<u64> {
        let mut schedule = Schedule::default();
        let begins = |second: &u64| {
            let now = Time(second * 1_000);
            schedule.note(run(*second), None, None, now);
            let begins = schedule.begins(now);
            if begins {
                schedule.note_verdict(verdict, now);
            }
            begins
        };
        (0..seconds).filter(begins).collect()
    }

    #[test]
    fn comparisons_get_rare_only_while_the_member_agrees() {
        let joined = comparisons(3_000, &Verdict::Agrees, |_| run(1, 1, false));
        assert_eq!(joined, [15, 45, 105, 225, 465, 945, 1_845, 2_745]);
        let resumed = comparisons(60, &Verdict::Open, |_| run(1, 1, true));
        assert_eq!(resumed, [0, 1, 2, 3, 5, 9, 17, 33, 49]);
    }

    #[test]
    fn a_restart_or_an_election_brings_the_next_comparison_forward() {
        let agreeing = |seconds, run| comparisons(seconds, &Verdict::Agrees, run);
        assert_eq!(
            agreeing(1_050, |second| run(second / 1_000, 1, true))[6..],
            [1_000, 1_030]
        );
        assert_eq!(
            agreeing(1_050, |second| run(1, second / 1_000, true))[6..],
            [1_015, 1_045]
        );
        assert_eq!(agreeing(40, |second| run(1, second / 5, false)), [15, 35]);
    }

    #[test]
    fn a_resumed_member_is_hashed_until_its_verdict_but_unverified_only_briefly() {
        let mut schedule = Schedule::default();
        schedule.note(run(1, 1, true), None, None, Time(0));
        schedule.note_verdict(&Verdict::Open, Time(100));
        assert!(schedule.is_unverified(Time(4_999)) && !schedule.is_unverified(Time(5_000)));
        assert!(schedule.needs_hashes());
        schedule.note_verdict(&Verdict::Agrees, Time(200));
        assert!(!schedule.is_unverified(Time(200)) && !schedule.needs_hashes());
    }

    #[test]
    fn a_suspect_hash_or_a_claim_gets_one_comparison_at_once() {
        for (suspect_at, claimed_at) in [(Some(7), None), (None, Some(Time(999)))] {
            let mut schedule = Schedule::default();
            let begins = [1_000, 2_000].map(|millis| {
                schedule.note(run(1, 1, false), suspect_at, claimed_at, Time(millis));
                schedule.begins(Time(millis))
            });
            assert_eq!(begins, [true, false]);
            assert_eq!(schedule.needs_hashes(), suspect_at.is_some());
        }
    }
}
