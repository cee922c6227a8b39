//! The search of the small models, those of recoveries and of rollbacks: every state, and a fair run from each.

use std::collections::{HashMap, HashSet, VecDeque};
use std::fmt::Debug;
use std::hash::Hash;

/// An invariant that does not hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Broken(pub String);

pub(crate) fn ensure(holds: bool, why: &str) -> Result<(), Broken> {
    if holds { Ok(()) } else { Err(Broken(why.to_owned())) }
}

/// A state of a small model.
pub trait SmallWorld: Clone + Eq + Hash + Debug {
    /// Everything that can come next.
    fn next(&self) -> Vec<Result<Self, Broken>>;

    /// Runs without further faults; true if that ends well. Where it comes by is added to `good`, for everything that comes by
    /// there later.
    fn ends_well(&self, good: &mut HashSet<Self>) -> bool;
}

/// Searches everything that can come of `start`: the number of states.
///
/// # Errors
/// The way to the first state that breaks an invariant, or from which the cluster does not come back.
pub fn search<W: SmallWorld>(start: W) -> Result<usize, String> {
    let mut reached = HashSet::from([start.clone()]);
    let mut before: HashMap<W, W> = HashMap::new();
    let mut queue = VecDeque::from([start]);
    let mut good = HashSet::new();
    while let Some(world) = queue.pop_front() {
        if !world.ends_well(&mut good) {
            return Err(way(&before, &world, "the cluster does not come back"));
        }
        for next in world.next() {
            let next = next.map_err(|broken| way(&before, &world, &broken.0))?;
            if reached.insert(next.clone()) {
                before.insert(next.clone(), world.clone());
                queue.push_back(next);
            }
        }
    }
    Ok(reached.len())
}

fn way<W: SmallWorld>(before: &HashMap<W, W>, end: &W, broken: &str) -> String {
    let states = std::iter::successors(Some(end), |world| before.get(*world));
    let mut states: Vec<_> = states.map(|world| format!("{world:?}")).collect();
    states.reverse();
    format!("{}\nbroken: {broken}", states.join("\n"))
}
