//! Validates an EtcdCluster on its own, without looking at any other object.
//!
//! The API server checks most of this too. These checks also cover objects that were stored under an older CRD.

use k8s_openapi::api::core::v1::{LocalObjectReference, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::{Resource, ResourceExt};
use muster_api::crd::cluster::{
    AgentUpdate, Ephemeral, EtcdCluster, EtcdClusterSpec, Retention, StatefulSetScalePolicy, Storage,
};
use muster_api::crd::compaction::EarlyCompaction;
use muster_api::crd::defragmentation::Defragmentation;
use muster_api::crd::healing::HealingSettings;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::crd::leader_change::LeaderChange;
use muster_api::crd::logs::{LogFormat, LogLevel};
use muster_api::crd::migration::Migration;
use muster_api::crd::network::Network;
use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::crd::sizes::{DEFAULT_VOLUME_SIZE, MAX_SIZE};
use muster_api::crd::slow_disk::SlowDiskPolicy;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::crd::template::{AddedMetadata, PodSettings, ServiceTemplate, Spread};
use muster_api::crd::tls::Tls;
use muster_api::crd::users::SecretEntry;
use muster_api::protocol::names::{MAX_NAME_LENGTH, Names};
use muster_api::protocol::transport::Transport;
use muster_api::quantity;
use muster_api::values::flags::allowed;
use muster_api::values::revision::RevisionScale;
use muster_api::values::version::{self, Version, VersionError};
use serde::Serialize;

use crate::k8s::ownership::ClusterIdentity;
use crate::k8s::template_digest::digest;
use crate::pki::settings::TlsPlan;

pub(crate) use invalid::Invalid;

mod additions;
mod dns_name;
mod http_port;
mod init_containers;
pub(crate) mod invalid;
mod load_balancer;
mod network;
mod quantities;
#[cfg(test)]
mod tests;
mod tls;
pub(crate) mod users;

/// The key of the root password in the cluster's own Secret.
pub(crate) const PASSWORD_KEY: &str = "password";

/// What an EtcdCluster asks for, validated and with defaults filled in.
#[derive(Debug, Clone)]
pub(crate) struct ValidSpec {
    pub(crate) names: Names,
    /// `None` in a manifest that leaves the namespace to kubectl.
    pub(crate) namespace: Option<String>,
    /// The owner reference to the EtcdCluster; `None` in a manifest that works without the operator.
    pub(crate) owner: Option<OwnerReference>,
    /// The snapshot to bootstrap from, as messages name it.
    pub(crate) snapshot: Option<String>,
    /// The external etcd cluster to migrate from.
    pub(crate) joins: Option<Migration>,
    /// Whether to bootstrap from volumes that another tool wrote.
    pub(crate) adopts: bool,
    /// The scale of the next first revision. It reaches the agents through the birth record, so it replaces no pods.
    pub(crate) revision_scale: Option<RevisionScale>,
    pub(crate) paused: bool,
    /// What to do when the StatefulSet is scaled directly.
    pub(crate) scale_policy: StatefulSetScalePolicy,
    /// The desired number of members.
    pub(crate) size: u32,
    pub(crate) version: Version,
    pub(crate) pods: PodOptions,
    /// When running pods get a new agent image.
    pub(crate) agent_update: AgentUpdate,
    /// The PVC of each seat; `None` with ephemeral storage.
    pub(crate) pvc: Option<PvcPlan>,
    /// The labels and annotations of all objects.
    pub(crate) inherited: InheritedMetadata,
    /// Additional labels and annotations of the PVCs.
    pub(crate) pvc_metadata: AddedMetadata,
    /// Additions to the client Service.
    pub(crate) service: ServiceTemplate,
    /// Additional labels and annotations of the agents' ServiceAccount.
    pub(crate) account_metadata: AddedMetadata,
    /// `maxUnavailable` of the PodDisruptionBudget.
    pub(crate) max_unavailable: i32,
    /// The sources that the NetworkPolicy admits.
    pub(crate) network: Network,
    /// The certificate settings; `None` without TLS.
    pub(crate) tls: Option<TlsPlan>,
    /// Whether etcd's authentication is to be enabled; `None` leaves it unchanged.
    pub(crate) auth: Option<bool>,
    /// Whether etcd is to ask its TLS clients for no certificate; `None` leaves that unchanged.
    pub(crate) ignores_certificates: Option<bool>,
    pub(crate) users: Vec<users::CheckedUser>,
    /// The transport that the pods use once any switch to or from TLS is complete.
    pub(crate) transport: Transport,
    pub(crate) defragmentation: Defragmentation,
    pub(crate) early_compaction: EarlyCompaction,
    pub(crate) slow_disk_policy: SlowDiskPolicy,
    pub(crate) sick_member_policy: Option<SickMemberPolicy>,
    pub(crate) leader_change: LeaderChange,
    pub(crate) healing: HealingSettings,
    /// The retention of PVCs when the EtcdCluster is deleted.
    pub(crate) when_deleted: Retention,
    /// The retention of a PVC when its seat is scaled away.
    pub(crate) when_scaled: Retention,
    /// The messages about quantities that work, but probably not as meant.
    pub(crate) suspect_quantities: Vec<String>,
    /// The addresses of the load balancer that `tls` lacks.
    pub(crate) uncovered_addresses: Vec<String>,
}

/// The parts of the spec that go into a pod.
///
/// The StatefulSet stores a digest of this as JSON. Renaming or reordering a field would replace every pod.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PodOptions {
    pub(crate) image: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) image_pull_secrets: Vec<LocalObjectReference>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) options: Vec<String>,
    /// Resources of the etcd container.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) resources: Option<ResourceRequirements>,
    /// Resources of the agent container, if they are not the default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) agent_resources: Option<ResourceRequirements>,
    /// The agent's log level, if it is not the default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) agent_log: Option<LogLevel>,
    /// The DNS domain of the Kubernetes cluster; `None` if the pods detect it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) domain: Option<String>,
    pub(crate) settings: PodSettings,
    pub(crate) metadata: AddedMetadata,
    /// Ephemeral storage, in place of a PVC.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ephemeral: Option<Ephemeral>,
    /// Setting the default changes the digest too, which gives an older pod template the present rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) spread: Option<Spread>,
    /// The port for etcd's HTTP API, if that is not the client port.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) http_port: Option<u16>,
    /// The source of the root password, if that is not the cluster's own Secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) root_password: Option<SecretEntry>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) json_logs: bool,
}

/// The size and StorageClass of each seat's PVC.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PvcPlan {
    pub(crate) size: String,
    /// `None` for the default StorageClass.
    pub(crate) class: Option<String>,
}

impl PvcPlan {
    /// Whether such PVCs can be expanded to match `other`: the StorageClass is the same, and the size is no smaller.
    pub(crate) fn can_become(&self, other: &Self) -> bool {
        let both = quantity(&self.size).zip(quantity(&other.size));
        self.class == other.class && (self.size == other.size || both.is_some_and(|(size, other)| size <= other))
    }
}

/// Validates `spec`, which is the spec of `cluster` or a copy with further defaults.
///
/// # Errors
/// The first field that is invalid.
pub(crate) fn validate(cluster: &EtcdCluster, spec: &EtcdClusterSpec) -> Result<ValidSpec, Invalid> {
    let name = &cluster.name_any();
    if !usable_name(name) {
        return Err(Invalid::Name(name.to_owned()));
    }
    let size = u32::try_from(spec.size).ok().filter(|_| spec.size <= MAX_SIZE);
    let size = size.ok_or(Invalid::Size(spec.size))?;
    let version = version_of(spec)?;
    allowed::check_for(version, &spec.etcd_options)?;
    additions::check(spec)?;
    let network = spec.network.clone().unwrap_or_default();
    network::check(&network)?;
    let bootstrap = spec.bootstrap.clone().unwrap_or_default();
    if let Some(restore) = &bootstrap.restore {
        restore.target().map_err(Invalid::Until)?;
    }
    let budget = spec.pod_disruption_budget.as_ref();
    let transport = spec.tls.as_ref().map(Tls::transport).unwrap_or_default();
    Ok(ValidSpec {
        names: Names::new(name),
        namespace: cluster.namespace(),
        owner: cluster.controller_owner_ref(&()),
        snapshot: bootstrap.snapshot(),
        joins: bootstrap.join,
        adopts: bootstrap.volumes.is_some(),
        revision_scale: spec.revision_scale,
        paused: spec.paused,
        scale_policy: spec.stateful_set_scale_policy,
        size,
        version,
        pods: pod_options(spec, version)?,
        agent_update: spec.agent.as_ref().map(|agent| agent.update).unwrap_or_default(),
        pvc: pvc(&spec.storage)?,
        inherited: spec.inherited_metadata.clone(),
        pvc_metadata: spec.storage.metadata.clone().unwrap_or_default(),
        service: spec.service.clone().unwrap_or_default(),
        account_metadata: spec.service_account.clone().unwrap_or_default().metadata,
        max_unavailable: budget.and_then(|budget| budget.max_unavailable).unwrap_or(1),
        network,
        tls: tls::plan(cluster, spec)?,
        auth: tls::auth(spec)?,
        ignores_certificates: tls::ignores_certificates(cluster),
        users: users::check(cluster, spec),
        transport,
        defragmentation: defragmentation(spec)?,
        early_compaction: spec.early_compaction,
        leader_change: spec.leader_change.unwrap_or_default(),
        sick_member_policy: spec.sick_member_policy,
        slow_disk_policy: spec.slow_disk_policy.unwrap_or_default(),
        healing: spec.healing.clone().unwrap_or_default().settings()?,
        when_deleted: spec.storage.when_deleted(),
        when_scaled: spec.storage.when_scaled,
        suspect_quantities: quantities::check(cluster, spec)?,
        uncovered_addresses: Vec::new(),
    })
}

fn pod_options(spec: &EtcdClusterSpec, version: Version) -> Result<PodOptions, Invalid> {
    let mut template = spec.pod_template.clone().unwrap_or_default();
    let AddedMetadata { labels, annotations } = &mut template.metadata;
    spec.inherited_metadata.fill(labels, annotations);
    let agent = spec.agent.clone().unwrap_or_default();
    Ok(PodOptions {
        image: image(spec, version)?,
        image_pull_secrets: spec.image_pull_secrets.clone(),
        options: quantities::etcd_options(spec)?,
        resources: spec.resources.clone(),
        agent_resources: agent.resources,
        agent_log: agent.log_level,
        json_logs: spec.log_format == Some(LogFormat::Json),
        domain: spec.cluster_domain.clone(),
        settings: spec.pod_settings(),
        metadata: template.metadata,
        ephemeral: spec.storage.ephemeral.clone(),
        spread: template.spread,
        http_port: http_port::check(spec)?,
        root_password: spec.auth.as_ref().and_then(|auth| auth.root_password_from.clone()),
    })
}

fn version_of(spec: &EtcdClusterSpec) -> Result<Version, VersionError> {
    let tagged = spec.image.as_deref().and_then(Version::of_image);
    let version = match (&spec.version, tagged) {
        (Some(version), _) => version.parse()?,
        (None, Some(tagged)) => tagged,
        (None, None) => version::DEFAULT.parse()?,
    };
    Version::supported(version)
}

/// The defragmentation settings in effect.
fn defragmentation(spec: &EtcdClusterSpec) -> Result<Defragmentation, Invalid> {
    let settings = spec.defragmentation.clone().unwrap_or_default();
    if let Some(window) = &settings.window {
        window.check().map_err(Invalid::Window)?;
    }
    Ok(match &spec.storage.ephemeral {
        // The copy of the database would count against the pod's limits, and an evicted pod loses its data.
        Some(_) => Defragmentation::MANUAL,
        None => settings,
    })
}

impl ValidSpec {
    /// The digest of everything that determines the certificates and the metadata of their Secrets.
    pub(crate) fn certificate_request(&self, tls: &TlsPlan) -> String {
        let certificates = digest(&(
            tls,
            &self.pods.domain,
            &self.namespace,
            self.deletes_data_with_cluster(),
            crate::pki::REVISION,
        ));
        if self.inherited.is_empty() {
            certificates
        } else {
            digest(&(certificates, &self.inherited))
        }
    }

    /// The entry from which the pods get the root password.
    pub(crate) fn password_source(&self) -> SecretEntry {
        let own = || SecretEntry {
            name: self.names.root_password(),
            key: PASSWORD_KEY.to_owned(),
        };
        self.pods.root_password.clone().unwrap_or_else(own)
    }

    /// What the PVCs inherit.
    pub(crate) fn inherited_by_pvcs(&self) -> InheritedMetadata {
        self.inherited.without(&self.pvc_metadata)
    }

    /// Whether the agents have yet to enable or disable etcd's authentication as the spec asks.
    pub(crate) fn awaits_auth(&self, published: &EtcdClusterStatus) -> bool {
        let settled = |wanted| published.auth.as_ref().is_some_and(|auth| auth.is_settled(wanted));
        self.auth.is_some_and(|wanted| !settled(wanted))
    }

    /// The namespace flag of a command in a message, after a space.
    pub(crate) fn namespace_flag(&self) -> String {
        self.namespace
            .as_ref()
            .map_or_else(String::new, |name| format!(" -n {name}"))
    }

    /// Whether the data is deleted with the EtcdCluster.
    pub(crate) fn deletes_data_with_cluster(&self) -> bool {
        self.pvc.is_none() || self.when_deleted == Retention::Delete
    }

    /// The owner of objects that live as long as the data; `None` if the data outlives the EtcdCluster.
    pub(crate) fn data_owner(&self) -> Option<&OwnerReference> {
        self.owner.as_ref().filter(|_| self.deletes_data_with_cluster())
    }

    /// The EtcdCluster's UID; empty where there is none.
    pub(crate) fn owner_uid(&self) -> &str {
        self.owner.as_ref().map_or("", |owner| owner.uid.as_str())
    }

    /// The identity of the EtcdCluster for ownership checks.
    pub(crate) fn identity(&self) -> ClusterIdentity<'_> {
        ClusterIdentity {
            name: self.names.cluster(),
            uid: self.owner_uid(),
        }
    }
}

fn usable_name(name: &str) -> bool {
    name.len() <= MAX_NAME_LENGTH
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && dns_name::is_label(name)
}

fn image(spec: &EtcdClusterSpec, version: Version) -> Result<String, Invalid> {
    match (&spec.image, &spec.repository) {
        (Some(_), Some(_)) => Err(Invalid::TwoImages),
        (Some(image), None) => Ok(image.clone()),
        (None, Some(repository)) if !version::is_repository(repository) => Err(Invalid::Repository(repository.clone())),
        (None, repository) => {
            let repository = repository.as_deref().unwrap_or(version::DEFAULT_REPOSITORY);
            Ok(format!("{repository}:v{version}"))
        }
    }
}

fn pvc(storage: &Storage) -> Result<Option<PvcPlan>, Invalid> {
    if storage.ephemeral.is_none() {
        let size = storage.size.clone().unwrap_or_else(|| DEFAULT_VOLUME_SIZE.to_owned());
        return Ok(Some(PvcPlan {
            size,
            class: storage.storage_class_name.clone(),
        }));
    }
    if storage.size.is_some() || storage.storage_class_name.is_some() {
        return Err(Invalid::TwoStorages);
    }
    Ok(None)
}
