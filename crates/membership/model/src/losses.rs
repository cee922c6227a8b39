//! The initial states of the searches with replacement orders: one seat has failed.

use crate::model::Model;
use crate::moves::{Move, Outcome};
use crate::state::{Healing, State};

/// How the seat has failed. This does not count against the fault budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    /// Its node is down.
    NodeDown,
    /// Its node runs, but reaches neither the other seats nor the API server.
    NodeCutOff,
    /// Its member is healthy, but its agent cannot reach the API server.
    ApiCutOff,
    /// It has lost its volume, has removed its old member, and is about to join.
    Joining,
}

/// A cluster of all seats in which `seat` has suffered `loss`. Seat 0 was the leader.
pub fn start(model: &mut Model, loss: Loss, seat: u8, faults: u8, orders: u8) -> State {
    let i = usize::from(seat);
    let mut s = model.at_rest(u8::try_from(model.settings.seats).unwrap_or(u8::MAX));
    let moves = match loss {
        Loss::NodeDown => vec![Move::PodDies(i)],
        Loss::NodeCutOff => vec![Move::Isolate(i), Move::ApiCut(i)],
        Loss::ApiCutOff => vec![Move::ApiCut(i)],
        Loss::Joining => vec![
            Move::VolumeLost(i),
            Move::PodMade(i),
            Move::Look(i),
            Move::Step(i, Outcome::Done),
        ],
    };
    for m in moves {
        s.faults = 1;
        s = model.apply(&s, m).map_or(s, |next| next.state);
    }
    s.faults = faults;
    s.healing = Healing {
        seat,
        orders,
        node_down: loss == Loss::NodeDown,
        ..Healing::default()
    };
    s
}
