//! Turns a spec into something that can be built, or into the reason why it cannot. No client.
//!
//! The API server checks most of this as well; these checks hold for objects
//! that were stored under an older definition, and for what only a comparison
//! with the running cluster shows.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{LocalObjectReference, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use k8s_openapi::jiff::Timestamp;
use kube::{Resource, ResourceExt};
use muster_api::auth::AuthWish;
use muster_api::bounds::{DEFAULT_VOLUME_SIZE, MAX_SIZE};
use muster_api::cluster::{
    AgentUpdate, Ephemeral, EtcdCluster, EtcdClusterSpec, LogLevel, Retention, StatefulSetScalePolicy, Storage,
};
use muster_api::defragmentation::Defragmentation;
use muster_api::migration::Migration;
use muster_api::names::{MAX_NAME_LENGTH, Names, RENEW_AUTHORITY};
use muster_api::network::Network;
use muster_api::status::EtcdClusterStatus;
use muster_api::template::{AddedMetadata, PodSettings, ServiceTemplate};
use muster_api::tls::Tls;
use muster_api::transport::Transport;
use muster_api::version::{self, Version, VersionError};
use muster_api::{HexId, options, quantity};
use serde::Serialize;

use crate::cli::AGENT_IMAGE;
use crate::cluster::desired::tls::{Reached, TransportPlan};
use crate::cluster::desired::version::{VersionPlan, Written};
use crate::cluster::observe::format_v1;
use crate::k8s::ownership::{Claimant, controller};
use crate::k8s::platform::Users;
use crate::k8s::template_digest::digest;
use crate::pki::settings::TlsPlan;
use crate::pki::{CLOCKS, Noted, later, longest_pause};

pub(crate) use invalid::Invalid;

mod additions;
pub(crate) mod invalid;
mod migration;
mod network;
#[cfg(test)]
mod tests;
mod tls;

/// A cluster whose spec makes sense. The only thing that objects are built
/// from.
#[derive(Debug, Clone)]
pub(crate) struct ValidatedCluster {
    pub(crate) names: Names,
    /// The namespace; none in a manifest that leaves it to kubectl.
    pub(crate) namespace: Option<String>,
    /// The EtcdCluster, as its objects refer to it; none in a manifest that
    /// works without one.
    pub(crate) owner: Option<OwnerReference>,
    /// The snapshot that it is to be formed from, as people call it.
    pub(crate) snapshot: Option<String>,
    /// The cluster that runs elsewhere and that it joins.
    pub(crate) joins: Option<Migration>,
    /// True as long as that cluster's own members are there, or are to come.
    pub(crate) moving: bool,
    /// The etcd clusters whose place it has taken.
    pub(crate) predecessors: Vec<HexId>,
    /// True if it begins with the data of volumes that came from elsewhere.
    pub(crate) adopts: bool,
    /// True if its pods are selected by the labels of format version 1.
    pub(crate) legacy_selector: bool,
    /// True if nothing of it is to be changed.
    pub(crate) paused: bool,
    /// Policy for a StatefulSet that somebody scales directly.
    pub(crate) scale_policy: StatefulSetScalePolicy,
    /// Number of members that it is to have.
    pub(crate) size: u32,
    pub(crate) version: Version,
    pub(crate) pods: PodPlan,
    /// Image of the agent in new pods.
    pub(crate) agent_image: String,
    /// Time at which pods that run get this agent.
    pub(crate) agent_update: AgentUpdate,
    /// The one who chooses the pods' user. Not part of the plan for pods: pods that run keep theirs.
    pub(crate) users: Users,
    /// The volume claims of its seats; none if storage is ephemeral.
    pub(crate) claim: Option<ClaimPlan>,
    /// Labels and annotations of these claims.
    pub(crate) claim_metadata: AddedMetadata,
    /// Additions to the Service that clients use.
    pub(crate) service: ServiceTemplate,
    /// Labels and annotations of the agents' ServiceAccount.
    pub(crate) account_metadata: AddedMetadata,
    /// Number of pods that may be evicted at a time.
    pub(crate) max_unavailable: i32,
    /// Sources that may reach the pods.
    pub(crate) network: Network,
    /// The certificates; none if all traffic is plain text.
    pub(crate) tls: Option<TlsPlan>,
    /// True if etcd is to ask clients for their users, false if it is not to; none to leave it as it is.
    pub(crate) auth: Option<bool>,
    /// The wish for it that agents are to hear of.
    pub(crate) auth_wish: AuthWish,
    /// The cause for which there is no password for etcd's user root.
    pub(crate) root_problem: Option<String>,
    /// The ways in which the members of its data may be reached.
    pub(crate) reached: Reached,
    /// The ways in which its pods are to be reached in the end.
    pub(crate) transport: Transport,
    /// The way to another version of etcd.
    pub(crate) versions: VersionPlan,
    /// The switch to that, once the cluster was looked at.
    pub(crate) switch: TransportPlan,
    /// The state of the certificates, once they were looked at.
    pub(crate) certificates: Option<Noted>,
    /// Side that has databases defragmented, and the times.
    pub(crate) defragmentation: Defragmentation,
    /// Retention of volumes when the EtcdCluster is deleted.
    pub(crate) when_deleted: Retention,
    /// Retention of the volume of a seat that was scaled away.
    pub(crate) when_scaled: Retention,
}

/// Everything that a pod is made from. When it changes, pods are replaced.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PodPlan {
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
    /// Level of the agent's log, if it is not the default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) agent_log: Option<LogLevel>,
    /// DNS domain of the Kubernetes cluster, if the pods are not to find it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) domain: Option<String>,
    pub(crate) settings: PodSettings,
    pub(crate) metadata: AddedMetadata,
    /// Storage in the pod itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ephemeral: Option<Ephemeral>,
    /// The digest of the certificate authorities to trust; none without TLS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) trust: Option<String>,
    /// True if the pods understand plain text besides TLS.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) tls_optional: bool,
}

/// A seat's volume claim.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ClaimPlan {
    pub(crate) size: String,
    /// The storage class, if not the default.
    pub(crate) class: Option<String>,
}

impl ClaimPlan {
    /// True if volumes like these can become those of the other: they grow, and do not shrink.
    pub(crate) fn can_become(&self, other: &Self) -> bool {
        let both = quantity(&self.size).zip(quantity(&other.size));
        self.class == other.class && (self.size == other.size || both.is_some_and(|(size, other)| size <= other))
    }
}

/// Checks a stored EtcdCluster, beside the version that its data is of.
///
/// # Errors
/// The spec cannot be built, or the version does not follow the one that wrote the data.
pub(crate) fn stored(cluster: &EtcdCluster, written: &Written) -> Result<ValidatedCluster, Invalid> {
    let owner = cluster.controller_owner_ref(&()).ok_or(Invalid::Unstored)?;
    let namespace = cluster.namespace().ok_or(Invalid::Unstored)?;
    let mut wanted = cluster.spec.clone();
    if wanted.version.is_none() {
        wanted.version = written.unnamed().map(|version| version.to_string());
    }
    let transport = wanted.tls.as_ref().map(Tls::transport);
    if transport.is_none_or(|transport| written.reached.comes_before(transport)) {
        wanted.tls = written.reached.unnamed().map_err(Invalid::UnknownTransport)?;
    }
    let valid = spec(&cluster.name_any(), &wanted)?;
    let mut versions = written.plan(valid.version);
    let valid = match written.check(&valid) {
        Ok(()) => valid,
        Err(refusal) => {
            let present = written.to_complete(valid.version, &refusal).ok_or(refusal)?;
            wanted.version = Some(present.version.to_string());
            (wanted.image, wanted.repository) = (Some(present.image), None);
            wanted.etcd_options = present.options;
            versions.next = Some(present.next);
            spec(&cluster.name_any(), &wanted)?
        }
    };
    if let Some(record) = &written.joined {
        return Err(Invalid::Joined(record.clone()));
    }
    if let Some(join) = valid.joins.as_ref().filter(|_| written.moves_in) {
        migration::check(join, valid.transport, valid.size)?;
        written.check_quota(&valid.pods.options)?;
    }
    let renewal = cluster.annotations().get(RENEW_AUTHORITY).cloned();
    Ok(ValidatedCluster {
        owner: Some(owner),
        namespace: Some(namespace),
        reached: written.reached,
        moving: written.moves_in,
        legacy_selector: written.legacy_selector,
        predecessors: written.predecessors.clone(),
        versions,
        tls: valid.tls.map(|tls| TlsPlan { renewal, ..tls }),
        ..valid
    })
}

/// Checks a spec on its own.
///
/// # Errors
/// The spec cannot be built.
pub(crate) fn spec(name: &str, spec: &EtcdClusterSpec) -> Result<ValidatedCluster, Invalid> {
    if !usable_name(name) {
        return Err(Invalid::Name(name.to_owned()));
    }
    let size = u32::try_from(spec.size).ok().filter(|_| spec.size <= MAX_SIZE);
    let size = size.ok_or(Invalid::Size(spec.size))?;
    let version = version_of(spec)?;
    options::check_for(version, &spec.etcd_options)?;
    additions::check(spec)?;
    let network = spec.network.clone().unwrap_or_default();
    network::check(&network)?;
    let bootstrap = spec.bootstrap.clone().unwrap_or_default();
    let template = spec.pod_template.clone().unwrap_or_default();
    let agent = spec.agent.clone().unwrap_or_default();
    let budget = spec.pod_disruption_budget.as_ref();
    let transport = spec.tls.as_ref().map(Tls::transport).unwrap_or_default();
    Ok(ValidatedCluster {
        names: Names::new(name),
        namespace: None,
        owner: None,
        snapshot: bootstrap.snapshot(),
        joins: bootstrap.join,
        moving: false,
        legacy_selector: false,
        predecessors: vec![],
        adopts: bootstrap.volumes.is_some(),
        paused: spec.paused,
        scale_policy: spec.stateful_set_scale_policy,
        size,
        version,
        pods: PodPlan {
            image: image(spec, version)?,
            image_pull_secrets: spec.image_pull_secrets.clone(),
            options: spec.etcd_options.clone(),
            resources: spec.resources.clone(),
            agent_resources: agent.resources,
            agent_log: agent.log_level,
            domain: spec.cluster_domain.clone(),
            settings: spec.pod_settings(),
            metadata: template.metadata,
            ephemeral: spec.storage.ephemeral.clone(),
            trust: None,
            tls_optional: transport == Transport::Both,
        },
        agent_image: AGENT_IMAGE.to_owned(),
        agent_update: agent.update,
        users: Users::default(),
        claim: claim(&spec.storage)?,
        claim_metadata: spec.storage.metadata.clone().unwrap_or_default(),
        service: spec.service.clone().unwrap_or_default(),
        account_metadata: spec.service_account.clone().unwrap_or_default().metadata,
        max_unavailable: budget.and_then(|budget| budget.max_unavailable).unwrap_or(1),
        network,
        tls: tls::plan(name, spec)?,
        auth: tls::auth(spec, transport)?,
        auth_wish: AuthWish::Nothing,
        root_problem: None,
        reached: Reached::default(),
        transport,
        versions: VersionPlan::default(),
        switch: TransportPlan {
            pods: transport,
            ..TransportPlan::default()
        },
        certificates: None,
        defragmentation: defragmentation(spec)?,
        when_deleted: spec.storage.when_deleted(),
        when_scaled: spec.storage.when_scaled,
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

/// Returns the settings for defragmentation that are in effect.
fn defragmentation(spec: &EtcdClusterSpec) -> Result<Defragmentation, Invalid> {
    let settings = spec.defragmentation.clone().unwrap_or_default();
    if let Some(window) = &settings.window {
        window.check().map_err(Invalid::Window)?;
    }
    Ok(match &spec.storage.ephemeral {
        // The copy counts against the limits of the pod, and one that is evicted for it loses its data.
        Some(_) => Defragmentation::MANUAL,
        None => settings,
    })
}

impl ValidatedCluster {
    /// The digest of what the certificates are to say, and of the owner of their Secrets.
    pub(crate) fn certificate_request(&self, tls: &TlsPlan) -> String {
        digest(&(tls, &self.pods.domain, &self.namespace, self.ends_with_owner()))
    }

    /// The state of the certificates as the StatefulSet notes it. `None` if they are to be looked at: another request was
    /// noted, or it is time. A cluster without TLS has none to look at, and a paused one is left as it is.
    pub(crate) fn noted_certificates(&self, set: Option<&StatefulSet>, now: Timestamp) -> Option<Option<Noted>> {
        let noted = set.and_then(Noted::on);
        // Pods that are still to lose their TLS keep their certificates.
        let Some(tls) = &self.tls else { return Some(noted) };
        let current = |noted: &Noted| {
            let ahead = now < noted.look && noted.look <= later(now, longest_pause(tls.life) + CLOCKS);
            let complete = noted.stuck.is_empty() && !noted.awaits_certificates();
            // The Secrets of a StatefulSet that was restored or orphaned have lost their owner, too.
            let owned = set.is_some_and(|set| controller(&set.metadata).is_some());
            owned && ahead && complete && noted.request == self.certificate_request(tls)
        };
        (self.paused || noted.as_ref().is_some_and(current)).then_some(noted)
    }

    /// True if pods lack a certificate that nobody can make whom they trust.
    pub(crate) fn lacks_certificates(&self) -> bool {
        self.certificates.as_ref().is_some_and(|noted| !noted.stuck.is_empty())
    }

    /// True if agents have yet to bring etcd's authentication where the spec wants it.
    pub(crate) fn awaits_auth(&self, published: &EtcdClusterStatus) -> bool {
        let settled = |wanted| published.auth.as_ref().is_some_and(|auth| auth.is_settled(wanted));
        self.auth.is_some_and(|wanted| !settled(wanted))
    }

    /// True if what is stored ends with the EtcdCluster.
    pub(crate) fn ends_with_owner(&self) -> bool {
        self.claim.is_none() || self.when_deleted == Retention::Delete
    }

    /// The owner of what stays as long as the data does: none if the data outlives the EtcdCluster.
    pub(crate) fn data_owner(&self) -> Option<&OwnerReference> {
        self.owner.as_ref().filter(|_| self.ends_with_owner())
    }

    /// The labels that select the pods.
    pub(crate) fn selector(&self) -> BTreeMap<String, String> {
        format_v1::selector(&self.names, self.legacy_selector)
    }

    /// True if a pod template with this fingerprint was built from the same plan.
    pub(crate) fn has_pod_plan(&self, fingerprint: &str) -> bool {
        fingerprint == self.pods.fingerprint()
            || self.legacy_selector && fingerprint == format_v1::fingerprint(&self.pods)
    }

    /// The EtcdCluster's UID; empty where there is none.
    pub(crate) fn owner_uid(&self) -> &str {
        self.owner.as_ref().map_or("", |owner| owner.uid.as_str())
    }

    /// The EtcdCluster as its objects are compared with it.
    pub(crate) fn claimant(&self) -> Claimant<'_> {
        Claimant {
            name: self.names.cluster(),
            uid: self.owner_uid(),
        }
    }

    /// Labels of the pods: the user's, and Muster's own.
    pub(crate) fn pod_labels(&self) -> BTreeMap<String, String> {
        let mut labels = self.pods.metadata.labels.clone();
        labels.extend(self.names.pod_labels());
        labels.extend(self.selector());
        labels
    }
}

impl PodPlan {
    /// A short text that changes when the plan does, and not otherwise: a new
    /// release of the operator must not restart a single pod.
    pub(crate) fn fingerprint(&self) -> String {
        digest(self)
    }
}

fn usable_name(name: &str) -> bool {
    let bytes = name.as_bytes();
    name.len() <= MAX_NAME_LENGTH
        && bytes.first().is_some_and(u8::is_ascii_lowercase)
        && bytes.last() != Some(&b'-')
        && bytes
            .iter()
            .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || *b == b'-')
}

fn image(spec: &EtcdClusterSpec, version: Version) -> Result<String, Invalid> {
    match (&spec.image, &spec.repository) {
        (Some(_), Some(_)) => Err(Invalid::TwoImages),
        (Some(image), None) => Ok(image.clone()),
        (None, repository) => {
            let repository = repository.as_deref().unwrap_or(version::DEFAULT_REPOSITORY);
            Ok(format!("{repository}:v{version}"))
        }
    }
}

fn claim(storage: &Storage) -> Result<Option<ClaimPlan>, Invalid> {
    if storage.ephemeral.is_none() {
        let size = storage.size.clone().unwrap_or_else(|| DEFAULT_VOLUME_SIZE.to_owned());
        return Ok(Some(ClaimPlan {
            size,
            class: storage.storage_class_name.clone(),
        }));
    }
    if storage.size.is_some() || storage.storage_class_name.is_some() {
        return Err(Invalid::TwoStorages);
    }
    Ok(None)
}
