//! The search of the small models, those of recoveries and of rollbacks: every state, and a fair run from each.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet, VecDeque};
use std::fmt::Debug;
use std::hash::Hash;

use crate::state::fingerprint;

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
    let mut reached = Reached::from([(fingerprint(&start), None)]);
    let mut queue = VecDeque::from([start.clone()]);
    let mut good = HashSet::new();
    while let Some(world) = queue.pop_front() {
        if !world.ends_well(&mut good) {
            return Err(way(&reached, &start, &world, "the cluster does not come back"));
        }
        let before = fingerprint(&world);
        for next in world.next() {
            let next = next.map_err(|broken| way(&reached, &start, &world, &broken.0))?;
            if let Entry::Vacant(entry) = reached.entry(fingerprint(&next)) {
                entry.insert(Some(before));
                queue.push_back(next);
            }
        }
    }
    Ok(reached.len())
}

/// The fingerprint of every state that was reached, and of the one before it. The states themselves would not fit in memory.
type Reached = HashMap<u64, Option<u64>>;

/// Plays the moves from `start` to `end` again.
fn way<W: SmallWorld>(reached: &Reached, start: &W, end: &W, broken: &str) -> String {
    let mut ahead: Vec<_> = std::iter::successors(Some(fingerprint(end)), |key| reached[key]).collect();
    ahead.pop();
    let states = std::iter::successors(Some(start.clone()), |world| {
        let key = ahead.pop()?;
        world.next().into_iter().flatten().find(|next| fingerprint(next) == key)
    });
    let states: Vec<_> = states.map(|world| format!("{world:?}")).collect();
    format!("{}\nbroken: {broken}", states.join("\n"))
}
