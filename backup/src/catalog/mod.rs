//! The contents of a store for one cluster, derived from the listing alone. Nothing here does I/O.
//!
//! A [`History`] has every segment, or an [`outline`] of them. It builds the [`Catalog`], which resolves a target to a point; it plans which base
//! and segments reach that point; and it decides what pruning and retention may delete.

#[cfg(test)]
mod histories;
mod outline;
mod plan;
mod promise;
#[cfg(test)]
mod properties;
mod prune;
pub(crate) mod retention;
mod run;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use k8s_openapi::jiff::Timestamp;
use muster_api::catalog::{Catalog, Point, Span, Timeline};
use muster_api::protocol::backup_result::SavedSnapshot;

pub(crate) use outline::Landmarks;
pub(crate) use plan::Plan;
pub(crate) use promise::Promise;
pub(crate) use prune::Pruner;
use run::Run;

use crate::formats::segment::{SegmentName, TimelineId};

/// The snapshots and segments of one cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct History {
    /// `NAMESPACE/NAME`.
    pub(crate) cluster: String,
    /// The oldest first.
    pub(crate) snapshots: Vec<SavedSnapshot>,
    /// Sorted. A plan needs the real names, and all else works with an outline too.
    pub(crate) segments: Vec<SegmentName>,
    /// Objects whose size differs from the size in their name. They count as missing.
    pub(crate) truncated: Vec<SegmentName>,
    /// The promises of all schedules that have archived this cluster name.
    pub(crate) promises: Vec<Promise>,
}

impl History {
    /// True if the segments of a timeline that reach this revision, or else the last ones before it, have a base. If not, the
    /// archiver must take one.
    pub(crate) fn has_base(&self, timeline: TimelineId, revision: i64) -> bool {
        self.last_base(timeline, revision).is_some()
    }

    /// The newest of those bases.
    pub(crate) fn last_base(&self, timeline: TimelineId, revision: i64) -> Option<&SavedSnapshot> {
        let mut own = self.runs().into_iter().filter(|run| run.timeline == timeline);
        let run = own.rfind(|run| run.begin.revision <= revision)?;
        run.bases.last().map(|base| base.snapshot)
    }

    /// What can be restored.
    pub(crate) fn catalog(&self) -> Catalog {
        let windows: BTreeSet<_> = self.promises.iter().map(Into::into).collect();
        Catalog {
            cluster: self.cluster.clone(),
            snapshots: self.snapshots.clone(),
            timelines: by_timeline(&self.runs())
                .map(|runs| timeline(runs, &self.truncated))
                .collect(),
            windows: windows.into_iter().collect(),
        }
    }

    /// All runs, by timeline and revision.
    fn runs(&self) -> Vec<Run<'_>> {
        Run::all(&self.segments, &self.snapshots)
    }
}

/// The runs of each timeline. No slice is empty.
fn by_timeline<'a, 'b>(runs: &'a [Run<'b>]) -> impl Iterator<Item = &'a [Run<'b>]> {
    runs.chunk_by(|one, next| one.timeline == next.timeline)
}

fn timeline(runs: &[Run<'_>], truncated: &[SegmentName]) -> Timeline {
    let span = |first: Moment, last: Moment| Span {
        first: first.into(),
        last: last.into(),
    };
    let ranges: Vec<_> = runs.iter().filter_map(|run| Some((run.start()?, run.end))).collect();
    let unreachable_end = runs.last().filter(|run| run.bases.is_empty()).map(|run| run.end);
    let gap_ends = ranges.iter().skip(1).map(|range| range.0).chain(unreachable_end);
    let truncated = truncated.iter().filter(|name| name.timeline == runs[0].timeline);
    let ends = truncated.map(|name| (name.last, name.to));
    let ends = ends.chain(runs.iter().map(|run| (run.end.revision, run.end.time)));
    Timeline {
        stored: ends
            .max()
            .map(|(revision, time)| span(runs[0].begin, Moment { revision, time })),
        id: runs[0].timeline.to_string(),
        cluster_id: runs[0].timeline.cluster_id,
        gaps: ranges
            .iter()
            .zip(gap_ends)
            .map(|(range, end)| span(range.1, end))
            .collect(),
        ranges: ranges.iter().map(|&(first, last)| span(first, last)).collect(),
    }
}

/// A [`Point`] with a parsed time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Moment {
    revision: i64,
    time: Timestamp,
}

impl From<Moment> for Point {
    fn from(moment: Moment) -> Self {
        Self {
            revision: moment.revision,
            time: format!("{:.3}", moment.time),
        }
    }
}
