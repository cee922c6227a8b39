//! The core's answer: actions, what to read next, and why.

use std::collections::BTreeSet;
use std::time::Duration;

use muster_reasons::Reason;

use crate::types::action::{Action, Phase};
use crate::types::ids::{ClusterId, Time};
use crate::types::memory::Memory;

/// Something to read before the next decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Need {
    /// The StatefulSet, from the API server.
    Workload,
    /// The birth record, from the API server.
    Birth,
    /// The cluster ID in the EtcdCluster's status.
    StatusCluster,
    /// The members in the EtcdCluster's status.
    Published,
    /// The EndpointSlices: own entry and the pods of the other seats, and those pods' etcd Status and agent report.
    Peers,
    /// A fenced member list, preferably of this cluster.
    List(Option<ClusterId>),
}

/// The state of an order to replace a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderState {
    /// The member is not known to be removed yet.
    Waiting,
    /// The member or its agent responds.
    MemberAnswers,
    /// The order does not name the seat's member.
    Obsolete,
    /// The member is removed, and the seat has no other: its PVC may be deleted.
    Removed,
}

/// The answer to an order to replace a member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The order's text.
    pub order: String,
    /// Its state.
    pub state: OrderState,
    /// The cause in one sentence.
    pub why: String,
}

/// The next actions, the next reads, and why, in one sentence for people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// The steps, in order.
    pub actions: Vec<Action>,
    /// The values to read before the next decision.
    pub needs: BTreeSet<Need>,
    /// The time of the next decision at the latest.
    pub next_check: Time,
    /// The state of the seat; `None` leaves it as it was (an intermediate look).
    pub phase: Option<Phase>,
    /// The cause in one word of the table; `None` as for the phase.
    pub reason: Option<Reason>,
    /// The cause in one sentence.
    pub why: String,
    /// True if Services shall send no new clients to this pod, so that it has to say that it is not ready. Says nothing
    /// without a phase.
    pub drains: bool,
    /// The answer to publish, if this agent attends to an order.
    pub answer: Option<Answer>,
    /// Fed back into the next decision.
    pub memory: Memory,
}

/// A decision in the making: the stages fill it in.
#[derive(Debug)]
pub(crate) struct Draft {
    pub(crate) actions: Vec<Action>,
    pub(crate) needs: BTreeSet<Need>,
    pub(crate) pause: Duration,
    pub(crate) phase: Option<Phase>,
    pub(crate) reason: Option<Reason>,
    pub(crate) why: String,
    pub(crate) drains: bool,
    pub(crate) answer: Option<Box<Answer>>,
}

impl Draft {
    /// Look at `needs` now; decide then.
    pub(crate) fn look(needs: impl IntoIterator<Item = Need>) -> Self {
        Self {
            actions: vec![],
            needs: needs.into_iter().collect(),
            pause: Duration::ZERO,
            phase: None,
            reason: None,
            why: String::new(),
            drains: false,
            answer: None,
        }
    }

    /// Do nothing for `pause`.
    pub(crate) fn wait(phase: Phase, reason: Reason, why: impl Into<String>, pause: Duration) -> Self {
        Self {
            actions: vec![],
            needs: BTreeSet::new(),
            pause,
            phase: Some(phase),
            reason: Some(reason),
            why: why.into(),
            drains: false,
            answer: None,
        }
    }

    /// Act, and look again soon.
    pub(crate) fn act(
        phase: Phase,
        reason: Reason,
        why: impl Into<String>,
        actions: impl IntoIterator<Item = Action>,
    ) -> Self {
        Self {
            actions: actions.into_iter().collect(),
            ..Self::wait(phase, reason, why, crate::timing::BUSY_INTERVAL)
        }
    }

    /// Read `needs` again before the next decision.
    pub(crate) fn reading(mut self, needs: impl IntoIterator<Item = Need>) -> Self {
        self.needs.extend(needs);
        self
    }

    /// Decide again after `pause` at the latest.
    pub(crate) fn within(mut self, pause: Duration) -> Self {
        self.pause = pause;
        self
    }

    pub(crate) fn decision(self, memory: Memory, now: Time) -> Decision {
        Decision {
            actions: self.actions,
            needs: self.needs,
            next_check: now.after(self.pause),
            phase: self.phase,
            reason: self.reason,
            why: self.why,
            drains: self.drains,
            answer: self.answer.map(|answer| *answer),
            memory,
        }
    }
}

/// The draft of a stage that returns early with `?`.
pub(crate) fn either(stage: Result<Draft, Draft>) -> Draft {
    stage.unwrap_or_else(|early| early)
}
