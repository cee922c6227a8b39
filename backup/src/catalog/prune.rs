//! Selects expired segments, and protects the base snapshots that the window needs from retention.

use std::collections::BTreeSet;

use k8s_openapi::jiff::tz::Offset;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::version::Version;

use super::run::{Base, Run};
use super::{History, Promise};
use crate::formats::segment::{SegmentName, TimelineId};

/// The objects that can be deleted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Expired {
    /// The oldest of each timeline first, so that an interrupted deletion leaves no hole.
    pub(crate) segments: Vec<SegmentName>,
    /// Only snapshots that the archiver took.
    pub(crate) bases: Vec<SavedSnapshot>,
}

/// The archiver that prunes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pruner<'a> {
    /// The UID of its `EtcdCluster`.
    pub(crate) instance: Option<&'a str>,
    pub(crate) promise: &'a Promise,
    /// The timeline that it writes, which therefore has the recipients of its schedule.
    pub(crate) timeline: Option<TimelineId>,
}

impl Pruner<'_> {
    /// Whether every key that decrypts the run's segments also decrypts this base.
    fn opens_with_segments(&self, run: &Run<'_>, base: &Base<'_>) -> bool {
        let is_own =
            self.timeline == Some(run.timeline) && base.snapshot.schedule.as_ref() == Some(&self.promise.schedule);
        !base.snapshot.encrypted || TimelineId::of_base(base.snapshot).is_some() || is_own
    }

    /// The index of the newest base that makes all earlier ones unnecessary for the points from `start` on.
    fn oldest_needed(&self, run: &Run<'_>, start: Timestamp) -> Option<usize> {
        let minor = |base: &Base<'_>| {
            base.snapshot
                .etcd_version
                .parse()
                .ok()
                .map(|it: Version| it.minor_version())
        };
        (0..run.bases.len()).rfind(|&at| {
            let base = &run.bases[at];
            // After a downgrade, the cluster cannot read it.
            let is_readable = || run.bases[at..].iter().all(|later| minor(later) >= minor(base));
            is_dependable(base) && is_done(base, start) && self.opens_with_segments(run, base) && is_readable()
        })
    }
}

impl History {
    /// Selects what the longest window among the schedules of the pruner's `EtcdCluster` does not need. That window
    /// ends at the last segment if that is before `now`, so a cluster that is down loses nothing.
    pub(crate) fn expired(&self, pruner: Pruner<'_>, now: Timestamp) -> Expired {
        let (instance, own) = (pruner.instance, pruner.promise);
        let others = self
            .promises
            .iter()
            .filter(|it| it.instance == own.instance && !it.is_by(own));
        let window = others.map(|it| it.window).fold(own.window, Ord::max);
        let mut runs = self.runs();
        runs.retain(|run| run.timeline.is_of(instance));
        let newest = runs.iter().map(|run| run.end.time).max();
        let Some(start) = newest.and_then(|newest| newest.min(now).checked_sub(window).ok()) else {
            return Expired::default();
        };
        // Data is deleted only after later data has been restorable for a full window, which leaves time to notice that
        // the later data is wrong.
        let settled = runs.iter().filter(|run| run.start().is_some_and(|it| it.time <= start));
        let replaced_before = settled.map(|run| run.end.time.min(start)).max();
        let is_replaced = |time: Timestamp| replaced_before.is_some_and(|before| time < before);
        let (mut segments, mut needed) = (Vec::<SegmentName>::new(), BTreeSet::new());
        for run in &runs {
            if is_replaced(run.end.time) {
                segments.extend(run.segments);
                continue;
            }
            let oldest = pruner.oldest_needed(run, start);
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
    /// the daily ones, a short retention would leave pruning no later base to move on to. An encrypted snapshot stands in
    /// only for those of its own schedule, as another may have other recipients.
    pub(crate) fn needed_bases(&self) -> BTreeSet<&str> {
        let mut needed = BTreeSet::new();
        for run in self.runs() {
            let mut seen = BTreeSet::new();
            for Base { snapshot, taken } in run.bases.into_iter().filter(is_dependable) {
                let readers = snapshot.schedule.as_ref().filter(|_| snapshot.encrypted);
                if seen.insert((Offset::UTC.to_datetime(taken).date(), readers, &snapshot.etcd_version)) {
                    needed.insert(snapshot.key.as_str());
                }
            }
        }
        needed
    }

    /// True for a snapshot that the archiver took more than a day before `now`, for a timeline that has no segment any more.
    pub(crate) fn is_orphan(&self, snapshot: &SavedSnapshot, now: Timestamp) -> bool {
        let is_gone = |timeline| self.segments.iter().all(|name| name.timeline != timeline);
        TimelineId::of_base(snapshot).is_some_and(is_gone)
            && Base::of(snapshot).is_some_and(|base| now.duration_since(base.taken) > SignedDuration::from_hours(24))
    }
}

/// False for the snapshot of a one-off backup, which its owner may delete at any time.
fn is_dependable(base: &Base<'_>) -> bool {
    base.snapshot.schedule.is_some()
}

/// True if the snapshot was complete at `time`, so that it has no later revision. Both of its times are rounded down.
fn is_done(base: &Base<'_>, time: Timestamp) -> bool {
    let since = u64::try_from(time.duration_since(base.taken).as_secs());
    since.is_ok_and(|since| since >= base.snapshot.seconds.saturating_add(2))
}

/// The segments that a base replaces, except the latest, which shows that the archiver was following when the base was taken.
fn before(run: &Run<'_>, base: &Base<'_>) -> Vec<SegmentName> {
    let is_before = |name: &&SegmentName| name.last <= base.snapshot.revision && name.to < base.taken;
    let earlier = run.segments.iter().filter(is_before);
    let latest = earlier.clone().max_by_key(|name| (name.last, name.to));
    earlier.filter(|name| Some(*name) != latest).copied().collect()
}
