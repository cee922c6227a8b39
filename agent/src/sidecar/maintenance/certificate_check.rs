//! Notices a mounted certificate that [does not verify](crate::pod::trust), and makes etcd load a CA that was renewed with its key.
//!
//! A certificate that does not verify is only reported. It restarts nothing and fails no probe, because all members would do so at
//! once, and the open connections still work.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use muster_api::reasons::cure::{Cure, Installer, Site};
use muster_membership::{Launcher, RestartPurpose, Time};
use tokio::sync::watch;

use super::planned_restart;
use super::task::Task;
use crate::net::backoff::Backoff;
use crate::pod::trust::{Cause, Unusable, find_unusable, has_renewed_ca};
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between checks. A fault counts at the second, because the Secrets and their files do not all change at one moment.
const INTERVAL: Duration = Duration::from_secs(10);
/// The longest pause between two requests for a restart. While one waits, the agent reads the API server every second.
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

/// The last two checks.
#[derive(Debug)]
pub(super) struct CertificateCheck {
    ctx: Arc<Context>,
    checked_at: Option<Time>,
    last: Option<Unusable>,
    /// The last fault that two checks in a row have found, until one finds none.
    confirmed: Option<Unusable>,
    /// Whether the last check found a renewed CA.
    was_renewed: bool,
    /// Its input says whether two checks in a row have.
    reload: Task<bool>,
}

impl CertificateCheck {
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        Self {
            ctx: ctx.clone(),
            checked_at: None,
            last: None,
            confirmed: None,
            was_renewed: false,
            reload: Task::spawn(|is_due| reload(ctx.clone(), is_due)),
        }
    }

    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        let config = &self.ctx.config;
        let is_due = self.checked_at.is_none_or(|at| view.now.since(at) >= INTERVAL);
        if !is_due || !config.certificates.are_used() {
            return;
        }
        let run_dir = (view.observed.launcher == Launcher::Running).then(|| config.run_dir());
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let found = find_unusable(&config.certificates, run_dir, now);
        if found.is_none() || found == self.last {
            self.confirmed.clone_from(&found);
        }
        // The operator rotates CAs with rollouts of its own.
        let is_operated = self.ctx.workload.settings().installer == Installer::Operator;
        let is_renewed = !is_operated && needs_restart(&self.ctx) && run_dir.is_some();
        self.reload.set(is_renewed && self.was_renewed);
        self.was_renewed = is_renewed;
        self.last = found;
        self.checked_at = Some(view.now);
    }

    /// The fault and its cure, if there is one.
    pub(super) fn problem(&self) -> Option<String> {
        let unusable = self.confirmed.as_ref()?;
        if unusable.cause != Cause::NotLoaded {
            return Some(unusable.to_string());
        }
        let settings = self.ctx.workload.settings();
        let cure = match (settings.replicas, settings.size_limit) {
            (Some(replicas), None) => Cure::DeleteAllPods(replicas),
            _ => Cure::RestartInPlace,
        };
        let site = Site {
            installer: settings.installer,
            namespace: &self.ctx.config.namespace,
            name: &self.ctx.config.cluster,
        };
        Some(format!("{unusable}; {}", cure.message(site)))
    }
}

/// Whether a restart would prolong etcd's trust. If a certificate does not verify, the others would refuse the restarted member.
fn needs_restart(ctx: &Context) -> bool {
    let certificates = &ctx.config.certificates;
    let run_dir = ctx.config.run_dir();
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    has_renewed_ca(certificates, run_dir, now) && find_unusable(certificates, Some(run_dir), now).is_none()
}

/// Asks for a restart in turn for as long as one is due.
async fn reload(ctx: Arc<Context>, mut is_due: watch::Receiver<bool>) {
    let mut backoff = Backoff::with_jitter(INTERVAL, LONGEST_PAUSE);
    while is_due.wait_for(|is_due| *is_due).await.is_ok() {
        if needs_restart(&ctx) {
            match planned_restart::restart(&ctx, RestartPurpose::RenewedCa, async { Ok(()) }).await {
                Ok(()) => {
                    tracing::info!("etcd has loaded the renewed CA certificate");
                    backoff.reset();
                }
                Err(error) => tracing::warn!("etcd has yet to load the renewed CA certificate: {error:#}"),
            }
        }
        tokio::time::sleep(backoff.pause()).await;
    }
}
