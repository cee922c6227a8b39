//! Deletes the StatefulSet and its pods, so that a release can fix an outage.
//!
//! Kubernetes would replace one pod and wait until it is ready, which never happens without a quorum. Helm 4's `--wait`
//! also fails as soon as it sees a crash loop. After the deletion, the release recreates all pods.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{DeleteParams, DynamicObject, Preconditions};
use kube::{Api, Client};
use muster_api::Names;
use muster_api::gate::Permit;

use super::POLL;
use super::read::api;

/// How long a deleted object may take to disappear. It exceeds the default grace period.
const DELETE_TIMEOUT: Duration = Duration::from_secs(130);

/// Deletes the StatefulSet with this UID, if any, and then the permitted pods. Orphaning keeps the PVCs, whatever the
/// StatefulSet's retention policy.
///
/// # Errors
/// The API server refuses, or an object stays.
pub(super) async fn clear(
    client: &Client,
    names: &Names,
    set: Option<&str>,
    permits: &[Permit<Pod>],
) -> anyhow::Result<()> {
    let delete = async |api: Api<DynamicObject>, name: &str, uid: &str, manner: DeleteParams| {
        let (uid, resource_version, start) = (Some(uid.to_owned()), None, Instant::now());
        match api
            .delete(name, &manner.preconditions(Preconditions { uid, resource_version }))
            .await
        {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            deleted => drop(deleted.with_context(|| format!("cannot delete {name}: repeat the upgrade"))?),
        }
        while start.elapsed() < DELETE_TIMEOUT {
            if matches!(api.get_opt(name).await, Ok(None)) {
                return anyhow::Ok(true);
            }
            tokio::time::sleep(POLL).await;
        }
        tracing::warn!("{name} is still terminating");
        Ok(false)
    };
    if let Some(uid) = set {
        let is_gone = delete(
            api::<StatefulSet>(client),
            names.stateful_set(),
            uid,
            DeleteParams::orphan(),
        )
        .await?;
        ensure!(is_gone, "repeat the upgrade once StatefulSet {names} is gone");
    }
    let pods = permits
        .iter()
        .map(|it| delete(api::<Pod>(client), it.name(), it.uid(), DeleteParams::default()));
    let are_gone = !try_join_all(pods).await?.contains(&false);
    ensure!(
        are_gone,
        "repeat the upgrade once the pods are gone. If a node is lost for good, delete that Node"
    );
    Ok(())
}
