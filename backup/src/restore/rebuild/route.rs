//! Resolves a target and plans how to reach it. A listing cannot show all damage, so the plan is recomputed without
//! whatever turns out to be unusable.

use std::path::Path;
use std::time::{Duration, Instant};

use backon::{BackoffBuilder as _, ExponentialBuilder};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;
use muster_api::catalog::{Catalog, Found, Lineage, Refusal, Scope};
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::protocol::restore_point::RestorePoint;
use muster_api::values::restore_target::RestoreTarget;
use muster_api::values::time;

use crate::catalog::{History, Plan};
use crate::cli::PointArguments;
use crate::error::BackupError;
use crate::formats::age::Keys;
use crate::formats::segment::{Segment, SegmentName, TimelineId};
use crate::restore::fallback;
use crate::store::{SegmentReader, SnapshotStore};

/// An archiver writes at least every 5 minutes. One that has been silent for longer than this is not waited for.
const SILENCE: SignedDuration = SignedDuration::from_mins(6);
/// How far ahead the clock of the user who chose a time may be.
const SKEW: SignedDuration = SignedDuration::from_secs(5);
/// The longest wait for a revision. Unlike a time, it may never come.
const FOR_REVISION: Duration = Duration::from_secs(30);

/// The target that the command line requests.
pub(crate) struct Wanted<'a> {
    cluster: &'a str,
    target: RestoreTarget,
    timeline: Option<String>,
    lineage: Option<Lineage>,
    /// The time whose users and roles are wanted.
    base_before: Option<Timestamp>,
}

/// A resolved target.
pub(crate) enum Destination {
    Point(RestorePoint),
    /// The end of a store whose newest data is a snapshot.
    Snapshot(Box<SavedSnapshot>),
}

impl<'a> Wanted<'a> {
    /// Without `--until`, the target is the end.
    pub(crate) fn of(cluster: &'a str, arguments: &PointArguments) -> Self {
        let target = arguments.until.unwrap_or(RestoreTarget::End);
        let time = match target {
            RestoreTarget::Time(time) => Some(time),
            _ => None,
        };
        Self {
            cluster,
            target,
            timeline: arguments.timeline.map(|id| id.to_string()),
            lineage: arguments.lineage.clone(),
            base_before: arguments.base_before.or(time),
        }
    }

    /// Adds to an error the key of the snapshot that can be restored instead, with fewer writes.
    pub(crate) async fn offer_snapshot(&self, store: &SnapshotStore, error: BackupError) -> BackupError {
        fallback::offer(store, self.cluster, error, |catalog| self.last_snapshot(catalog)).await
    }

    /// The last snapshot before the target, if it is certain which history is meant. The operator names the end by its revision.
    fn last_snapshot<'c>(&self, catalog: &'c Catalog) -> Option<&'c SavedSnapshot> {
        match (self.target, self.scope()) {
            (RestoreTarget::End, Scope::Name) => catalog.latest_snapshot(Timestamp::now()),
            (RestoreTarget::Revision(revision), Scope::Timeline(id)) => {
                let cluster_id = id.parse::<TimelineId>().ok()?.cluster_id;
                let mut own = catalog.snapshots.iter().filter(|saved| saved.cluster_id == cluster_id);
                own.rfind(|saved| !saved.doubtful && saved.revision <= revision)
            }
            _ => None,
        }
    }

    fn scope(&self) -> Scope<'_> {
        Scope::new(self.timeline.as_deref(), self.lineage.as_ref())
    }

    /// True if the target is after all that the store has, and the next segments may bring it.
    fn is_due(&self, history: &History, now: Timestamp) -> bool {
        let timelines = history.segments.chunk_by(|one, next| one.timeline == next.timeline);
        let in_scope = |names: &&[SegmentName]| {
            let id = names[0].timeline;
            self.scope().has(id.cluster_id, Some(&id.to_string()))
        };
        let newest = timelines
            .filter(in_scope)
            .flatten()
            .max_by_key(|name| (name.to, name.last));
        newest.is_some_and(|newest| {
            let is_later = match self.target {
                RestoreTarget::Time(time) => time > newest.to && time <= now + SKEW,
                RestoreTarget::Revision(revision) => revision > newest.last,
                RestoreTarget::End => false,
            };
            is_later && now.duration_since(newest.to) < SILENCE
        })
    }

    /// Adds a hint to a refusal if the target is recent or in the future.
    fn explain(&self, error: BackupError, history: &History, now: Timestamp) -> BackupError {
        let hint = match self.target {
            RestoreTarget::Time(time) if time > now + SKEW => {
                format!("The target is in the future, as it is now {now:.0}: check its date and zone")
            }
            _ if self.is_due(history, now) => {
                "If the archiver is running, try again; to restore all that it has stored, use the target `end`"
                    .to_owned()
            }
            _ => return error,
        };
        error.reworded(|cause| format!("{cause}. {hint}"))
    }
}

/// A cluster's history in a store, without the objects that are known to be damaged.
pub(crate) struct Route<'a> {
    store: &'a SnapshotStore,
    settings: Option<&'a Path>,
    cluster: &'a str,
    history: History,
    /// The last damage that was found.
    damage: Option<BackupError>,
    /// The keys of the bases that this restore cannot use.
    dropped: Vec<String>,
}

impl<'a> Route<'a> {
    /// Resolves a target. If the archiver has yet to store it, waits for up to `patience`.
    ///
    /// # Errors
    /// The target cannot be reached or is ambiguous, the age identity is missing, or the store refuses.
    pub(crate) async fn find(
        store: &'a SnapshotStore,
        settings: Option<&'a Path>,
        wanted: &Wanted<'a>,
        patience: Duration,
    ) -> Result<(Self, Destination), BackupError> {
        let limit = match wanted.target {
            RestoreTarget::Revision(_) => patience.min(FOR_REVISION),
            _ => patience,
        };
        let pauses = ExponentialBuilder::new().with_min_delay(Duration::from_millis(250));
        let mut pauses = pauses
            .with_max_delay(Duration::from_secs(4))
            .without_max_times()
            .build();
        let begin = Instant::now();
        loop {
            let mut route = Self {
                store,
                settings,
                cluster: wanted.cluster,
                history: store.history(wanted.cluster).await?,
                damage: None,
                dropped: Vec::new(),
            };
            let is_due = wanted.is_due(&route.history, Timestamp::now());
            let error = match route.point(wanted).await {
                Ok(point) => return Ok((route, point)),
                Err(error) if error.reason == Reason::TargetUnreachable => error,
                Err(error) if error.reason == Reason::BackupMissing && route.history.snapshots.is_empty() => {
                    let others = store.other_clusters(wanted.cluster).await;
                    return Err(store.missing(format_args!("{error}{others}")));
                }
                Err(error) => return Err(error),
            };
            let Some(pause) = pauses.next().filter(|_| is_due && begin.elapsed() < limit) else {
                let error = wanted.explain(route.blame(error), &route.history, Timestamp::now());
                let others = if route.history.snapshots.is_empty() {
                    store.other_clusters(wanted.cluster).await
                } else {
                    String::new()
                };
                return Err(error.reworded(|cause| format!("{cause}{others}")));
            };
            tracing::info!("waiting for the archiver to store {}", wanted.target.describe());
            tokio::time::sleep(pause).await;
        }
    }

    async fn point(&mut self, wanted: &Wanted<'_>) -> Result<Destination, BackupError> {
        loop {
            if let Some(point) = self.try_point(wanted).await? {
                return Ok(point);
            }
        }
    }

    /// Returns `None` if it found a damaged segment.
    async fn try_point(&mut self, wanted: &Wanted<'_>) -> Result<Option<Destination>, BackupError> {
        let catalog = self.history.catalog();
        let found = catalog.find(wanted.target, wanted.scope(), Timestamp::now());
        if wanted.target == RestoreTarget::End && matches!(wanted.scope(), Scope::Name) {
            self.check_unread(&found).await?;
        }
        let (timeline, range) = match found? {
            Found::Range(timeline, range) => (&timeline.id, range),
            Found::Snapshot(snapshot) => return Ok(Some(Destination::Snapshot(Box::new(snapshot.clone())))),
        };
        let revision = match wanted.target {
            RestoreTarget::End => range.last.revision,
            RestoreTarget::Revision(revision) => revision,
            RestoreTarget::Time(time) => {
                let mut search = self.history.search_time(timeline, time)?;
                loop {
                    let Some(segment) = self.read(search.next()?).await? else {
                        return Ok(None);
                    };
                    if let Some(revision) = search.take(&segment) {
                        break revision;
                    }
                }
            }
        };
        let plan = self.history.plan(timeline, revision, None)?;
        let has_it = |name: &&SegmentName| {
            name.timeline == plan.timeline && (name.after + 1..=name.last).contains(&plan.revision)
        };
        let mut arrived = None;
        if let Some(name) = self.history.segments.iter().find(has_it).copied() {
            let Some(segment) = self.read(name).await? else {
                return Ok(None);
            };
            let revision = segment.revisions.iter().find(|it| it.number == plan.revision);
            arrived = revision.filter(|it| !it.catch_up).map(|it| it.arrived);
        }
        Ok(Some(Destination::Point(RestorePoint {
            timeline: plan.timeline.to_string(),
            revision: plan.revision,
            time: arrived.map(|time| format!("{time:.3}")),
            cluster_id: plan.timeline.cluster_id,
        })))
    }

    /// Checks that the newest data in the catalog is also the newest in the store.
    async fn check_unread(&self, found: &Result<Found<'_>, Refusal>) -> Result<(), BackupError> {
        let chosen = match found {
            Ok(Found::Range(_, range)) => time::parse(&range.last.time).zip(Some(range.last.revision)),
            Ok(Found::Snapshot(snapshot)) => time::parse(&snapshot.taken_at).zip(Some(snapshot.revision)),
            Err(_) if self.history.snapshots.is_empty() => None,
            Err(_) => return Ok(()),
        };
        let read = &self.history.snapshots;
        self.store.check_unread(self.cluster, read, chosen).await
    }

    /// Plans a point from the remaining objects.
    ///
    /// # Errors
    /// They no longer reach the point.
    pub(super) fn plan(&self, point: &RestorePoint, wanted: &Wanted<'_>) -> Result<Plan, BackupError> {
        let plan = self.history.plan(&point.timeline, point.revision, wanted.base_before);
        plan.map_err(|error| self.blame(error))
    }

    /// Names the damage as the cause for which a target cannot be reached.
    fn blame(&self, error: BackupError) -> BackupError {
        match self.damage.clone() {
            Some(damage) => damage.reworded(|cause| format!("{error}. The cause: {cause}")),
            None => error,
        }
    }

    /// Records in an error which bases were found to be unusable.
    pub(crate) fn with_dropped(self, mut error: BackupError) -> BackupError {
        error.unusable = self.dropped;
        error
    }

    pub(super) fn reader(&self, names: Vec<SegmentName>) -> SegmentReader<'a> {
        self.store.read_segments(self.settings, self.cluster, names)
    }

    /// Reads one segment. If it is damaged, returns nothing and avoids it from now on.
    ///
    /// # Errors
    /// The age identity is missing or wrong, or the store refuses.
    pub(super) async fn read(&mut self, name: SegmentName) -> Result<Option<Segment>, BackupError> {
        let read = async {
            let stored = self.store.segment(self.cluster, &name).await?;
            stored.decrypt(&Keys::new(self.settings))?.unpack()
        };
        match read.await {
            Err(error) if error.reason == Reason::ArchiveCorrupt => {
                tracing::warn!("trying without a segment: {error}");
                self.history.segments.retain(|other| *other != name);
                self.history.truncated.push(name);
                self.damage = Some(error);
                Ok(None)
            }
            Err(error) if error.reason == Reason::BackupUnreadable => Err(error.reworded(|cause| {
                format!(
                    "{cause}. This is timeline {}; if a schedule with other age recipients wrote another, name that one",
                    name.timeline
                )
            })),
            read => read.map(Some),
        }
    }

    /// Avoids a base that this restore cannot use.
    pub(super) fn drop_base(&mut self, key: &str, damage: BackupError) {
        tracing::warn!("trying another snapshot: {damage}");
        self.history.snapshots.retain(|snapshot| snapshot.key != key);
        self.dropped.push(key.to_owned());
        self.damage = Some(damage);
    }

    /// Records the revision in a base's file. The revision in its name was read before the snapshot began.
    pub(super) fn correct_base(&mut self, key: &str, revision: i64) {
        tracing::info!("trying an earlier snapshot: {key} has revision {revision}, which is after the target");
        for snapshot in self.history.snapshots.iter_mut().filter(|snapshot| snapshot.key == key) {
            snapshot.revision = revision;
        }
    }
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;

    use super::*;

    #[test]
    fn only_what_a_running_archiver_may_still_store_is_waited_for() {
        let at = |seconds| Timestamp::UNIX_EPOCH + SignedDuration::from_secs(seconds);
        let (old, new) = (
            TimelineId::new(at(0), HexId(1), None),
            TimelineId::new(at(1), HexId(2), None),
        );
        let name = |timeline, last, to| SegmentName {
            timeline,
            after: 1,
            last,
            from: at(2),
            to: at(to),
            catch_up: false,
            size: 1,
            checksum: 1,
        };
        let history = History {
            segments: vec![name(old, 90, 10), name(new, 50, 1000)],
            ..History::default()
        };
        for (target, timeline, now, is_due) in [
            (RestoreTarget::Time(at(1005)), None, 1006, true),
            (RestoreTarget::Time(at(1008)), None, 1006, true),
            (RestoreTarget::Revision(51), None, 1006, true),
            (RestoreTarget::Time(at(500)), None, 1006, false),
            (RestoreTarget::Time(at(1020)), None, 1006, false),
            (RestoreTarget::Time(at(1005)), None, 1400, false),
            (RestoreTarget::Time(at(1005)), Some(old), 1006, false),
            (RestoreTarget::Revision(50), None, 1006, false),
            (RestoreTarget::End, None, 1006, false),
        ] {
            let cluster = "prod/db";
            let wanted = Wanted {
                cluster,
                target,
                timeline: timeline.map(|id| id.to_string()),
                lineage: None,
                base_before: None,
            };
            assert_eq!(wanted.is_due(&history, at(now)), is_due, "{target} at {now}");
        }
    }
}
