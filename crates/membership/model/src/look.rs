//! A *look*: an agent calls the core and serves the reads that it requests, until it reaches a decision.

use std::collections::{BTreeSet, HashMap};

use muster_membership::{Action, Decision, Memory, Observed, OrderState, Turn};

use crate::bugs::Bug;
use crate::decision_invariants;
use crate::intern::Pools;
use crate::time::{NOW, without_time};
use crate::view::View;

/// The result of a look.
#[derive(Debug, Clone)]
pub struct Looked {
    /// The decision's message.
    pub why: String,
    /// Its actions.
    pub actions: Vec<Action>,
    /// Whether it answers that the order's member is removed.
    pub removed: bool,
    /// The pool number of its memory.
    pub memory: u32,
    /// The invariant that the decision itself breaks, if any.
    pub broken: Option<String>,
}

/// A cache of decisions by view.
#[derive(Debug, Default)]
pub struct Looks {
    known: HashMap<View, Looked>,
}

/// Calls the core repeatedly, for as long as it only requests more reads.
pub fn look(view: View, looks: &mut Looks, pools: &mut Pools, bug: Option<Bug>) -> Looked {
    if let Some(looked) = looks.known.get(&view) {
        return looked.clone();
    }
    let mut observed = view.observed(pools);
    let mut memory = pools.memories.get(view.memory).clone();
    let mut asked = BTreeSet::new();
    let looked = loop {
        let decision = decide(bug, &observed, &memory);
        // Anything may happen between the claim of a turn and the second reading.
        let claims_turn = decision.memory.turn == Some(Turn::Claimed(NOW));
        let looks_on = decision.phase.is_none() && !claims_turn;
        if looks_on && decision.needs.is_subset(&asked) {
            break Looked {
                why: "(looks)".into(),
                actions: vec![],
                removed: false,
                memory: view.memory,
                broken: Some(format!("asks for {:?} without end", decision.needs)),
            };
        }
        // Like the real agent, decide again after a wait, once the reads that it requested are done.
        let goes_on = !claims_turn && decision.actions.is_empty() && !decision.needs.is_subset(&asked);
        if !looks_on && !goes_on {
            break Looked {
                broken: decision_invariants::broken(&view, pools, &decision),
                memory: pools.memories.number(&without_time(&decision.memory)),
                removed: decision
                    .answer
                    .is_some_and(|answer| answer.state == OrderState::Removed),
                why: decision.why,
                actions: decision.actions,
            };
        }
        for need in decision.needs {
            view.answer(&mut observed, need, pools);
            asked.insert(need);
        }
        memory = decision.memory;
    };
    looks.known.insert(view, looked.clone());
    looked
}

fn decide(bug: Option<Bug>, o: &Observed, memory: &Memory) -> Decision {
    match bug {
        None => muster_membership::decide(o, memory, NOW),
        Some(bug) => bug.decide(o, memory),
    }
}
