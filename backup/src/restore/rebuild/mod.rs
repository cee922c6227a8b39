//! `--latest-of` and `--users-from`: a snapshot is built from a stored one, the segments after it, and the users of a running cluster.
//!
//! ```text
//!   base      store ▶ age ▶ zstd ▶ check against the entry ▶ scratch file ─┐
//!   segments  store ▶ checksum ▶ age ▶ zstd ▶ comparison of overlaps ──────┼▶ replay ▶ checkpoint ▶ Rebuilt
//!   users     etcd ▶ check of its hash ▶ scratch file ─────────────────────┘
//! ```
//!
//! All checks are over before a [`Rebuilt`] exists, and so before its first byte is delivered.

mod apply;
mod route;
mod scratch;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::Bytes;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::protocol::restore_point::RestorePoint;
use muster_api::protocol::snapshot_source::SnapshotSource;
use muster_api::values::version::Version;
use muster_replay::{Folded, Replay, ReplayError, Verification};
use tokio::sync::mpsc;
use url::Url;

use crate::cli::CertificateArguments;
use crate::error::BackupError;
use crate::etcd;
use crate::formats::age;
use crate::restore::source::{ChosenSnapshot, PartWriter};
use crate::store::SnapshotStore;
pub(crate) use route::{Destination, Route, Wanted};
use scratch::ScratchFile;

/// The running cluster whose users are kept.
#[derive(Clone, Copy)]
pub(crate) struct Users<'a> {
    pub(crate) endpoints: &'a [Url],
    pub(crate) certificates: &'a CertificateArguments,
}

/// The inputs for building a snapshot.
pub(crate) struct Rebuild<'a> {
    pub(crate) store: &'a SnapshotStore,
    pub(crate) settings: Option<&'a Path>,
    pub(crate) scratch: &'a Path,
    /// The etcd version that will start from the snapshot.
    pub(crate) etcd_version: Option<Version>,
    pub(crate) users: Option<Users<'a>>,
    pub(crate) patience: Duration,
}

/// A snapshot that has passed all checks. Its scratch files last as long as it does.
pub(crate) struct Rebuilt {
    folded: Arc<Folded>,
    pub(crate) source: SnapshotSource,
}

impl Rebuild<'_> {
    /// Builds the snapshot of a point in the continuous backup, from the first base that is usable.
    ///
    /// # Errors
    /// The point cannot be reached, or the store, the scratch directory or the cluster with the users fails.
    pub(crate) async fn until(
        &self,
        route: &mut Route<'_>,
        point: RestorePoint,
        wanted: &Wanted<'_>,
    ) -> Result<Rebuilt, BackupError> {
        // Each iteration that does not return removes a base or a segment from the route.
        loop {
            let plan = route.plan(&point, wanted)?;
            let base = &plan.bases[0];
            let (snapshot, names) = (ChosenSnapshot::from(base.clone()), plan.segments_for(base));
            let (key, count) = (&base.key, names.len());
            if let Err(error) = self.can_read(base) {
                route.drop_base(key, error);
                continue;
            }
            tracing::info!("building {} from snapshot {key} and {count} segments", point.pinned());
            let replay = match self.open(&snapshot).await {
                Err(error) if matches!(error.reason, Reason::BackupUnreadable | Reason::BackupMissing) => {
                    route.drop_base(key, error);
                    continue;
                }
                opened => opened?,
            };
            if replay.revision() > point.revision {
                route.correct_base(key, replay.revision());
                continue;
            }
            let is_base = replay.revision() == point.revision;
            let Some(replay) = apply::segments(route, names, replay, point.revision, self.scratch).await? else {
                continue;
            };
            let source = SnapshotSource {
                taken_at: point.time.or_else(|| is_base.then(|| base.taken_at.clone())),
                timeline: Some(point.timeline),
                ..snapshot.source()
            };
            return self.finish(replay, source).await;
        }
    }

    /// Refuses a base that is too new, or encrypted while there is no identity.
    fn can_read(&self, base: &SavedSnapshot) -> Result<(), BackupError> {
        if base.encrypted {
            age::identity_file(self.settings)?;
        }
        ChosenSnapshot::from(base.clone()).is_readable_for(self.etcd_version)
    }

    /// Builds a snapshot with the keys of a stored one.
    ///
    /// # Errors
    /// The snapshot is corrupt, or the store, the scratch directory or the cluster with the users fails.
    pub(crate) async fn with_users(&self, snapshot: &ChosenSnapshot) -> Result<Rebuilt, BackupError> {
        self.finish(self.open(snapshot).await?, snapshot.source()).await
    }

    /// Downloads a base, if there is free space for it. What the segments add is unknown: they may only overwrite.
    async fn open(&self, snapshot: &ChosenSnapshot) -> Result<Replay, BackupError> {
        let mut file = ScratchFile::new(self.scratch, snapshot.size().unwrap_or(0))?;
        let write = async |part: Bytes| file.write(&part);
        snapshot.pass_on(self.store, self.settings, write).await?;
        let (file, scratch) = (file.finish()?, self.scratch.to_owned());
        let opened = blocking(move || Replay::open(&file.path(), &scratch)).await;
        let key = snapshot.source().key.unwrap_or_default();
        opened.map_err(|error| failure(&format!("snapshot {key}"), error, self.scratch))
    }

    async fn finish(&self, mut replay: Replay, source: SnapshotSource) -> Result<Rebuilt, BackupError> {
        // As late as possible, because a later change of users is lost.
        if let Some(users) = self.users {
            replay = self.add_users(replay, users).await?;
        }
        let what = format!("revision {}", replay.revision());
        let folded = blocking(move || replay.finish()).await;
        let folded = folded.map_err(|error| failure(&what, error, self.scratch))?;
        let summary = folded.summary();
        let check = match summary.verification {
            Verification::Verified(revision) => format!("the data matches etcd's hash at revision {revision}"),
            Verification::NoCheckpoint | Verification::Compacted => "no checkpoint applies".to_owned(),
        };
        tracing::info!(
            "built {what} with {} keys in {} bytes; {check}",
            summary.keys,
            summary.size
        );
        Ok(Rebuilt {
            folded: Arc::new(folded),
            source: SnapshotSource {
                revision: Some(summary.revision),
                ..source
            },
        })
    }

    async fn add_users(&self, mut replay: Replay, users: Users<'_>) -> Result<Replay, BackupError> {
        let explain =
            |error: BackupError| BackupError::new(error.reason, format!("cannot read the current users: {error}"));
        let members = etcd::find(users.endpoints, users.certificates).await;
        let choice = etcd::choose(members.map_err(explain)?).await;
        let member = choice.map_err(explain)?.source;
        tracing::info!("taking users and roles from {}", member.url);
        let mut file = ScratchFile::new(self.scratch, member.status.size)?;
        let received = etcd::receive(&member, tokio::io::sink(), |part| file.write(part), self.patience).await;
        received.map_err(explain)?;
        let file = file.finish()?;
        let added = blocking(move || replay.users_from(&file.path()).map(|()| replay)).await;
        added.map_err(|error| failure(&format!("the users of {}", member.url), error, self.scratch))
    }
}

impl Rebuilt {
    /// Its size in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.folded.summary().size
    }

    /// Streams the snapshot to `sink`, as `etcdctl snapshot save` writes it.
    ///
    /// # Errors
    /// The scratch files cannot be read, or `sink` fails.
    pub(crate) async fn pass_on(
        &self,
        mut sink: impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
    ) -> Result<(), BackupError> {
        let ((sender, mut parts), folded) = (mpsc::channel(2), Arc::clone(&self.folded));
        let writing = blocking(move || folded.write(PartWriter(sender)));
        while let Some(part) = parts.recv().await {
            sink(part).await?;
        }
        let written = writing.await.map(drop);
        written.map_err(|error| BackupError::new(Reason::SnapshotFailed, error.to_string()))
    }
}

/// Starts work on a thread at once.
fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> impl Future<Output = T> {
    let task = tokio::task::spawn_blocking(work);
    async {
        task.await
            .unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()))
    }
}

fn failure(what: &str, error: ReplayError, folder: &Path) -> BackupError {
    let before = |revision: i64| format!(". Restore to a revision before {revision}, or restore a snapshot by its key");
    let (reason, advice) = match &error {
        ReplayError::Scratch(error) | ReplayError::Write(error) => return scratch::unusable(folder, error),
        ReplayError::Corrupt(_) => (Reason::BackupUnreadable, String::new()),
        ReplayError::NotConsecutive { expected: revision, .. } | ReplayError::InvalidRevision { revision, .. } => {
            (Reason::ArchiveCorrupt, before(*revision))
        }
        ReplayError::CheckpointDiffers { expected, .. } => (Reason::ArchiveCorrupt, before(expected.revision)),
    };
    BackupError::new(reason, format!("cannot restore {what}: {error}{advice}"))
}
