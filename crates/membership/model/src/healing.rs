//! The model of a member's replacement: a node that is lost and may return, and the operator's steps.
//!
//! This operator is less careful than the real one. It may give the order at any time, even for a healthy member or one
//! that was removed long ago, and may withdraw it until it has deleted the PVC.

use crate::bugs::Bug;
use crate::etcd;
use crate::intern::Pools;
use crate::state::{Healing, Order, Pvc, State};

/// A step of the operator, or of the node of the seat that is to be healed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Step {
    /// The operator orders the replacement of the seat's member.
    Order,
    /// The same, but based on an outdated status: the order names a removed member.
    StaleOrder,
    /// The operator withdraws the order.
    Withdraw,
    /// The operator deletes the PVC, which stays until the pod is gone.
    DeletePvc,
    /// The operator force-deletes the pod, which releases the PVC.
    ForcePod,
    /// The operator removes the completed order.
    End,
    /// The node runs again.
    NodeReturns,
}

impl Step {
    /// All steps.
    pub const ALL: [Self; 7] = [
        Self::Order,
        Self::StaleOrder,
        Self::Withdraw,
        Self::DeletePvc,
        Self::ForcePod,
        Self::End,
        Self::NodeReturns,
    ];

    /// The step as a sentence.
    #[must_use]
    pub fn sentence(self, seat: u8) -> String {
        match self {
            Self::Order => format!("the operator orders to replace the member of seat {seat}"),
            Self::StaleOrder => format!("the operator orders to replace a former member of seat {seat}"),
            Self::Withdraw => "the operator withdraws the order".into(),
            Self::DeletePvc => format!("the operator deletes PVC {seat}"),
            Self::ForcePod => format!("the operator deletes pod {seat} by force, and its PVC is gone"),
            Self::End => "the operator ends the order".into(),
            Self::NodeReturns => format!("the node of seat {seat} returns"),
        }
    }
}

/// Takes a step; `None` if it is not possible.
pub fn step(bug: Option<Bug>, pools: &Pools, s: &mut State, step: Step) -> Option<()> {
    let (i, h) = (usize::from(s.healing.seat), &mut s.healing);
    if step != Step::NodeReturns && s.api_cut == State::API_DOWN {
        return None;
    }
    match step {
        Step::Order | Step::StaleOrder => {
            (h.order.is_none() && h.pvc == Pvc::Kept).then_some(())?;
            h.orders = h.orders.checked_sub(1)?;
            let mut members = pools.configs.get(s.config).iter().map(|e| e.id);
            let member = match step {
                Step::Order => Some(members.find(|id| id.seat() == i)?),
                _ => None,
            };
            h.order = Some(Order {
                seat: h.seat,
                member,
                token: h.orders,
            });
        }
        Step::Withdraw => {
            h.order.take().filter(|_| h.pvc == Pvc::Kept)?;
            h.removed &= bug == Some(Bug::TakesAnEarlierAnswer);
        }
        Step::DeletePvc => {
            let allowed = h.removed || bug == Some(Bug::DeletesWithoutAnAnswer);
            (h.order.is_some() && allowed && h.pvc == Pvc::Kept).then(|| h.pvc = Pvc::Terminating)?;
        }
        Step::ForcePod => {
            (h.pvc == Pvc::Terminating).then_some(())?;
            (h.pvc, h.node_down) = (Pvc::Replaced, false);
            s.seats[i] = s.seats[i].without_pod().with_new_volume();
        }
        Step::End => {
            let early = h.pvc == Pvc::Terminating && bug == Some(Bug::EndsTheOrderEarly);
            h.order.take().filter(|_| h.pvc == Pvc::Replaced || early)?;
            h.removed = false;
            if !early {
                h.pvc = Pvc::Kept;
            }
        }
        Step::NodeReturns => h.node_down.then(|| h.node_down = false)?,
    }
    Some(())
}

/// The exception to invariant 8: a PVC that is being deleted never holds the data of a member.
#[must_use]
pub fn broken(pools: &Pools, s: &State) -> Option<String> {
    let id = s.seats[usize::from(s.healing.seat)].wal;
    let id = id.filter(|_| s.healing.pvc == Pvc::Terminating)?;
    etcd::entry(pools.configs.get(s.config), id)?;
    Some(format!("the PVC of a member is deleted: it has the data of {id}"))
}

/// Unblocks a fair run: the node returns, and the operator withdraws its order. Returns false if there is nothing to
/// unblock, or if the agents should have carried out the order.
pub fn give_up(pools: &Pools, s: &mut State) -> bool {
    let config = pools.configs.get(s.config);
    let lost = s.healing.order.and_then(|order| order.member);
    let others_serve = config
        .iter()
        .all(|e| !e.learner && (Some(e.id) == lost || s.runs(e.id)));
    let due = s.healing.node_down && lost.is_some() && others_serve && config.len() >= 3;
    if due || (!s.healing.node_down && s.healing.order.is_none()) {
        return false;
    }
    s.healing = Healing::default();
    true
}
