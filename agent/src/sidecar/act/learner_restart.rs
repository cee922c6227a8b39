//! A learner that waits in vain for its own name is started once more.
//!
//! A member serves once it has applied the entry with which it publishes its name. A joiner proposes that as soon as it knows the
//! leader, so the entry is mostly *in* the snapshot that it then gets, and is never applied there. etcd tries again after seven
//! seconds (`etcdserver/server.go`, `publishV3`). Since 3.6 every cluster that has had 100 entries sends a snapshot. A second start
//! publishes at once.
//!
//! To the core this is a learner that crashed. It has no vote, and cannot be about to get one: its own agent has had no answer
//! from it, and any other waits for [`TIME_TO_PROMOTE`] first.

use std::time::Duration;

use muster_api::names::METRICS_PORT;
use muster_membership::timing::FRESHNESS;
use tokio::time::sleep;

use super::Executor;
use crate::pod_metrics::MetricsPage;
use crate::sidecar::member::LocalMember;

/// Time that such an etcd gets for each answer. One that comes later counts at the next look.
pub(crate) const ANSWER_TIMEOUT: Duration = Duration::from_millis(40);
/// The same for its metrics.
pub(crate) const METRICS_TIMEOUT: Duration = Duration::from_millis(200);

impl Executor {
    /// Ends such an etcd if it has applied the leader's snapshot and stays silent; the core then resumes from its data.
    pub(crate) async fn restart_unpublished(&self, member: &mut LocalMember) {
        if !member.has_just_joined() || member.observed.disk.wal.is_none() {
            return;
        }
        let url = self.ctx.local_url();
        let page = MetricsPage::read(&url, METRICS_PORT, METRICS_TIMEOUT).await;
        if page.is_ok_and(|page| has_applied_snapshot(&page))
            && self
                .ctx
                .requests
                .status(&url, FRESHNESS, sleep(ANSWER_TIMEOUT))
                .await
                .is_err()
            && member.has_just_joined()
        {
            tracing::info!(
                "etcd has the leader's snapshot, and would wait seven seconds for its own name: it starts again"
            );
            member.joined_at = None;
            // Without a launcher etcd goes on by itself.
            if self.ctx.launcher.send_end().is_ok() {
                // A last answer must not earn it a vote.
                self.ends_within(FRESHNESS).await;
            }
        }
    }
}

fn has_applied_snapshot(page: &MetricsPage) -> bool {
    let some = |name| page.sum(name, "").is_some_and(|count| count > 0.0);
    some("etcd_network_snapshot_receive_success")
        && some("etcd_server_proposals_applied_total")
        && !some("etcd_server_snapshot_apply_in_progress_total")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_gets_the_log_or_is_in_the_middle_of_a_snapshot_is_left_alone() {
        for (received, applying, applied, done) in [
            (0, 0, 50, false),
            (1, 0, 0, false),
            (1, 1, 50, false),
            (1, 0, 128, true),
        ] {
            let page = format!(
                "etcd_network_snapshot_receive_success{{From=\"a0\"}} {received}\n\
                 etcd_server_snapshot_apply_in_progress_total {applying}\n\
                 etcd_server_proposals_applied_total {applied}\n"
            );
            assert_eq!(has_applied_snapshot(&page.as_str().into()), done, "{page}");
        }
    }
}
