//! Tests of individual situations: forks, gaps, disasters and pruning.

use k8s_openapi::jiff::SignedDuration;
use muster_api::catalog::{Found, Lineage, Scope};
use muster_api::values::restore_target::RestoreTarget;
use muster_api::{HexId, Reason};

use super::*;
use crate::catalog::retention;
use crate::cli::Keep;
use crate::error::BackupError;
use crate::formats::segment::samples::{CLUSTER, INSTANCE, at, base, name, segment, snapshot, timeline};

const DAY: i64 = 86_400;

/// The steps of a restore and of pruning, without a store.
impl History {
    /// The timeline that a target means, and the end of its range.
    pub(super) fn found(&self, target: RestoreTarget, timeline: Option<&str>) -> Result<(String, i64), BackupError> {
        match self.catalog().find(target, Scope::new(timeline, None), at(DAY))? {
            Found::Range(timeline, range) => Ok((timeline.id.clone(), range.last.revision)),
            Found::Snapshot(snapshot) => Ok((snapshot.key.clone(), snapshot.revision)),
        }
    }

    pub(super) fn plan_revision(&self, revision: i64, timeline: Option<&str>) -> Result<Plan, BackupError> {
        self.plan(
            &self.found(RestoreTarget::Revision(revision), timeline)?.0,
            revision,
            None,
        )
    }

    fn plan_end(&self, timeline: Option<&str>) -> Result<Plan, BackupError> {
        let (timeline, revision) = self.found(RestoreTarget::End, timeline)?;
        self.plan(&timeline, revision, None)
    }

    /// The history with an outline of each `page` segments.
    pub(super) fn outlined(&self, page: usize) -> Self {
        let landmarks = Landmarks::of(&self.snapshots);
        let pages = self.segments.chunks(page);
        Self {
            segments: pages.flat_map(|names| landmarks.outline(names.to_vec())).collect(),
            ..self.clone()
        }
    }

    pub(super) fn expired_for(&self, instance: Option<&str>, window: SignedDuration, now: Timestamp) -> prune::Expired {
        let promise = &Promise::new(instance, Some("nightly"), window.try_into().unwrap());
        self.expired(
            Pruner {
                instance,
                promise,
                timeline: None,
            },
            now,
        )
    }
}

/// Adds a base and segments of `step` revisions, in which revision N arrives in second N + `delay`.
fn add(history: &mut History, timeline: TimelineId, (after, last): (i64, i64), step: i64, delay: i64) {
    history.cluster = CLUSTER.to_owned();
    history.snapshots.push(base(timeline, after, after + delay));
    for after in (after..last).step_by(usize::try_from(step).unwrap()) {
        history.segments.push(SegmentName {
            after,
            last: after + step,
            from: at(after + 1 + delay),
            to: at(after + step + delay),
            ..name(timeline, &segment(1, 2))
        });
    }
    history.segments.sort();
}

fn history(after: i64, last: i64) -> History {
    let mut history = History::default();
    add(&mut history, timeline(0), (after, last), 10, 0);
    history
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: Result<T, BackupError>, words: &[&str]) {
    let error = result.unwrap_err();
    let is_choice = error.to_string().contains("re-create the EtcdCluster");
    let reason = if is_choice {
        Reason::BackupAmbiguous
    } else {
        Reason::TargetUnreachable
    };
    assert_eq!(error.reason, reason);
    assert!(words.iter().all(|it| error.to_string().contains(it)), "{error}");
}

fn bases(plan: &Plan) -> Vec<i64> {
    plan.bases.iter().map(|base| base.revision).collect()
}

#[test]
fn only_snapshots_of_the_same_history_are_bases() {
    let mut history = history(10, 100);
    history.segments[6].catch_up = true;
    let changed = |change: fn(&mut SavedSnapshot)| {
        let mut snapshot = snapshot(40, 40);
        change(&mut snapshot);
        snapshot
    };
    history.snapshots.extend([
        snapshot(30, 30),
        snapshot(95, 95),
        changed(|it| it.doubtful = true),
        changed(|it| it.instance = Some("copy".to_owned())),
        changed(|it| it.cluster_id = HexId(0xb)),
        base(timeline(1), 40, 40),
        // Taken before the timeline, after it, in a catch-up, and with a revision that the archiver saw only later.
        snapshot(41, 5),
        snapshot(42, 200),
        snapshot(75, 75),
        snapshot(65, 25),
    ]);
    let plan = |revision| history.plan(&timeline(0).to_string(), revision, None);
    assert_eq!(bases(&plan(100).unwrap()), [95, 30, 10]);
    let plan = plan(45).unwrap();
    assert_eq!(bases(&plan), [30, 10]);
    let read: Vec<_> = plan.segments_for(&plan.bases[0]).iter().map(|it| it.last).collect();
    assert_eq!(read, [30, 40, 50]);
}

#[test]
fn a_missing_segment_is_a_gap_until_the_next_base() {
    let mut history = history(10, 100);
    history.segments.remove(3);
    assert!(!history.has_base(timeline(0), i64::MAX));
    assert!(history.has_base(timeline(0), 40));
    assert_refused(history.plan_end(None), &["revision 100", "restored: revision 40 at"]);
    history.snapshots.push(snapshot(70, 70));
    assert!(history.has_base(timeline(0), i64::MAX));
    assert_eq!(bases(&history.plan_end(None).unwrap()), [70]);
    let words = ["in a gap", "revision 40 at", "and revision 70 at"];
    assert_refused(history.plan_revision(60, None), &words);
    assert_refused(history.found(RestoreTarget::Time(at(60)), None), &words);
    assert_refused(history.plan_revision(9, None), &["outside", "revision 10 at"]);
    assert_refused(
        history.found(RestoreTarget::Time(at(101)), None),
        &["after the end", "revision 100 at"],
    );
    let table = history.catalog().timeline_table().replace(&timeline(0).to_string(), "");
    let rows: Vec<_> = table.lines().skip(1).map(str::trim).collect();
    assert_eq!(
        rows,
        [
            "restorable   2020-01-01T00:00:11.000Z   2020-01-01T00:00:40.000Z   10-40",
            "gap          2020-01-01T00:00:40.000Z   2020-01-01T00:01:10.000Z   40-70",
            "restorable   2020-01-01T00:01:10.000Z   2020-01-01T00:01:40.000Z   70-100",
        ]
    );
}

#[test]
fn the_end_is_the_last_revision_that_the_store_shows_or_is_refused() {
    let mut truncated = history(10, 100);
    truncated.truncated.extend(truncated.segments.pop());
    assert_refused(truncated.plan_end(None), &["revision 100", "restored: revision 90 at"]);
    let mut outdated = history(10, 100);
    outdated.snapshots.push(snapshot(500, 500));
    let newest = (snapshot(500, 500).key, 500);
    assert_eq!(outdated.found(RestoreTarget::End, None), Ok(newest.clone()));
    let snapshots_alone = History {
        segments: vec![],
        ..outdated.clone()
    };
    assert_eq!(snapshots_alone.found(RestoreTarget::End, None), Ok(newest));
    assert_eq!(outdated.plan_end(Some(&timeline(0).to_string())).unwrap().revision, 100);
}

#[test]
fn after_a_rollback_of_the_volumes_a_shared_revision_needs_a_timeline() {
    let mut history = history(10, 100);
    add(&mut history, timeline(200), (50, 80), 10, 150);
    let (old, new) = (timeline(0).to_string(), timeline(200).to_string());
    assert_refused(history.plan_revision(60, None), &["several timelines", &old, &new]);
    assert_refused(
        history.plan_end(None),
        &[&format!("{old} (up to revision 100) has a higher")],
    );
    assert_refused(history.plan_end(Some("other")), &["no timeline other", &new]);
    assert_eq!(bases(&history.plan_revision(60, Some(&new)).unwrap()), [50]);
    assert_refused(history.plan_revision(90, None), &["may have used that revision too"]);
    assert_eq!(history.plan_revision(90, Some(&old)).unwrap().timeline, timeline(0));
    assert_eq!(history.found(RestoreTarget::Time(at(210)), None).unwrap().0, new);
}

#[test]
fn the_end_is_never_that_of_an_empty_cluster_or_a_copy() {
    let other = |started, id| TimelineId::new(at(started), HexId(id), Some("other"));
    let with = |timeline, revisions: (i64, i64), started: i64| {
        let mut history = history(10, 100);
        add(&mut history, timeline, revisions, 10, started - revisions.0);
        history
    };
    assert_refused(with(other(200, 0xb), (1, 11), 200).plan_end(None), &["higher revision"]);
    let mut busy = with(other(200, 0xb), (1, 501), 200);
    assert_refused(busy.plan_end(None), &["timeline", "is from another cluster"]);
    busy.segments.retain(|name| name.timeline != timeline(0));
    assert_refused(busy.plan_end(None), &["-10 (cluster ID", "is from another cluster"]);
    assert_refused(
        with(other(50, 0xa), (50, 200), 50).plan_end(None),
        &["another EtcdCluster"],
    );
    let restored = with(other(200, 0xb), (1_000_000_100, 1_000_000_110), 200);
    assert_eq!(restored.plan_end(None).unwrap().revision, 1_000_000_110);
}

#[test]
fn old_data_is_pruned_only_after_newer_data_was_restorable_for_a_window() {
    let window = SignedDuration::from_secs(100);
    let mut history = history(10, 100);
    assert_eq!(
        history.expired_for(INSTANCE, window, at(DAY)),
        prune::Expired::default()
    );
    let old = history.clone();
    let mut young = history.clone();
    add(&mut young, timeline(DAY), (50, 100), 10, DAY);
    assert_eq!(
        young.expired_for(INSTANCE, window, at(2 * DAY)),
        prune::Expired::default()
    );
    add(&mut history, timeline(DAY), (50, 200), 10, DAY);
    let expired = history.expired_for(INSTANCE, window, at(2 * DAY));
    assert_eq!((expired.segments, expired.bases), (old.segments, old.snapshots));
    assert_eq!(
        history.expired_for(Some("copy"), window, at(2 * DAY)),
        prune::Expired::default()
    );
}

/// Ten days of hourly snapshots, of which retention keeps one.
#[test]
fn a_short_retention_neither_shortens_the_window_nor_stops_pruning() {
    let (mut whole, mut history) = (History::default(), History::default());
    add(&mut whole, timeline(0), (0, 10 * DAY), 1800, 0);
    history.snapshots = whole.snapshots;
    let keep = Keep {
        last: Some(1),
        ..Keep::default()
    };
    for pair in whole.segments.chunks(2) {
        history.segments.extend(pair);
        let now = pair[1].last;
        let new = snapshot(now, now);
        history.snapshots.push(new.clone());
        let deletable = retention::deletable(&history, &new, keep, at(now));
        let expired = history.expired_for(INSTANCE, SignedDuration::from_hours(72), at(now));
        history
            .snapshots
            .retain(|it| !deletable.contains(it) && !expired.bases.contains(it));
        history.segments.retain(|it| !expired.segments.contains(it));
        assert!(history.plan_revision((now - 3 * DAY).max(0), None).is_ok(), "{now}");
        assert!(
            history.snapshots.len() <= 6 && history.segments.len() <= 4 * 48 + 2,
            "{now}"
        );
    }
    assert!(history.snapshots.iter().all(|it| TimelineId::of_base(it).is_none()));
}

#[test]
fn retention_deletes_the_archivers_bases_once_their_segments_are_gone() {
    let mut history = history(10, 100);
    let deleted = |history: &History, now| retention::deletable(history, &snapshot(200, now), Keep::default(), at(now));
    assert_eq!(deleted(&history, 2 * DAY), []);
    history.segments.clear();
    assert_eq!(deleted(&history, 200), []);
    assert_eq!(deleted(&history, 2 * DAY), history.snapshots);
}

#[test]
fn a_revision_never_means_a_deleted_cluster_unless_its_timeline_is_named() {
    let (mut history, own) = (history(1, 101), Lineage(vec![HexId(0xb)]));
    let rollback = |history: &History| {
        let catalog = history.catalog();
        let found = catalog.find(RestoreTarget::Revision(50), Scope::Cluster(&own), at(DAY));
        found.map(drop).map_err(BackupError::from)
    };
    assert_refused(
        rollback(&history),
        &["no continuous backup of this cluster", "never had"],
    );
    add(
        &mut history,
        TimelineId::new(at(200), HexId(0xb), Some("new")),
        (1, 11),
        10,
        200,
    );
    assert_refused(rollback(&history), &["after the end", "never had"]);
    assert_refused(history.plan_revision(50, None), &["may have used that revision too"]);
    assert!(history.plan_revision(50, Some(&timeline(0).to_string())).is_ok());
}

#[test]
fn timelines_that_two_archivers_wrote_at_once_are_one_history() {
    let mut history = history(10, 100);
    add(&mut history, timeline(1), (12, 52), 10, 0);
    let (long, short) = (timeline(0).to_string(), timeline(1).to_string());
    for target in [RestoreTarget::Revision(30), RestoreTarget::Time(at(30))] {
        assert_eq!(history.found(target, None).unwrap().0, long);
        assert_eq!(history.found(target, Some(&short)).unwrap().0, short);
    }
    // A gap in the one that ends last is no reason to refuse a time that the other has.
    let mut holed = history.clone();
    holed.segments.remove(2);
    assert_eq!(holed.found(RestoreTarget::Time(at(35)), None).unwrap().0, short);
    // A copy of the volumes has the cluster ID too, but another EtcdCluster.
    let copy = TimelineId::new(at(2), timeline(0).cluster_id, Some("copy"));
    add(&mut history, copy, (12, 52), 10, 0);
    assert_refused(history.plan_revision(30, None), &["several timelines"]);
}

#[test]
fn a_schedule_of_a_recreated_cluster_is_listed_once() {
    let promise = |instance| Promise::new(instance, Some("nightly"), std::time::Duration::from_secs(60));
    let history = History {
        promises: vec![promise(INSTANCE), promise(Some("new"))],
        ..History::default()
    };
    assert_eq!(history.catalog().windows.len(), 1);
}

#[test]
fn a_time_prefers_the_users_from_before_it() {
    let mut history = history(10, 100);
    history
        .snapshots
        .extend([base(timeline(0), 40, 40), base(timeline(0), 40, 45)]);
    let taken = |time| {
        let plan = history.plan(&timeline(0).to_string(), 40, time).unwrap();
        plan.bases
            .iter()
            .map(|base| base.taken_at[17..19].to_owned())
            .collect::<Vec<_>>()
    };
    assert_eq!(taken(None), ["45", "40", "10"]);
    assert_eq!(taken(Some(at(42))), ["40", "10", "45"]);
}
