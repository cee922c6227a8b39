//! The actions that work around defects of etcd.
//!
//! They are best effort: each writes its own log line, and neither appears in the metrics or in the seat's message.

use muster_membership::timing::FRESHNESS;

use super::Executor;
use crate::sidecar::member::LocalMember;

impl Executor {
    /// Stops a stalled learner. The core then starts it again from its data.
    pub(super) async fn restart_learner(&self, member: &mut LocalMember) {
        // Time has passed since the decision, and another agent may be about to promote the learner.
        if !member.observed.is_new_learner(self.ctx.now()) {
            return;
        }
        tracing::info!(
            "etcd has the leader's snapshot, and would wait seven seconds for its own name: it starts again"
        );
        member.observed.first_start = None;
        // Without a launcher, etcd recovers by itself.
        if self.ctx.launcher.send_end().is_ok() {
            // A last response must not get the learner promoted.
            self.ends_within(FRESHNESS).await;
        }
    }
}
