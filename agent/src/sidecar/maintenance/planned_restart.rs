//! Restarts the local etcd in its turn, with its clients gone.
//!
//! ```text
//!   Requested ──────────────▶ Restarting ──▶ Running ──────────────────────────────────▶ Finished
//!   turn, transfer, drain     etcd stops     etcd starts, catches up, does the work      the ports open
//! ```
//!
//! The core decides the first step. Nothing is stored, so after a crash the member simply starts and serves.

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use muster_membership::RestartStage::{Finished, Requested, Running};
use muster_membership::{PlannedRestart, RestartPurpose};
use tokio::time::{sleep, timeout};

use crate::sidecar::context::Context;

/// How long a request waits for its turn. After that, the checks of whoever made it are outdated.
pub(super) const TURN_TIMEOUT: Duration = Duration::from_secs(45);
/// The launcher kills an etcd that has not stopped after half of this.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for catching up, which may take a snapshot from the leader.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(600);
/// A member has caught up if it completes a linearizable read within this time.
const QUICK_READ: Duration = Duration::from_millis(700);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The time until Kubernetes reports the pod as ready.
const TIME_TO_RETURN: Duration = Duration::from_secs(5);

/// Runs `work` once the restarted member has caught up, and returns once it takes clients again. The future must not be dropped before
/// that.
///
/// # Errors
/// The cluster cannot spare the member, or etcd or the work has failed.
pub(super) async fn restart(
    ctx: &Context,
    purpose: RestartPurpose,
    work: impl Future<Output = Result<()>>,
) -> Result<()> {
    let is_first = ctx.restart.send_if_modified(|restart| {
        let is_free = restart.is_none();
        restart.get_or_insert(PlannedRestart {
            purpose,
            stage: Requested,
        });
        is_free
    });
    ensure!(
        is_first,
        "the member is already being defragmented, or loads other TLS settings"
    );
    let mut restart = ctx.restart.subscribe();
    let is_decided = |restart: &Option<PlannedRestart>| !restart.is_some_and(PlannedRestart::is_requested);
    _ = timeout(TURN_TIMEOUT, restart.wait_for(is_decided)).await;
    if ctx.advance_restart(Requested, None) {
        bail!(
            "the member got no turn to restart, which needs the API server, no rollout, and all other members and their agents running \
             and connected"
        );
    }
    ensure!(
        restart.borrow().is_some(),
        "the member leads, and the leadership transfer failed"
    );
    let result = after_turn(ctx, work).await;
    ctx.restart.send_replace(Some(PlannedRestart {
        purpose,
        stage: Finished,
    }));
    sleep(TIME_TO_RETURN).await;
    ctx.restart.send_replace(None);
    result
}

async fn after_turn(ctx: &Context, work: impl Future<Output = Result<()>>) -> Result<()> {
    let mut restart = ctx.restart.subscribe();
    let runs = |restart: &Option<PlannedRestart>| restart.is_some_and(|restart| restart.stage == Running);
    let has_restarted = timeout(STOP_TIMEOUT, restart.wait_for(runs)).await.is_ok();
    ensure!(has_restarted, "etcd did not restart");
    let mut launcher = ctx.launcher.watch();
    let exits = launcher.borrow().exits;
    let caught_up_work = async {
        catch_up(ctx).await?;
        work.await
    };
    tokio::select! {
        result = caught_up_work => result,
        _ = launcher.wait_for(|state| state.exits != exits || !state.connected) => bail!("etcd exited"),
    }
}

/// Waits until the local member has applied what the leader has committed.
///
/// # Errors
/// That takes too long.
pub(super) async fn catch_up(ctx: &Context) -> Result<()> {
    let deadline = ctx.now().after(CATCH_UP_TIMEOUT);
    loop {
        match ctx.etcd.fenced_list(&ctx.local_url(), &ctx.names, QUICK_READ).await {
            Ok(_) => return Ok(()),
            Err(error) if ctx.now() >= deadline => bail!("the member has not caught up with the leader: {error}"),
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    }
}
