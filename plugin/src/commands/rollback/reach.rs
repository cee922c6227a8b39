//! Looks up a rollback target in the catalog, for the preview. The Job repeats the lookup, and verifies the result
//! against the segments.

use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::catalog::{Catalog, Found, Lineage, Point, Scope, Span, Timeline};
use muster_api::protocol::rollback::order::Source;
use muster_api::values::restore_target::RestoreTarget;

use super::preview::Goal;

/// Returns the ID of the target's timeline, and the data that a rollback to the target restores.
///
/// # Errors
/// The catalog cannot resolve the target.
pub(super) fn find(
    catalog: &Catalog,
    target: RestoreTarget,
    scope: Scope<'_>,
) -> Result<(Option<String>, Goal), String> {
    match catalog.find(target, scope, Timestamp::now()) {
        Ok(Found::Range(timeline, range)) => Ok((Some(timeline.id.clone()), goal(catalog, timeline, range, target))),
        Ok(Found::Snapshot(_)) => Ok((None, Goal::from(target))),
        Err(refusal) => Err(refusal.message),
    }
}

/// The point of the snapshot with this key, if a timeline of its cluster has it.
pub(super) fn of_key(catalog: &Catalog, key: &str) -> Option<Source> {
    let snapshot = catalog.snapshots.iter().find(|snapshot| snapshot.key == key)?;
    let (target, own) = (
        RestoreTarget::Revision(snapshot.revision),
        Lineage(vec![snapshot.cluster_id]),
    );
    find(catalog, target, Scope::new(None, Some(&own))).ok()?;
    // No timeline is named, so that the key of a deleted cluster's snapshot is refused like its revision.
    Some(Source::Point { target, timeline: None })
}

/// Whether the target is not in the future, but is later than what is stored for the current cluster ID and revision.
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
    let is_stored = catalog.end_of(id).is_some_and(|(_, end)| end.compare(target).is_ge());
    target != RestoreTarget::End && !is_stored && present.compare(target).is_ge()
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::archiver::tests::catalog;
    use crate::view::tests::NOW;

    fn found(target: &str, timeline: Option<&str>) -> Result<String, String> {
        let lineage = Lineage(vec![HexId(7)]);
        find(
            &catalog(),
            target.parse().unwrap(),
            Scope::new(timeline, Some(&lineage)),
        )
        .map(|(id, _)| id.unwrap())
    }

    #[test]
    fn a_target_in_one_timeline_is_found_up_to_the_ends_of_a_range() {
        for (target, named, timeline) in [
            ("120", None, "new"),
            ("end", None, "new"),
            ("200", None, "new"),
            ("120", Some("old"), "old"),
            ("end", Some("old"), "old"),
            ("2026-01-01T06:00:00+01:00", Some("old"), "old"),
            ("2026-01-01T12:00:00Z", None, "new"),
        ] {
            assert_eq!(found(target, named).as_deref(), Ok(timeline), "{target}");
        }
    }

    #[test]
    fn another_target_is_refused_with_the_nearest_points_or_the_timelines() {
        let gap = "revision 200 at 2026-01-01T10:00:00.000Z (timeline new) and revision 300 at";
        for (target, named, cause) in [
            ("201", None, gap),
            ("2026-01-01T11:00:00Z", None, gap),
            ("9", None, "restored: revision 100 at"),
            ("401", None, "restored: revision 400 at"),
            ("160", Some("old"), "restored: revision 150 at"),
            ("50", None, "never had, has the target in timeline old"),
            ("2026-01-01T03:00:00Z", None, "never had"),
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
