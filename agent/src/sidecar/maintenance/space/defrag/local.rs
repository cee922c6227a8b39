//! The long defragmentation of the local member, in a [planned restart](planned_restart).

use anyhow::{Context as _, Result, ensure};
use muster_membership::RestartPurpose;
use muster_membership::timing::TIME_TO_VERIFY;
use tokio::time::{sleep, timeout};

use super::super::members::{self, RESPONSE_TIMEOUT};
use super::{elected, restart};
use crate::sidecar::context::Context;
use crate::sidecar::leadership::read_member;
use crate::sidecar::maintenance::planned_restart::{self, TURN_TIMEOUT, catch_up};
use crate::socket::server::LauncherState;
use crate::volume::archive;

/// Returns once the member takes clients again. The future must not be dropped before that.
///
/// # Errors
/// The cluster cannot spare the member, its volume is too small, or etcd has failed.
pub(in super::super) async fn defragment(ctx: &Context) -> Result<()> {
    ensure_space(ctx).await?;
    let idle = timeout(TURN_TIMEOUT, until_no_snapshot_is_sent(ctx)).await;
    idle.ok()
        .context("the member is sending a snapshot, for example for a backup")??;
    planned_restart::restart(ctx, RestartPurpose::Defragmentation, copy(ctx)).await
}

async fn ensure_space(ctx: &Context) -> Result<()> {
    let (own, members) = members::read(ctx).await?;
    let member = members.iter().find(|member| member.id == own.member);
    let member = member.context("the member is not in its own list")?;
    let free = archive::free(&ctx.config.data_dir())?;
    restart::check_space(member, &members, free).map_err(anyhow::Error::msg)
}

async fn until_no_snapshot_is_sent(ctx: &Context) -> Result<()> {
    while ctx.etcd_metrics(RESPONSE_TIMEOUT).await?.snapshots() > 0 {
        sleep(RESPONSE_TIMEOUT).await;
    }
    Ok(())
}

/// The member must have caught up: a snapshot that arrived after the copy would bring the leader's free pages back.
async fn copy(ctx: &Context) -> Result<()> {
    // The copy would block the comparison that follows each restart, and a long one would use up its attempts.
    let mut launcher = ctx.launcher.watch();
    _ = timeout(TIME_TO_VERIFY, launcher.wait_for(LauncherState::is_admitted)).await;
    let url = ctx.local_url();
    let (_, mut others) = members::read(ctx).await?;
    let own = timeout(RESPONSE_TIMEOUT, read_member(ctx, &url, |_| true)).await;
    let own = own.context("etcd does not respond")??;
    let me = own.raft.status.identity.member;
    others.retain(|member| member.id != me);
    ensure!(own.raft.status.leader != Some(me), "the member has been elected leader");
    tokio::select! {
        result = ctx.etcd.defragment(&url) => result?,
        never = elected::decline_leadership(ctx, &own, &others) => never,
    }
    catch_up(ctx).await
}
