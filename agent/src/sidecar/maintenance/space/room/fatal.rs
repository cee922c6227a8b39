//! Remembers that etcd exited during a defragmentation. No I/O and no clock.
//!
//! The sign is the copy that etcd leaves behind, because an OOM kill may take the launcher too. A copy from before the
//! agent started does not count: the whole pod or node has failed then.

use crate::etcd::DatabaseUsage;
use crate::volume::copies::Copies;

#[derive(Debug, Default)]
pub(super) struct FatalDefragmentation {
    /// The copies at the last start of etcd or of the agent.
    known_copies: Option<Copies>,
    at_exit: Option<Circumstances>,
}

/// What decides whether etcd survives a defragmentation.
#[derive(Debug, Clone, Copy)]
pub(super) struct Circumstances {
    pub(super) memory_limit: u64,
    pub(super) usage: DatabaseUsage,
}

impl Circumstances {
    fn justify_retry_after(self, then: Self) -> bool {
        let has_more_memory = self.memory_limit > then.memory_limit;
        let has_shrunk = self.usage.size < then.usage.size / 10 * 9;
        let has_filled = self.usage.full && !then.usage.full;
        has_more_memory || has_shrunk || has_filled
    }
}

impl FatalDefragmentation {
    /// Looks for a new copy if etcd `is_about_to_start`, and forgets an exit once another attempt is justified.
    pub(super) fn update(&mut self, is_about_to_start: bool, list_copies: impl Fn() -> Copies, now: Circumstances) {
        let known = self.known_copies.get_or_insert_with(&list_copies);
        if is_about_to_start {
            let copies = list_copies();
            let has_new_copy = !copies.is_empty() && copies != *known;
            *known = copies;
            if has_new_copy {
                self.at_exit = Some(now);
            }
        }
        if self.at_exit.is_some_and(|then| now.justify_retry_after(then)) {
            self.at_exit = None;
        }
    }

    /// Whether etcd exited during a defragmentation, and would probably do so again.
    pub(super) fn would_recur(&self) -> bool {
        self.at_exit.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exit_that_leaves_a_new_copy_counts_until_something_changes() {
        let copy = |name: &'static str| vec![(name.into(), 1, None)];
        let usage = |size, full| DatabaseUsage {
            size,
            full,
            ..DatabaseUsage::default()
        };
        let before = usage(100, false);
        for (memory, after) in [(2, before), (1, usage(80, false)), (1, usage(100, true))] {
            let mut fatal = FatalDefragmentation::default();
            let mut recurs = |starts, copies: Copies, memory_limit, usage| {
                fatal.update(starts, || copies.clone(), Circumstances { memory_limit, usage });
                fatal.would_recur()
            };
            assert!(!recurs(true, copy("from a power loss"), 1, before));
            assert!(!recurs(true, Vec::new(), 1, before), "another exit");
            assert!(!recurs(false, copy("new"), 1, before), "etcd is at work");
            assert!(recurs(true, copy("new"), 1, before));
            assert!(recurs(true, Vec::new(), 1, usage(120, false)));
            assert!(!recurs(false, Vec::new(), memory, after));
        }
    }
}
