//! The owner references of a cluster's Secrets. The CA and the root password have to exist exactly as long as the data:
//! with new ones, a cluster that resumes from retained PVCs would lock out every client.

use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::Patch;
use kube::{Api, ResourceExt};
use muster_api::Names;
use muster_api::crd::inherited::InheritedMetadata;
use serde_json::json;

use super::Target;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership;
use crate::k8s::patch::merging;

impl Target<'_> {
    pub(super) fn secrets(&self) -> Api<Lenient<Secret>> {
        Api::namespaced(self.client.clone(), self.namespace)
    }

    /// Adds the EtcdCluster's owner reference to a Secret, or removes it if `owner` is `None`. Other owners are kept.
    /// Also updates what the Secret inherits. Returns the updated Secret.
    ///
    /// # Errors
    /// The Secret has changed since it was read, or the request failed.
    pub(super) async fn set_owner(
        &self,
        secret: Secret,
        owner: Option<&OwnerReference>,
    ) -> Result<Secret, ReconcileError> {
        let (own, mut owners): (Vec<_>, Vec<_>) = secret
            .owner_references()
            .iter()
            .partition(|found| found.uid == self.cluster.uid);
        let inherited = InheritedMetadata::of(&secret.metadata);
        if own.is_empty() == owner.is_none() && inherited == *self.inherited {
            return Ok(secret);
        }
        if owner.is_some() {
            self.may_adopt(&secret.metadata).await?;
        }
        owners.extend(owner);
        let name = secret.name_any();
        let mut metadata = json!({ "resourceVersion": secret.resource_version(), "ownerReferences": owners });
        self.inherited.replace(&inherited, &mut metadata);
        let patch = json!({ "metadata": metadata });
        let patched = self.secrets().patch(&name, &merging(), &Patch::Merge(patch)).await;
        let patched = patched.map_err(ReconcileError::writing(format!("set the owner of Secret {name}")))?;
        Ok(patched.into_inner())
    }

    /// Calls [`Self::set_owner`] on the named Secret, if it exists and belongs to the cluster.
    ///
    /// # Errors
    /// A request failed.
    pub(super) async fn set_owner_of(&self, name: &str, owner: Option<&OwnerReference>) -> Result<(), ReconcileError> {
        let found = self.secrets().get_opt(name).await;
        let found = found
            .map_err(ReconcileError::reading("Secret"))?
            .map(Lenient::into_inner);
        match found.filter(|secret| ownership::check("Secret", &secret.metadata, self.cluster).is_ok()) {
            Some(secret) => self.set_owner(secret, owner).await.map(drop),
            None => Ok(()),
        }
    }

    /// Removes the owner reference from the cluster's Secrets, so that they outlive the EtcdCluster.
    ///
    /// # Errors
    /// A request failed.
    pub(super) async fn release_secrets(&self) -> Result<(), ReconcileError> {
        let names = Names::new(self.cluster.name);
        for name in names
            .secrets()
            .into_iter()
            .chain([names.root_password(), names.token_key()])
        {
            self.set_owner_of(&name, None).await?;
        }
        self.release_user_secrets().await
    }
}
