//! Fetches the catalogs from a cluster's archivers. The archivers read the store, so the plugin needs no credentials.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures::future::join_all;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use kube::api::ListParams;
use muster_api::catalog::Catalog;
use muster_api::protocol::archiver::RevisionAt;
use muster_api::protocol::names::{ARCHIVER_LABEL, ARCHIVER_PORT, BACKUP_OF, BACKUP_SCHEDULE};

use crate::forward::get;
use crate::kubernetes::{ApiAccess, ask};
use crate::objects::is_ready;

/// Timeout for an archiver to list its store.
pub(crate) const LISTING: Duration = Duration::from_secs(60);
/// Maximum size of a catalog, in bytes.
const LONGEST: usize = 32 << 20;

/// Fetches the catalog from each running archiver of a cluster, ready or not. The keys are schedule names.
///
/// # Errors
/// The pods cannot be listed.
pub(crate) async fn catalogs(
    kubernetes: &ApiAccess,
    cluster: &str,
    limit: Duration,
) -> Result<BTreeMap<String, Result<Catalog>>> {
    let catalog = async |(schedule, pod): (String, String)| {
        let body = get(kubernetes, &pod, ARCHIVER_PORT, "/catalog", LONGEST, limit).await;
        let parsed = body.and_then(|body| {
            serde_json::from_slice(&body).with_context(|| format!("cannot parse the catalog from {pod}"))
        });
        (schedule, parsed)
    };
    let answers = join_all(archivers(kubernetes, cluster).await?.into_iter().map(catalog)).await;
    Ok(answers.into_iter().collect())
}

/// Asks a schedule's archiver for the revision that a timeline had at a time. `None` if it does not know, or is too slow.
pub(crate) async fn revision_at(
    kubernetes: &ApiAccess,
    cluster: &str,
    schedule: &str,
    (timeline, time): (&str, Timestamp),
) -> Option<RevisionAt> {
    let pod = archivers(kubernetes, cluster).await.ok()?.remove(schedule)?;
    let body = get(
        kubernetes,
        &pod,
        ARCHIVER_PORT,
        &RevisionAt::path(timeline, time),
        LONGEST,
        LISTING,
    )
    .await;
    serde_json::from_slice(&body.ok()?).ok()
}

/// The names of the archivers' pods, by schedule.
async fn archivers(kubernetes: &ApiAccess, cluster: &str) -> Result<BTreeMap<String, String>> {
    let selected = ListParams::default().labels(&format!("{ARCHIVER_LABEL}=true,{BACKUP_OF}={cluster}"));
    let pods = ask("list the archivers", kubernetes.api::<Pod>().list(&selected)).await?;
    Ok(by_schedule(pods.items))
}

/// Picks one running pod per schedule, preferably a ready one. A schedule has two pods during a rollout.
fn by_schedule(mut pods: Vec<Pod>) -> BTreeMap<String, String> {
    pods.retain(|pod| pod.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Running"));
    pods.sort_by_key(|pod| (is_ready(pod), pod.metadata.deletion_timestamp.is_none()));
    let named = |pod: &Pod| Some((pod.labels().get(BACKUP_SCHEDULE)?.clone(), pod.name_any()));
    pods.iter().filter_map(named).collect()
}

#[cfg(test)]
pub(crate) mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// The timeline `old` of cluster 6, and `new` of cluster 7, which has a gap. Times are hours of 2026-01-01.
    pub(crate) fn catalog() -> Catalog {
        let point = |(revision, hour): (i64, u8)| json!({ "revision": revision, "time": format!("2026-01-01T{hour:02}:00:00.000Z") });
        let span = |first, last| json!({ "first": point(first), "last": point(last) });
        let timelines = json!([
            { "id": "old", "clusterID": "6", "ranges": [span((10, 1), (150, 5))] },
            {
                "id": "new", "clusterID": "7", "gaps": [span((200, 10), (300, 12))],
                "ranges": [span((100, 6), (200, 10)), span((300, 12), (400, 23))],
            },
        ]);
        serde_json::from_value(json!({ "cluster": "apps/db", "timelines": timelines })).unwrap()
    }

    #[test]
    fn an_unready_archiver_is_asked_unless_its_schedule_has_a_ready_one() {
        let pod = |(name, schedule, phase, ready): (&str, &str, &str, &str)| -> Value {
            json!({
                "metadata": { "name": name, "labels": { BACKUP_SCHEDULE: schedule } },
                "status": { "phase": phase, "conditions": [{ "type": "Ready", "status": ready }] },
            })
        };
        let pods = [
            ("a-1", "a", "Running", "True"),
            ("a-2", "a", "Running", "False"),
            ("b-1", "b", "Running", "False"),
            ("c-1", "c", "Pending", "False"),
        ];
        let found = by_schedule(serde_json::from_value(json!(pods.map(pod))).unwrap());
        assert_eq!(json!(found), json!({ "a": "a-1", "b": "b-1" }));
    }
}
