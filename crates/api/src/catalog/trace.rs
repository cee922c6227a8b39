//! What snapshots and timelines show of the clusters that wrote them, in one form.

use std::fmt;

use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::{Catalog, Point, Scope, Timeline};
use crate::HexId;
use crate::protocol::backup_result::SavedSnapshot;
use crate::values::time;

/// Every restore, recovery and rollback, in every release, raises the revision above this.
pub const RESTORED: i64 = 1_000_000_000;
/// A snapshot's time is rounded down to a second, and comes from another clock than the archiver's.
pub const SLACK: SignedDuration = SignedDuration::from_secs(2);

#[derive(Debug, Clone, Copy)]
pub(super) enum Stored<'a> {
    Snapshot(&'a SavedSnapshot),
    Timeline(&'a Timeline),
}

/// A snapshot or a timeline, whether or not it can be restored.
#[derive(Debug, Clone, Copy)]
pub(super) struct Trace<'a> {
    pub(super) stored: Stored<'a>,
    pub(super) cluster_id: HexId,
    first_revision: i64,
    pub(super) first_time: Timestamp,
    /// The last revision, and its time.
    pub(super) revision: i64,
    pub(super) time: Timestamp,
}

impl Point {
    /// The time; the epoch if it cannot be read.
    pub(super) fn at(&self) -> Timestamp {
        time::parse(&self.time).unwrap_or_default()
    }
}

impl Catalog {
    /// The snapshots in the catalog's order, then the timelines.
    pub(super) fn traces(&self, scope: Scope<'_>) -> Vec<Trace<'_>> {
        let snapshots = self.snapshots.iter().filter(|it| scope.has(it.cluster_id, None));
        let timelines = self
            .timelines
            .iter()
            .filter(|it| scope.has(it.cluster_id, Some(&it.id)));
        let timelines = timelines.filter_map(Trace::of_timeline);
        snapshots.map(Trace::of_snapshot).chain(timelines).collect()
    }
}

impl<'a> Trace<'a> {
    pub(super) fn of_snapshot(snapshot: &'a SavedSnapshot) -> Self {
        let time = time::parse(&snapshot.taken_at).unwrap_or_default();
        Self {
            stored: Stored::Snapshot(snapshot),
            cluster_id: snapshot.cluster_id,
            first_revision: snapshot.revision,
            first_time: time,
            revision: snapshot.revision,
            time,
        }
    }

    pub(super) fn of_timeline(timeline: &'a Timeline) -> Option<Self> {
        let spans = || timeline.stored.iter().chain(&timeline.ranges).chain(&timeline.gaps);
        let first = spans().map(|span| &span.first).min_by_key(|it| it.revision)?;
        let last = spans()
            .map(|span| &span.last)
            .max_by_key(|it| (it.revision, &it.time))?;
        Some(Self {
            stored: Stored::Timeline(timeline),
            cluster_id: timeline.cluster_id,
            first_revision: first.revision,
            first_time: first.at(),
            revision: last.revision,
            time: last.at(),
        })
    }

    pub(super) fn snapshot(&self) -> Option<&'a SavedSnapshot> {
        match self.stored {
            Stored::Snapshot(snapshot) => Some(snapshot),
            Stored::Timeline(_) => None,
        }
    }

    pub(super) fn is_timeline(&self) -> bool {
        self.snapshot().is_none()
    }

    pub(super) fn is_doubtful(&self) -> bool {
        self.snapshot().is_some_and(|it| it.doubtful)
    }

    /// The `EtcdCluster` that wrote it. Those of snapshots and of timelines do not compare.
    pub(super) fn writer(&self) -> Option<&'a str> {
        match self.stored {
            Stored::Snapshot(snapshot) => snapshot.instance.as_deref(),
            Stored::Timeline(timeline) => timeline.writer(),
        }
    }

    /// True if its cluster has no ancestor.
    pub(super) fn began_empty(&self) -> bool {
        self.first_revision < RESTORED
    }

    /// True if this is later than `earlier`, and may have used its `revision` again: for an unrelated cluster, or after the
    /// volumes were set back. The store need not show that revision, as it may be pruned, in a gap or not yet archived.
    pub(super) fn may_reuse(&self, earlier: &Self, revision: i64) -> bool {
        let is_same = self.cluster_id == earlier.cluster_id;
        if (is_same && (self.is_doubtful() || self.time.duration_since(earlier.time) <= SLACK))
            || self.time < earlier.time
        {
            return false;
        }
        let is_unrelated = !is_same && self.began_empty();
        let lowest = if is_unrelated { 0 } else { self.first_revision + 1 };
        (lowest..self.revision.saturating_add(RESTORED / 2)).contains(&revision)
    }
}

impl fmt::Display for Trace<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (id, revision) = (self.cluster_id, self.revision);
        match self.stored {
            Stored::Snapshot(it) => {
                let doubt = if it.doubtful { ", no quorum" } else { "" };
                let (key, taken) = (&it.key, &it.taken_at);
                write!(
                    f,
                    "{key} (cluster ID {id}, revision {revision}, taken at {taken}{doubt})"
                )
            }
            Stored::Timeline(it) => write!(f, "timeline {} (up to revision {revision})", it.id),
        }
    }
}
