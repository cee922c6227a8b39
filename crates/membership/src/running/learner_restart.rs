//! Restarts a new learner that would otherwise wait 7 s before it serves.
//!
//! A member serves once it has applied the entry that publishes its name. A joining member proposes that entry as soon as it
//! knows the leader, so the entry is usually *in* the snapshot that it then receives, and is never applied locally. etcd retries
//! after 7 s (`etcdserver/server.go`, `publishV3`). Since 3.6, every cluster that has had 100 entries sends a snapshot. After a
//! restart, the member publishes its name at once.
//!
//! To the rest of the cluster this is a learner that crashed. It has no vote and cannot be about to get one: it has never
//! responded to its own agent, and any other agent first waits for [`TIME_TO_PROMOTE`].

use crate::timing::{LEARNER_RESTART_MARGIN, TIME_TO_PROMOTE};
use crate::types::{Action, Launcher, Observed, Time};

/// Returns the restart if the new learner has applied the leader's snapshot and still does not respond.
pub(crate) fn restart(observed: &Observed, now: Time) -> Option<Action> {
    let stalled = observed.first_start.is_some_and(|start| start.stalled);
    (stalled && observed.disk.wal.is_some() && observed.is_new_learner(now)).then_some(Action::RestartLearner)
}

impl Observed {
    /// Whether the local etcd runs for the first time, has never responded, and is too young for other agents to promote.
    #[must_use]
    pub fn is_new_learner(&self, now: Time) -> bool {
        let young = self
            .first_start
            .is_some_and(|start| now.since(start.at) < TIME_TO_PROMOTE - LEARNER_RESTART_MARGIN);
        young && self.launcher == Launcher::Running && self.local.seen.is_none() && !self.container_ends
    }
}
