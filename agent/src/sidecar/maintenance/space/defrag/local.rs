//! The long defragmentation of the local member, which first lets its clients go.
//!
//! ```text
//!   Requested ──────────────▶ Restarting ──▶ Running ─────────────────────────────▶ Finished
//!   turn, transfer, drain     etcd stops     etcd starts, is copied, catches up     the ports open
//! ```
//!
//! The core decides the first step. Nothing is stored, so after a crash the member simply starts and serves.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use muster_api::protocol::names::METRICS_PORT;
use muster_membership::Defragmentation::{Finished, Requested, Running};
use tokio::time::{sleep, timeout};

use super::super::members::{self, RESPONSE_TIMEOUT};
use super::{elected, restart};
use crate::net::pod_metrics::MetricsPage;
use crate::sidecar::context::Context;
use crate::sidecar::leadership::read_member;
use crate::volume::archive;

/// How long a request waits for its turn. After that, the checks of whoever made it are outdated.
const TURN_TIMEOUT: Duration = Duration::from_secs(45);
/// The launcher kills an etcd that has not stopped after half of this.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for catching up, which may take a snapshot from the leader.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(600);
/// A member has caught up if it completes a linearizable read within this time.
const QUICK_READ: Duration = Duration::from_millis(700);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The time until Kubernetes reports the pod as ready.
const TIME_TO_RETURN: Duration = Duration::from_secs(5);

/// Returns once the member takes clients again. The future must not be dropped before that.
///
/// # Errors
/// The cluster cannot spare the member, its volume is too small, or etcd has failed.
pub(in super::super) async fn defragment(ctx: &Context) -> Result<()> {
    ensure_space(ctx).await?;
    let idle = timeout(TURN_TIMEOUT, until_no_snapshot_is_sent(ctx)).await;
    idle.ok()
        .context("the member is sending a snapshot, for example for a backup")??;
    ensure!(
        ctx.advance_defragmentation(None, Some(Requested)),
        "the member is already being defragmented"
    );
    let mut stage = ctx.defragmentation.subscribe();
    _ = timeout(TURN_TIMEOUT, stage.wait_for(|stage| *stage != Some(Requested))).await;
    if ctx.advance_defragmentation(Some(Requested), None) {
        bail!(
            "the member got no turn to restart, which needs the API server, and all other members and their agents running and connected"
        );
    }
    ensure!(
        stage.borrow().is_some(),
        "the member leads, and the leadership transfer failed"
    );
    let result = after_turn(ctx).await;
    ctx.defragmentation.send_replace(Some(Finished));
    sleep(TIME_TO_RETURN).await;
    ctx.defragmentation.send_replace(None);
    result
}

async fn ensure_space(ctx: &Context) -> Result<()> {
    let (own, members) = members::read(ctx, &[]).await?;
    let member = members.iter().find(|member| member.id == own.member);
    let member = member.context("the member is not in its own list")?;
    let free = archive::free(&ctx.config.data_dir())?;
    restart::check_space(member, &members, free).map_err(anyhow::Error::msg)
}

async fn until_no_snapshot_is_sent(ctx: &Context) -> Result<()> {
    while MetricsPage::at(&ctx.local_host(METRICS_PORT), RESPONSE_TIMEOUT)
        .await?
        .snapshots()
        > 0
    {
        sleep(RESPONSE_TIMEOUT).await;
    }
    Ok(())
}

async fn after_turn(ctx: &Context) -> Result<()> {
    let mut stage = ctx.defragmentation.subscribe();
    let has_restarted = timeout(STOP_TIMEOUT, stage.wait_for(|stage| *stage == Some(Running)))
        .await
        .is_ok();
    ensure!(has_restarted, "etcd did not restart");
    let mut launcher = ctx.launcher.watch();
    let exits = launcher.borrow().exits;
    tokio::select! {
        result = copy(ctx) => result,
        _ = launcher.wait_for(|state| state.exits != exits || !state.connected) => bail!("etcd exited"),
    }
}

async fn copy(ctx: &Context) -> Result<()> {
    // A snapshot that arrived after the copy would bring the leader's free pages back.
    catch_up(ctx).await?;
    let url = ctx.local_url();
    let (_, mut others) = members::read(ctx, &[]).await?;
    let own = timeout(RESPONSE_TIMEOUT, read_member(ctx, &url, |_| true)).await;
    let own = own.context("etcd does not respond")??;
    let me = own.raft.status.identity.member;
    others.retain(|member| member.id != me);
    ensure!(own.raft.status.leader != Some(me), "the member has been elected leader");
    tokio::select! {
        result = ctx.etcd.defragment(&url) => result?,
        never = elected::decline_leadership(ctx, &own, &others) => match never {},
    }
    catch_up(ctx).await
}

async fn catch_up(ctx: &Context) -> Result<()> {
    let deadline = ctx.now().after(CATCH_UP_TIMEOUT);
    loop {
        match ctx.etcd.fenced_list(&ctx.local_url(), &ctx.names, QUICK_READ).await {
            Ok(_) => return Ok(()),
            Err(error) if ctx.now() >= deadline => bail!("the member has not caught up with the leader: {error}"),
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    }
}
