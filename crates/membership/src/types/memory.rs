//! The agent's memory between two decisions: mostly the time since which something has been so.

use std::collections::BTreeMap;
use std::mem::Discriminant;
use std::time::Duration;

use muster_reasons::Reason;

use crate::timing::{BUSY_INTERVAL, LONGEST_ATTEMPT_PAUSE};
use crate::types::action::{Action, Phase};
use crate::types::ids::{MemberId, Time};

/// The last progress of a learner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct LearnerWatch {
    /// Its applied index and the bytes of its snapshot and log files, as far as they are known.
    pub progress: (u64, u64),
    /// The time at which they last moved on.
    pub since: Time,
    /// The time at which its agent last reported such bytes.
    pub heard: Option<Time>,
    /// The number of times that the bytes became fewer.
    pub anew: u8,
    /// The learners of its seat until now, this one included, as its agent last reported.
    pub join_attempts: u32,
}

/// Attempts at a step that is tried until it succeeds, and holds up nothing else.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Attempts {
    /// The time of the first one.
    pub first: Time,
    /// The time of the last one.
    pub last: Time,
}

impl Attempts {
    /// True if it is time for the next attempt: each pause is as long as all before it.
    pub(crate) fn again(self, now: Time) -> bool {
        let pause = self.last.since(self.first);
        now.since(self.last) >= pause.clamp(BUSY_INTERVAL, LONGEST_ATTEMPT_PAUSE)
    }

    /// Notes an attempt at `now`.
    pub(crate) fn note(attempts: &mut Option<Self>, now: Time) {
        attempts.get_or_insert(Self { first: now, last: now }).last = now;
    }
}

/// A wait, or a step that is tried again and again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Wait {
    /// The state of the seat.
    pub phase: Phase,
    /// The cause; of a read that failed, one for all.
    pub reason: Reason,
    /// The kind of the first step, if it is one.
    pub step: Option<Discriminant<Action>>,
    /// The time since which all of these have been the same.
    pub since: Time,
}

impl Wait {
    /// The time for which it has lasted.
    pub(crate) fn lasted(self, now: Time) -> Duration {
        now.since(self.since)
    }
}

/// A place in the line of the seats that are to join.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Line {
    /// True if a lower seat is to join before.
    pub behind: bool,
    /// The time since which that has been so.
    pub since: Time,
}

/// The notes of the agent that attends to an order to replace a member.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct OrderWatch {
    /// The order's text.
    pub order: String,
    /// The time at which the agent first saw it.
    pub seen: Time,
    /// The time of the last check.
    pub checked: Time,
    /// The time since which every check has found the member silent and all other voters live.
    pub silent_since: Option<Time>,
}

/// Fed back into the next decision, unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    /// The time at which this agent began to leave: it adds and promotes nobody any more.
    pub leaving_since: Option<Time>,
    /// True if the local etcd was ended in order to leave. That is done once: if the removal fails, the next one is
    /// asked for while etcd runs.
    pub ended_to_leave: bool,
    /// True if the local etcd was ended for a successor of its cluster, and has had no leader since.
    pub ended_for_successor: bool,
    /// The time since which the preStop hook has been waiting.
    pub hook_since: Option<Time>,
    /// The wait that the last decision was, if it was one.
    pub wait: Option<Wait>,
    /// True if older archives were pruned since etcd last waited for a plan. The shell says so, once it is done.
    pub pruned: bool,
    /// The attempts at that.
    pub prune_attempts: Option<Attempts>,
    /// The place in the line, while this seat is to join and members have places for several learners.
    pub line: Option<Line>,
    /// The time since which this learner has waited for other joiners: with its start, or with its vote.
    pub held_since: Option<Time>,
    /// The attempts to write the birth record.
    pub record_attempts: Option<Attempts>,
    /// The time as of which the birth record is known to say that the cluster is formed.
    pub formed_as_of: Option<Time>,
    /// The time since which this agent, beside a follower, has not known what the birth record says.
    pub record_unknown_since: Option<Time>,
    /// The time as of which the published members are known to be those of the local etcd.
    pub published_as_of: Option<Time>,
    /// The attempts of this agent to publish the members as a deputy.
    pub publish_attempts: Option<Attempts>,
    /// The time at which the three notes that follow were last brought up to date.
    pub noted_at: Option<Time>,
    /// Members of unwanted seats, and the time since which they are known as such.
    pub unwanted_since: BTreeMap<MemberId, Time>,
    /// Learners that qualify for promotion, and the time since which they do.
    pub ready_since: BTreeMap<MemberId, Time>,
    /// The progress of learners.
    pub learners: BTreeMap<MemberId, LearnerWatch>,
    /// The time since which there has been something for housekeeping to do.
    pub due_since: Option<Time>,
    /// The time since which the leader has refused removals although every voter follows it.
    pub refused_since: Option<Time>,
    /// The order that this agent attends to.
    pub order: Option<OrderWatch>,
    /// The rollback whose switch this agent saw last, and the time at which it first did.
    pub switch: Option<(String, Time)>,
}
