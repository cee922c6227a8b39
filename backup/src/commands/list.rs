//! `list`: the snapshots and the continuous backups of a store.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_api::catalog::Catalog;
use muster_api::protocol::backup_result::SavedSnapshot;

use crate::cli::{ListArguments, ListOutput};
use crate::error::BackupError;
use crate::restore::own_snapshots;
use crate::store::SnapshotStore;

/// Runs the command and returns its output.
///
/// # Errors
/// The store refuses.
pub(crate) async fn run(arguments: &ListArguments, patience: Duration) -> Result<String, BackupError> {
    let store = SnapshotStore::open(&arguments.store, patience)?;
    let cluster = arguments.cluster.as_deref();
    if let (ListOutput::Json, Some(cluster)) = (arguments.output, cluster) {
        let catalog = serde_json::to_string_pretty(&store.outline(cluster).await?.catalog());
        return Ok(catalog.map_err(|error| BackupError::setting(error.to_string()))? + "\n");
    }
    let all = Catalog {
        snapshots: store.entries(cluster).await?,
        ..Catalog::default()
    };
    if all.snapshots.is_empty() {
        tracing::info!("{}", store.missing("no snapshots found"));
    }
    let mut clusters: BTreeMap<&str, Vec<SavedSnapshot>> = cluster.map(|name| (name, vec![])).into_iter().collect();
    for snapshot in &all.snapshots {
        if let Some((cluster, _)) = snapshot.key.rsplit_once('/') {
            clusters.entry(cluster).or_default().push(snapshot.clone());
        }
    }
    let mut parts = vec![all.snapshot_table()];
    for (cluster, snapshots) in clusters {
        match store.outline_with(cluster, snapshots).await.map(|it| it.catalog()) {
            Ok(catalog) if catalog.timelines.is_empty() => {}
            Ok(catalog) => parts.push(format!("Continuous backup of {cluster}:\n{}", catalog.timeline_table())),
            // The snapshots can still be restored.
            Err(error) => tracing::warn!("cannot show the continuous backup of {cluster}: {error}"),
        }
    }
    Ok(parts.join("\n"))
}

/// The newest snapshot of each of the last two etcd clusters under the name. One of them may be the present cluster.
///
/// # Errors
/// The store cannot be listed.
pub(crate) async fn newest(arguments: &ListArguments, patience: Duration) -> Result<Vec<SavedSnapshot>, BackupError> {
    let cluster = arguments.cluster.as_deref().unwrap_or_default();
    let mut snapshots = own_snapshots::list(&arguments.store, cluster, patience).await?;
    snapshots.reverse();
    snapshots.dedup_by_key(|snapshot| snapshot.cluster_id);
    snapshots.truncate(2);
    Ok(snapshots)
}
