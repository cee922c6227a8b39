//! Disarms the `CORRUPT` alarms of former members. The leader's agent does this.
//!
//! Every member's database has all alarms, and `etcdutl` keeps them. So a cluster that was restored, rolled back or
//! recovered from a healthy member's data would refuse writes because of a member of its predecessor.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between checks while an alarm is raised.
const INTERVAL: Duration = Duration::from_secs(5);

/// The task's input. It is active while this agent leads and a `CORRUPT` alarm is raised.
pub(super) fn is_due(view: &MemberView<'_>) -> bool {
    view.usage.corrupt && view.leads && !view.migrates()
}

pub(super) async fn run(ctx: Arc<Context>, mut raised: watch::Receiver<bool>) {
    while raised.wait_for(|raised| *raised).await.is_ok() {
        match ctx.etcd.disarm_former_members(&ctx.local_url()).await {
            Ok(members) => members
                .iter()
                .for_each(|member| tracing::info!(%member, "disarmed the CORRUPT alarm of a former member")),
            Err(error) => tracing::info!(%error, "failed to check for CORRUPT alarms of former members"),
        }
        sleep(INTERVAL).await;
    }
}
