//! Disarms the `CORRUPT` alarms of former members. The leader's agent does this.
//!
//! Every member's database has all alarms, and `etcdutl` keeps them. So a cluster that was restored, rolled back or
//! recovered from a healthy member's data would refuse writes because of a member of its predecessor.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

use super::task::Task;
use crate::etcd::Etcd;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between checks while an alarm is raised.
const INTERVAL: Duration = Duration::from_secs(5);

/// The task, which is active while this agent leads and a `CORRUPT` alarm is raised.
#[derive(Debug)]
pub(super) struct FormerAlarms(Task<bool>);

impl FormerAlarms {
    pub(super) fn start(ctx: &Context) -> Self {
        Self(Task::spawn(|raised| disarm(ctx.etcd.clone(), ctx.local_url(), raised)))
    }

    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        self.0.set(view.usage.corrupt && view.leads && !view.migrates());
    }
}

async fn disarm(etcd: Etcd, url: String, mut raised: watch::Receiver<bool>) {
    while raised.wait_for(|raised| *raised).await.is_ok() {
        match etcd.disarm_former_members(&url).await {
            Ok(members) if members.is_empty() => {}
            Ok(members) => members
                .iter()
                .for_each(|member| tracing::info!(%member, "disarmed the CORRUPT alarm of a former member")),
            Err(error) => tracing::info!(%error, "failed to check for CORRUPT alarms of former members"),
        }
        sleep(INTERVAL).await;
    }
}
