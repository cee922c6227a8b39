//! Restarts an etcd that demands client certificates only because it started over data without authentication, once that is enabled.

use std::sync::Arc;
use std::time::Duration;

use muster_membership::{Launcher, RestartPurpose};
use tokio::sync::watch;

use super::planned_restart;
use crate::net::backoff::Backoff;
use crate::sidecar::context::Context;
use crate::sidecar::flags::client_auth::demands_certificates;
use crate::sidecar::member::MemberView;

/// The shortest and the longest pause between two attempts. Each appends to the Raft log.
const FIRST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// The task's input.
pub(super) fn is_due(ctx: &Context, view: &MemberView<'_>) -> bool {
    view.observed.launcher == Launcher::Running && demands_in_spite_of_pod(ctx)
}

fn demands_in_spite_of_pod(ctx: &Context) -> bool {
    ctx.config.certificates.ignores_clients() && demands_certificates(ctx.config.run_dir())
}

pub(super) async fn run(ctx: Arc<Context>, mut is_due: watch::Receiver<bool>) {
    let mut backoff = Backoff::with_jitter(FIRST_PAUSE, LONGEST_PAUSE);
    while is_due.wait_for(|is_due| *is_due).await.is_ok() {
        // The input may be from before the last restart.
        if demands_in_spite_of_pod(&ctx) && matches!(ctx.etcd.auth_revision(&ctx.local_url()).await, Ok(Some(_))) {
            match planned_restart::restart(&ctx, RestartPurpose::PasswordOnly, async { Ok(()) }).await {
                Ok(()) => backoff.reset(),
                Err(error) => tracing::warn!("etcd still demands client certificates: {error:#}"),
            }
        }
        tokio::time::sleep(backoff.pause()).await;
    }
}
