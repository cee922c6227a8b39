//! When the revisions are compared, and how long a difference counts. No I/O and no clock.

use std::time::Duration;

use muster_api::values::agreement::Agreement;
use muster_membership::{Identity, MemberId, Time};

/// The time from a start or an election to the next comparison, in which members that start together get ready.
const FIRST_DELAY: Duration = Duration::from_secs(15);
/// The interval between comparisons. It doubles after each agreement, because heavy writes can hide a difference for a while.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(30);
const LONGEST_INTERVAL: Duration = Duration::from_secs(900);

/// One run of the local etcd under one leader. Restored volumes mean a new run, or a new leader if they are the others'.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) identity: Identity,
    /// The number of the launcher's start order.
    pub(super) plan: u64,
    pub(super) leader: MemberId,
}

/// The result of comparing a member with the other voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Verdict {
    pub(super) identity: Identity,
    pub(super) agreement: Agreement,
    /// The highest revision of any member.
    pub(super) revision: i64,
    /// The number of voters, and of those that have other data.
    pub(super) voters: usize,
    pub(super) differing: usize,
}

#[derive(Debug, Default)]
pub(super) struct State {
    run: Option<Run>,
    due: Option<Time>,
    interval: Duration,
    difference: Option<Verdict>,
}

impl State {
    /// Whether to begin a comparison now. If that gives no verdict, the next is due soon.
    pub(super) fn begins(&mut self, run: Run, now: Time) -> bool {
        if self.run != Some(run) {
            self.run = Some(run);
            self.interval = SHORTEST_INTERVAL;
            // Frequent elections must not postpone it for ever.
            let soon = now.after(FIRST_DELAY);
            self.due = Some(self.due.map_or(soon, |due| due.min(soon)));
        }
        let is_due = self.difference.is_none() && self.due <= Some(now);
        if is_due {
            self.due = Some(now.after(SHORTEST_INTERVAL));
        }
        is_due
    }

    pub(super) fn note_verdict(&mut self, verdict: Verdict, now: Time) {
        match verdict.agreement {
            Agreement::Differs => self.difference = Some(verdict),
            Agreement::Agrees => {
                self.due = Some(now.after(self.interval));
                self.interval = (self.interval * 2).min(LONGEST_INTERVAL);
            }
        }
    }

    /// Ends a difference if the volume has another `member`, or if the hashes agree at a later revision.
    pub(super) fn note_data(&mut self, member: Option<Identity>, hashes_agree_at: Option<i64>) {
        let Some(difference) = self.difference else { return };
        let is_replaced = member.is_some_and(|member| member != difference.identity);
        if is_replaced || hashes_agree_at > Some(difference.revision) {
            *self = Self::default();
        }
    }

    /// Ends a tie, in which half of the voters had other data, once there is another number of `voters`. Otherwise the half that is now the
    /// majority would count as differing, and the other could not be replaced.
    pub(super) fn note_voters(&mut self, voters: usize) {
        let is_broken_tie = |found: Verdict| 2 * found.differing == found.voters && voters != found.voters;
        if self.difference.is_some_and(is_broken_tie) {
            *self = Self::default();
        }
    }

    pub(super) fn differs_at(&self) -> Option<i64> {
        self.difference.map(|difference| difference.revision)
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::ClusterId;

    use super::*;

    fn identity(member: u64) -> Identity {
        Identity {
            member: MemberId(member),
            cluster: ClusterId(9),
        }
    }

    fn run(plan: u64, leader: u64) -> Run {
        Run {
            identity: identity(1),
            plan,
            leader: MemberId(leader),
        }
    }

    fn verdict(agreement: Agreement) -> Verdict {
        Verdict {
            identity: identity(1),
            agreement,
            revision: 150,
            voters: 3,
            differing: 2,
        }
    }

    /// The seconds at which comparisons begin, if each has this result.
    fn comparisons(state: &mut State, seconds: u64, result: Option<Agreement>, run: fn(u64) -> Run) -> Vec<u64> {
        let mut begun = Vec::new();
        for second in 0..seconds {
            let now = Time(second * 1_000);
            if state.begins(run(second), now) {
                begun.push(second);
                if let Some(agreement) = result {
                    state.note_verdict(verdict(agreement), now);
                }
            }
        }
        begun
    }

    #[test]
    fn comparisons_get_rare_only_while_the_member_agrees() {
        let steady = |seconds, result| comparisons(&mut State::default(), seconds, result, |_| run(1, 1));
        assert_eq!(
            steady(3_000, Some(Agreement::Agrees)),
            [15, 45, 105, 225, 465, 945, 1_845, 2_745]
        );
        assert_eq!(steady(120, None), [15, 45, 75, 105]);
    }

    #[test]
    fn a_restart_or_an_election_brings_the_next_comparison_forward() {
        let agreeing = |seconds, run| comparisons(&mut State::default(), seconds, Some(Agreement::Agrees), run);
        assert_eq!(agreeing(1_100, |second| run(second / 1_000, 1))[6..], [1_015, 1_045]);
        assert_eq!(agreeing(1_100, |second| run(1, second / 1_000))[6..], [1_015, 1_045]);
        assert_eq!(agreeing(40, |second| run(1, second / 5)), [15, 35]);
    }

    #[test]
    fn only_a_new_member_or_a_later_hash_ends_a_difference() {
        for (member, hashes_agree_at, differs_at) in [
            (Some(1), None, Some(150)),
            (None, None, Some(150)),
            (Some(1), Some(150), Some(150)),
            (Some(1), Some(151), None),
            (Some(2), None, None),
        ] {
            let mut state = State::default();
            let begun = comparisons(&mut state, 3_000, Some(Agreement::Differs), |second| {
                run(second / 100, 1)
            });
            assert_eq!(begun, [15], "a lucky comparison must not follow");
            state.note_data(member.map(identity), hashes_agree_at);
            assert_eq!(state.differs_at(), differs_at, "{member:?}, {hashes_agree_at:?}");
        }
    }

    #[test]
    fn another_number_of_voters_ends_only_a_tie() {
        for (voters, differing, voters_now, differs) in [(2, 1, 2, true), (2, 1, 3, false), (3, 2, 4, true)] {
            let mut state = State::default();
            let found = Verdict {
                voters,
                differing,
                ..verdict(Agreement::Differs)
            };
            state.note_verdict(found, Time(0));
            state.note_voters(voters_now);
            assert_eq!(state.differs_at().is_some(), differs, "{found:?}, {voters_now}");
        }
    }
}
