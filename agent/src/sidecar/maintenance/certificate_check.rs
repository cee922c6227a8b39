//! Notices a mounted certificate that [does not verify](crate::pod::trust), for the seat's status.
//!
//! It restarts nothing and fails no probe, because all members would do so at once, and the open connections still work.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use muster_api::reasons::cure::{Cure, Site};
use muster_membership::{Launcher, Time};

use crate::pod::trust::{Cause, Unusable, find_unusable};
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between checks. A fault counts at the second, because the Secrets and their files do not all change at one moment.
const INTERVAL: Duration = Duration::from_secs(10);

/// The last two checks.
#[derive(Debug)]
pub(super) struct CertificateCheck {
    ctx: Arc<Context>,
    checked_at: Option<Time>,
    last: Option<Unusable>,
    /// The last fault that two checks in a row have found, until one finds none.
    confirmed: Option<Unusable>,
}

impl CertificateCheck {
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        Self {
            ctx: ctx.clone(),
            checked_at: None,
            last: None,
            confirmed: None,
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
