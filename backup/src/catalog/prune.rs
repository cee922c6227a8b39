//! What the window no longer needs, and which snapshots it needs although retention would delete them.

use std::collections::BTreeSet;

use chrono::{DateTime, TimeDelta, Utc};
use muster_api::backup_result::SavedSnapshot;

use super::History;
use super::run::{Base, Run};
use crate::formats::segment::{SegmentName, TimelineId};

/// What can be deleted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Expired {
    /// The oldest of each timeline first, so that a deletion which breaks off leaves no hole.
    pub(crate) segments: Vec<SegmentName>,
    /// Only snapshots that the archiver took.
    pub(crate) bases: Vec<SavedSnapshot>,
}

impl History {
    /// What the archiver of this `EtcdCluster` may delete. The window ends at its last segment if that is before `now`, so a
    /// cluster that is down loses nothing.
    pub(crate) fn expired(&self, instance: Option<&str>, window: TimeDelta, now: DateTime<Utc>) -> Expired {
        let mut runs = self.runs();
        runs.retain(|run| run.timeline.is_of(instance));
        let newest = runs.iter().map(|run| run.end.time).max();
        let Some(start) = newest.and_then(|newest| newest.min(now).checked_sub_signed(window)) else {
            return Expired::default();
        };
        // Data go only when later data have been restorable for a whole window: the time to notice that those are the wrong ones.
        let settled = runs.iter().filter(|run| run.start().is_some_and(|it| it.time <= start));
        let replaced_before = settled.map(|run| run.end.time.min(start)).max();
        let is_replaced = |time: DateTime<Utc>| replaced_before.is_some_and(|before| time < before);
        let (mut segments, mut needed) = (Vec::<SegmentName>::new(), BTreeSet::new());
        for run in &runs {
            if is_replaced(run.end.time) {
                segments.extend(run.segments);
                continue;
            }
            let oldest = run
                .bases
                .iter()
                .rposition(|base| is_dependable(base) && is_done(base, start));
            if let Some(oldest) = oldest {
                segments.extend(before(run, &run.bases[oldest]));
            }
            needed.extend(run.bases[oldest.unwrap_or(0)..].iter().map(|base| &base.snapshot.key));
        }
        let truncated = self.truncated.iter().filter(|name| name.timeline.is_of(instance));
        segments.extend(truncated.filter(|name| is_replaced(name.to)));
        let is_own = |it: &&SavedSnapshot| TimelineId::of_base(it).is_some_and(|timeline| timeline.is_of(instance));
        let bases = self.snapshots.iter().filter(is_own).filter_map(Base::of);
        let bases = bases.filter(|base| !needed.contains(&base.snapshot.key) && is_replaced(base.taken));
        Expired {
            segments,
            bases: bases.map(|base| base.snapshot.clone()).collect(),
        }
    }

    /// The keys of the snapshots that retention must keep: in each run the first base, and the first of each day (UTC). Without
    /// the daily ones, a short retention would leave pruning no later base to move on to.
    pub(crate) fn needed_bases(&self) -> BTreeSet<&str> {
        let mut needed = BTreeSet::new();
        for run in self.runs() {
            let mut bases: Vec<_> = run.bases.into_iter().filter(is_dependable).collect();
            bases.dedup_by_key(|base| base.taken.date_naive());
            needed.extend(bases.into_iter().map(|base| base.snapshot.key.as_str()));
        }
        needed
    }

    /// True for a snapshot that the archiver took more than a day before `now`, for a timeline that has no segment any more.
    pub(crate) fn is_orphan(&self, snapshot: &SavedSnapshot, now: DateTime<Utc>) -> bool {
        let is_gone = |timeline| self.segments.iter().all(|name| name.timeline != timeline);
        TimelineId::of_base(snapshot).is_some_and(is_gone)
            && Base::of(snapshot).is_some_and(|base| now - base.taken > TimeDelta::days(1))
    }
}

/// False for a snapshot of a single backup, which its owner may delete at any time.
fn is_dependable(base: &Base<'_>) -> bool {
    base.snapshot.schedule.is_some()
}

/// True if the snapshot was complete at `time`, so that it has no later revision. Both of its times are rounded down.
fn is_done(base: &Base<'_>, time: DateTime<Utc>) -> bool {
    let since = u64::try_from((time - base.taken).num_seconds());
    since.is_ok_and(|since| since >= base.snapshot.seconds.saturating_add(2))
}

/// The segments that a base replaces, except the latest, which shows that the archiver was following when the base was taken.
fn before(run: &Run<'_>, base: &Base<'_>) -> Vec<SegmentName> {
    let is_before = |name: &&SegmentName| name.last <= base.snapshot.revision && name.to < base.taken;
    let earlier = run.segments.iter().filter(is_before);
    let latest = earlier.clone().max_by_key(|name| (name.last, name.to));
    earlier.filter(|name| Some(*name) != latest).copied().collect()
}
