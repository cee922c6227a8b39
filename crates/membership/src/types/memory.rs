//! The state that the agent carries from one decision to the next: mostly timers. It is lost when the agent restarts.

use std::collections::BTreeMap;
use std::mem::Discriminant;
use std::time::Duration;

use muster_reasons::Reason;

use crate::timing::{BUSY_INTERVAL, LONGEST_ATTEMPT_PAUSE};
use crate::types::action::{Action, Phase};
use crate::types::ids::{ClusterId, MemberId, Seat, Time};

/// The last known progress of a learner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct LearnerWatch {
    /// Its applied index, and the size in bytes of its snapshot and WAL files.
    pub progress: (u64, u64),
    /// When it last made progress.
    pub since: Time,
    /// When its agent last reported a size above zero.
    pub heard: Option<Time>,
    /// When its agent last reported that it is busy.
    pub busy_at: Option<Time>,
    /// How often the size has shrunk, which means that the snapshot transfer restarted.
    pub anew: u8,
    /// Its seat's join attempts, including this one, as its agent last reported.
    pub join_attempts: u32,
}

/// The attempts at an action that is retried until it succeeds, and blocks nothing else.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Attempts {
    /// The time of the first attempt.
    pub first: Time,
    /// The time of the last attempt.
    pub last: Time,
}

impl Attempts {
    /// Whether the next attempt is due. The backoff is exponential: each interval is the sum of the earlier ones.
    pub(crate) fn again(self, now: Time) -> bool {
        let pause = self.last.since(self.first);
        now.since(self.last) >= pause.clamp(BUSY_INTERVAL, LONGEST_ATTEMPT_PAUSE)
    }

    /// Records an attempt at `now`.
    pub(crate) fn note(attempts: &mut Option<Self>, now: Time) {
        attempts.get_or_insert(Self { first: now, last: now }).last = now;
    }
}

/// A wait or a retried action, identified so that the backoff can tell whether it continues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Wait {
    /// The seat's phase.
    pub phase: Phase,
    /// The reason. All causes of a failed read count as one.
    pub reason: Reason,
    /// The kind of the first action, if there is one.
    pub step: Option<Discriminant<Action>>,
    /// Since when all of these have been the same.
    pub since: Time,
}

impl Wait {
    /// How long it has lasted.
    pub(crate) fn lasted(self, now: Time) -> Duration {
        now.since(self.since)
    }
}

/// This seat's position among the seats that are waiting to join.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Line {
    /// Whether a lower seat should join first.
    pub behind: bool,
    /// Since when `behind` has had this value.
    pub since: Time,
}

/// The timers of the agent that handles a replacement order.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct OrderWatch {
    /// The order's text.
    pub order: String,
    /// When the agent first saw the order.
    pub seen: Time,
    /// When it last checked the member.
    pub checked: Time,
    /// Since when every check has found the member unresponsive and all other voters live.
    pub silent_since: Option<Time>,
}

/// The progress of a voter towards its turn to stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Turn {
    /// It keeps serving. The agent reports this state, and only this one, as [`Stop::AwaitsTurn`](crate::Stop::AwaitsTurn).
    Awaited,
    /// It claimed its turn at this time, and needs a later read of the other seats.
    Claimed(Time),
    /// At this time, such a read showed that a quorum remains.
    Taken(Time),
    /// At this time it gave up, because waiting would not save the quorum.
    Skipped(Time),
}

impl Turn {
    /// When the wait ended, if it has.
    pub fn decided_at(self) -> Option<Time> {
        match self {
            Self::Taken(at) | Self::Skipped(at) => Some(at),
            Self::Awaited | Self::Claimed(_) => None,
        }
    }
}

/// A seat that has data of another cluster than the local one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Rival {
    /// The seat.
    pub seat: Seat,
    /// Its cluster.
    pub cluster: ClusterId,
    /// The revision that it has reported; 0 if that is unknown. Only for messages.
    pub revision: u64,
    /// Whether that cluster has its own key for login tokens. Only for messages.
    pub own_token_key: bool,
}

/// The state between two decisions. The agent passes it back unchanged, except for `pruned`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    /// When this seat began to leave. From then on, its agent adds and promotes no member.
    pub leaving_since: Option<Time>,
    /// Since when this leaving seat has failed its readiness probe without a break.
    pub draining_since: Option<Time>,
    /// Whether the local etcd was stopped in order to leave. That happens only once: if the removal fails, the next
    /// attempt is made while etcd runs.
    pub ended_to_leave: bool,
    /// Whether the local etcd was stopped for a successor of its cluster, and has had no leader since.
    pub ended_for_successor: bool,
    /// The seat to whose cluster this one has given way.
    pub rival: Option<Rival>,
    /// Since when the preStop hook has been waiting.
    pub hook_since: Option<Time>,
    /// This voter's turn to stop, while the hook waits or a defragmentation is requested.
    pub turn: Option<Turn>,
    /// Since when this member has been outvoted, and so has failed its readiness probe.
    pub outvoted_since: Option<Time>,
    /// Its attempts to transfer leadership meanwhile.
    pub transfer_attempts: Option<Attempts>,
    /// Its turn to set its data aside, which is claimed or taken. The agent reports it as an imminent stop.
    pub repair_turn: Option<Turn>,
    /// The current wait, for the backoff.
    pub wait: Option<Wait>,
    /// Whether older archives were pruned since the launcher last waited for a plan. The agent sets this once it has
    /// pruned.
    pub pruned: bool,
    /// The attempts to prune them.
    pub prune_attempts: Option<Attempts>,
    /// This seat's position while it waits to join a cluster with several learner slots.
    pub line: Option<Line>,
    /// Since when this learner has delayed its start or its promotion for other joining seats.
    pub held_since: Option<Time>,
    /// The attempts to write the birth record.
    pub record_attempts: Option<Attempts>,
    /// When the birth record was last known to say `formed`.
    pub formed_as_of: Option<Time>,
    /// Since when this follower's agent has not known the birth record's phase.
    pub record_unknown_since: Option<Time>,
    /// When the published member list was last known to match the local etcd's.
    pub published_as_of: Option<Time>,
    /// This agent's attempts to publish the member list as the fallback agent.
    pub publish_attempts: Option<Attempts>,
    /// When the next three fields were last updated.
    pub noted_at: Option<Time>,
    /// Since when each member of an unwanted seat has been known to be unwanted.
    pub unwanted_since: BTreeMap<MemberId, Time>,
    /// Since when each promotable learner has been promotable.
    pub ready_since: BTreeMap<MemberId, Time>,
    /// The progress of each learner.
    pub learners: BTreeMap<MemberId, LearnerWatch>,
    /// Since when housekeeping has had pending work.
    pub due_since: Option<Time>,
    /// Since when the leader has refused removals although every voter follows it.
    pub refused_since: Option<Time>,
    /// The replacement order that this agent handles.
    pub order: Option<OrderWatch>,
    /// The ID of the last rollback that this agent saw switching, and when it first saw that.
    pub switch: Option<(String, Time)>,
}
