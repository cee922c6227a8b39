//! The core's output: the actions to take, the values to read next, and the status to report.

use std::collections::BTreeSet;
use std::time::Duration;

use muster_reasons::Reason;

use crate::types::action::{Action, Phase};
use crate::types::ids::{ClusterId, Time};
use crate::types::memory::Memory;

/// A value to read before the next decision.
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
    /// The EndpointSlices, for this pod's entry and the other seats' pods, and each such pod's etcd Status and agent
    /// report. The birth record is read with them, until it has been read once.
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
    /// A message that explains the state.
    pub why: String,
}

/// The result of [`decide`](crate::decide()).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// The actions, in order.
    pub actions: Vec<Action>,
    /// The values to read before the next decision.
    pub needs: BTreeSet<Need>,
    /// The latest time for the next decision.
    pub next_check: Time,
    /// The seat's phase. `None` if this decision only requests reads, in which case the reported status stays as it is.
    pub phase: Option<Phase>,
    /// The machine-readable reason. `None` whenever `phase` is.
    pub reason: Option<Reason>,
    /// The message for the seat's status.
    pub why: String,
    /// Whether the pod must fail its readiness probe, so that Services send it no new clients. Meaningless without a
    /// phase.
    pub drains: bool,
    /// The answer to publish, if this agent handles a replacement order.
    pub answer: Option<Answer>,
    /// The state to pass to the next decision.
    pub memory: Memory,
}

/// A [`Decision`] under construction.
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
    /// Reads `needs` and decides again at once, without changing the reported status.
    pub(crate) fn read(needs: impl IntoIterator<Item = Need>) -> Self {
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

    /// Does nothing for `pause`.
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

    /// Takes `actions`, and decides again soon.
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

    /// Also reads `needs` before the next decision.
    pub(crate) fn reading(mut self, needs: impl IntoIterator<Item = Need>) -> Self {
        self.needs.extend(needs);
        self
    }

    /// Decides again after `pause` at the latest.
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

/// The draft of a stage, whether it ran to its end or returned early with `?`.
pub(crate) fn either(stage: Result<Draft, Draft>) -> Draft {
    stage.unwrap_or_else(|early| early)
}
