//! Reads the ControllerRevision of a pod template that the StatefulSet no longer has.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use kube::Client;

use super::PodView;
use crate::k8s::error::ReconcileError;
use crate::k8s::read::{get, namespaced};
use crate::k8s::template_digest;

/// Reads the revision of pods that have no StatefulSet, or that of the operator's template if another writer has
/// changed the template since. Makes no request if the template is as the operator wrote it.
///
/// # Errors
/// A request failed.
pub(super) async fn read(
    client: &Client,
    namespace: &str,
    set: Option<&StatefulSet>,
    pods: &[PodView],
) -> Result<Option<ControllerRevision>, ReconcileError> {
    let written = set.map(template_digest::changed_from);
    if written == Some(None) {
        return Ok(None);
    }
    let revisions = namespaced::<ControllerRevision>(client, namespace);
    for name in candidates(set, pods) {
        let found = get(&revisions, &name, "ControllerRevision").await?;
        let fits =
            |found: &ControllerRevision| written.flatten().is_none_or(|note| template_digest::is_of(found, note));
        if let Some(found) = found.filter(fits) {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

/// The revisions named by the pods and by the StatefulSet's status, which may not reflect the change yet.
fn candidates(set: Option<&StatefulSet>, pods: &[PodView]) -> Vec<String> {
    let status = set.and_then(|set| set.status.as_ref());
    let named = status.map(|status| [&status.update_revision, &status.current_revision]);
    let named = named.into_iter().flatten().flatten().cloned();
    let mut names: Vec<String> = Vec::new();
    for name in pods.iter().filter_map(|pod| pod.revision.clone()).chain(named) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_revisions_of_pods_and_of_the_status_come_into_question() {
        let set = json!({
            "metadata": {}, "spec": { "selector": {}, "template": {} },
            "status": { "replicas": 0, "updateRevision": "db-2", "currentRevision": "db-1" },
        });
        let set: StatefulSet = serde_json::from_value(set).unwrap();
        let pods = ["db-3", "db-2", "db-3"].map(|revision| PodView {
            revision: Some(revision.into()),
            ..PodView::default()
        });
        assert_eq!(candidates(Some(&set), &pods), ["db-3", "db-2", "db-1"]);
        assert_eq!(candidates(None, &pods), ["db-3", "db-2"]);
    }
}
