//! Disarms the `NOSPACE` alarm. The leader's agent does this. etcd never disarms it, and keeps refusing writes even
//! after space was freed or the quota was raised.
//!
//! [`super::compaction`] and [`super::defrag`] free the space that history takes. Live data is up to an administrator.

use std::sync::Arc;
use std::time::Duration;

use muster_membership::MemberId;
use tokio::sync::watch;
use tokio::time::sleep;

use super::members::{self, Member, quorum};
use crate::sidecar::context::Context;

/// The interval between checks.
pub(super) const INTERVAL: Duration = Duration::from_secs(2);

/// Whether a quorum follows `leader`, and every member that does has space. One that is down may be full. It raises the
/// alarm again when it returns.
pub(super) fn may_disarm(leader: MemberId, members: &[Member]) -> bool {
    let mut following = members.iter().filter(|member| member.follows(leader));
    quorum(leader, members).is_some() && following.all(|member| member.usage().has_headroom())
}

/// Disarms the alarm while `full` is set, once the members have space.
pub(super) async fn disarm(ctx: Arc<Context>, mut full: watch::Receiver<bool>) {
    while full.wait_for(|full| *full).await.is_ok() {
        match members::read(&ctx).await {
            Ok((own, members)) if may_disarm(own.member, &members) && *full.borrow() => {
                match ctx.etcd.disarm_nospace(&ctx.local_url()).await {
                    Ok(()) => tracing::info!("disarmed the NOSPACE alarm: the databases have free space again"),
                    Err(error) => tracing::info!(%error, "failed to disarm the NOSPACE alarm"),
                }
            }
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "cannot check whether the databases have free space"),
        }
        sleep(INTERVAL).await;
    }
}
