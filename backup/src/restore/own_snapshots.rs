//! Finds the snapshots that were saved under the name of the cluster that is being restored.
//!
//! They may be in another store than the source. A pod cannot mount PVCs of two zones, and has one identity. So a second Job may
//! list that store, and leave the list with the founder's agent. A second store that is out of reach only delays the restore.

use std::time::Duration;

use hyper::{Method, StatusCode};
use muster_api::Reason;
use muster_api::catalog::Catalog;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::protocol::snapshot_source::{LONGEST_OWN_SNAPSHOTS, OWN_SNAPSHOTS_PATH};
use tokio::time::{sleep, timeout};

use super::upload::FoundingSeat;
use crate::cli::{RestoreArguments, StoreArguments};
use crate::error::BackupError;
use crate::store::SnapshotStore;

const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The number of snapshots in a list. An entry has far less than 2 KiB.
const MOST_LISTED: usize = LONGEST_OWN_SNAPSHOTS / 2048;

/// The snapshots that were found under a cluster's name.
pub(super) struct OwnSnapshots {
    pub(super) catalog: Catalog,
    /// Whether the store to which the cluster saves could be listed.
    pub(super) is_complete: bool,
}

/// The snapshots of the cluster `own`, as far as they can be listed. `store` has the source.
///
/// # Errors
/// The source's store fails.
pub(super) async fn read(
    store: &SnapshotStore,
    arguments: &RestoreArguments,
    own: &str,
    patience: Duration,
) -> Result<OwnSnapshots, BackupError> {
    let mut is_complete = true;
    let mut catalog = match store.snapshot_catalog(own).await {
        // These credentials have found the source, and may be limited to it.
        Err(error) if error.reason == Reason::StoreRefused => {
            tracing::warn!(
                "cannot check {} for later snapshots of {own}: {error}",
                arguments.store.url
            );
            is_complete = arguments.pinned.own_store.is_some() || arguments.pinned.own_listed;
            Catalog {
                cluster: own.to_owned(),
                ..Catalog::default()
            }
        }
        listed => listed?,
    };
    let mut cause = "it does not respond".to_owned();
    let attempts = async {
        loop {
            match in_second_store(arguments, own, patience).await {
                Ok(snapshots) => return snapshots,
                Err(error) if error.to_string() == cause => {}
                Err(error) => {
                    cause = error.to_string();
                    tracing::info!("waiting up to {} s for the store of {own}: {cause}", patience.as_secs());
                }
            }
            sleep(RETRY_INTERVAL).await;
        }
    };
    match timeout(patience, attempts).await {
        Ok(snapshots) => catalog.snapshots.extend(snapshots),
        Err(_) => {
            tracing::warn!(
                "restoring the named source without checking the store of {own} for later snapshots: {cause}"
            );
            is_complete = false;
        }
    }
    catalog.snapshots.sort_by(|one, other| one.key.cmp(&other.key));
    catalog.snapshots.dedup();
    Ok(OwnSnapshots { catalog, is_complete })
}

async fn in_second_store(
    arguments: &RestoreArguments,
    own: &str,
    patience: Duration,
) -> Result<Vec<SavedSnapshot>, BackupError> {
    if let Some(url) = &arguments.pinned.own_store {
        let store = StoreArguments {
            url: url.clone(),
            ..arguments.store.clone()
        };
        SnapshotStore::open(&store, patience)?.entries(Some(own)).await
    } else if arguments.pinned.own_listed {
        let list = ask_agent(arguments, Method::GET, String::new(), patience).await?;
        serde_json::from_str(&list)
            .map_err(|_| BackupError::setting("the agent is too old to pass on a list of snapshots"))
    } else {
        Ok(Vec::new())
    }
}

/// Leaves the list of the newest snapshots of `--latest-of` with the agent.
///
/// # Errors
/// The store cannot be listed, or the agent does not take the list.
pub(crate) async fn send(arguments: &RestoreArguments, patience: Duration) -> Result<(), BackupError> {
    let store = SnapshotStore::open(&arguments.store, patience)?;
    let all = store.entries(arguments.choice.latest_of.as_deref()).await?;
    let newest = &all[all.len().saturating_sub(MOST_LISTED)..];
    let list = serde_json::to_string(newest).unwrap_or_default();
    ask_agent(arguments, Method::POST, list, patience).await.map(drop)
}

async fn ask_agent(
    arguments: &RestoreArguments,
    method: Method,
    body: String,
    patience: Duration,
) -> Result<String, BackupError> {
    let mut url = arguments.to.clone();
    url.set_path(OWN_SNAPSHOTS_PATH);
    let cause = match FoundingSeat::new(&url, &arguments.certificates)?
        .request(method, body, patience)
        .await
    {
        Ok((StatusCode::OK, text)) => return Ok(text),
        Ok((_, message)) => message,
        Err(broken) => broken.to_string(),
    };
    Err(BackupError::new(
        Reason::SnapshotNotTaken,
        format!("the agent has no list of the cluster's own snapshots: {cause}"),
    ))
}
