//! Measures how much disk space and memory the local member has for its Raft log. Every agent does this, and the
//! leader's agent reads the results before it frees space in the database.

pub(super) mod budget;
pub(super) mod message;

use std::sync::Arc;
use std::time::Duration;

use muster_api::protocol::status_report::RoomReport;
use muster_api::reasons::cure::Setting;
use muster_membership::Time;

use self::budget::{Measured, Retention, WAL_FILE};
use crate::etcd::DatabaseUsage;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;
use crate::volume::{archive, wal};
use crate::wording::name_of;

/// The shortest interval between two measurements.
const INTERVAL: Duration = Duration::from_millis(900);

/// The local member's capacity for its Raft log.
#[derive(Debug)]
pub(super) struct Room {
    ctx: Arc<Context>,
    options: Vec<String>,
    last: Option<(Time, RoomReport)>,
}

impl Room {
    /// # Errors
    /// The etcd options cannot be parsed.
    pub(super) fn new(ctx: &Arc<Context>) -> anyhow::Result<Self> {
        Ok(Self {
            ctx: ctx.clone(),
            options: ctx.config.options()?,
            last: None,
        })
    }

    /// Measures, unless the database is too small for the result to matter.
    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        let usage = view.usage.with_options(&self.options);
        if !usage.full && usage.size < usage.share(25).min(WAL_FILE) {
            self.last = None;
        } else if self.last.as_ref().is_none_or(|(at, _)| view.now.since(*at) >= INTERVAL) {
            match self.measure(view, usage) {
                Ok(report) => self.last = Some((view.now, report)),
                Err(error) => tracing::debug!(%error, "cannot measure the WAL"),
            }
        }
    }

    /// The last result.
    pub(super) fn report(&self) -> Option<&RoomReport> {
        self.last.as_ref().map(|(_, report)| report)
    }

    fn measure(&self, view: &MemberView<'_>, usage: DatabaseUsage) -> anyhow::Result<RoomReport> {
        let data = self.ctx.config.data_dir();
        let segments = wal::list(&data)?;
        let taken = usage.size + (segments.len() as u64 + 1) * WAL_FILE;
        let (free, field) = free_space(archive::free(&data)?, self.ctx.workload.size_limit(), taken);
        let measured = Measured {
            segments: &segments,
            index: view.observed.local.seen.as_ref().map_or(0, |(_, it)| it.applied),
            usage,
            free,
            memory: self.ctx.launcher.state().memory.unwrap_or(u64::MAX),
            retention: Retention::of(&self.options, view.release.minor()),
        };
        Ok(message::report(measured.budget(), &self.ctx.config.pod, field))
    }
}

/// The bytes that etcd can still write, and what a user must raise to get more. An emptyDir is on the node's file system, but the
/// kubelet evicts the pod at its size limit.
fn free_space(on_disk: u64, size_limit: Option<u64>, taken: u64) -> (u64, &'static str) {
    match size_limit.map(|limit| limit.saturating_sub(taken)) {
        None => (on_disk, name_of(Setting::VolumeSize)),
        Some(left) if left <= on_disk => (left, name_of(Setting::SizeLimit)),
        Some(_) => (on_disk, "the free space on the node's disk"),
    }
}

#[cfg(test)]
mod tests {
    use super::free_space;

    #[test]
    fn the_advice_names_what_bounds_the_volume() {
        assert_eq!(free_space(9, None, 2), (9, "spec.storage.size"));
        assert_eq!(free_space(9, Some(5), 2), (3, "spec.storage.ephemeral.sizeLimit"));
        for limit in [20, u64::MAX] {
            assert_eq!(free_space(9, Some(limit), 2), (9, "the free space on the node's disk"));
        }
    }
}
