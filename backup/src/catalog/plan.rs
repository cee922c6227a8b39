//! From a target to the snapshots and segments that reach it, or to the reason why none do.

use std::fmt::Display;

use chrono::{DateTime, Utc};
use muster_api::Reason;
use muster_api::backup::RestoreTarget;
use muster_api::backup_result::SavedSnapshot;
use muster_api::catalog::Point;

use super::{History, Moment, Run, by_timeline};
use crate::catalog::latest::RESTORED;
use crate::error::BackupError;
use crate::formats::segment::{Segment, SegmentName, TimelineId};

/// The most timelines that a message names.
const NAMED: usize = 4;

/// The way to one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) timeline: TimelineId,
    pub(crate) revision: i64,
    /// The newest first, and at least one. A name's revision is a lower bound: take the next if the file is past the target.
    pub(crate) bases: Vec<SavedSnapshot>,
    segments: Vec<SegmentName>,
}

impl Plan {
    /// The segments to read for a base, in order. The first ones may begin before it, and the last ones reach past the target.
    pub(crate) fn segments_for(&self, base: &SavedSnapshot) -> Vec<SegmentName> {
        let needed = self.segments.iter().filter(|name| name.last >= base.revision);
        needed.copied().collect()
    }
}

/// The search for the revision of a time. Names do not tell it: read [`Self::next`] and give it to [`Self::take`], until that answers.
#[derive(Debug, Clone)]
pub(crate) struct TimeSearch {
    pub(crate) timeline: TimelineId,
    time: DateTime<Utc>,
    /// The last revision that is known to have existed at that time.
    before: Moment,
    /// The earliest later point that was seen.
    later: Moment,
    /// Segments that end at the time or later, the first one last.
    unread: Vec<SegmentName>,
}

impl TimeSearch {
    /// The segment to read.
    ///
    /// # Errors
    /// None can tell: the time is inside a catch-up.
    pub(crate) fn next(&mut self) -> Result<SegmentName, BackupError> {
        let next = self.unread.pop().filter(|name| name.after <= self.before.revision);
        next.ok_or_else(|| {
            unreachable(format_args!(
                "cannot restore to {}: the archiver was behind at that time, and etcd keeps no times of revisions. The nearest points \
                 are {} and {}. Choose a revision instead",
                RestoreTarget::Time(self.time),
                Point::from(self.before),
                Point::from(self.later),
            ))
        })
    }

    /// The revision, if this segment proves it.
    pub(crate) fn take(&mut self, segment: &Segment) -> Option<i64> {
        let arrivals = segment.revisions.iter().map(|it| (it.number, it.arrived));
        for (revision, time) in arrivals.chain(segment.marks.iter().map(|it| (it.revision, it.time))) {
            if time <= self.time && (revision, time) > (self.before.revision, self.before.time) {
                self.before = Moment { revision, time };
            } else if time > self.time && time < self.later.time {
                self.later = Moment { revision, time };
            }
        }
        segment.revision_at(self.time)
    }
}

impl History {
    /// The plan for a revision.
    ///
    /// # Errors
    /// No range has it, or several timelines do.
    pub(crate) fn plan_revision(&self, revision: i64, timeline: Option<&str>) -> Result<Plan, BackupError> {
        let runs = self.runs_of(timeline)?;
        let run = containing(&runs, &format!("revision {revision}"), revision, |it| it.revision)?;
        Ok(plan(run, revision))
    }

    /// Begins the search for a time. [`Self::plan_revision`] takes its result.
    ///
    /// # Errors
    /// No range has it, or several timelines do.
    pub(crate) fn search_time(&self, time: DateTime<Utc>, timeline: Option<&str>) -> Result<TimeSearch, BackupError> {
        let runs = self.runs_of(timeline)?;
        let run = containing(&runs, &RestoreTarget::Time(time).to_string(), time, |it| it.time)?;
        let (earlier, unread): (Vec<SegmentName>, Vec<_>) = run.segments.iter().partition(|name| name.to < time);
        let before = earlier.iter().map(|name| (name.last, name.to)).max();
        Ok(TimeSearch {
            timeline: run.timeline,
            time,
            before: before.map_or(run.begin, |(revision, time)| Moment { revision, time }),
            later: run.end,
            unread: unread.into_iter().rev().collect(),
        })
    }

    /// The plan for the last revision.
    ///
    /// # Errors
    /// It cannot be reached, or other data in the store may be what the user wants.
    pub(crate) fn plan_end(&self, timeline: Option<&str>) -> Result<Plan, BackupError> {
        let runs = self.runs_of(timeline)?;
        let ends = by_timeline(&runs).filter_map(<[_]>::last);
        let newest = ends.max_by_key(|run| (run.end.time, run.timeline));
        let newest = newest.ok_or_else(|| self.without_segments())?;
        if let Some(rival) = timeline.is_none().then(|| self.rival(&runs, newest)).flatten() {
            return Err(unreachable(format_args!(
                "cannot choose the end: the newest timeline is {}, which ends with {}, but {rival}. Name a timeline \
                 (spec.bootstrap.restore.timeline or --timeline), or restore a snapshot without until",
                newest.timeline,
                Point::from(newest.end)
            )));
        }
        let truncated = self.truncated.iter().filter(|name| name.timeline == newest.timeline);
        let last = truncated.map(|name| name.last).fold(newest.end.revision, i64::max);
        if newest.bases.is_empty() || last > newest.end.revision {
            let own: Vec<_> = runs
                .iter()
                .filter(|run| run.timeline == newest.timeline)
                .cloned()
                .collect();
            return Err(unreachable(format_args!(
                "cannot restore to the end of timeline {}, revision {last}: a segment or a base snapshot before it is missing or \
                 truncated. {}",
                newest.timeline,
                nearest(&own, last, |it| it.revision)
            )));
        }
        Ok(plan(newest, newest.end.revision))
    }

    /// Describes data that may be better than the end of the `newest` timeline, by the rules of `latest`.
    fn rival(&self, runs: &[Run<'_>], newest: &Run<'_>) -> Option<String> {
        let why = |cluster_id, revision: i64| {
            let is_other = cluster_id != newest.timeline.cluster_id && revision > 1 && newest.end.revision < RESTORED;
            let higher = (revision > newest.end.revision).then(|| format!("has the higher revision {revision}"));
            higher.or_else(|| {
                is_other.then(|| "is from another cluster, from which the newest was not restored".to_owned())
            })
        };
        let mut others = runs.iter().rev().filter(|run| run.timeline != newest.timeline);
        let of_timeline = others.find_map(|run| {
            let takes_turns = !run.timeline.has_instance_of(&newest.timeline) && run.end.time > newest.timeline.started;
            let copy =
                takes_turns.then(|| "is from another EtcdCluster that wrote to the same prefix meanwhile".to_owned());
            let why = why(run.timeline.cluster_id, run.end.revision).or(copy)?;
            Some(format!("timeline {} {why}", run.timeline))
        });
        let of_snapshot =
            |it: &SavedSnapshot| Some(format!("snapshot {} {}", it.key, why(it.cluster_id, it.revision)?));
        of_timeline.or_else(|| self.snapshots.iter().rev().find_map(of_snapshot))
    }

    /// The runs of the named timeline, or of all. There is at least one.
    fn runs_of(&self, timeline: Option<&str>) -> Result<Vec<Run<'_>>, BackupError> {
        let mut runs = self.runs();
        if runs.is_empty() {
            return Err(self.without_segments());
        }
        let Some(timeline) = timeline else { return Ok(runs) };
        let known = names(by_timeline(&runs).map(|runs| runs[0].timeline).collect());
        runs.retain(|run| run.timeline.to_string() == timeline);
        match runs.is_empty() {
            false => Ok(runs),
            true => Err(unreachable(format_args!(
                "the store has no timeline {timeline} of {}: choose one of {known}",
                self.cluster
            ))),
        }
    }

    fn without_segments(&self) -> BackupError {
        unreachable(format_args!(
            "the store has no continuous backup of {}: check the store and the name, or restore a snapshot without until",
            self.cluster
        ))
    }
}

fn plan(run: &Run<'_>, revision: i64) -> Plan {
    let bases = run.bases.iter().rev().filter(|base| base.snapshot.revision <= revision);
    Plan {
        timeline: run.timeline,
        revision,
        bases: bases.map(|base| base.snapshot.clone()).collect(),
        segments: run.segments.iter().filter(|it| it.after < revision).copied().collect(),
    }
}

/// The one run that reaches `at`, a revision or a time. A timeline that has a gap there still makes the target ambiguous.
fn containing<'a, 'b, T: Ord + Copy>(
    runs: &'a [Run<'b>],
    target: &str,
    at: T,
    position: fn(&Moment) -> T,
) -> Result<&'a Run<'b>, BackupError> {
    let has_begun = |run: &Run<'_>| run.start().is_some_and(|start| position(&start) <= at);
    let lasts = |run: &Run<'_>| position(&run.end) >= at;
    let spanning = by_timeline(runs).filter(|runs| runs.iter().any(has_begun) && runs.iter().any(lasts));
    let spanning: Vec<_> = spanning.map(|runs| runs[0].timeline).collect();
    if spanning.len() > 1 {
        return Err(unreachable(format_args!(
            "several timelines contain {target}: {}. Name one in spec.bootstrap.restore.timeline or --timeline",
            names(spanning)
        )));
    }
    runs.iter().find(|run| has_begun(run) && lasts(run)).ok_or_else(|| {
        let place = match (spanning.is_empty(), runs.iter().any(lasts)) {
            (false, _) => "in a gap of",
            (true, true) => "outside the ranges of",
            (true, false) => "after the end of",
        };
        let nearest = nearest(runs, at, position);
        unreachable(format_args!(
            "cannot restore to {target}: it is {place} the continuous backup. {nearest}"
        ))
    })
}

/// A sentence with the points next to `at` that can be restored.
fn nearest<T: Ord + Copy>(runs: &[Run<'_>], at: T, position: fn(&Moment) -> T) -> String {
    let ranges = runs
        .iter()
        .filter_map(|run| Some((run.start()?, run.end, run.timeline)));
    let ends = ranges.clone().map(|(_, end, timeline)| (end, timeline));
    let before = ends.filter(|it| position(&it.0) <= at).max_by_key(|it| position(&it.0));
    let starts = ranges.map(|(start, _, timeline)| (start, timeline));
    let after = starts
        .filter(|it| position(&it.0) > at)
        .min_by_key(|it| position(&it.0));
    let describe = |(moment, timeline): (Moment, TimelineId)| format!("{} (timeline {timeline})", Point::from(moment));
    let points: Vec<_> = before.into_iter().chain(after).map(describe).collect();
    match points.is_empty() {
        true => "No base snapshot is left for its segments: restore a snapshot without until".to_owned(),
        false => format!("The nearest that can be restored: {}", points.join(" and ")),
    }
}

/// The newest of these timelines, as a list.
fn names(timelines: Vec<TimelineId>) -> String {
    let more = if timelines.len() > NAMED { ", …" } else { "" };
    let newest = timelines.into_iter().rev().take(NAMED).map(|id| id.to_string());
    newest.collect::<Vec<_>>().join(", ") + more
}

fn unreachable(message: impl Display) -> BackupError {
    BackupError::new(Reason::TargetUnreachable, message.to_string())
}
