//! Applies the objects beside the StatefulSet.
//!
//! A deletion with `--cascade=orphan` may overtake a reconciliation. If that reconciliation then named the deleted
//! EtcdCluster as an owner again, the garbage collector would delete what the user wanted to keep. So each object is
//! written only in the version that was read, and an orphan is adopted only if the EtcdCluster still exists after that read.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::Service;
use kube::api::{ObjectMeta, PartialObjectMeta};
use kube::core::Status;
use kube::{Resource, ResourceExt};
use muster_api::protocol::workload::{DEPENDENTS, LOAD_BALANCER};

use super::Target;
use crate::cluster::build::Dependents;
use crate::cluster::build::fingerprint::{Dependent, DependentVersions};
use crate::k8s::error::ReconcileError;
use crate::k8s::read::get;
use crate::k8s::watch::Kind;
use crate::k8s::{decode, ownership};

/// Annotations of the StatefulSet. An empty value needs no annotation.
pub(super) type Marks = BTreeMap<String, String>;

/// The addresses and host names of a Service's load balancer, in a stable order.
fn addresses(service: &Service) -> String {
    let points = service
        .status
        .as_ref()
        .and_then(|it| it.load_balancer.as_ref()?.ingress.as_ref());
    let all = points
        .into_iter()
        .flatten()
        .flat_map(|it| it.ip.iter().chain(&it.hostname));
    let all: BTreeSet<&str> = all.map(String::as_str).collect();
    Vec::from_iter(all).join(",")
}

impl Target<'_> {
    /// Applies the dependents and returns what the StatefulSet is to record of them. Applies none if any of them belongs to
    /// something else.
    pub(super) async fn apply_dependents(&self, objects: &Dependents) -> Result<Marks, ReconcileError> {
        let (account, role, binding, peers, clients, budget, policy) = futures::try_join!(
            self.checked(&objects.account),
            self.checked(&objects.role),
            self.checked(&objects.binding),
            self.checked(&objects.peers),
            self.checked(&objects.clients),
            self.checked(&objects.budget),
            self.checked_policy(objects.policy.as_ref()),
        )?;
        let policy = policy.filter(|policy| objects.creates_policy || policy.resource_version().is_some());
        // All requests finish, so that the error is the same each time if several are refused.
        let (account, role, peers, clients, budget, policy) = futures::join!(
            self.server_side_apply(&account),
            self.server_side_apply(&role),
            self.server_side_apply(&peers),
            self.server_side_apply(&clients),
            self.server_side_apply(&budget),
            self.apply_policy(policy.as_ref()),
        );
        let (account, role, peers, clients, budget, policy) = (account?, role?, peers?, clients?, budget?, policy?);
        // The API server looks up the Role before it accepts the RoleBinding.
        let binding = self.server_side_apply(&binding).await?;
        let mut versions = DependentVersions::default();
        for (which, metadata) in [
            (Dependent::Account, Some(&account.metadata)),
            (Dependent::Role, Some(&role.metadata)),
            (Dependent::Binding, Some(&binding.metadata)),
            (Dependent::of_peers(objects), Some(&peers.metadata)),
            (Dependent::Clients, Some(&clients.metadata)),
            (Dependent::Budget, Some(&budget.metadata)),
            (Dependent::Policy, policy.as_ref()),
        ] {
            versions.note(which, metadata);
        }
        // The addresses are those of the version in the fingerprint, so a later change leads here again.
        let mut marks = Marks::from([(LOAD_BALANCER.to_owned(), addresses(&clients))]);
        marks.extend(versions.fingerprint(objects).map(|it| (DEPENDENTS.to_owned(), it)));
        Ok(marks)
    }

    /// Returns the object to apply, with the existing one's resource version as a precondition.
    ///
    /// # Errors
    /// The existing object belongs to something else, or is an orphan of a deleted EtcdCluster, or a request failed.
    pub(super) async fn checked<K>(&self, object: &K) -> Result<K, ReconcileError>
    where
        K: k8s_openapi::Resource + Resource<DynamicType = (), Scope = NamespaceResourceScope> + Kind,
    {
        let mut wanted = object.clone();
        if let Some(existing) = get(&self.api::<PartialObjectMeta<K>>(), &object.name_any(), K::KIND).await? {
            ownership::check(K::KIND, existing.meta(), self.cluster)?;
            self.may_adopt(existing.meta()).await?;
            wanted.meta_mut().resource_version = existing.resource_version();
        }
        Ok(wanted)
    }

    /// Checks that the EtcdCluster may become the owner of an object that was just read.
    ///
    /// # Errors
    /// A conflict if the object has no controller and the EtcdCluster is deleted or replaced; or the request failed.
    pub(super) async fn may_adopt(&self, object: &ObjectMeta) -> Result<(), ReconcileError> {
        if ownership::controller(object).is_some() {
            return Ok(());
        }
        let clusters = decode::clusters(self.client, self.namespace);
        let found = get(&clusters, self.cluster.name, "EtcdCluster").await?;
        let is_live =
            |owner: &ObjectMeta| owner.uid.as_deref() == Some(self.cluster.uid) && owner.deletion_timestamp.is_none();
        if found.is_some_and(|found| is_live(found.meta())) {
            return Ok(());
        }
        let conflict = Status::failure("the EtcdCluster has been deleted", "Conflict").with_code(409);
        let what = format!("adopt {}", object.name.as_deref().unwrap_or_default());
        Err(ReconcileError::writing(what)(kube::Error::Api(conflict.boxed())))
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::ServiceAccount;
    use muster_api::protocol::names::CLUSTER_LABEL;
    use serde_json::{Value, json};

    use super::*;
    use crate::k8s::ownership::ClusterIdentity;
    use crate::k8s::tests::{ApiServer, TIME};

    /// Checks an orphaned ServiceAccount for the EtcdCluster with the UID `etcdclusters/db`, which now has this metadata.
    async fn orphan(metadata: Option<Value>) -> Result<ServiceAccount, ReconcileError> {
        let server = ApiServer::default();
        let account = json!({ "metadata": { "name": "db-agent", "labels": { CLUSTER_LABEL: "db" } } });
        server.objects().patch("serviceaccounts/db-agent", &account);
        if let Some(metadata) = metadata {
            server
                .objects()
                .patch("etcdclusters/db", &json!({ "metadata": metadata }));
        }
        let target = Target {
            inherited: &Default::default(),
            client: &server.client(),
            namespace: "ns",
            cluster: ClusterIdentity {
                name: "db",
                uid: "etcdclusters/db",
            },
        };
        let wanted: ServiceAccount = serde_json::from_value(account).unwrap();
        target.checked(&wanted).await
    }

    #[tokio::test]
    async fn an_orphan_is_adopted_in_the_version_that_was_read() {
        let wanted = orphan(Some(json!({}))).await.unwrap();
        assert_eq!(wanted.resource_version().as_deref(), Some("1"));
    }

    #[tokio::test]
    async fn an_etcd_cluster_that_is_deleted_or_replaced_adopts_nothing() {
        for metadata in [
            None,
            Some(json!({ "deletionTimestamp": TIME })),
            Some(json!({ "uid": "next" })),
        ] {
            let error = orphan(metadata.clone()).await.unwrap_err();
            assert!(error.is_conflict(), "{metadata:?}: {error}");
        }
    }
}
