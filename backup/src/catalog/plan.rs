//! Chooses the base snapshots and the segments that restore a point in a timeline.

use std::fmt::Display;

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;
use muster_api::catalog::{Found, Point, Scope};
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::restore_target::RestoreTarget;

use super::run::Base;
use super::{History, Moment, Run};
use crate::error::BackupError;
use crate::formats::segment::{Segment, SegmentName, TimelineId};

/// The bases and segments that reach one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) timeline: TimelineId,
    pub(crate) revision: i64,
    /// The best first; never empty. The revision in a base's name is a lower bound, so use the next base if the file is
    /// past the target.
    pub(crate) bases: Vec<SavedSnapshot>,
    segments: Vec<SegmentName>,
}

impl Plan {
    /// The segments to read for a base, in order. The first ones may begin before it, and the last ones reach past the target.
    pub(crate) fn segments_for(&self, base: &SavedSnapshot) -> Vec<SegmentName> {
        let needed = self.segments.iter().filter(|name| name.last >= base.revision);
        needed.copied().collect()
    }
}

/// Finds the revision of a time, which segment names do not show. Read [`Self::next`] and pass it to [`Self::take`]
/// until that returns a revision.
#[derive(Debug, Clone)]
pub(crate) struct TimeSearch {
    time: Timestamp,
    /// The last revision that is known to have existed at that time.
    before: Moment,
    /// The earliest later point that was seen.
    later: Moment,
    /// The segments that end at or after the time, in reverse order.
    unread: Vec<SegmentName>,
}

impl TimeSearch {
    /// The next segment to read.
    ///
    /// # Errors
    /// No segment can determine the revision, because the time is inside a catch-up.
    pub(crate) fn next(&mut self) -> Result<SegmentName, BackupError> {
        let next = self.unread.pop().filter(|name| name.after <= self.before.revision);
        next.ok_or_else(|| {
            unreachable(format_args!(
                "cannot restore to {}: the archiver was behind at that time, and etcd keeps no times of revisions. The nearest points \
                 are {} and {}. Choose a revision instead",
                RestoreTarget::Time(self.time),
                Point::from(self.before),
                Point::from(self.later),
            ))
        })
    }

    /// A lower bound of the revision.
    pub(crate) fn at_least(&self) -> i64 {
        self.before.revision
    }

    /// The revision, if this segment proves it.
    pub(crate) fn take(&mut self, segment: &Segment) -> Option<i64> {
        let arrivals = segment.revisions.iter().map(|it| (it.number, it.arrived));
        for (revision, time) in arrivals.chain(segment.marks.iter().map(|it| (it.revision, it.time))) {
            if time <= self.time && (revision, time) > (self.before.revision, self.before.time) {
                self.before = Moment { revision, time };
            } else if time > self.time && time < self.later.time {
                self.later = Moment { revision, time };
            }
        }
        segment.revision_at(self.time)
    }
}

impl History {
    /// The plan for a revision. Users and roles are those of the base, so with a `time`, the bases from before it come first.
    ///
    /// # Errors
    /// No range of the timeline has it.
    pub(crate) fn plan(&self, timeline: &str, revision: i64, time: Option<Timestamp>) -> Result<Plan, BackupError> {
        let run = self.run_with(timeline, RestoreTarget::Revision(revision))?;
        let bases = run.bases.iter().filter(|base| base.snapshot.revision <= revision);
        // The time of a snapshot is rounded down to a second.
        let (before, after): (Vec<&Base<'_>>, Vec<_>) = bases
            .partition(|base| time.is_none_or(|time| time.duration_since(base.taken) >= SignedDuration::from_secs(1)));
        let bases = before.into_iter().rev().chain(after);
        Ok(Plan {
            timeline: run.timeline,
            revision,
            bases: bases.map(|base| base.snapshot.clone()).collect(),
            segments: run.segments.iter().filter(|it| it.after < revision).copied().collect(),
        })
    }

    /// Begins the search for the revision of a time.
    ///
    /// # Errors
    /// No range of the timeline has it.
    pub(crate) fn search_time(&self, timeline: &str, time: Timestamp) -> Result<TimeSearch, BackupError> {
        let run = self.run_with(timeline, RestoreTarget::Time(time))?;
        let (earlier, unread): (Vec<SegmentName>, Vec<_>) = run.segments.iter().partition(|name| name.to < time);
        let before = earlier.iter().map(|name| (name.last, name.to)).max();
        Ok(TimeSearch {
            time,
            before: before.map_or(run.begin, |(revision, time)| Moment { revision, time }),
            later: run.end,
            unread: unread.into_iter().rev().collect(),
        })
    }

    /// The run behind the range that the catalog has for a revision or a time.
    fn run_with(&self, timeline: &str, target: RestoreTarget) -> Result<Run<'_>, BackupError> {
        let (catalog, id) = (self.catalog(), timeline.parse().ok());
        let run = match catalog.find(target, Scope::Timeline(timeline), Timestamp::UNIX_EPOCH)? {
            Found::Range(_, range) => {
                let mut runs = self.runs().into_iter();
                runs.find(|run| Some(run.timeline) == id && run.end.revision == range.last.revision)
            }
            Found::Snapshot(_) => None,
        };
        run.ok_or_else(|| unreachable(format_args!("timeline {timeline} does not have {}", target.describe())))
    }
}

fn unreachable(message: impl Display) -> BackupError {
    BackupError::new(Reason::TargetUnreachable, message.to_string())
}
