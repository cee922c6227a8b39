//! The snapshot that `fetch` and `restore` deliver: one from the store, or one that was built from it.

use std::path::Path;

use hyper::body::Bytes;
use muster_api::protocol::snapshot_source::SnapshotSource;

use crate::cli::{Choice, PointArguments};
use crate::error::BackupError;
use crate::restore::fallback;
use crate::restore::rebuild::{Destination, Rebuild, Rebuilt, Route, Wanted};
use crate::restore::source::ChosenSnapshot;
use crate::store::SnapshotStore;

/// A snapshot that can be delivered any number of times.
pub(crate) enum Payload {
    Stored(ChosenSnapshot),
    Rebuilt(Rebuilt),
}

impl Payload {
    /// The data that `--key`, or `--latest-of` and `--until` select.
    ///
    /// # Errors
    /// The key does not exist, the target cannot be reached, or the snapshot cannot be built.
    pub(crate) async fn select(
        rebuild: &Rebuild<'_>,
        choice: &Choice,
        point: &PointArguments,
        skip_hash_check: bool,
    ) -> Result<Self, BackupError> {
        let Some(cluster) = &choice.latest_of else {
            let key = choice.key.as_deref().unwrap_or_default();
            let snapshot = ChosenSnapshot::find(rebuild.store, key, skip_hash_check).await?;
            return Self::of(rebuild, snapshot).await;
        };
        let wanted = &Wanted::of(cluster, point);
        let built = match Route::find(rebuild.store, rebuild.settings, wanted, rebuild.patience).await {
            Ok((mut route, Destination::Point(point))) => {
                let built = rebuild.until(&mut route, point, wanted).await;
                built.map_err(|error| route.with_dropped(error))
            }
            Ok((_, Destination::Snapshot(saved))) => return Self::of(rebuild, ChosenSnapshot::Own(saved)).await,
            Err(error) => Err(error),
        };
        match built {
            Ok(rebuilt) => Ok(Self::Rebuilt(rebuilt)),
            // A rollback leaves the cluster as it is, and names its data otherwise.
            Err(error) if rebuild.users.is_some() => Err(error),
            Err(error) => Err(wanted.offer_snapshot(rebuild.store, error).await),
        }
    }

    /// A stored snapshot, with the running cluster's users if those are to be kept.
    ///
    /// # Errors
    /// The snapshot is too new, or the users cannot be added.
    async fn of(rebuild: &Rebuild<'_>, snapshot: ChosenSnapshot) -> Result<Self, BackupError> {
        snapshot.is_readable_for(rebuild.etcd_version)?;
        match rebuild.users {
            Some(_) => rebuild.with_users(&snapshot).await.map(Self::Rebuilt),
            None => Ok(Self::Stored(snapshot)),
        }
    }

    /// Describes it for the cluster's status.
    pub(crate) fn source(&self) -> SnapshotSource {
        match self {
            Self::Stored(snapshot) => snapshot.source(),
            Self::Rebuilt(snapshot) => snapshot.source.clone(),
        }
    }

    /// Its size in bytes, if that is known in advance.
    pub(crate) fn size(&self) -> Option<u64> {
        match self {
            Self::Stored(snapshot) => snapshot.size(),
            Self::Rebuilt(snapshot) => Some(snapshot.size()),
        }
    }

    /// Streams the snapshot to `sink`, as `etcdctl snapshot save` writes it. The last part is sent only if every check
    /// has passed.
    ///
    /// # Errors
    /// The store or the scratch files fail, the snapshot is corrupt, or `sink` fails.
    pub(crate) async fn pass_on(
        &self,
        store: &SnapshotStore,
        settings: Option<&Path>,
        mut sink: impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
    ) -> Result<(), BackupError> {
        let snapshot = match self {
            Self::Stored(snapshot) => snapshot,
            Self::Rebuilt(snapshot) => return snapshot.pass_on(sink).await,
        };
        // The sink stays open until the error is complete, or the failure of its connection would be reported instead.
        match (snapshot.pass_on(store, settings, &mut sink).await, snapshot) {
            (Err(error), ChosenSnapshot::Own(saved)) => Err(fallback::offer_earlier(store, saved, error).await),
            (passed, _) => passed,
        }
    }
}
