//! The snapshot that a command names: one of Muster's, or an object that another tool has put into the store.

use std::io::{self, Write};
use std::path::Path;

use hyper::body::Bytes;
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::protocol::snapshot_source::SnapshotSource;
use muster_api::values::version::Version;
use muster_snapshot::{UnpackError, UnpackOptions, unpack};
use object_store::ObjectMeta;
use tokio::sync::mpsc;

use crate::error::BackupError;
use crate::store::download;
use crate::store::{SnapshotStore, is_own};

/// A snapshot in a store.
#[derive(Debug, Clone)]
pub(crate) enum ChosenSnapshot {
    /// A snapshot with an entry.
    Own(Box<SavedSnapshot>),
    /// It is an object without an entry, in any format that [`unpack`] knows.
    Foreign { object: ObjectMeta, skip_hash_check: bool },
}

impl From<SavedSnapshot> for ChosenSnapshot {
    fn from(saved: SavedSnapshot) -> Self {
        Self::Own(Box::new(saved))
    }
}

impl ChosenSnapshot {
    /// Finds the snapshot at a key.
    ///
    /// # Errors
    /// There is none, or the store refuses the request.
    pub(crate) async fn find(store: &SnapshotStore, key: &str, skip_hash_check: bool) -> Result<Self, BackupError> {
        let foreign = if is_own(key) { None } else { store.object(key).await? };
        match foreign {
            Some(object) => Ok(Self::Foreign {
                object,
                skip_hash_check,
            }),
            None => store.entry(key).await.map(Self::from),
        }
    }

    /// Describes it for the cluster's status.
    pub(crate) fn source(&self) -> SnapshotSource {
        match self {
            Self::Own(saved) => SnapshotSource::from(&**saved),
            Self::Foreign { object, .. } => SnapshotSource {
                key: Some(object.location.to_string()),
                taken_at: Timestamp::from_second(object.last_modified.timestamp())
                    .ok()
                    .map(|time| time.to_string()),
                ..SnapshotSource::default()
            },
        }
    }

    /// Bytes of the snapshot, if they are known before it is unpacked.
    pub(crate) fn size(&self) -> Option<u64> {
        match self {
            Self::Own(saved) => Some(saved.size),
            Self::Foreign { .. } => None,
        }
    }

    /// Refuses a snapshot of a later minor version than the one that will start from it. etcd would restore the data
    /// anyway, and then exit at every start, or could no longer be upgraded.
    ///
    /// # Errors
    /// The snapshot is too new. The seat checks the version of another tool's snapshot, which it reads from the
    /// database.
    pub(crate) fn is_readable_for(&self, version: Option<Version>) -> Result<(), BackupError> {
        let Self::Own(snapshot) = self else { return Ok(()) };
        let from = snapshot.etcd_version.parse::<Version>().ok();
        match (from, version) {
            (Some(from), Some(to)) if from.minor_version() > to.minor_version() => Err(BackupError::new(
                Reason::BackupTooNew,
                format!(
                    "snapshot {} is from etcd {from}, and etcd {to} cannot read it: set spec.version to {from} or later \
                     (in the etcd chart, image.tag)",
                    snapshot.key
                ),
            )),
            _ => Ok(()),
        }
    }

    /// Streams the snapshot to `sink`, as `etcdctl snapshot save` writes it. The last part is sent only if every check
    /// has passed.
    ///
    /// # Errors
    /// The store fails, the snapshot is corrupt, or `sink` fails.
    pub(crate) async fn pass_on(
        &self,
        store: &SnapshotStore,
        settings: Option<&Path>,
        mut sink: impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
    ) -> Result<(), BackupError> {
        let (object, options) = match self {
            Self::Own(saved) => return download::pass_on(store, settings, saved, sink).await,
            Self::Foreign {
                object,
                skip_hash_check,
            } => (object, UnpackOptions::new(*skip_hash_check)),
        };
        let (sender, mut parts) = mpsc::channel(1);
        let reader = store.reader(object);
        let unpacking = tokio::task::spawn_blocking(move || unpack(reader, PartWriter(sender), options));
        while let Some(part) = parts.recv().await {
            sink(part).await?;
        }
        let unpacked = unpacking
            .await
            .unwrap_or_else(|error| Err(UnpackError::Read(error.into())));
        unpacked.map(drop).map_err(|error| unusable(object, &error))
    }
}

/// Returns the store's own error if that is the cause, so that an unresponsive store is retried.
fn unusable(object: &ObjectMeta, error: &UnpackError) -> BackupError {
    let of_store = match error {
        UnpackError::Read(error) => error.get_ref().and_then(|cause| cause.downcast_ref::<BackupError>()),
        _ => None,
    };
    of_store.cloned().unwrap_or_else(|| {
        let message = format!("cannot restore object {}: {error}", object.location);
        BackupError::new(Reason::BackupUnreadable, message)
    })
}

/// Passes what is written from the unpacking thread to the runtime.
pub(crate) struct PartWriter(pub(crate) mpsc::Sender<Bytes>);

impl Write for PartWriter {
    fn write(&mut self, part: &[u8]) -> io::Result<usize> {
        let sent = self.0.blocking_send(Bytes::copy_from_slice(part));
        sent.map(|()| part.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;

    use super::*;

    #[test]
    fn a_snapshot_is_restored_only_by_the_same_minor_version_or_a_later_one() {
        let brought = |from: &str, to: Option<&str>| {
            let snapshot = SavedSnapshot {
                key: "prod/db/1-12".into(),
                taken_at: String::new(),
                revision: 12,
                cluster_id: HexId(7),
                etcd_version: from.into(),
                size: 0,
                stored_size: 0,
                sha256: String::new(),
                encrypted: false,
                verified: false,
                doubtful: false,
                schedule: None,
                instance: None,
                seconds: 0,
                pin: None,
                pruned: vec![],
            };
            ChosenSnapshot::from(snapshot)
                .is_readable_for(to.map(|to| to.parse().unwrap()))
                .is_ok()
        };
        assert!(brought("3.6.16", Some("3.6.1")) && brought("3.5.35", Some("3.7.3")) && brought("3.7.3", None));
        assert!(!brought("3.7.3", Some("3.6.16")) && !brought("3.6.0", Some("v3.5.35")));
    }
}
