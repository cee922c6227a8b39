//! Detects a new learner that has applied the leader's snapshot and still does not serve. The core restarts such a learner.

use std::time::Duration;

use muster_membership::timing::FRESHNESS;
use tokio::time::sleep;

use super::Observer;
use crate::sidecar::member::LocalMember;

/// How long each Status request to a new learner is waited for. A later response counts in the next iteration.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_millis(40);
/// The timeout for its metrics, which are slow while several pods start on its node.
const METRICS_TIMEOUT: Duration = Duration::from_secs(1);

impl Observer {
    /// Checks whether the local etcd is a new learner that is stalled.
    pub(super) async fn check_new_learner(&self, member: &mut LocalMember) {
        let observed = &mut member.observed;
        let stalled = observed.is_new_learner(self.ctx.now()) && observed.disk.wal.is_some() && self.is_stalled().await;
        if let Some(start) = &mut observed.first_start {
            start.stalled = stalled;
        }
    }

    async fn is_stalled(&self) -> bool {
        let url = self.ctx.local_url();
        let page = self.ctx.etcd_metrics(METRICS_TIMEOUT).await;
        page.is_ok_and(|page| page.has_applied_snapshot())
            && self
                .ctx
                .requests
                .status(&url, FRESHNESS, sleep(RESPONSE_TIMEOUT))
                .await
                .is_err()
    }
}
