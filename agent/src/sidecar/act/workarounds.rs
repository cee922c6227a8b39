//! The actions that work around defects of etcd.
//!
//! They are best effort: each writes its own log line, and none appears in the metrics or in the seat's message.

use std::time::Duration;

use muster_membership::timing::FRESHNESS;
use muster_membership::{Identity, MemberId};
use tokio::time::timeout;

use super::Executor;
use crate::sidecar::member::LocalMember;

/// How long a removal waits for the entry that follows it.
const ENTRY_TIMEOUT: Duration = Duration::from_secs(1);

impl Executor {
    /// Stops a stalled learner. The core then starts it again from its data.
    pub(super) async fn restart_learner(&self, member: &mut LocalMember) {
        // Time has passed since the decision, and another agent may be about to promote the learner.
        if !member.observed.is_new_learner(self.ctx.now()) {
            return;
        }
        tracing::info!("etcd received the leader's snapshot; restarting it to avoid a 7 s wait to publish its name");
        member.observed.first_start = None;
        // Without a launcher, etcd recovers by itself.
        if self.ctx.launcher.send_end().is_ok() {
            // Wait for the exit, so that a final response cannot get the learner promoted.
            self.exits_within(FRESHNESS).await;
        }
    }

    /// Makes the leader write a removal's commit to its WAL, which etcd does only with the next entry (`Save` in `wal.go`).
    ///
    /// A member that is killed before that restarts with the old voters in Raft. After the step from two members to one, it
    /// would wait for ever for the vote of the removed one.
    pub(super) async fn persist_commit(&self, leader_url: &str) {
        if !matches!(
            timeout(ENTRY_TIMEOUT, self.ctx.etcd.alarms(leader_url)).await,
            Ok(Ok(()))
        ) {
            tracing::info!("the leader has not confirmed a Raft entry after the removal");
        }
    }

    /// Asks the leader, which keeps refusing a removal, to transfer leadership to `next`.
    pub(super) async fn replace_leader(&self, member: &mut LocalMember, next: MemberId) {
        let Ok((cluster, leader)) = self.change_endpoint(member) else {
            return;
        };
        member.observed.removal_refused_at = None;
        member.invalidate_list();
        let moved = self.transfer(member, &leader, Identity { member: next, cluster }).await;
        tracing::info!(%next, error = moved.err().map(display), "the leader considers a follower disconnected; transferring leadership");
        // Responses that are still in flight name the previous leader.
        self.ctx.requests.cancel_statuses();
    }
}
