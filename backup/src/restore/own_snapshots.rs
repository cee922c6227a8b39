//! Finds the snapshots that were saved under the name of a cluster that is being restored, or is about to start empty.
//!
//! They may be in another store than the source. A pod cannot mount PVCs of two zones, and has one identity. So a second Job may
//! list that store, and leave the list with the founder's agent. If it cannot, it leaves the cause instead.

use std::path::Path;
use std::time::Duration;

use hyper::{Method, StatusCode};
use muster_api::Reason;
use muster_api::catalog::Catalog;
use muster_api::protocol::backup_result::{BackupFailure, SavedSnapshot};
use muster_api::protocol::snapshot_source::{LONGEST_OWN_SNAPSHOTS, OWN_SNAPSHOTS_PATH};
use tokio::time::{sleep, timeout};

use super::upload::FoundingSeat;
use crate::cli::{RestoreArguments, StoreArguments};
use crate::error::BackupError;
use crate::store::SnapshotStore;

const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The number of snapshots in a list. An entry has far less than 2 KiB.
const MOST_LISTED: usize = LONGEST_OWN_SNAPSHOTS / 2048;

/// The snapshots of the cluster `own`. `store` has the source.
///
/// # Errors
/// The store to which the cluster saves cannot be listed, or its newest snapshot is offline.
pub(super) async fn read(
    store: &SnapshotStore,
    arguments: &RestoreArguments,
    own: &str,
    patience: Duration,
) -> Result<Catalog, BackupError> {
    let saves_elsewhere = arguments.pinned.own_store.is_some() || arguments.pinned.own_listed;
    let listed = async {
        store.check_newest_is_online(own).await?;
        store.snapshot_catalog(own).await
    };
    let mut catalog = match listed.await {
        // These credentials have found the source, and may be limited to it.
        Err(error) if saves_elsewhere && error.reason == Reason::StoreRefused => {
            tracing::warn!(
                "cannot check {} for later snapshots of {own}: {error}",
                arguments.store.url
            );
            Catalog {
                cluster: own.to_owned(),
                ..Catalog::default()
            }
        }
        listed => listed?,
    };
    let mut cause = BackupError::new(Reason::StoreSilent, "the store does not respond");
    let attempts = async {
        let mut is_logged = false;
        loop {
            match in_second_store(arguments, own, patience).await {
                Ok(snapshots) => return snapshots,
                Err(error) => cause = error,
            }
            if !is_logged {
                tracing::info!("waiting for the store of {own}: {cause}");
                is_logged = true;
            }
            sleep(RETRY_INTERVAL).await;
        }
    };
    let listed = timeout(patience, attempts).await;
    catalog.snapshots.extend(listed.map_err(|_| cause)?);
    catalog.snapshots.sort_by(|one, other| one.key.cmp(&other.key));
    catalog.snapshots.dedup();
    Ok(catalog)
}

/// The snapshots of the cluster `own`, the oldest first.
///
/// # Errors
/// The store cannot be listed, or has snapshots of which none can be read.
pub(crate) async fn list(
    store: &StoreArguments,
    own: &str,
    patience: Duration,
) -> Result<Vec<SavedSnapshot>, BackupError> {
    let store = SnapshotStore::open(store, patience)?;
    store.check_newest_is_online(own).await?;
    let snapshots = store.entries(Some(own)).await?;
    if snapshots.is_empty()
        && let Some(key) = store.keys(Some(own)).await?.into_keys().next_back()
    {
        return Ok(vec![store.entry(&key).await?]);
    }
    Ok(snapshots)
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
        list(&store, own, patience).await
    } else if arguments.pinned.own_listed {
        let answer = ask_agent(arguments, Method::GET, String::new(), patience).await;
        let answer = answer.map_err(|error| {
            error.reworded(|cause| format!("{cause}; check that the pod of the cluster's compare Job can start"))
        })?;
        if let Ok(failure) = serde_json::from_str::<BackupFailure>(&answer) {
            let message = format!("the cluster's compare Job reports: {}", failure.message);
            return Err(BackupError::new(Reason::RestoreHeldUp, message));
        }
        serde_json::from_str(&answer).map_err(|_| BackupError::setting("the agent has passed on no list of snapshots"))
    } else {
        Ok(Vec::new())
    }
}

/// Leaves the list of the newest snapshots of `--latest-of` with the agent, or the reason why there is none.
///
/// # Errors
/// The store cannot be listed, or the agent does not take the list.
pub(crate) async fn send(arguments: &RestoreArguments, patience: Duration) -> Result<(), BackupError> {
    let own = arguments.choice.latest_of.as_deref().unwrap_or_default();
    let listed = match &arguments.store.settings {
        // The etcd chart's Job starts without the Secret, so that it can report this.
        Some(folder) if !has_settings(folder) => Err(BackupError::setting(
            "the store's Secret does not exist, or has no keys; a new one reaches the Job within 2 min",
        )),
        _ => list(&arguments.store, own, patience).await,
    };
    let body = match &listed {
        Ok(all) => serde_json::to_string(&all[all.len().saturating_sub(MOST_LISTED)..]),
        Err(error) => serde_json::to_string(&error.to_failure()),
    };
    let sent = ask_agent(arguments, Method::POST, body.unwrap_or_default(), patience).await;
    listed.and(sent).map(drop)
}

/// Whether the folder has a file besides the kubelet's own, which are hidden.
fn has_settings(folder: &Path) -> bool {
    let mut files = std::fs::read_dir(folder).into_iter().flatten().flatten();
    files.any(|file| !file.file_name().as_encoded_bytes().starts_with(b"."))
}

async fn ask_agent(
    arguments: &RestoreArguments,
    method: Method,
    body: String,
    patience: Duration,
) -> Result<String, BackupError> {
    let cause = match FoundingSeat::for_upload(arguments, Some(OWN_SNAPSHOTS_PATH))?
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
