//! Measures how much disk space and memory the local member has for its Raft log. Every agent does this, and the
//! leader's agent reads the results before it frees space in the database.

pub(super) mod budget;
mod fatal;
pub(super) mod message;

use std::sync::Arc;
use std::time::Duration;

use muster_api::protocol::status_report::RoomReport;
use muster_api::reasons::cure::Setting;
use muster_membership::Time;

use self::budget::{Measured, Retention, WAL_FILE};
use self::fatal::{Circumstances, FatalDefragmentation};
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;
use crate::socket::server::LauncherPhase;
use crate::volume::archive;
use crate::volume::copies::copies;
use crate::volume::wal::{self, Segment};
use crate::wording::name_of;

/// The shortest interval between two measurements.
const INTERVAL: Duration = Duration::from_millis(900);

/// The local member's capacity for its Raft log.
#[derive(Debug)]
pub(super) struct Room {
    ctx: Arc<Context>,
    last: Option<(Time, RoomReport)>,
    /// The WAL files, and when the newest one was first seen.
    segments: Vec<Segment>,
    extended: Time,
    fatal: FatalDefragmentation,
}

impl Room {
    pub(super) fn new(ctx: &Arc<Context>) -> Self {
        Self {
            ctx: ctx.clone(),
            last: None,
            segments: Vec::new(),
            extended: ctx.now(),
            fatal: FatalDefragmentation::default(),
        }
    }

    /// Measures, unless the database is too small for the result to matter.
    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        let usage = view.usage;
        let launcher = self.ctx.launcher.state();
        let memory_limit = launcher.memory.unwrap_or(u64::MAX);
        let is_about_to_start = launcher.phase == LauncherPhase::AwaitingPlan;
        let list_copies = || copies(&self.ctx.config.data_dir());
        self.fatal
            .update(is_about_to_start, list_copies, Circumstances { memory_limit, usage });

        let is_small = !usage.full && usage.size < usage.share(25).min(WAL_FILE);
        let is_due = self.last.as_ref().is_none_or(|(at, _)| view.now.since(*at) >= INTERVAL);
        if is_small {
            self.last = None;
        } else if is_due {
            match self.measure(view, memory_limit) {
                Ok(report) => self.last = Some((view.now, report)),
                Err(error) => tracing::debug!(%error, "cannot measure the WAL"),
            }
        }
    }

    /// The last result.
    pub(super) fn report(&self) -> Option<&RoomReport> {
        self.last.as_ref().map(|(_, report)| report)
    }

    fn measure(&mut self, view: &MemberView<'_>, memory: u64) -> anyhow::Result<RoomReport> {
        let data = self.ctx.config.data_dir();
        let listed = wal::list(&data)?;
        let retention = Retention::of(&self.ctx.options, view.release.minor());
        let on_disk = listed.len() as u64;
        let has_new_file = extend(&mut self.segments, &listed, retention.entries());
        if has_new_file {
            self.extended = view.now;
        }
        let taken = view.usage.size + (on_disk + 1) * WAL_FILE;
        let (free, field) = free_space(archive::free(&data)?, self.ctx.workload.settings().size_limit, taken);
        let measured = Measured {
            segments: &self.segments,
            on_disk,
            index: view
                .observed
                .local
                .seen
                .as_ref()
                .map_or(0, |(_, status)| status.applied),
            quiet: view.now.since(self.extended),
            usage: view.usage,
            free,
            memory,
            retention,
        };
        Ok(message::report(
            &measured,
            self.fatal.would_recur(),
            &self.ctx.config.pod,
            field,
        ))
    }
}

/// Updates the `known` WAL files, and keeps the deleted ones that began within `entries`. Returns whether the newest has changed.
fn extend(known: &mut Vec<Segment>, listed: &[Segment], entries: u64) -> bool {
    let start = |file: Option<&Segment>| file.map_or(0, |file| file.first_index);
    let oldest = start(listed.first());
    let is_new = start(known.last()) != start(listed.last());
    known.retain(|file| (oldest.saturating_sub(entries)..oldest).contains(&file.first_index));
    known.extend(listed);
    is_new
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
    use super::*;

    #[test]
    fn deleted_files_count_while_their_entries_may_be_in_memory() {
        let (mut known, fill_time) = (Vec::new(), Duration::MAX);
        for (listed, is_new, expected) in [
            ([0, 80], true, &[0, 80][..]),
            ([0, 80], false, &[0, 80]),
            ([80, 160], true, &[0, 80, 160]),
            ([160, 240], true, &[80, 160, 240]),
            // The WAL of a new member.
            ([0, 500], true, &[0, 500]),
        ] {
            let listed = listed.map(|first_index| Segment { first_index, fill_time });
            assert_eq!(extend(&mut known, &listed, 100), is_new);
            assert_eq!(Vec::from_iter(known.iter().map(|file| file.first_index)), expected);
        }
    }

    #[test]
    fn the_advice_names_what_bounds_the_volume() {
        assert_eq!(free_space(9, None, 2), (9, "spec.storage.size"));
        assert_eq!(free_space(9, Some(5), 2), (3, "spec.storage.ephemeral.sizeLimit"));
        for limit in [20, u64::MAX] {
            assert_eq!(free_space(9, Some(limit), 2), (9, "the free space on the node's disk"));
        }
    }
}
