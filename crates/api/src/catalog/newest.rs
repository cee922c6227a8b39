//! The newest data in a store. It is not always the right data: it may come from a member that was cut off, or from an empty
//! cluster that took the name after a disaster.

use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::trace::{SLACK, Trace};
use super::{Catalog, Point, Refusal, Scope, Timeline};
use crate::protocol::backup_result::SavedSnapshot;
use crate::protocol::snapshot_source::SnapshotSource;
use crate::values::revision::RevisionScale;
use crate::values::time;
use crate::{HexId, Reason};

impl Catalog {
    /// The newest snapshot of all, whoever took it; none if other data may be better.
    #[must_use]
    pub fn latest_snapshot(&self, now: Timestamp) -> Option<&SavedSnapshot> {
        let traces = without_outdone(&self.traces(Scope::Name), false);
        let newest = newest_snapshot(&traces, now)?;
        match rival(&traces, newest) {
            None => newest.snapshot(),
            Some(_) => None,
        }
    }

    /// The newest snapshot that a restore of `source` under this name would pass over, if its `pin` is left over from an earlier
    /// restore: a restored cluster has been backed up with the same pin, or last with an unknown one.
    #[must_use]
    pub fn passed_over(&self, pin: &str, source: &SnapshotSource, now: Timestamp) -> Option<&SavedSnapshot> {
        // The time of other data proves nothing: another cluster goes on saving, and a copied file looks new.
        let folder = source.key.as_deref().and_then(|key| Some(key.rsplit_once('/')?.0));
        let is_own = folder == Some(self.cluster.as_str()) && source.cluster_id.is_some();
        let taken = source.taken_at.as_deref().filter(|_| is_own).and_then(time::parse);
        let mut later = without_outdone(&self.traces(Scope::Name), false);
        later.retain(|it| !it.began_empty() && Some(it.cluster_id) != source.cluster_id && Some(it.time) > taken);
        let newest = newest_snapshot(&later, now)?.snapshot()?;
        let mut snapshots = later.iter().filter_map(Trace::snapshot);
        (newest.pin.is_none() || snapshots.any(|it| it.pin.as_deref() == Some(pin))).then_some(newest)
    }

    /// Whether `source`, which is from this catalog, is later than the `last` of another cluster's snapshots in `own`, and has writes
    /// that that cluster was not restored with. A later time alone proves nothing, because an idle cluster goes on saving.
    #[must_use]
    pub fn has_moved_on(&self, source: &SnapshotSource, own: &Self, last: &SavedSnapshot) -> bool {
        let time_of = |snapshot: &SavedSnapshot| time::parse(&snapshot.taken_at);
        let is_later = source.taken_at.as_deref().and_then(time::parse) > time_of(last);
        let of_restored = own
            .snapshots
            .iter()
            .filter(|snapshot| snapshot.cluster_id == last.cluster_id);
        let restored_by = of_restored.filter_map(time_of).min();
        let confirmed = || self.snapshots.iter().filter(|snapshot| !snapshot.doubtful);
        let earlier = confirmed().filter(|snapshot| time_of(snapshot) <= restored_by);
        // The end of a continuous backup has writes that only the next snapshot shows.
        let later = confirmed().filter(|snapshot| !self.timelines.is_empty() && time_of(snapshot) > restored_by);
        // If retention has deleted what was restored, the oldest snapshot has at least those writes.
        let restored = later
            .min_by_key(|snapshot| time_of(snapshot))
            .or_else(|| earlier.max_by_key(|snapshot| snapshot.revision))
            .or_else(|| confirmed().min_by_key(|snapshot| time_of(snapshot)));
        is_later && restored.is_some_and(|restored| source.revision > Some(restored.revision))
    }

    /// The timeline of the etcd cluster `id` that can be restored to the latest time, and its end.
    #[must_use]
    pub fn end_of(&self, id: HexId) -> Option<(&Timeline, &Point)> {
        let own = self.timelines.iter().filter(|it| it.cluster_id == id);
        let ends = own.filter_map(|timeline| Some((timeline, timeline.end()?)));
        ends.max_by_key(|(_, end)| &end.time)
    }

    /// The snapshot of the etcd cluster `id` with the most writes.
    #[must_use]
    pub fn best_snapshot_of(&self, id: HexId) -> Option<&SavedSnapshot> {
        let own = self.snapshots.iter().filter(|it| it.cluster_id == id);
        own.max_by_key(|it| it.revision)
    }

    /// The highest revision that any snapshot or segment shows, whether or not it can be restored.
    #[must_use]
    pub fn highest_revision(&self) -> Option<i64> {
        self.traces(Scope::Name).iter().map(|it| it.revision).max()
    }

    /// The snapshot or timeline that `end` stands for. A rollback always goes to the end of a timeline.
    pub(super) fn newest(&self, scope: Scope<'_>, now: Timestamp) -> Result<Option<Trace<'_>>, Refusal> {
        let mut traces = without_outdone(&self.traces(scope), true);
        traces.retain(|it| it.is_timeline() || matches!(scope, Scope::Name));
        let timeline = traces.iter().filter(|it| it.is_timeline()).max_by_key(|it| it.time);
        let newest = match (timeline, newest_snapshot(&traces, now)) {
            (Some(timeline), Some(snapshot)) if is_after(snapshot, timeline) => snapshot,
            (Some(only), _) | (None, Some(only)) => only,
            (None, None) => return Ok(None),
        };
        let Some((rival, why)) = rival(&traces, newest) else {
            return Ok(Some(*newest));
        };
        let question = format!("cannot choose the end: the newest data is {newest}, but {rival} {why}. Choose one");
        Err(match scope {
            Scope::Name => Refusal::new(
                Reason::BackupAmbiguous,
                format!(
                    "{question}, and re-create the EtcdCluster with a snapshot's key in spec.bootstrap.restore.key instead of \
                     latestOf, or with timeline and until: {{end: true}} (--key, or --timeline and --until end). With the etcd \
                     chart, set startFromSnapshot.snapshotFilename to the key."
                ),
            ),
            _ => Refusal::unreachable(format!("{question}: name a timeline, or restore a snapshot by its key")),
        })
    }
}

/// Whether the snapshot is later than the timeline's end. If the times are too close to compare, the revisions decide.
fn is_after(snapshot: &Trace<'_>, timeline: &Trace<'_>) -> bool {
    if snapshot.cluster_id == timeline.cluster_id && snapshot.time.duration_since(timeline.time).abs() <= SLACK {
        snapshot.revision > timeline.revision
    } else {
        snapshot.time > timeline.time
    }
}

/// Leaves out each doubtful snapshot whose writes another snapshot has, or, if `timelines` count, a timeline.
fn without_outdone<'a>(traces: &[Trace<'a>], timelines: bool) -> Vec<Trace<'a>> {
    let is_outdone = |doubtful: &Trace<'_>| {
        let others = traces.iter().filter(|it| timelines || !it.is_timeline());
        let mut own = others.filter(|it| it.cluster_id == doubtful.cluster_id);
        own.any(|other| (other.revision, !other.is_doubtful()) > (doubtful.revision, false))
    };
    let kept = traces.iter().filter(|it| !(it.is_doubtful() && is_outdone(it)));
    kept.copied().collect()
}

/// A clock that was ahead once must not hide all later snapshots.
fn newest_snapshot<'a, 'b>(traces: &'b [Trace<'a>], now: Timestamp) -> Option<&'b Trace<'a>> {
    let snapshots = traces.iter().filter(|it| !it.is_timeline());
    snapshots.max_by_key(|it| {
        (
            it.time.duration_since(now) <= SignedDuration::from_hours(1),
            it.time,
            it.revision,
        )
    })
}

/// Data that may be better than the `newest`, and the reason.
fn rival<'a, 'b>(traces: &'b [Trace<'a>], newest: &Trace<'_>) -> Option<(&'b Trace<'a>, &'static str)> {
    // The archiver goes on after a snapshot. That is more of the same history, and no other.
    let continues = |it: &Trace<'_>| {
        let is_later = newest.time.duration_since(it.time) <= SLACK || newest.is_doubtful();
        it.is_timeline() && !newest.is_timeline() && it.cluster_id == newest.cluster_id && is_later
    };
    // Revisions compare only within a scale. A restore to the short one has abandoned the clusters before it on purpose, unless
    // one of them wrote again afterwards.
    let scale = |it: &Trace<'_>| RevisionScale::of(it.revision.unsigned_abs());
    let own = traces.iter().filter(|it| it.cluster_id == newest.cluster_id);
    let began = own.map(|it| it.first_time).min()?;
    let is_abandoned =
        |it: &Trace<'_>| scale(it) != scale(newest) && !newest.began_empty() && it.time.duration_since(began) <= SLACK;
    let others = traces.iter().filter(|it| !continues(it) && !is_abandoned(it));
    let highest = others.max_by_key(|it| (it.revision, !it.is_timeline()))?;
    if highest.revision > newest.revision {
        return Some((highest, "has a higher revision"));
    }
    // An empty cluster that has had enough writes passes the revision of the one before it.
    let with_data = |it: &&Trace<'_>| it.cluster_id != newest.cluster_id && it.revision > 1;
    let is_unrelated = |it: &&Trace<'_>| newest.began_empty() || (it.is_timeline() && it.first_time > newest.time);
    if let Some(other) = traces.iter().filter(with_data).rfind(is_unrelated) {
        return Some((other, "is from another cluster, from which the newest was not restored"));
    }
    // A restore drill runs beside the original, and has the higher revisions. A predecessor has stopped before its successor begins.
    let ran_beside = |it: &&Trace<'_>| {
        !it.is_timeline() && !it.is_doubtful() && it.time.duration_since(began) > SLACK && it.time <= newest.time
    };
    if let Some(other) = traces.iter().filter(with_data).rfind(ran_beside) {
        return Some((other, "is from another cluster that ran at the same time"));
    }
    let alike = traces.iter().filter(|it| it.is_timeline() == newest.is_timeline());
    let own = alike.clone().filter(|it| it.writer() == newest.writer());
    let since = own.map(|it| it.first_time).filter(|it| *it < newest.time).max()?;
    let is_other = |it: &&Trace<'_>| it.writer().zip(newest.writer()).is_some_and(|(one, own)| one != own);
    let copy = alike
        .filter(is_other)
        .find(|it| it.time > since && it.time <= newest.time)?;
    Some((copy, "is from another EtcdCluster that writes to the same prefix"))
}
