//! A run: segments of one timeline without a hole, and the snapshots to which they may be applied.

use k8s_openapi::jiff::Timestamp;
use muster_api::catalog::SLACK;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::time;

use super::Moment;
use crate::formats::segment::{SegmentName, TimelineId};

#[derive(Debug, Clone)]
pub(super) struct Run<'a> {
    pub(super) timeline: TimelineId,
    /// Sorted, and not empty.
    pub(super) segments: &'a [SegmentName],
    /// The revision before the first, and the earliest time.
    pub(super) begin: Moment,
    pub(super) end: Moment,
    /// The oldest first.
    pub(super) bases: Vec<Base<'a>>,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Base<'a> {
    pub(super) snapshot: &'a SavedSnapshot,
    pub(super) taken: Timestamp,
}

impl<'a> Base<'a> {
    pub(super) fn of(snapshot: &'a SavedSnapshot) -> Option<Self> {
        let taken = time::parse_lenient(&snapshot.taken_at)?;
        Some(Self { snapshot, taken })
    }
}

impl<'a> Run<'a> {
    /// Divides sorted segments into runs.
    pub(super) fn all(mut segments: &'a [SegmentName], snapshots: &'a [SavedSnapshot]) -> Vec<Self> {
        let sound = snapshots.iter().filter(|snapshot| !snapshot.doubtful);
        let mut candidates: Vec<_> = sound.filter_map(Base::of).collect();
        candidates.sort_by_key(|base| (base.snapshot.revision, base.taken));
        let mut runs = vec![];
        while let Some(first) = segments.first() {
            let (mut length, mut last, mut from, mut to) = (1, first.last, first.from, first.to);
            let mut reached = vec![to];
            while let Some(next) = segments
                .get(length)
                .filter(|it| it.timeline == first.timeline && it.after <= last)
            {
                (length, last, from, to) = (length + 1, last.max(next.last), from.min(next.from), to.max(next.to));
                reached.push(to);
            }
            let moment = |revision, time| Moment { revision, time };
            let mut run = Self {
                timeline: first.timeline,
                segments: &segments[..length],
                begin: moment(first.after, from),
                end: moment(last, to),
                bases: vec![],
            };
            run.bases = candidates
                .iter()
                .filter(|base| run.continues(base, &reached))
                .copied()
                .collect();
            runs.push(run);
            segments = &segments[length..];
        }
        runs
    }

    /// The first point that can be restored; none without a base.
    pub(super) fn start(&self) -> Option<Moment> {
        self.bases.first().map(|base| Moment {
            revision: base.snapshot.revision,
            time: base.taken.clamp(self.begin.time, self.end.time),
        })
    }

    /// True if the snapshot is of this history, and the run has every revision after it.
    ///
    /// Cluster ID and instance do not show that, as both survive a rollback of the volumes. So a snapshot that the archiver did not
    /// take counts only if the archiver was following the cluster at that time, and saw its revision. `reached` has the
    /// latest time up to each segment.
    fn continues(&self, base: &Base<'_>, reached: &[Timestamp]) -> bool {
        let Base { snapshot, taken } = *base;
        let is_within = (self.begin.revision..=self.end.revision).contains(&snapshot.revision);
        if !is_within || snapshot.cluster_id != self.timeline.cluster_id {
            return false;
        }
        if let Some(timeline) = TimelineId::of_base(snapshot) {
            return timeline == self.timeline;
        }
        if !self.timeline.is_of(snapshot.instance.as_deref()) || !(self.begin.time..=self.end.time).contains(&taken) {
            return false;
        }
        let mut has_seen = false;
        let later = &self.segments[reached.partition_point(|time| *time < taken)..];
        for segment in later.iter().filter(|segment| segment.to >= taken) {
            if segment.catch_up {
                return false;
            }
            has_seen = segment.last >= snapshot.revision;
            if has_seen || segment.to.duration_since(taken) >= SLACK {
                break;
            }
        }
        has_seen
    }
}
