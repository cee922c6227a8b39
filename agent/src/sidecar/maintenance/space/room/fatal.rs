//! Remembers that etcd exited during a defragmentation. No I/O and no clock.
//!
//! The sign is the copy that etcd leaves behind, because an OOM kill may take the launcher too. A copy from before the
//! agent started does not count: the whole pod or node has failed then.

use crate::etcd::DatabaseUsage;
use crate::volume::copies::Copies;

#[derive(Debug, Default)]
pub(super) struct Fatal {
    /// The copies at the last start of etcd or of the agent.
    known: Option<Copies>,
    /// The memory limit and the database at the time of the exit.
    under: Option<(u64, DatabaseUsage)>,
}

impl Fatal {
    /// Whether etcd exited during a defragmentation, and the limit has not risen since, nor has the file shrunk or filled.
    /// `starts` is true while etcd is about to start.
    pub(super) fn holds(&mut self, starts: bool, copies: impl Fn() -> Copies, memory: u64, now: DatabaseUsage) -> bool {
        let known = self.known.get_or_insert_with(&copies);
        if starts && std::mem::replace(known, copies()) != *known && !known.is_empty() {
            self.under = Some((memory, now));
        }
        (self.under)
            .take_if(|(limit, then)| memory > *limit || now.size < then.size / 10 * 9 || now.full && !then.full);
        self.under.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exit_that_leaves_a_new_copy_counts_until_something_changes() {
        let copy = |name: &'static str| move || vec![(name.into(), 1, None)];
        let usage = |size, full| DatabaseUsage {
            size,
            full,
            ..DatabaseUsage::default()
        };
        let before = usage(100, false);
        for (memory, after) in [(2, before), (1, usage(80, false)), (1, usage(100, true))] {
            let mut fatal = Fatal::default();
            assert!(!fatal.holds(true, copy("from a power loss"), 1, before));
            assert!(!fatal.holds(true, Vec::new, 1, before), "another exit");
            assert!(!fatal.holds(false, copy("new"), 1, before), "etcd is at work");
            assert!(fatal.holds(true, copy("new"), 1, before));
            assert!(fatal.holds(true, Vec::new, 1, usage(120, false)));
            assert!(!fatal.holds(false, Vec::new, memory, after));
        }
    }
}
