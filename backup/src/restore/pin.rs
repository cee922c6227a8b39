//! Stops the restore of a pinned source that was left in the values or the manifest after an earlier restore.
//!
//! A confirmation names the newest snapshot that it passes over, so one that is left behind too confirms no later restore.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::protocol::names::RESTORE_INSTEAD_OF;
use muster_api::protocol::snapshot_source::SnapshotSource;

use crate::cli::{RestoreArguments, StoreArguments};
use crate::error::BackupError;
use crate::store::SnapshotStore;

/// Compares `source` with the backups under the new cluster's own name.
///
/// # Errors
/// The user must choose, or those backups cannot be listed.
pub(crate) async fn check(
    arguments: &RestoreArguments,
    source: &SnapshotSource,
    patience: Duration,
) -> Result<(), BackupError> {
    let pinned = &arguments.pinned;
    let (Some(pin), Some(own)) = (&pinned.pin, &pinned.own_name) else {
        return Ok(());
    };
    let store = StoreArguments {
        url: pinned.own_store.as_ref().unwrap_or(&arguments.store.url).clone(),
        ..arguments.store.clone()
    };
    let unlisted = |error: &BackupError| format!("cannot check {} for later snapshots of {own}: {error}", store.url);
    let catalog = match SnapshotStore::open(&store, patience)?.snapshot_catalog(own).await {
        Ok(catalog) => catalog,
        // These credentials have found the source, and may be limited to it.
        Err(error) if error.reason == Reason::StoreRefused && pinned.own_store.is_none() => {
            tracing::warn!("{}", unlisted(&error));
            return Ok(());
        }
        Err(error) => return Err(BackupError::new(error.reason, unlisted(&error))),
    };
    let newest = catalog.passed_over(pin, source, Timestamp::now());
    let Some(newest) = newest.filter(|it| Some(&it.key) != pinned.instead_of.as_ref()) else {
        return Ok(());
    };
    let (named, later) = (source.key.as_deref().unwrap_or_default(), &newest.key);
    let (namespace, name) = own.split_once('/').unwrap_or_default();
    // Only the etcd chart's Job has to end by itself.
    let (setting, choices) = match arguments.unless_voter {
        Some(_) => (
            "startFromSnapshot",
            format!(
                "For the newest data, keep only enabled under startFromSnapshot. For the named data, remove any latestOf, and \
                 set snapshotFilename: \"{named} instead of {later}\". Then upgrade the release."
            ),
        ),
        None => (
            "spec.bootstrap.restore",
            format!(
                "For the newest data, re-create the EtcdCluster with only store, latestOf: {own} and until: {{end: true}} there. \
                 For the named data, run `kubectl --namespace {namespace} annotate --overwrite etcdcluster {name} \
                 {RESTORE_INSTEAD_OF}={later}`"
            ),
        ),
    };
    let requested = SnapshotSource {
        source: format!("the source in {setting}"),
        ..source.clone()
    };
    let message = format!(
        "{} may be left over from an earlier restore, after which {own} saved {later} (taken at {}). Choose one. {choices}",
        requested.describe(),
        newest.taken_at
    );
    Err(BackupError::new(Reason::BackupAmbiguous, message))
}
