//! The exhaustive search of the small models, for recoveries, rollbacks and turns: every state, and a fair run from each.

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
    /// All successor states.
    fn next(&self) -> Vec<Result<Self, Broken>>;

    /// Whether a run without further faults converges. `good` caches the states of such runs, to shorten later ones.
    fn ends_well(&self, good: &mut Fingerprints) -> bool;
}

/// A set of states, which keeps only their fingerprints.
#[derive(Debug, Default)]
pub struct Fingerprints(HashSet<u64>);

impl Fingerprints {
    pub(crate) fn contains(&self, state: &impl Hash) -> bool {
        self.0.contains(&fingerprint(state))
    }

    pub(crate) fn extend(&mut self, states: Vec<impl Hash>) {
        self.0.extend(states.iter().map(fingerprint));
    }
}

/// Searches all states reachable from `start`, and returns their number.
///
/// # Errors
/// The path to the first state that breaks an invariant, or from which the cluster does not recover.
pub fn search<W: SmallWorld>(start: W) -> Result<usize, String> {
    let mut reached = Reached::from([(fingerprint(&start), None)]);
    let mut queue = VecDeque::from([start.clone()]);
    let mut good = Fingerprints::default();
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

/// Maps the fingerprint of each reached state to that of its predecessor. The states themselves would not fit in
/// memory.
type Reached = HashMap<u64, Option<u64>>;

/// Replays the moves from `start` to `end`.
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
