//! Whether a catalog has a target, and in which timeline. The Job checks it again, against the segments themselves.

use std::cmp::Ordering;

use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::backup::target::RestoreTarget;
use muster_api::catalog::{Catalog, Point, Span, Timeline};

use super::preview::Goal;
use crate::archiver::newest_of;

/// The ID of the one timeline that has the target, and what a rollback to it restores.
///
/// # Errors
/// No timeline has it, or several do. The message names the nearest points, or the timelines.
pub(super) fn find(catalog: &Catalog, target: RestoreTarget, named: Option<&str>) -> Result<(String, Goal), String> {
    let timelines = catalog.timelines.iter();
    let timelines: Vec<_> = timelines.filter(|it| named.is_none_or(|id| it.id == id)).collect();
    if let (Some(id), true) = (named, timelines.is_empty()) {
        return Err(format!("the store has no timeline {id}"));
    }
    let contains = |range: &&Span| compare(&range.first, target).is_le() && compare(&range.last, target).is_ge();
    let found = timelines.iter().filter_map(|timeline| match target {
        RestoreTarget::End => Some((*timeline, timeline.ranges.last()?)),
        _ => Some((*timeline, timeline.ranges.iter().find(contains)?)),
    });
    match found.collect::<Vec<_>>().as_slice() {
        [(timeline, range)] => Ok((timeline.id.clone(), goal(catalog, timeline, range, target))),
        [] => Err(unreachable(&timelines, target)),
        several => {
            let ids: Vec<_> = several.iter().map(|(timeline, _)| timeline.id.as_str()).collect();
            let (target, ids) = (target.describe(), ids.join(", "));
            Err(format!(
                "several timelines have {target}: {ids}. Choose one with --timeline"
            ))
        }
    }
}

/// Whether the target has happened by `now`, but is later than what is stored of the `present` cluster ID and revision.
pub(super) fn is_pending(
    catalog: &Catalog,
    target: RestoreTarget,
    (id, revision): (HexId, Option<i64>),
    now: Timestamp,
) -> bool {
    let present = Point {
        revision: revision.unwrap_or(0),
        time: now.to_string(),
    };
    let is_stored = newest_of(catalog, id).is_some_and(|(_, end)| compare(end, target).is_ge());
    target != RestoreTarget::End && !is_stored && compare(&present, target).is_ge()
}

/// Whether a point is before the target, at it, or after it.
fn compare(point: &Point, target: RestoreTarget) -> Ordering {
    match target {
        RestoreTarget::Revision(revision) => point.revision.cmp(&revision),
        RestoreTarget::Time(_) => point.time.parse::<Timestamp>().ok().cmp(&Goal::from(target).time),
        RestoreTarget::End => Ordering::Less,
    }
}

fn goal(catalog: &Catalog, timeline: &Timeline, range: &Span, target: RestoreTarget) -> Goal {
    let mut goal = Goal::from(target);
    goal.id = Some(timeline.cluster_id);
    match target {
        RestoreTarget::Revision(_) => {}
        RestoreTarget::End => (goal.revision, goal.time) = (Some(range.last.revision), range.last.time.parse().ok()),
        RestoreTarget::Time(_) => {
            let own = catalog
                .snapshots
                .iter()
                .filter(|it| it.cluster_id == timeline.cluster_id);
            let earlier = own.filter(|it| it.taken_at.parse::<Timestamp>().ok() < goal.time);
            let revisions = earlier.map(|it| it.revision).filter(|it| *it <= range.last.revision);
            goal.at_least = revisions.chain([range.first.revision]).max();
        }
    }
    goal
}

fn unreachable(timelines: &[&Timeline], target: RestoreTarget) -> String {
    let ends = timelines.iter().flat_map(|timeline| {
        let points = timeline.ranges.iter().flat_map(|range| [&range.first, &range.last]);
        points.map(|point| (point, timeline.id.as_str()))
    });
    let mut ends: Vec<_> = ends.collect();
    match target {
        RestoreTarget::Revision(_) => ends.sort_by_key(|(point, _)| point.revision),
        _ => ends.sort_by(|(a, _), (b, _)| a.time.cmp(&b.time)),
    }
    let (before, after) = ends.split_at(ends.partition_point(|(point, _)| compare(point, target).is_lt()));
    let nearest = before.last().into_iter().chain(after.first());
    let nearest: Vec<_> = nearest.map(|(point, id)| format!("{point} in timeline {id}")).collect();
    match nearest.is_empty() {
        true => "the continuous backup has nothing to restore yet".to_owned(),
        false => format!(
            "the continuous backup does not have {}. The nearest that it has: {}",
            target.describe(),
            nearest.join(", and ")
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::archiver::tests::catalog;
    use crate::view::tests::NOW;

    fn found(target: &str, timeline: Option<&str>) -> Result<String, String> {
        find(&catalog(), target.parse().unwrap(), timeline).map(|(id, _)| id)
    }

    #[test]
    fn a_target_in_one_timeline_is_found_up_to_the_ends_of_a_range() {
        for (target, named, timeline) in [
            ("10", None, "old"),
            ("200", None, "new"),
            ("120", Some("old"), "old"),
            ("end", Some("old"), "old"),
            ("2026-01-01T06:00:00+01:00", None, "old"),
            ("2026-01-01T12:00:00Z", None, "new"),
        ] {
            assert_eq!(found(target, named).as_deref(), Ok(timeline), "{target}");
        }
    }

    #[test]
    fn another_target_is_refused_with_the_nearest_points_or_the_timelines() {
        let gap = "revision 200 at 2026-01-01T10:00:00.000Z in timeline new, and revision 300 at";
        for (target, named, cause) in [
            ("201", None, gap),
            ("2026-01-01T11:00:00Z", None, gap),
            ("9", None, "has: revision 10 at"),
            ("401", None, "has: revision 400 at"),
            ("160", Some("old"), "has: revision 150 at"),
            ("120", None, "old, new. Choose one with --timeline"),
            ("end", None, "old, new. Choose one with --timeline"),
            ("120", Some("other"), "no timeline other"),
        ] {
            let error = found(target, named).unwrap_err();
            assert!(error.contains(cause), "{target}: {error}");
        }
    }

    #[test]
    fn only_a_target_that_has_happened_since_the_last_segment_is_waited_for() {
        let waits = |target: &str| is_pending(&catalog(), target.parse().unwrap(), (HexId(7), Some(410)), NOW);
        assert!(waits("410") && waits("2026-01-01T23:59:00Z"));
        assert!(!waits("411") && !waits("250") && !waits("2026-01-02T00:00:01Z") && !waits("end"));
    }
}
