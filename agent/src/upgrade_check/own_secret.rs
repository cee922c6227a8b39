//! Decides whether Helm keeps the Secret that the chart has written, once the values name an existing one instead.
//!
//! An uninstall reads the mark `helm.sh/resource-policy: keep` in the release's manifest, but an upgrade reads it in the live
//! object. So the check can change the outcome of one upgrade, and the Secret still outlives an uninstall.

use k8s_openapi::api::core::v1::Secret;
use kube::api::{DynamicObject, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use muster_api::Names;
use serde_json::json;

use super::facts::Found;
use super::read::{RELEASE_NAME, api};

const RESOURCE_POLICY: &str = "helm.sh/resource-policy";
const KEEP: &str = "keep";

/// A change to the Secret's mark.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mark {
    /// The new pods use the Secret, and it lacks the mark, as in formats 5 and 6. If it is a parent chart's, an uninstall still
    /// deletes it.
    Add,
    /// The new pods use another Secret. Helm 3 cannot roll back to an object that exists but is not in the present revision.
    Remove,
}

/// The change to the Secret with the cluster's name. `is_used` says whether the new pods use it.
pub(super) fn mark(secret: &DynamicObject, is_used: bool, found: &Found) -> Option<Mark> {
    if is_used {
        return helm_may_delete(secret).then_some(Mark::Add);
    }
    // During a move from another chart, the user has marked that chart's Secret.
    let release = found.set.as_ref()?.release.as_ref()?;
    let annotations = secret.annotations();
    let is_of_release = !found.is_foreign && annotations.get(RELEASE_NAME) == Some(release);
    // A parent's Secret of this name lacks the second mark that the chart sets.
    let options = annotations.get("argocd.argoproj.io/sync-options");
    let is_marked_by_chart = is_kept(secret) && options.is_some_and(|options| options.contains("Prune=false"));
    (is_of_release && is_marked_by_chart).then_some(Mark::Remove)
}

/// Applies [`mark`] to the Secret with the cluster's name, if there is one.
///
/// # Errors
/// A request to the API server failed.
pub(super) async fn settle(client: &Client, names: &Names, is_used: bool, found: &Found) -> kube::Result<()> {
    let secrets = api::<Secret>(client);
    let name = names.stateful_set();
    let secret = secrets.get_opt(name).await?;
    let policy = match secret.and_then(|secret| mark(&secret, is_used, found)) {
        Some(Mark::Add) => Some(KEEP),
        Some(Mark::Remove) => None,
        None => return Ok(()),
    };
    let patch = json!({ "metadata": { "annotations": { RESOURCE_POLICY: policy } } });
    secrets
        .patch(name, &PatchParams::default(), &Patch::Merge(patch))
        .await
        .map(drop)
}

/// Whether Helm deletes the Secret once a release no longer has it.
pub(super) fn helm_may_delete(secret: &DynamicObject) -> bool {
    let manager = secret.labels().get("app.kubernetes.io/managed-by");
    manager.is_some_and(|manager| manager == "Helm") && !is_kept(secret)
}

fn is_kept(secret: &DynamicObject) -> bool {
    secret
        .annotations()
        .get(RESOURCE_POLICY)
        .is_some_and(|policy| policy == KEEP)
}
