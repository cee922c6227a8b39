//! Applies or deletes the NetworkPolicy, the only dependent that the spec can disable.

use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{ObjectMeta, PartialObjectMeta};
use muster_api::Names;

use super::Target;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::{self, Blocked};
use crate::k8s::patch::delete_preconditions;
use crate::k8s::read::get;

impl Target<'_> {
    /// Calls [`Self::checked`] if a NetworkPolicy is wanted, and adds the advice that applies only to this kind.
    pub(super) async fn checked_policy(
        &self,
        wanted: Option<&NetworkPolicy>,
    ) -> Result<Option<NetworkPolicy>, ReconcileError> {
        let Some(policy) = wanted else { return Ok(None) };
        let mut checked = self.checked(policy).await.map(Some);
        if let Err(ReconcileError::Blocked(Blocked::Foreign { advice, .. })) = &mut checked {
            *advice = "delete it, or set spec.network.policy to Disabled";
        }
        checked
    }

    /// Applies the NetworkPolicy or, if none is wanted, deletes the cluster's own. Returns the metadata of the
    /// remaining policy as the watch sees it: `None` for a foreign one without the cluster label.
    pub(super) async fn apply_policy(
        &self,
        wanted: Option<&NetworkPolicy>,
    ) -> Result<Option<ObjectMeta>, ReconcileError> {
        if let Some(policy) = wanted {
            return Ok(Some(self.server_side_apply(policy).await?.metadata));
        }
        let name = Names::new(self.cluster.name).network_policy();
        let policies = self.api::<PartialObjectMeta<NetworkPolicy>>();
        let Some(PartialObjectMeta { metadata, .. }) = get(&policies, &name, "NetworkPolicy").await? else {
            return Ok(None);
        };
        if ownership::check("NetworkPolicy", &metadata, self.cluster).is_err() {
            return Ok(ownership::is_labelled(&metadata, self.cluster.name).then_some(metadata));
        }
        let uid = metadata.uid.as_deref().unwrap_or_default();
        let deleted = policies
            .delete(&name, &delete_preconditions(uid, metadata.resource_version.as_deref()))
            .await;
        deleted.map_err(ReconcileError::writing(format!("delete NetworkPolicy {name}")))?;
        Ok(None)
    }
}
