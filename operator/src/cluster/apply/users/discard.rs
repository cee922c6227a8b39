//! Removes the Secrets and Certificates that no user needs any more.
//!
//! The operator may not delete Secrets or Certificates. It gives its own ones an owner that does not exist, so that the
//! garbage collector deletes them. A Secret is also emptied, which is all that happens where changing owners is refused.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, stream};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::api::{DynamicObject, Patch};
use kube::{Api, Resource, ResourceExt};
use muster_api::crd::users::issued_name;
use muster_api::{EtcdCluster, Names};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::ledger::Written;
use super::{CONCURRENCY, UserRound};
use crate::cluster::apply::Target;
use crate::cluster::build::certificate;
use crate::cluster::desired::users::UserState;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership;
use crate::k8s::patch::merging;
use crate::pki::settings::CertificateMaker;

/// An object to remove.
enum Leftover {
    /// The Secret with this name.
    Secret(String),
    /// The Certificate of the user with this name, and cert-manager's Secret.
    Certificate(String),
}

impl UserRound<'_> {
    /// Adds the objects of the valid users to `written`, and discards those that are not needed. Returns whether some
    /// are left.
    pub(super) async fn discard_leftovers(&self, written: &mut Written, state: &UserState, deadline: Instant) -> bool {
        let mut work = Vec::new();
        for leftover in self.leftovers(written, state) {
            work.push(async move {
                let is_gone = Instant::now() < deadline && self.target.discard(&leftover).await;
                (leftover, is_gone)
            });
        }
        let mut has_leftovers = false;
        for result in stream::iter(work)
            .buffer_unordered(CONCURRENCY)
            .collect::<Vec<_>>()
            .await
        {
            match result {
                (Leftover::Secret(name), true) => _ = written.secrets.remove(&name),
                (Leftover::Certificate(user), true) => _ = written.certificates.remove(&user),
                (_, false) => has_leftovers = true,
            }
        }
        has_leftovers
    }

    /// An invalid user keeps its objects, and a renamed Secret stays until the new one is complete.
    fn leftovers(&self, written: &mut Written, state: &UserState) -> Vec<Leftover> {
        let uses_issuer = matches!(self.maker(), Some(CertificateMaker::CertManager(_)));
        let mut wanted = BTreeSet::new();
        for valid in self.valid() {
            wanted.insert(&valid.user.secret);
            written
                .secrets
                .insert(valid.user.secret.clone(), valid.user.name.clone());
            written
                .certificates
                .extend(uses_issuer.then(|| valid.user.name.clone()));
        }
        let is_complete = |name: &String| state.checks.get(name).is_some_and(|check| check.problem.is_none());
        let users = self.spec.users.iter().map(|user| (&user.name, is_complete(&user.name)));
        let complete: BTreeMap<_, _> = users.collect();
        let secrets = written.secrets.iter();
        let secrets = secrets.filter(|(name, user)| !wanted.contains(name) && complete.get(user) != Some(&false));
        let certificates = written.certificates.iter();
        let certificates = certificates.filter(|user| !uses_issuer || !complete.contains_key(user));
        let secrets = secrets.map(|(name, _)| Leftover::Secret(name.clone()));
        secrets
            .chain(certificates.cloned().map(Leftover::Certificate))
            .collect()
    }
}

impl Target<'_> {
    /// Returns whether nothing is left to do.
    async fn discard(&self, leftover: &Leftover) -> bool {
        let done = match leftover {
            Leftover::Secret(name) => self.discard_secret(name).await,
            Leftover::Certificate(user) => self.discard_certificate(user).await,
        };
        if let Err(error) = &done {
            let cluster = format!("{}/{}", self.namespace, self.cluster.name);
            tracing::warn!(cluster, %error, "cannot remove an object of a former user");
        }
        done.is_ok()
    }

    async fn discard_secret(&self, name: &str) -> Result<(), ReconcileError> {
        let found = self.secret(name).await?;
        let Some(found) = found.filter(|found| self.check_user_secret(found).is_ok()) else {
            return Ok(());
        };
        let mut patch = owned_by(&found.metadata, self.absent_owner(&found.metadata));
        patch["data"] = Value::Null;
        match self.patch_secret(name, &patch).await {
            Err(error) if error.refused().is_some() => {
                tracing::warn!(%error, "emptying the Secret of a former user; delete it yourself");
                let version = found.resource_version();
                let patch = json!({ "metadata": { "resourceVersion": version }, "data": null });
                self.patch_secret(name, &patch).await
            }
            done => done,
        }
    }

    /// cert-manager's Secret must go after the Certificate, or it would be issued again.
    async fn discard_certificate(&self, user: &str) -> Result<(), ReconcileError> {
        let (name, kind) = (issued_name(&Names::new(self.cluster.name), user), certificate::kind());
        let api: Api<DynamicObject> = Api::namespaced_with(self.client.clone(), self.namespace, &kind);
        let found = api.get_opt(&name).await;
        let found = found.map_err(ReconcileError::reading("Certificates"))?;
        let secret = self.secret(&name).await?;
        if let Some(secret) = secret.filter(|secret| ownership::is_labelled(&secret.metadata, self.cluster.name)) {
            let owner = found.as_ref().and_then(|found| found.owner_ref(&kind));
            let owner = owner.unwrap_or_else(|| self.absent_owner(&secret.metadata));
            self.patch_secret(&name, &owned_by(&secret.metadata, owner)).await?;
        }
        let is_ours = |found: &DynamicObject| ownership::check("Certificate", &found.metadata, self.cluster).is_ok();
        if let Some(found) = found.filter(is_ours) {
            let patch = Patch::Merge(owned_by(&found.metadata, self.absent_owner(&found.metadata)));
            let patched = api.patch(&name, &merging(), &patch).await;
            patched.map_err(ReconcileError::writing(format!("remove Certificate {name}")))?;
        }
        Ok(())
    }

    /// A reference to an EtcdCluster that never existed. [`ownership::check`] waits for the deletion of its objects.
    fn absent_owner(&self, object: &ObjectMeta) -> OwnerReference {
        OwnerReference {
            api_version: EtcdCluster::api_version(&()).into_owned(),
            kind: EtcdCluster::kind(&()).into_owned(),
            name: self.cluster.name.to_owned(),
            uid: format!("removed-{}", object.uid.as_deref().unwrap_or_default()),
            controller: Some(true),
            block_owner_deletion: None,
        }
    }
}

/// The merge patch that makes `owner` the only owner, unless the object has changed since it was read.
fn owned_by(object: &ObjectMeta, owner: OwnerReference) -> Value {
    json!({ "metadata": { "resourceVersion": object.resource_version, "ownerReferences": [owner] } })
}
