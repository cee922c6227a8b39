//! Keeps the database within its space quota.

mod compaction;
mod defrag;
mod quota_alarm;

use std::sync::Arc;

use muster_membership::Time;

use self::compaction::{Compaction, Reclaim};
use self::defrag::Defrag;
use self::quota_alarm::QuotaAlarm;
use crate::kubernetes::events::SeatEvent;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The tasks that make room in the database.
#[derive(Debug)]
pub(crate) struct Space {
    compaction: Compaction,
    defrag: Defrag,
    quota_alarm: QuotaAlarm,
}

impl Space {
    /// Starts the tasks.
    ///
    /// # Errors
    /// The etcd options cannot be parsed.
    pub(super) fn start(ctx: &Arc<Context>) -> anyhow::Result<Self> {
        Ok(Self {
            compaction: Compaction::start(ctx)?,
            defrag: Defrag::start(ctx)?,
            quota_alarm: QuotaAlarm::start(ctx)?,
        })
    }

    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        self.compaction.update(view);
        self.defrag.update(view);
        self.quota_alarm.update(view);
    }

    /// Whether the local database is close to its quota.
    pub(crate) fn database_is_nearly_full(&self) -> bool {
        self.quota_alarm.is_nearly_full()
    }

    /// Explains what fills the database, or that its history is shortened; empty if there is nothing to report.
    pub(crate) fn database_message(&self) -> String {
        let state = self.defrag.message();
        self.compaction.message(match self.defrag.is_automatic() {
            true => Reclaim::Automatic(&state),
            false => Reclaim::Manual,
        })
    }

    /// The Event of an early compaction that has just ended.
    pub(crate) fn compaction_event(&self, now: Time) -> Option<SeatEvent> {
        self.compaction.event(now)
    }

    /// Describes the running or pending defragmentation; empty if there is none.
    pub(crate) fn defrag_message(&self) -> String {
        self.defrag.message()
    }
}
