//! Makes etcd update its applied index after it has loaded the leader's snapshot.
//!
//! etcd does that only with the next Raft entry (`setAppliedIndex` in `etcdserver/server.go`). Until then it believes that it is far
//! behind, and refuses to propose anything: "too many requests". In an idle cluster, a member that has just started would never
//! publish its name, and so never serve. The agent therefore has another member append an entry.

use std::sync::Arc;
use std::time::Duration;

use muster_membership::{Launcher, Seat};
use tokio::sync::watch;
use tokio::time::sleep;

use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// etcd's `maxGapBetweenApplyAndCommitIndex`.
const MAX_UNAPPLIED: u64 = 5_000;
/// The interval between checks, and the timeout of each.
const INTERVAL: Duration = Duration::from_secs(2);

/// The task's input. It is active while etcd runs but takes no writes.
pub(super) fn is_stalled(view: &MemberView<'_>) -> bool {
    let takes_writes = view.observed.local.fresh(view.now).is_some() && view.usage.unapplied <= MAX_UNAPPLIED;
    view.observed.launcher == Launcher::Running && !takes_writes
}

/// Causes at most one entry for each snapshot.
pub(super) async fn run(ctx: Arc<Context>, mut is_stalled: watch::Receiver<bool>) {
    let mut handled = None;
    while is_stalled.wait_for(|is_stalled| *is_stalled).await.is_ok() {
        sleep(INTERVAL).await;
        let Ok(page) = ctx.etcd_metrics(INTERVAL).await else {
            continue;
        };
        let epoch = Some(page.database_epoch());
        let is_due = *is_stalled.borrow() && page.has_applied_snapshot() && handled != epoch;
        if is_due && append_entry_elsewhere(&ctx).await {
            tracing::info!("etcd has loaded the leader's snapshot; appended a Raft entry so that it takes writes");
            handled = epoch;
        }
    }
}

async fn append_entry_elsewhere(ctx: &Context) -> bool {
    let replicas = ctx.workload.settings().replicas.unwrap_or(0);
    let others = (0..replicas).map(Seat).filter(|seat| *seat != ctx.seat);
    let mut urls: Vec<_> = others.map(|seat| ctx.client_url(&ctx.address_by_name(seat))).collect();
    urls.extend(ctx.etcd.elsewhere());
    for url in urls {
        if ctx.etcd.alarms(&url).await.is_ok() {
            return true;
        }
    }
    false
}
