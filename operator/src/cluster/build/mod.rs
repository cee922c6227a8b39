//! Builds a cluster's Kubernetes objects from its [`DesiredCluster`], in one module per object. [`prepared`] turns a
//! plan into the writes to make.

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::{Secret, Service, ServiceAccount};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use muster_api::crd::template::AddedMetadata;

pub(crate) use self::stateful_set::build as stateful_set;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::plan::pod_template::Template;
use crate::cluster::spec::ValidSpec;
use crate::k8s::fields::matching;

mod agent_role;
pub(crate) mod birth_record;
pub(crate) mod certificate;
mod client_service;
mod disruption_budget;
pub(crate) mod fingerprint;
mod network_policy;
mod peer_service;
pub(crate) mod pod;
pub(crate) mod prepared;
mod pvc;
pub(crate) mod root_password;
mod service_account;
mod stateful_set;
pub(crate) mod token_key;
pub(crate) mod user_secret;

/// The objects that have to exist before the pods, other than the StatefulSet, the birth record and the Secrets.
#[derive(Debug, Clone)]
pub(crate) struct Dependents {
    pub(crate) account: ServiceAccount,
    pub(crate) role: Role,
    pub(crate) binding: RoleBinding,
    pub(crate) peers: Service,
    pub(crate) clients: Service,
    pub(crate) budget: PodDisruptionBudget,
    /// `None` if the spec disables it.
    pub(crate) policy: Option<NetworkPolicy>,
    /// Whether the policy is created if it does not exist.
    pub(crate) creates_policy: bool,
}

pub(crate) fn dependents(cluster: &DesiredCluster) -> Dependents {
    Dependents {
        account: service_account::build(cluster),
        role: agent_role::role(cluster),
        binding: agent_role::binding(cluster),
        peers: peer_service::build(cluster),
        clients: client_service::build(cluster),
        budget: disruption_budget::build(cluster),
        policy: network_policy::build(cluster),
        creates_policy: network_policy::is_created(cluster),
    }
}

/// Builds this release's pod template.
pub(crate) fn template(cluster: &DesiredCluster, agent_image: &str) -> Template {
    Template {
        pod: pod::template(cluster, agent_image),
        fingerprint: cluster.pod_fingerprint(),
        version: cluster.spec.version.to_string(),
        agent: Some(agent_image.to_owned()),
    }
}

/// The metadata of one of the cluster's objects: its name, namespace, labels, owner reference, and what it inherits.
pub(crate) fn metadata(cluster: &ValidSpec, name: &str) -> ObjectMeta {
    cluster.inherited.recorded_in(own_metadata(cluster, name))
}

fn own_metadata(cluster: &ValidSpec, name: &str) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.to_owned()),
        namespace: cluster.namespace.clone(),
        labels: Some(cluster.names.labels()),
        owner_references: cluster.owner.clone().map(|owner| vec![owner]),
        ..ObjectMeta::default()
    }
}

/// The metadata of an object that has to exist as long as the cluster's data does.
pub(crate) fn data_metadata(cluster: &ValidSpec, name: &str) -> ObjectMeta {
    ObjectMeta {
        owner_references: cluster.data_owner().map(|owner| vec![owner.clone()]),
        ..metadata(cluster, name)
    }
}

/// The metadata of an object, with the user's labels and annotations. Muster's own labels take precedence.
fn metadata_with(cluster: &DesiredCluster, name: &str, additions: &AddedMetadata) -> ObjectMeta {
    let own = own_metadata(&cluster.spec, name);
    let mut labels = additions.labels.clone();
    labels.extend(own.labels.unwrap_or_default());
    cluster.spec.inherited.added_to(ObjectMeta {
        labels: Some(labels),
        annotations: Some(additions.annotations.clone()),
        ..own
    })
}

/// The metadata of a PVC or of their template, without the labels that the StatefulSet adds.
fn pvc_metadata(cluster: &ValidSpec, name: &str) -> ObjectMeta {
    cluster.inherited_by_pvcs().recorded_in(ObjectMeta {
        name: Some(name.to_owned()),
        labels: Some(cluster.pvc_metadata.labels.clone()),
        annotations: Some(cluster.pvc_metadata.annotations.clone()),
        ..ObjectMeta::default()
    })
}

fn selector(cluster: &DesiredCluster) -> LabelSelector {
    matching(cluster.selector())
}

/// A Secret of this type with these keys and values. Without a type, the API server makes it `Opaque`.
pub(crate) fn secret<K, V>(metadata: ObjectMeta, type_: Option<&str>, data: impl IntoIterator<Item = (K, V)>) -> Secret
where
    K: Into<String>,
    V: Into<Vec<u8>>,
{
    let entry = |(key, value): (K, V)| (key.into(), ByteString(value.into()));
    Secret {
        metadata,
        data: Some(data.into_iter().map(entry).collect()),
        type_: type_.map(str::to_owned),
        ..Secret::default()
    }
}
