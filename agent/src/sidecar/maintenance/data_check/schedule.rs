//! When the members' data is compared. No I/O and no clock.

use std::time::Duration;

use muster_membership::comparison::Verdict;
use muster_membership::timing::TIME_TO_VERIFY;
use muster_membership::{Identity, MemberId, Time};

/// The time from a promotion or an election to the next comparison, in which members that start together get ready.
const FIRST_DELAY: Duration = Duration::from_secs(15);
/// The interval after an agreement. It doubles with each.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(30);
const LONGEST_INTERVAL: Duration = Duration::from_secs(900);
/// The interval after any other result, which doubles too.
const SHORTEST_RETRY: Duration = Duration::from_millis(250);
const LONGEST_RETRY: Duration = Duration::from_secs(16);
/// The failed comparisons after which a member that serves cannot be compared. They take 4 s if each fails at once. This is a count and no
/// time, because a stall of the agent spoils only one.
const ATTEMPTS: u8 = 5;

/// One run of the local etcd under one leader. Restored volumes mean a new run, or a new leader if they are the others'.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) identity: Identity,
    /// The number of the launcher's start order.
    pub(super) plan: u64,
    /// `None` if etcd does not respond.
    pub(super) leader: Option<MemberId>,
    /// False if this etcd has just got its data from the leader.
    pub(super) has_resumed: bool,
    /// False while this etcd catches up, which makes comparisons fail.
    pub(super) has_served: bool,
}

#[derive(Debug, Default)]
pub(super) struct Schedule {
    run: Option<Run>,
    due: Option<Time>,
    began: Option<Time>,
    interval: Duration,
    retry: Duration,
    /// When this run was first seen, or began to serve, from its resumption until its first verdict.
    unverified_since: Option<Time>,
    /// The comparisons that have failed since then.
    failures: u8,
    /// The revision of a compaction whose hash was not that of a majority.
    suspect_at: Option<i64>,
    /// The same, when the last comparison began.
    compared_suspicion: Option<i64>,
}

impl Schedule {
    /// Records the reasons to compare: a new `run`, a compaction's hash that is `suspect_at` some revision, or the member's claim of a
    /// turn to set its data aside.
    pub(super) fn note(&mut self, mut run: Run, suspect_at: Option<i64>, claimed_at: Option<Time>, now: Time) {
        let is_new_process = self.run.is_none_or(|known| known.plan != run.plan);
        if is_new_process {
            self.unverified_since = run.has_resumed.then_some(now);
        }
        let begins_to_serve = run.has_served && self.run.is_some_and(|known| !known.has_served);
        let awaits_verdict = self.lacks_first_verdict() && (is_new_process || begins_to_serve);
        if awaits_verdict {
            self.unverified_since = Some(now);
            self.failures = 0;
            self.retry = SHORTEST_RETRY;
        }
        run.leader = run.leader.or(self.run.and_then(|known| known.leader));
        if is_new_process || self.run.is_some_and(|known| known.leader != run.leader) {
            self.interval = SHORTEST_INTERVAL;
            self.retry = SHORTEST_RETRY;
            self.bring_forward(now.after(FIRST_DELAY));
        }
        let is_newly_suspect = suspect_at.is_some() && suspect_at != self.compared_suspicion;
        if awaits_verdict || is_newly_suspect {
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

    /// Counts a comparison that has failed without seeing any difference. True once, when a resumed member has waited for enough of them.
    pub(super) fn gives_up(&mut self) -> bool {
        if !self.lacks_first_verdict() || !self.run.is_some_and(|run| run.has_served) {
            return false;
        }
        self.failures = self.failures.saturating_add(1);
        self.failures == ATTEMPTS
    }

    pub(super) fn due(&self) -> Option<Time> {
        self.due
    }

    /// Whether the next comparison must find copies that differ at equal revisions.
    pub(super) fn needs_hashes(&self) -> bool {
        self.lacks_first_verdict() || self.suspect_at.is_some()
    }

    /// Whether the member has resumed, and no comparison has had a verdict since.
    pub(super) fn lacks_first_verdict(&self) -> bool {
        self.unverified_since.is_some()
    }

    pub(super) fn is_unverified(&self, now: Time) -> bool {
        let is_in_time = |since| now.since(since) < TIME_TO_VERIFY;
        self.failures < ATTEMPTS && self.unverified_since.is_some_and(is_in_time)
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
            leader: Some(MemberId(leader)),
            has_resumed,
            has_served: true,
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
    fn a_resumed_member_is_hashed_until_its_verdict_but_unverified_for_a_minute_at_most() {
        let mut schedule = Schedule::default();
        schedule.note(run(1, 1, true), None, None, Time(0));
        schedule.note_verdict(&Verdict::Open, Time(100));
        assert!(schedule.is_unverified(Time(59_999)) && !schedule.is_unverified(Time(60_000)));
        assert!(schedule.needs_hashes());
        schedule.note_verdict(&Verdict::Agrees, Time(200));
        assert!(!schedule.is_unverified(Time(200)) && !schedule.needs_hashes());
    }

    #[test]
    fn a_member_cannot_be_compared_after_five_failures_while_it_serves() {
        let mut schedule = Schedule::default();
        let catching_up = Run {
            has_served: false,
            ..run(1, 1, true)
        };
        schedule.note(catching_up, None, None, Time(0));
        for _ in 0..10 {
            schedule.note_verdict(&Verdict::Open, Time(90_000));
            assert!(!schedule.gives_up());
        }
        let now = Time(91_000);
        schedule.note(run(1, 1, true), None, None, now);
        assert!(schedule.begins(now) && schedule.is_unverified(now));
        let gives_up = [(); 6].map(|()| schedule.gives_up());
        assert_eq!(gives_up, [false, false, false, false, true, false]);
        assert!(!schedule.is_unverified(now) && schedule.needs_hashes());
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
