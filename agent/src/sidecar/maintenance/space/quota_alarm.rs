//! Disarms the `NOSPACE` alarm. The leader's agent does this. etcd never disarms it, and keeps refusing writes even
//! after space was freed or the quota was raised.
//!
//! [`super::compaction`] and [`super::defrag`] free the space that history takes. Live data is up to an administrator.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

use crate::etcd::{DatabaseUsage, Etcd, Failure};
use crate::sidecar::context::Context;
use crate::sidecar::maintenance::task::Task;
use crate::sidecar::member::MemberView;

/// The interval between checks.
const PAUSE: Duration = Duration::from_secs(5);
/// The timeout for a member's Status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// Tracks how full the local database is, and disarms `NOSPACE` once every member has space.
#[derive(Debug)]
pub(super) struct QuotaAlarm {
    /// The etcd options, which hold the quota if etcd does not report it.
    options: Vec<String>,
    etcd: Etcd,
    nearly_full: bool,
    /// Whether there is an alarm that this agent may disarm.
    task: Task<bool>,
}

impl QuotaAlarm {
    /// Starts the task.
    ///
    /// # Errors
    /// The etcd options cannot be parsed.
    pub(super) fn start(ctx: &Context) -> anyhow::Result<Self> {
        let options = ctx.config.options()?;
        Ok(Self {
            task: Task::spawn(|full| disarm_nospace(ctx.etcd.clone(), ctx.local_url(), options.clone(), full)),
            options,
            etcd: ctx.etcd.clone(),
            nearly_full: false,
        })
    }

    /// Tracks the database size, and activates the task if this agent may disarm the alarm.
    ///
    /// It may not while `CORRUPT` is raised, because etcd 3.5 would lift that block too, or during a migration, because the
    /// quota of the external members is unknown.
    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        self.nearly_full = view.usage.with_options(&self.options).is_nearly_full(self.nearly_full);
        let may_disarm = view.usage.full && !view.usage.corrupt && self.etcd.elsewhere().is_empty();
        self.task.set(may_disarm && view.leads);
    }

    /// Whether the local database is close to its quota.
    pub(super) fn is_nearly_full(&self) -> bool {
        self.nearly_full
    }
}

async fn disarm_nospace(etcd: Etcd, url: String, options: Vec<String>, mut full: watch::Receiver<bool>) {
    while full.wait_for(|full| *full).await.is_ok() {
        match all_have_room(&etcd, &url, &options).await {
            Ok(true) => match etcd.disarm_nospace(&url).await {
                Ok(()) => tracing::info!("disarmed the NOSPACE alarm: every database has free space again"),
                Err(error) => tracing::info!(%error, "failed to disarm the NOSPACE alarm"),
            },
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "cannot check whether every database has free space"),
        }
        sleep(PAUSE).await;
    }
}

/// Checks every member, because one that does not respond may be the full one.
async fn all_have_room(etcd: &Etcd, url: &str, options: &[String]) -> Result<bool, Failure> {
    for member in etcd.listed_members(url).await? {
        let usage: DatabaseUsage = etcd.status(&member.url, STATUS_TIMEOUT).await?.usage;
        if !usage.with_options(options).has_headroom() {
            return Ok(false);
        }
    }
    Ok(true)
}
