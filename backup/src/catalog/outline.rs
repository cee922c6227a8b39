//! An outline stands for a list of segments in memory that does not grow with the window. Segments without a hole are joined
//! into one name, except where a snapshot's validity as a base depends on them.
//!
//! An outline gives the same catalog and the same retention as the full list. A joined name is not an object in the store, so
//! whatever reads or deletes segments needs the real names.

use k8s_openapi::jiff::Timestamp;
use muster_api::catalog::SLACK;
use muster_api::protocol::backup_result::SavedSnapshot;

use super::run::Base;
use crate::formats::segment::SegmentName;

/// The points of the snapshots, at which an outline keeps real names.
#[derive(Debug, Default)]
pub(crate) struct Landmarks {
    /// Sorted.
    times: Vec<Timestamp>,
    /// Sorted.
    revisions: Vec<i64>,
}

impl Landmarks {
    pub(crate) fn of<'a>(snapshots: impl IntoIterator<Item = &'a SavedSnapshot>) -> Self {
        let bases = snapshots.into_iter().filter_map(Base::of);
        let (mut times, mut revisions): (Vec<_>, Vec<_>) = bases.map(|it| (it.taken, it.snapshot.revision)).unzip();
        times.sort_unstable();
        revisions.sort_unstable();
        Self { times, revisions }
    }

    /// The outline of sorted segments. Outlines of consecutive parts of a list together are an outline of the list.
    pub(crate) fn outline(&self, segments: Vec<SegmentName>) -> Vec<SegmentName> {
        let mut outline = Vec::<SegmentName>::new();
        // The timeline, revision and time that the current run has reached.
        let (mut reached, mut is_open) = (None, false);
        for name in segments {
            let run = reached.filter(|&(timeline, last, _)| timeline == name.timeline && name.after <= last);
            let is_plain = run.is_some_and(|(_, _, to)| !self.has_time(to, name.to)) && !self.has_revision(&name);
            let (last, to) = run.map_or((name.last, name.to), |it| (name.last.max(it.1), name.to.max(it.2)));
            reached = Some((name.timeline, last, to));
            // The joined name must have no hole by itself, because pruning may delete the names before it.
            match outline
                .last_mut()
                .filter(|it| is_open && is_plain && name.after <= it.last)
            {
                Some(joined) => {
                    (joined.last, joined.to) = (joined.last.max(name.last), joined.to.max(name.to));
                    joined.from = joined.from.min(name.from);
                    joined.catch_up |= name.catch_up;
                }
                None => outline.push(name),
            }
            is_open = is_plain;
        }
        outline.shrink_to_fit();
        outline
    }

    /// True if an outline that was made without these landmarks may lack a real name that they need.
    pub(crate) fn affect(&self, outline: &[SegmentName]) -> bool {
        let from = outline.iter().map(|name| name.from).min();
        from.is_some_and(|from| {
            outline
                .iter()
                .any(|it| self.has_time(from, it.to) || self.has_revision(it))
        })
    }

    /// True if a snapshot is judged by a segment that ends at `to`, in a run that had `reached` that time before it. A
    /// snapshot is judged by the segments that end after it, up to the first that does so by [`SLACK`].
    fn has_time(&self, reached: Timestamp, to: Timestamp) -> bool {
        let undecided = self.times.partition_point(|it| reached.duration_since(*it) >= SLACK);
        self.times.get(undecided).is_some_and(|taken| *taken <= to)
    }

    /// True if the segment has the revision after a snapshot's. Pruning ends there.
    fn has_revision(&self, name: &SegmentName) -> bool {
        let next = self.revisions.partition_point(|it| *it < name.after);
        self.revisions.get(next).is_some_and(|it| *it < name.last)
    }
}
