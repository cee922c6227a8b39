//! Responds to the operator's request for a member list that is newer than the request.
//!
//! The operator annotates the StatefulSet after the last pod of a removed seat is gone and before it deletes the seat's
//! PVC. The list that the agent polls is the local etcd's own and may be stale, so the response needs a fenced list
//! that is read after the request was seen. Later lists from the same etcd are newer still, and keep the confirmation
//! valid.

use super::Observer;
use crate::sidecar::member::LocalMember;
use crate::sidecar::observe::FENCE_TIMEOUT;

impl Observer {
    /// Reads a fenced list if the operator requests one and this agent `publishes` the members. A failed read is
    /// retried in the next iteration.
    pub(crate) async fn confirm_members(&self, member: &mut LocalMember, publishes: bool) {
        let Some(question) = self.ctx.workload.settings().question.clone().filter(|_| publishes) else {
            return;
        };
        if member.confirmed.as_ref() == Some(&question) {
            return;
        }
        // Bypass the pending requests, whose responses may predate the operator's request.
        match self
            .ctx
            .etcd
            .fenced_list(&self.ctx.local_url(), &self.ctx.names, FENCE_TIMEOUT)
            .await
        {
            Ok(list) => {
                member.observed.local_list = Some(list);
                member.confirmed = Some(question);
            }
            Err(error) => tracing::debug!(%error, "failed to confirm the member list; retrying"),
        }
    }
}
