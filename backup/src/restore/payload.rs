//! The snapshot that `fetch` and `restore` deliver: one from the store, or one that was built from it.

use std::path::Path;

use hyper::body::Bytes;
use muster_api::snapshot_source::SnapshotSource;

use crate::error::BackupError;
use crate::restore::rebuild::Rebuilt;
use crate::restore::source::ChosenSnapshot;
use crate::store::SnapshotStore;

/// A snapshot that can be delivered any number of times.
pub(crate) enum Payload {
    Stored(ChosenSnapshot),
    Rebuilt(Rebuilt),
}

impl Payload {
    /// Describes it for the cluster's status.
    pub(crate) fn source(&self) -> SnapshotSource {
        match self {
            Self::Stored(snapshot) => snapshot.source(),
            Self::Rebuilt(snapshot) => snapshot.source.clone(),
        }
    }

    /// Its bytes, if they are known in advance.
    pub(crate) fn size(&self) -> Option<u64> {
        match self {
            Self::Stored(snapshot) => snapshot.size(),
            Self::Rebuilt(snapshot) => Some(snapshot.size()),
        }
    }

    /// Gives `sink` the snapshot as `etcdctl snapshot save` writes it. The last part comes only if every check has passed.
    ///
    /// # Errors
    /// The store or the scratch files fail, the snapshot is corrupt, or `sink` fails.
    pub(crate) async fn pass_on(
        &self,
        store: &SnapshotStore,
        settings: Option<&Path>,
        sink: impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
    ) -> Result<(), BackupError> {
        match self {
            Self::Stored(snapshot) => snapshot.pass_on(store, settings, sink).await,
            Self::Rebuilt(snapshot) => snapshot.pass_on(sink).await,
        }
    }
}
