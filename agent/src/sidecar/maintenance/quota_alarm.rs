//! The end of the alarm of a full database, kept by the agent beside the leader. etcd itself never ends it, and refuses writes also when
//! somebody has made room, or has raised the quota.
//!
//! [`super::defrag`] makes room where etcd has forgotten enough. The rest is left to people.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

use super::task::Task;
use crate::etcd::{DatabaseRoom, Etcd, Failure};
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(5);
/// Time for the Status of a member.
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
            task: Task::spawn(|full| end_alarm(ctx.etcd.clone(), ctx.local_url(), options.clone(), full)),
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
        self.nearly_full = view.room.with_options(&self.options).is_scarce(self.nearly_full);
        let may_disarm = view.room.full && !view.room.corrupt && self.etcd.elsewhere().is_empty();
        self.task.set(may_disarm && view.leads);
    }

    /// Whether the local database is close to its quota.
    pub(super) fn is_nearly_full(&self) -> bool {
        self.nearly_full
    }
}

async fn end_alarm(etcd: Etcd, url: String, options: Vec<String>, mut full: watch::Receiver<bool>) {
    while full.wait_for(|full| *full).await.is_ok() {
        match all_have_room(&etcd, &url, &options).await {
            Ok(true) => match etcd.end_alarm(&url).await {
                Ok(()) => tracing::info!("every database has room again: the alarm NOSPACE is ended"),
                Err(error) => tracing::info!(%error, "the alarm NOSPACE could not be ended"),
            },
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "whether every database has room is not known"),
        }
        sleep(PAUSE).await;
    }
}

/// Asks every member: one that is silent may be the full one.
async fn all_have_room(etcd: &Etcd, url: &str, options: &[String]) -> Result<bool, Failure> {
    for member in etcd.listed_members(url).await? {
        let room: DatabaseRoom = etcd.status(&member.url, STATUS_TIMEOUT).await?.room;
        if !room.with_options(options).is_enough() {
            return Ok(false);
        }
    }
    Ok(true)
}
