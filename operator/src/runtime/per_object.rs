//! State that a controller keeps in memory between the reconciliations of an object.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// One `T` for each object name. An object whose state is the default takes no memory.
#[derive(Debug, Default)]
pub(crate) struct PerObject<T>(Mutex<BTreeMap<String, T>>);

impl<T: Default + PartialEq> PerObject<T> {
    /// Calls `change` with the state of an object.
    pub(crate) fn update<R>(&self, name: &str, change: impl FnOnce(&mut T) -> R) -> R {
        let mut states = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut state = states.remove(name).unwrap_or_default();
        let result = change(&mut state);
        if state != T::default() {
            states.insert(name.to_owned(), state);
        }
        result
    }

    /// Returns an object's state to the default.
    pub(crate) fn reset(&self, name: &str) {
        self.update(name, |state| *state = T::default());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_object_has_its_own_state_and_an_idle_one_has_no_entry() {
        let counts = PerObject::<u32>::default();
        for name in ["a", "b", "b"] {
            counts.update(name, |count| *count += 1);
        }
        counts.reset("a");
        assert_eq!(["a", "b"].map(|name| counts.update(name, |count| *count)), [0, 2]);
        assert_eq!(counts.0.lock().unwrap().len(), 1);
    }
}
