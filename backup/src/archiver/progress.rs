//! Tracks the archiver's progress and failures. Readiness and metrics are derived from them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::source::Member;
use crate::formats::segment::{SegmentName, TimelineId};

/// The archiver is ready while its lag is less than this plus three intervals.
const TOLERATED: Duration = Duration::from_secs(60);
/// How long a part may fail before the archiver is not ready, whatever its interval.
const LASTING: Duration = Duration::from_secs(40);
/// How often a lasting failure is logged.
const REMINDER: Duration = Duration::from_secs(60);

/// A part of the archiver that can fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Store,
    Watch,
    Base,
    Pruning,
}

/// A watch that is known to show the history of its timeline.
#[derive(Debug, Clone)]
pub(super) struct Watching {
    pub(super) timeline: TimelineId,
    pub(super) member: Member,
    /// Identifies the watch.
    pub(super) since: Instant,
}

/// A point of a timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) timeline: TimelineId,
    pub(super) revision: i64,
}

impl Position {
    pub(super) fn after(segment: SegmentName) -> Self {
        Self {
            timeline: segment.timeline,
            revision: segment.last,
        }
    }
}

/// Whether the newest segments have a snapshot to be applied to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Base {
    /// A base at this revision or a later one is needed.
    Missing(Position),
    /// The base was complete at this instant, so it has no later revision.
    Since(Instant),
}

/// The failure of a part.
#[derive(Debug)]
struct Trouble {
    cause: String,
    since: Instant,
    logged: Instant,
}

#[derive(Debug)]
pub(super) struct Progress {
    limit: Duration,
    pub(super) watching: Option<Watching>,
    pub(super) base: Base,
    /// The first listing of the store has not finished, so a base that counts as missing may exist.
    pub(super) is_listing: bool,
    /// A base is being uploaded, which takes memory.
    pub(super) is_taking_base: bool,
    /// The end of the last segment that this process wrote.
    pub(super) stored: Option<Position>,
    /// The last revision that is known to be restorable.
    revision: i64,
    /// All revisions up to this moment are restorable.
    safe_at: Instant,
    /// Whether this process has confirmed that itself, and has not only inherited it.
    is_proven: bool,
    troubles: BTreeMap<Part, Trouble>,
    /// Bytes of the segments that wait for the store.
    pub(super) queued: usize,
    /// Bytes of the open segment.
    pub(super) open: usize,
    pub(super) gaps: usize,
    /// The end of the latest gap as a Unix time, or 0 if there is none.
    pub(super) last_gap: i64,
    pub(super) segments: u64,
    pub(super) bases: u64,
    pub(super) store_errors: u64,
}

impl Progress {
    pub(super) fn new(interval: Duration, now: Instant) -> Self {
        Self {
            limit: TOLERATED + 3 * interval,
            watching: None,
            base: Base::Since(now),
            is_listing: true,
            is_taking_base: false,
            stored: None,
            revision: 0,
            safe_at: now,
            is_proven: false,
            troubles: BTreeMap::new(),
            queued: 0,
            open: 0,
            gaps: 0,
            last_gap: 0,
            segments: 0,
            bases: 0,
            store_errors: 0,
        }
    }

    /// Takes over the progress of an earlier process, so that a restart does not hide the lag. Its `position` had a base by
    /// `since`. That base does not serve after a gap or a fork that this process has found meanwhile.
    pub(super) fn inherit(&mut self, position: Position, safe_at: Instant, since: Instant) {
        (self.revision, self.safe_at) = (position.revision, safe_at);
        if self.base == Base::Missing(position) {
            self.base = Base::Since(since);
        }
    }

    /// Records that the cluster had no revision after `position` at `at`. This counts only if the store has the
    /// position and a base.
    pub(super) fn confirm(&mut self, position: Position, at: Instant) {
        let has_base = matches!(self.base, Base::Since(since) if since <= at);
        if has_base && self.stored == Some(position) && !self.is_failing(Part::Store) {
            (self.revision, self.safe_at, self.is_proven) = (position.revision, self.safe_at.max(at), true);
        }
    }

    /// Records a complete base. It does not satisfy the need for one if another gap has occurred since it began.
    pub(super) fn add_base(&mut self, position: Position, now: Instant) {
        self.bases += 1;
        if let Base::Missing(needed) = self.base
            && needed.timeline == position.timeline
            && needed.revision <= position.revision
        {
            self.base = Base::Since(now);
        }
    }

    /// Records that the segments up to `position` have lost their base, so that none of them can be restored.
    pub(super) fn lose_base(&mut self, position: Position, now: Instant) {
        (self.base, self.is_proven) = (Base::Missing(position), false);
        let cause = "a snapshot or a segment has disappeared from the store, so a new base snapshot is needed: check the \
                     store's lifecycle rules";
        self.report(Part::Base, Some(cause.to_owned()), now);
    }

    /// When the newest segments got their base, if the store is known to have them up to that moment.
    pub(super) fn settled(&self) -> Option<Instant> {
        match self.base {
            Base::Since(since) if self.is_proven && since <= self.safe_at => Some(since),
            _ => None,
        }
    }

    pub(super) fn revision(&self) -> i64 {
        self.revision
    }

    pub(super) fn lag(&self, now: Instant) -> Duration {
        now.duration_since(self.safe_at)
    }

    /// Describes the state. Returns it as an error if the archiver is not ready.
    pub(super) fn readiness(&self, now: Instant) -> Result<String, String> {
        let (lag, revision) = (self.lag(now), self.revision);
        let state = format!(
            "the archive reaches revision {revision} and is {} s behind",
            lag.as_secs()
        );
        let keeps_failing = self
            .failures()
            .any(|it| now.duration_since(it.since).min(lag) >= LASTING);
        if !self.is_proven {
            Err(format!(
                "the archiver has not caught up since it started: {}",
                self.causes()
            ))
        } else if lag < self.limit && !keeps_failing {
            Ok(state)
        } else {
            Err(format!("{state}: {}", self.causes()))
        }
    }

    /// Why the archive does not advance.
    pub(super) fn causes(&self) -> String {
        let awaited = match self.base {
            _ if self.is_listing => "listing the store",
            Base::Missing(_) => "waiting for a base snapshot",
            Base::Since(_) => "waiting for etcd or the store",
        };
        self.failure().unwrap_or_else(|| awaited.to_owned())
    }

    /// The errors that keep the archive from advancing, if there are any.
    pub(super) fn failure(&self) -> Option<String> {
        let causes: Vec<_> = self.failures().map(|it| it.cause.as_str()).collect();
        (!causes.is_empty()).then(|| causes.join("; "))
    }

    fn failures(&self) -> impl Iterator<Item = &Trouble> {
        let troubles = self.troubles.iter().filter(|(part, _)| **part != Part::Pruning);
        troubles.map(|(_, trouble)| trouble)
    }

    pub(super) fn is_failing(&self, part: Part) -> bool {
        self.troubles.contains_key(&part)
    }

    pub(super) fn report(&mut self, part: Part, trouble: Option<String>, now: Instant) {
        let before = self.troubles.remove(&part);
        match (trouble, before) {
            (Some(cause), Some(before)) if now.duration_since(before.logged) < REMINDER => {
                self.troubles.insert(part, Trouble { cause, ..before });
            }
            (Some(cause), before) => {
                tracing::warn!(?part, "{cause}");
                let (since, logged) = (before.map_or(now, |it| it.since), now);
                self.troubles.insert(part, Trouble { cause, since, logged });
            }
            (None, Some(_)) => tracing::info!(?part, "recovered"),
            (None, None) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::jiff::Timestamp;
    use muster_api::HexId;

    use super::*;

    fn position(revision: i64) -> Position {
        let timeline = TimelineId::new(Timestamp::UNIX_EPOCH, HexId(1), None);
        Position { timeline, revision }
    }

    #[test]
    fn only_what_is_stored_and_has_a_base_counts() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut progress = Progress::new(Duration::from_secs(10), start);
        (progress.base, progress.stored) = (Base::Missing(position(5)), Some(position(7)));
        progress.is_listing = false;
        progress.add_base(position(4), at(1));
        progress.confirm(position(7), at(2));
        assert!(progress.readiness(at(2)).unwrap_err().contains("base snapshot"));
        progress.add_base(position(6), at(4));
        // The base may have revisions that came after this read, and the store lacks revision 8.
        progress.confirm(position(7), at(3));
        progress.confirm(position(8), at(5));
        assert_eq!((progress.revision(), progress.settled()), (0, None));
        progress.confirm(position(7), at(5));
        assert_eq!((progress.revision(), progress.settled()), (7, Some(at(4))));
        assert!(progress.readiness(at(94)).is_ok() && progress.readiness(at(95)).is_err());
    }

    #[test]
    fn an_inherited_base_does_not_serve_after_a_gap_during_the_listing() {
        let start = Instant::now();
        for (needed, reached) in [(5, 9), (8, 5)] {
            let mut progress = Progress::new(Duration::from_secs(10), start);
            (progress.base, progress.stored) = (Base::Missing(position(needed)), Some(position(9)));
            progress.confirm(position(9), start);
            assert!(progress.readiness(start).unwrap_err().contains("listing the store"));
            progress.inherit(position(5), start, start);
            progress.confirm(position(9), start);
            assert_eq!(progress.revision(), reached);
        }
    }

    #[test]
    fn an_idle_cluster_does_not_hide_a_store_that_refuses() {
        let start = Instant::now();
        let later = start + Duration::from_secs(100);
        let mut progress = Progress::new(Duration::from_secs(10), start);
        progress.stored = Some(position(7));
        progress.confirm(position(7), start);
        progress.report(Part::Store, Some("access denied".to_owned()), start);
        progress.confirm(position(7), later);
        let cause = "the archive reaches revision 7 and is 100 s behind: access denied";
        assert_eq!(progress.readiness(later), Err(cause.to_owned()));
    }

    #[test]
    fn a_lasting_failure_or_a_lost_base_shows_within_a_minute_whatever_the_interval() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut progress = Progress::new(Duration::from_secs(300), start);
        progress.stored = Some(position(7));
        progress.confirm(position(7), start);
        for second in [100, 130] {
            progress.report(Part::Store, Some("access denied".to_owned()), at(second));
        }
        assert!(progress.readiness(at(139)).is_ok() && progress.readiness(at(140)).is_err());
        progress.report(Part::Store, None, at(141));
        assert!(progress.readiness(at(141)).is_ok());
        progress.lose_base(position(7), at(142));
        assert!(progress.readiness(at(142)).unwrap_err().contains("lifecycle rules"));
    }
}
