//! Notices a mounted certificate that [does not verify](crate::pod::trust), and restarts etcd to [load its CAs](reload).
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
use crate::pod::trust::files::{Files, UNPROVEN};
use crate::pod::trust::misfit::{Place, find_misfit};
use crate::pod::trust::reload::{Reload, Rotation, reload};
use crate::pod::trust::{Cause, Unusable, find_unusable};
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between checks. A finding counts at the second, because the Secrets and their files do not all change at one moment,
/// and an agent whose own `ca.crt` was wrong needs time to see that etcd serves.
const INTERVAL: Duration = Duration::from_secs(10);
/// The longest pause between two requests for a restart. While one waits, the agent reads the API server every second.
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

/// The last two checks.
#[derive(Debug)]
pub(crate) struct CertificateCheck {
    ctx: Arc<Context>,
    checked_at: Option<Time>,
    last: Option<Unusable>,
    /// The last fault that two checks in a row have found, until one finds none.
    confirmed: Option<Unusable>,
    /// Why etcd had to restart at the last check.
    last_reload: Option<Reload>,
    /// Its input says whether two checks in a row have found a renewed CA.
    restart_in_turn: Task<bool>,
}

impl CertificateCheck {
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        Self {
            ctx: ctx.clone(),
            checked_at: None,
            last: None,
            confirmed: None,
            last_reload: None,
            restart_in_turn: Task::spawn(|is_due| restart_in_turn(ctx.clone(), is_due)),
        }
    }

    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        let (config, observed) = (&self.ctx.config, view.observed);
        if !config.certificates.are_used() {
            return;
        }
        let run_dir = (observed.launcher == Launcher::Running).then(|| config.run_dir());
        let has_served = (observed.local.seen.as_ref()).is_some_and(|(_, status)| status.leader.is_some());
        match run_dir {
            Some(dir) if has_served => _ = std::fs::remove_file(dir.join(UNPROVEN)),
            Some(_) => {}
            None => self.last_reload = None,
        }
        if self.checked_at.is_some_and(|at| view.now.since(at) < INTERVAL) {
            return;
        }
        self.checked_at = Some(view.now);
        let files = Files::read(&config.certificates, run_dir);
        let found = find_unusable(&files, since_epoch()).or_else(|| misfit(&self.ctx));
        if found.is_none() || found == self.last {
            self.confirmed.clone_from(&found);
        }
        self.last = found;
        let reload = due_reload(&self.ctx, &files);
        let is_confirmed = reload == self.last_reload && !observed.container_ends;
        self.last_reload = reload;
        self.restart(if is_confirmed { reload } else { None });
    }

    /// Restarts etcd, or asks for its turn. To the core, a restart without a turn is a crash of etcd.
    fn restart(&mut self, reload: Option<Reload>) {
        self.restart_in_turn.set(reload.is_some_and(Reload::needs_turn));
        if let Some(reload) = reload
            && !reload.needs_turn()
            && self.ctx.launcher.send_stop().is_ok()
        {
            tracing::warn!("{reload}: restarting etcd");
            self.last_reload = None;
        }
    }

    /// The fault and its cure, if there is one.
    pub(crate) fn problem(&self) -> Option<String> {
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

fn since_epoch() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()
}

/// The operator checks a certificate before it reaches the pods.
fn misfit(ctx: &Context) -> Option<Unusable> {
    if ctx.workload.settings().installer == Installer::Operator {
        return None;
    }
    let config = &ctx.config;
    let place = Place {
        names: &config.names(),
        namespace: &config.namespace,
        domain: &config.dns_domain(),
        seat: config.seat().ok()?,
    };
    find_misfit(&config.certificates, place)
}

fn due_reload(ctx: &Context, files: &Files) -> Option<Reload> {
    let trust = ctx.config.certificates.trust();
    let rotation = if trust.is_some() || ctx.workload.settings().installer == Installer::Operator {
        Rotation::Operator(trust)
    } else {
        Rotation::External
    };
    reload(files, rotation, since_epoch())
}

/// Asks for a restart in turn for as long as one is due.
async fn restart_in_turn(ctx: Arc<Context>, mut is_due: watch::Receiver<bool>) {
    let mut backoff = Backoff::with_jitter(INTERVAL, LONGEST_PAUSE);
    while is_due.wait_for(|is_due| *is_due).await.is_ok() {
        // The input may be from before the last restart.
        let files = Files::read(&ctx.config.certificates, Some(ctx.config.run_dir()));
        if let Some(reload) = due_reload(&ctx, &files).filter(|reload| reload.needs_turn()) {
            tracing::info!("{reload}: restarting etcd in its turn");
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
