//! The moves: all events that lead from one state to the next.

use crate::bugs::Bug;
use crate::etcd::HealthRule;
use crate::healing;
use crate::state::{Id, Places, State};

/// The settings of one exploration.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    /// The number of seats.
    pub seats: usize,
    /// etcd's health check for an add.
    pub health: HealthRule,
    /// The members' learner slots.
    pub places: Places,
    /// Whether there is an operator, which creates the birth record, and an EtcdCluster, whose status can name the
    /// cluster.
    pub operator: bool,
    /// Whether an agent's read of the API server may be older than its reads of etcd.
    pub stale_reads: bool,
    /// True if etcd has the defects that the core works around.
    pub etcd_defects: bool,
    /// The deliberate bug, if any.
    pub bug: Option<Bug>,
}

/// A single event: a turn of an agent, a fault, or a step of etcd or Kubernetes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Move {
    /// An agent reads from the API server, and uses the result in its next decision.
    Read(usize),
    /// An agent observes and decides.
    Look(usize),
    /// An agent takes the next action of its decision.
    Step(usize, Outcome),
    /// Every timeout expires, while all agents keep polling.
    Wait,
    /// A fault: an agent crashes and starts again.
    AgentCrash(usize),
    /// A fault: etcd crashes.
    EtcdCrash(usize),
    /// A fault: a probe fails, so the hook runs and etcd's container starts again.
    ProbeFails(usize),
    /// A fault: the pod is evicted.
    Evict(usize),
    /// A fault: the pod is gone at once, without its hook.
    PodDies(usize),
    /// A fault: the pod and its volume are gone.
    VolumeLost(usize),
    /// A fault: the data directory is gone, but the volume's identity file remains.
    WalLost(usize),
    /// A fault: etcd exits, and cannot open its data again.
    Corrupted(usize),
    /// A fault: the leader, in the first seat, counts the second seat as disconnected for as long as it runs.
    Miscounts(usize, usize),
    /// A fault: two seats are partitioned from each other.
    Cut(usize, usize),
    /// A fault: a seat is partitioned from all others.
    Isolate(usize),
    /// All partitions between seats heal.
    Heal,
    /// A fault: the API server is down.
    ApiDown,
    /// A fault: one seat's agent cannot reach the API server.
    ApiCut(usize),
    /// All agents reach the API server again.
    ApiUp,
    /// The leader's agent writes the cluster's ID into the EtcdCluster's status.
    Publish,
    /// A fault: the birth record is deleted.
    RecordDeleted,
    /// The operator, or an administrator with the manifest, recreates the birth record.
    RecordMade,
    /// The release of a bootstrap claim takes effect after the agent's request has timed out.
    Returned,
    /// A fault: the StatefulSet is deleted.
    WorkloadDeleted,
    /// An administrator sets the StatefulSet's replicas.
    Scale(u8),
    /// The operator writes the target size of a scale-down.
    Shrink(u8),
    /// The operator lowers the replicas: the seats above the target have no members any more.
    Shrunk,
    /// The StatefulSet controller creates a pod. It deletes surplus pods at once, without a move.
    PodMade(usize),
    /// A member becomes the leader, with or without the last leader's uncommitted proposal in its log.
    Elect(Id, bool),
    /// A leader notices that it has no quorum.
    StepDown,
    /// The leader's pending proposal commits.
    Commit,
    /// A stalled learner begins to respond.
    Responds(usize),
    /// A learner has caught up.
    CatchUp(Id),
    /// A step in the replacement of a member.
    Healing(healing::Step),
}

/// The outcome of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The step succeeds.
    Done,
    /// The request is refused, or cannot be sent.
    Refused,
    /// A fault, for requests to etcd: it commits, and the reply is lost.
    ReplyLost,
    /// The request times out while it is in the leader's log, and may commit later. This is a fault if the leader could
    /// have committed it. The write that releases a bootstrap claim can be late too.
    Late,
}

impl Outcome {
    /// All outcomes.
    pub const ALL: [Self; 4] = [Self::Done, Self::Refused, Self::ReplyLost, Self::Late];
}

/// Whether a move always counts against the fault budget. An unnecessary leader change and a lost reply are counted
/// where they are applied.
#[must_use]
pub fn is_fault(m: Move) -> bool {
    matches!(
        m,
        Move::AgentCrash(_)
            | Move::EtcdCrash(_)
            | Move::ProbeFails(_)
            | Move::Evict(_)
            | Move::PodDies(_)
            | Move::VolumeLost(_)
            | Move::WalLost(_)
            | Move::Corrupted(_)
            | Move::Miscounts(..)
            | Move::Cut(..)
            | Move::Isolate(_)
            | Move::ApiDown
            | Move::ApiCut(_)
            | Move::RecordDeleted
            | Move::WorkloadDeleted
    )
}

/// A counterexample: a path to a state that breaks an invariant.
#[derive(Debug, Clone)]
pub struct Trace {
    /// The first state.
    pub start: State,
    /// The moves, in order.
    pub moves: Vec<Move>,
    /// The invariant that is broken in the last state.
    pub broken: String,
}
