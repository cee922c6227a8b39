//! Stops the restore of a pinned source that was left in the values or the manifest after an earlier restore.
//!
//! A confirmation names the newest snapshot that it passes over, so one that is left behind too confirms no later restore.
//! Only `any` confirms every restore, for scripts.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::protocol::names::RESTORE_INSTEAD_OF;
use muster_api::protocol::snapshot_source::{INSTEAD_OF_ANY, SnapshotSource};
use muster_api::values::time;

use super::own_snapshots;
use crate::cli::RestoreArguments;
use crate::error::BackupError;
use crate::store::{SnapshotStore, is_own};

/// Compares `source`, which is in `store`, with the backups under the new cluster's own name.
///
/// # Errors
/// The user must choose, or those backups cannot be listed.
pub(crate) async fn check(
    store: &SnapshotStore,
    arguments: &RestoreArguments,
    source: &SnapshotSource,
    patience: Duration,
) -> Result<(), BackupError> {
    let pinned = &arguments.pinned;
    let (Some(pin), Some(own)) = (&pinned.pin, &pinned.own_name) else {
        return Ok(());
    };
    if pinned.instead_of.as_deref() == Some(INSTEAD_OF_ANY) {
        return Ok(());
    }
    // Only the etcd chart's Job has to end by itself.
    let is_of_chart = arguments.unless_voter.is_some();
    let listed = own_snapshots::read(store, arguments, own, patience).await;
    let catalog = listed.map_err(|error| error.reworded(|cause| unchecked(own, cause, is_of_chart)))?;
    let Some(last) = catalog.passed_over(pin, source, Timestamp::now()) else {
        return Ok(());
    };
    if pinned.instead_of.as_ref() == Some(&last.key) {
        return Ok(());
    }
    let key = source.key.as_deref().unwrap_or_default();
    if is_own(key)
        && let Some((cluster, _)) = key.rsplit_once('/')
        && let Ok(sources) = store.snapshot_catalog(cluster).await
        && sources.has_moved_on(source, &catalog, last)
    {
        tracing::info!(
            "the source has changed since it was last restored, and is later than {}",
            last.key
        );
        return Ok(());
    }
    Err(BackupError::new(
        Reason::BackupAmbiguous,
        question(source, own, last, is_of_chart),
    ))
}

/// Says why the snapshots of the cluster `own` are unknown, and how to do without them.
fn unchecked(own: &str, cause: &str, is_of_chart: bool) -> String {
    let (namespace, name) = own.split_once('/').unwrap_or_default();
    let confirmation = if is_of_chart {
        "append \" instead of any\" to latestOf or snapshotFilename under startFromSnapshot, and upgrade the release"
            .to_owned()
    } else {
        format!(
            "run `kubectl --namespace {namespace} annotate --overwrite etcdcluster.etcd.etcd.io {name} \
             {RESTORE_INSTEAD_OF}={INSTEAD_OF_ANY}`"
        )
    };
    format!(
        "the source may be left over from an earlier restore, and the snapshots of {own} itself cannot be checked for later \
         data: {cause}. The restore continues once they can. To restore the source unchecked, now and until you undo this, {confirmation}"
    )
}

/// Asks for a choice between `source` and the `last` snapshot of the cluster `own`.
fn question(source: &SnapshotSource, own: &str, last: &SavedSnapshot, is_of_chart: bool) -> String {
    let named = source.key.as_deref().unwrap_or_default();
    let SavedSnapshot { key, taken_at, .. } = last;
    let (namespace, name) = own.split_once('/').unwrap_or_default();
    let setting = if is_of_chart {
        "startFromSnapshot"
    } else {
        "spec.bootstrap.restore"
    };
    let choices = if is_of_chart {
        format!(
            "For the cluster's own data, keep only enabled under startFromSnapshot. For the named data, remove any latestOf, and \
             set snapshotFilename: \"{named} instead of {key}\". To restore the named source every time, append \" instead of any\" to \
             latestOf or snapshotFilename. Then upgrade the release."
        )
    } else {
        format!(
            "For the cluster's own data, re-create the EtcdCluster with only its own store and latestOf: {own} \
             there. To restore the named source every time, give the following annotation the value any. To restore it this time, run \
             `kubectl --namespace {namespace} annotate --overwrite etcdcluster.etcd.etcd.io {name} {RESTORE_INSTEAD_OF}={key}`"
        )
    };
    let comparison = if source.taken_at.as_deref().and_then(time::parse) > time::parse(taken_at) {
        "The named data has the later time, but may not have changed since that restore"
    } else {
        "That is the later of the two"
    };
    let requested = SnapshotSource {
        source: format!("the source in {setting}"),
        ..source.clone()
    };
    format!(
        "{} may be left over from an earlier restore. The last snapshot of {own} itself is {key} (taken at {taken_at}). {comparison}. \
         Choose one. {choices}",
        requested.describe()
    )
}
