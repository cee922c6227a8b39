//! From a target to the data that it means, or to the reason why there is none.

use std::cmp::Ordering;

use k8s_openapi::jiff::Timestamp;

use super::trace::{Stored, Trace};
use super::{Catalog, Point, Scope, Span, Timeline};
use crate::Reason;
use crate::protocol::backup_result::SavedSnapshot;
use crate::values::restore_target::RestoreTarget;

/// The most timelines that a message names.
const NAMED: usize = 4;
const NAME_ONE: &str = "in --timeline or spec.bootstrap.restore.timeline";

/// The data that a target means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Found<'a> {
    /// A point in this range; for `end`, its last.
    Range(&'a Timeline, &'a Span),
    /// For `end`: a snapshot that is newer than every segment.
    Snapshot(&'a SavedSnapshot),
}

/// Why a catalog gives no data.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Refusal {
    /// The machine-readable cause.
    pub reason: Reason,
    /// The cause, and what can be restored instead.
    pub message: String,
}

impl Refusal {
    pub(super) fn new(reason: Reason, message: String) -> Self {
        Self { reason, message }
    }

    pub(super) fn unreachable(message: String) -> Self {
        Self::new(Reason::TargetUnreachable, message)
    }
}

impl Point {
    /// Whether this point is before the target, at it, or after it.
    #[must_use]
    pub fn compare(&self, target: RestoreTarget) -> Ordering {
        match target {
            RestoreTarget::Revision(revision) => self.revision.cmp(&revision),
            RestoreTarget::Time(time) => self.at().cmp(&time),
            RestoreTarget::End => Ordering::Less,
        }
    }
}

impl Timeline {
    fn range_with(&self, target: RestoreTarget) -> Option<&Span> {
        let has = |it: &&Span| it.first.compare(target).is_le() && it.last.compare(target).is_ge();
        self.ranges.iter().find(has)
    }

    /// True if the target is in a range or in a gap.
    fn spans(&self, target: RestoreTarget) -> bool {
        let has_begun = self.ranges.iter().any(|it| it.first.compare(target).is_le());
        let mut spans = self.ranges.iter().chain(&self.gaps);
        has_begun && spans.any(|it| it.last.compare(target).is_ge())
    }

    /// True if the target means the same data in both. Two archivers may each write a timeline of one etcd cluster. At any time
    /// it has one history, but it uses a revision again if its volumes are set back, so for a revision they must have run at once.
    fn is_twin_of(&self, other: &Self, target: RestoreTarget) -> bool {
        let overlaps = |one: &Span| {
            let mut ranges = other.ranges.iter();
            ranges.any(|two| one.first.at() <= two.last.at() && two.first.at() <= one.last.at())
        };
        (self.cluster_id, self.writer()) == (other.cluster_id, other.writer())
            && (matches!(target, RestoreTarget::Time(_)) || self.ranges.iter().any(overlaps))
    }
}

impl Catalog {
    /// Finds what a target means within a scope.
    ///
    /// # Errors
    /// It cannot be restored, or may mean other data too.
    pub fn find(&self, target: RestoreTarget, scope: Scope<'_>, now: Timestamp) -> Result<Found<'_>, Refusal> {
        let in_scope = |it: &&Timeline| scope.has(it.cluster_id, Some(&it.id));
        let timelines: Vec<_> = self.timelines.iter().filter(in_scope).collect();
        if target == RestoreTarget::End {
            return match self.newest(scope, now)? {
                Some(newest) => end(&newest),
                None if matches!(scope, Scope::Name) => Err(self.without_backups()),
                None => Err(self.without_timelines(target, scope)),
            };
        }
        if timelines.is_empty() {
            return Err(self.without_timelines(target, scope));
        }
        let what = target.describe();
        let spanning = without_twins(
            timelines.iter().copied().filter(|it| it.spans(target)).collect(),
            target,
        );
        let place = match spanning[..] {
            [timeline] => match timeline.range_with(target) {
                Some(range) => {
                    return self
                        .unless_reused(timeline, target, scope)
                        .map(|()| Found::Range(timeline, range));
                }
                None => "in a gap of",
            },
            [] if timelines
                .iter()
                .flat_map(|it| it.end())
                .any(|it| it.compare(target).is_ge()) =>
            {
                "outside the ranges of"
            }
            [] => "after the end of",
            _ => {
                let message = format!(
                    "several timelines contain {what}: {}. Name one {NAME_ONE}",
                    names(&spanning)
                );
                return Err(Refusal::unreachable(message));
            }
        };
        Err(Refusal::unreachable(format!(
            "cannot restore to {what}: it is {place} the continuous backup. {}{}",
            nearest(&timelines, target),
            self.strangers(target, scope)
        )))
    }

    /// A revision means the last cluster that may have had it.
    fn unless_reused(&self, timeline: &Timeline, target: RestoreTarget, scope: Scope<'_>) -> Result<(), Refusal> {
        let (RestoreTarget::Revision(revision), Some(found)) = (target, Trace::of_timeline(timeline)) else {
            return Ok(());
        };
        match self.traces(scope).iter().rfind(|it| it.may_reuse(&found, revision)) {
            None => Ok(()),
            Some(later) => Err(Refusal::unreachable(format!(
                "only timeline {} has revision {revision}, but the later {later} is of another history, which may have \
                 used that revision too. If you mean the earlier one, name its timeline {NAME_ONE}",
                timeline.id
            ))),
        }
    }

    fn without_backups(&self) -> Refusal {
        let message = format!(
            "the store has no snapshot of {}; to restore a snapshot from another tool, use key instead of latestOf \
             (in the etcd chart, snapshotFilename)",
            self.cluster
        );
        Refusal::new(Reason::BackupMissing, message)
    }

    fn without_timelines(&self, target: RestoreTarget, scope: Scope<'_>) -> Refusal {
        let cluster = &self.cluster;
        Refusal::unreachable(match scope {
            Scope::Timeline(id) if !self.timelines.is_empty() => {
                let known = names(&self.timelines.iter().collect::<Vec<_>>());
                format!("the store has no timeline {id} of {cluster}: choose one of {known}")
            }
            Scope::Cluster(_) => format!(
                "the store has no continuous backup of this cluster yet{}",
                self.strangers(target, scope)
            ),
            _ => format!(
                "the store has no continuous backup of {cluster}: check the store and the name, or restore a snapshot by its key"
            ),
        })
    }

    /// A further sentence about other clusters' timelines that have the target.
    fn strangers(&self, target: RestoreTarget, scope: Scope<'_>) -> String {
        let Scope::Cluster(lineage) = scope else {
            return String::new();
        };
        let others = self.timelines.iter().filter(|it| !lineage.has(it.cluster_id));
        let others = others.filter(|it| target == RestoreTarget::End || it.range_with(target).is_some());
        match &others.collect::<Vec<_>>()[..] {
            [] => String::new(),
            others => format!(
                ". Another cluster of this name, whose data this one never had, has the target in timeline {}; to use \
                 its data, name that timeline",
                names(others)
            ),
        }
    }
}

/// Keeps one of the timelines of a history: of those that can restore the target, the one that ends last.
fn without_twins(mut timelines: Vec<&Timeline>, target: RestoreTarget) -> Vec<&Timeline> {
    let best = timelines.iter().copied().max_by_key(|it| {
        let end = Trace::of_timeline(it).map(|trace| trace.time);
        (it.range_with(target).is_some(), end)
    });
    if let Some(best) = best {
        timelines.retain(|it| it.id == best.id || !it.is_twin_of(best, target));
    }
    timelines
}

fn end<'a>(newest: &Trace<'a>) -> Result<Found<'a>, Refusal> {
    let timeline = match newest.stored {
        Stored::Snapshot(snapshot) => return Ok(Found::Snapshot(snapshot)),
        Stored::Timeline(timeline) => timeline,
    };
    let range = timeline.ranges.last().filter(|it| it.last.revision == newest.revision);
    range.map(|range| Found::Range(timeline, range)).ok_or_else(|| {
        Refusal::unreachable(format!(
            "cannot restore to the end of timeline {}, revision {}: a segment or a base snapshot before it is missing or \
             truncated. {}",
            timeline.id,
            newest.revision,
            nearest(&[timeline], RestoreTarget::End)
        ))
    })
}

/// A sentence with the points next to the target that can be restored.
fn nearest(timelines: &[&Timeline], target: RestoreTarget) -> String {
    let ends = timelines.iter().flat_map(|timeline| {
        let points = timeline.ranges.iter().flat_map(|range| [&range.first, &range.last]);
        points.map(|point| (point, &timeline.id))
    });
    let mut ends: Vec<_> = ends.collect();
    match target {
        RestoreTarget::Time(_) => ends.sort_by_key(|(point, _)| &point.time),
        _ => ends.sort_by_key(|(point, _)| point.revision),
    }
    let (before, after) = ends.split_at(ends.partition_point(|(point, _)| point.compare(target).is_lt()));
    let points = before.last().into_iter().chain(after.first());
    let points: Vec<_> = points.map(|(point, id)| format!("{point} (timeline {id})")).collect();
    if points.is_empty() {
        "No base snapshot is left for its segments: restore a snapshot by its key".to_owned()
    } else {
        format!("The nearest that can be restored: {}", points.join(" and "))
    }
}

/// The newest of these timelines, as a list.
fn names(timelines: &[&Timeline]) -> String {
    let more = if timelines.len() > NAMED { ", …" } else { "" };
    let newest = timelines.iter().rev().take(NAMED).map(|it| it.id.as_str());
    newest.collect::<Vec<_>>().join(", ") + more
}
