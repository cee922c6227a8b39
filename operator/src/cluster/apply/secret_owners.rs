//! The requests for a cluster's Secrets, and their owner references. The CA and the root password have to exist exactly as
//! long as the data: with new ones, a cluster that resumes from retained PVCs would lock out every client.

use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use muster_api::Names;
use muster_api::crd::inherited::InheritedMetadata;
use serde_json::{Value, json};

use super::Target;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership;
use crate::k8s::patch::{create, merge};
use crate::k8s::read::get;

impl Target<'_> {
    pub(super) async fn secret(&self, name: &str) -> Result<Option<Secret>, ReconcileError> {
        get(&self.api(), name, "Secret").await
    }

    /// The Secret with this name, unless it is missing or belongs to something else.
    pub(super) async fn own_secret(&self, name: &str) -> Result<Option<Secret>, ReconcileError> {
        let found = self.secret(name).await?;
        Ok(found.filter(|secret| ownership::check("Secret", &secret.metadata, self.cluster).is_ok()))
    }

    pub(super) async fn create_secret(&self, secret: Secret) -> Result<(), ReconcileError> {
        let what = format!("create Secret {}", secret.name_any());
        create(&self.api(), secret, &what).await
    }

    pub(super) async fn patch_secret(&self, name: &str, patch: &Value) -> Result<(), ReconcileError> {
        let what = format!("write Secret {name}");
        merge(&self.api::<Secret>(), name, patch, &what).await.map(drop)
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
        merge(&self.api(), &name, &patch, &format!("set the owner of Secret {name}")).await
    }

    /// Calls [`Self::set_owner`] on the named Secret, if it exists and belongs to the cluster.
    ///
    /// # Errors
    /// A request failed.
    pub(super) async fn set_owner_of(&self, name: &str, owner: Option<&OwnerReference>) -> Result<(), ReconcileError> {
        match self.own_secret(name).await? {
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
