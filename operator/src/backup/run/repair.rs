//! Repairs finished EtcdBackups that were restored without their status, as Velero restores them.
//!
//! A finished EtcdBackup keeps a copy of its status in an annotation, from which the status is rewritten. The operator
//! does not reconcile finished backups, because there may be a hundred thousand. It finds such objects in two ways:
//! through a watch that skips the initial list, and when it takes over the birth record of their cluster.

use std::time::Duration;

use futures::TryStreamExt as _;
use kube::api::{DynamicObject, ListParams, Patch, WatchEvent, WatchParams};
use kube::{Api, Client, ResourceExt};
use muster_api::crd::backup::EtcdBackup;
use muster_api::protocol::names::{BACKUP_ENDED, BACKUP_RESULT};
use serde_json::json;

use super::stored::status;
use crate::k8s::decode::objects;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::patch::merging;
use crate::k8s::response_limits;

/// The delay before a failed watch is restarted.
const PAUSE: Duration = Duration::from_secs(5);

/// Repairs finished backups as they appear, until the future is dropped.
pub(crate) async fn watch(finished: Api<Lenient<DynamicObject>>, client: Client) {
    loop {
        if let Err(error) = follow(&finished, &client).await {
            tracing::debug!(%error, "restarting the watch for restored EtcdBackups");
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn follow(finished: &Api<Lenient<DynamicObject>>, client: &Client) -> kube::Result<()> {
    let first = finished.list(&ListParams::default().limit(1)).await?;
    let mut version = first.metadata.resource_version.unwrap_or_default();
    loop {
        let events = finished
            .watch(&WatchParams::default().labels(BACKUP_ENDED), &version)
            .await?;
        let mut events = std::pin::pin!(events);
        while let Some(event) = events.try_next().await? {
            match event {
                WatchEvent::Added(Lenient(backup)) => {
                    version = backup.resource_version().unwrap_or_default();
                    repair(client, &backup).await;
                }
                WatchEvent::Modified(Lenient(backup)) | WatchEvent::Deleted(Lenient(backup)) => {
                    version = backup.resource_version().unwrap_or_default();
                }
                WatchEvent::Bookmark(bookmark) => version = bookmark.metadata.resource_version,
                WatchEvent::Error(status) => return Err(kube::Error::Api(status)),
            }
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Repairs the finished backups of a namespace. A failure is only logged, because restores read the annotation anyway.
pub(crate) async fn in_namespace(client: &Client, namespace: &str) {
    let backups = objects::<EtcdBackup>(client, namespace);
    let finished = ListParams::default().labels(BACKUP_ENDED);
    let incomplete = |Lenient(backup): Lenient<DynamicObject>| {
        (backup.data["status"]["phase"].is_null() || !backup.annotations().contains_key(BACKUP_RESULT))
            .then_some(backup)
    };
    match response_limits::list(&backups, &finished, incomplete).await {
        Ok(found) => {
            for backup in found {
                repair(client, &backup).await;
            }
        }
        Err(error) => {
            tracing::warn!(namespace, %error, "cannot list EtcdBackups that were restored without a status")
        }
    }
}

/// Writes the status or its copy, whichever is missing.
async fn repair(client: &Client, backup: &DynamicObject) {
    let backups = objects::<EtcdBackup>(client, &backup.namespace().unwrap_or_default());
    let name = backup.name_any();
    let status = json!(status(backup));
    let written = if backup.data["status"]["phase"].is_null() {
        let patch = Patch::Merge(json!({ "status": status }));
        backups.patch_status(&name, &merging(), &patch).await
    } else if !backup.annotations().contains_key(BACKUP_RESULT) {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { BACKUP_RESULT: status.to_string() } } }));
        backups.patch(&name, &merging(), &patch).await
    } else {
        return;
    };
    if let Err(error) = written.map_err(ReconcileError::writing(format!("repair EtcdBackup {name}"))) {
        tracing::warn!(%error, "a finished EtcdBackup is missing its status or its result annotation");
    }
}
