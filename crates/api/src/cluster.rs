//! The `EtcdCluster` resource.
//!
//! The API server checks its rules (`rules.rs`), so that a spec which can never
//! work is refused with a sentence before it is stored. The comments on fields
//! are the texts of `kubectl explain`.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::api::core::v1::{LocalObjectReference, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::{CustomResource, KubeSchema, Resource};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::auth::Auth;
use crate::backup::restore::Bootstrap;
use crate::backup::rules::{one_origin, same_bootstrap};
use crate::bounds::MAX_SIZE;
use crate::defragmentation::Defragmentation;
use crate::deprecated::{Scheduling, one_placement, one_retention};
use crate::network::Network;
use crate::rules;
use crate::status::EtcdClusterStatus;
use crate::template::{AddedMetadata, DisruptionBudget, MetadataTemplate, PodTemplate, ServiceTemplate};
use crate::tls::Tls;

/// The desired state of an etcd cluster.
#[derive(CustomResource, Debug, Clone, PartialEq, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "etcd.etcd.io",
    version = "v1alpha1",
    kind = "EtcdCluster",
    plural = "etcdclusters",
    shortname = "etcd",
    category = "all",
    namespaced,
    doc = "An etcd cluster. The agent in each pod adds its member to the cluster and removes it again.",
    derive = "PartialEq",
    status = "EtcdClusterStatus",
    scale(
        spec_replicas_path = ".spec.size",
        status_replicas_path = ".status.replicas",
        label_selector_path = ".status.selector"
    ),
    printcolumn(name = "Size", type_ = "integer", json_path = ".spec.size", description = "Desired number of members"),
    printcolumn(name = "Ready", type_ = "integer", json_path = ".status.readyReplicas", description = "Number of pods that are ready"),
    printcolumn(name = "Leader", type_ = "string", json_path = ".status.leader", description = "Pod of the member that leads the cluster"),
    printcolumn(name = "Version", type_ = "string", json_path = ".status.version", description = "etcd version that the members run"),
    printcolumn(name = "Target", type_ = "string", json_path = ".status.targetVersion", priority = 1, description = "etcd version that the members are to run, while it is another one"),
    printcolumn(name = "Status", type_ = "string", json_path = ".status.phase", description = "State of the cluster in one word, for example Ready, Growing or QuorumLost"),
    printcolumn(name = "Reason", type_ = "string", json_path = ".status.reason", description = "Cause of what is out of order in one word, for example Unschedulable; empty while nothing is"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp", description = "Time since the EtcdCluster was created"),
    validation = rules::name(),
    validation = same_bootstrap()
)]
#[x_kube(validation = rules::tls_in_steps(), validation = rules::auth_over_tls(), validation = rules::one_image(), validation = one_origin(), validation = one_placement())]
#[serde(rename_all = "camelCase")]
pub struct EtcdClusterSpec {
    /// Desired number of members, from 0 to 9. Prefer an odd number: an even
    /// number of members tolerates no more failures than the odd number below
    /// it. 0 hibernates the cluster: all pods end, no member is removed, and
    /// all data stays on its volumes.
    #[schemars(range(min = 0, max = MAX_SIZE))]
    #[x_kube(validation = rules::size())]
    pub size: i32,

    /// True to pause the operator: it changes nothing of the cluster, and the
    /// condition Paused says so. Agents go on, so that members serve, join and
    /// leave as before. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,

    /// True to make the API server refuse the deletion of this EtcdCluster. It needs
    /// the admission policies, and does not protect against the deletion of the
    /// namespace or the CRD. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deletion_protection: bool,

    /// Policy for a StatefulSet that somebody scales past the EtcdCluster, as
    /// kubectl scale statefulset does. With Adopt its replicas become the size;
    /// with Revert it gets the replicas for the size again. Default: Adopt.
    #[serde(default, skip_serializing_if = "StatefulSetScalePolicy::is_default")]
    pub stateful_set_scale_policy: StatefulSetScalePolicy,

    /// etcd version, with or without a leading v, for example 3.6.16. It moves
    /// up or down by one minor version at a time, and down only while all
    /// members run; also after the EtcdCluster or its StatefulSet was made
    /// again. Default: the version that wrote the cluster's data; for
    /// a new cluster, the default of this release of the operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32), regex(pattern = r"^v?[0-9]+\.[0-9]+\.[0-9]+$"))]
    #[x_kube(validation = rules::version_form(), validation = rules::version_range())]
    pub version: Option<String>,

    /// Repository of the etcd image. The tag is the version with a leading v.
    /// Default: gcr.io/etcd-development/etcd.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub repository: Option<String>,

    /// Complete reference of the etcd image, in place of repository and tag.
    /// Set version to the etcd version that the image contains: the condition
    /// VersionMismatch tells if it is another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,

    /// Secrets with the credentials of the registries that the images of etcd
    /// and of the agent are pulled from. They are in the namespace of the
    /// EtcdCluster. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    #[x_kube(validation = rules::pull_secret_names())]
    pub image_pull_secrets: Vec<LocalObjectReference>,

    /// Storage of the members' data. It cannot change between volume claims
    /// and ephemeral storage after the cluster was created.
    #[serde(default)]
    pub storage: Storage,

    /// Resource requests and limits of the etcd container. Default: requests of 100m
    /// CPU and 100Mi memory, no limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,

    /// Settings of the agent that runs beside etcd in each pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent: Option<AgentSettings>,

    /// Additional etcd flags, each written as --flag or --flag=value. Flags
    /// for names, addresses, membership, certificates and the log's place
    /// belong to Muster and are refused. Without a flag that begins with
    /// --auto-compaction-, etcd keeps an hour of history.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 512), regex(pattern = crate::options::WELL_FORMED)))]
    #[x_kube(validation = rules::option_form(), validation = rules::option_owner())]
    pub etcd_options: Vec<String>,

    /// Additions to the pods, in the form of Kubernetes' own pod template:
    /// placement on nodes, security context, volumes, containers and more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_template: Option<PodTemplate>,

    /// Deprecated: set these fields in podTemplate.spec. A field that is set in both
    /// places is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheduling: Option<Scheduling>,

    /// Additions to the Service that clients use, in the form of a Service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<ServiceTemplate>,

    /// Labels and annotations of the agents' ServiceAccount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<MetadataTemplate>,

    /// Disruption budget of the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_disruption_budget: Option<DisruptionBudget>,

    /// Sources that may reach the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<Network>,

    /// DNS domain of the Kubernetes cluster. Default: the one that the pods'
    /// resolver configuration names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = r"^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"))]
    pub cluster_domain: Option<String>,

    /// TLS between clients, members and agents. A cluster that runs is switched on
    /// or off in two steps: see plaintextClients. Default: the mode Auto for a new
    /// cluster; one that was created without TLS stays without.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<Tls>,

    /// Authentication of clients by etcd's users and roles. It needs TLS. Default:
    /// it stays as it is, which is off in a new cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth: Option<Auth>,

    /// Defragmentation of the members' databases, which gives space back to the disk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub defragmentation: Option<Defragmentation>,

    /// Origin of the data of a new cluster. It cannot change, except for join.retire,
    /// and can be removed once status.bootstrapped is true. Default: the cluster
    /// starts empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bootstrap: Option<Bootstrap>,
}

/// Policy for a StatefulSet that somebody scales past the EtcdCluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum StatefulSetScalePolicy {
    /// The replicas become the EtcdCluster's size.
    #[default]
    Adopt,
    /// The StatefulSet gets the replicas for the EtcdCluster's size again.
    Revert,
}

impl StatefulSetScalePolicy {
    fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// Time at which pods that run get the agent of a new release of the operator.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum AgentUpdate {
    /// With the next change of the spec that replaces the pods.
    #[default]
    OnPodReplacement,
    /// At once: the pods are replaced one at a time, the leader's last.
    Rolling,
}

impl AgentUpdate {
    fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// Settings of the agent that runs beside etcd in each pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AgentSettings {
    /// Time at which pods that run get the agent of a new release of the
    /// operator: with OnPodReplacement when a change of the spec replaces them
    /// anyway, with Rolling at once, one pod at a time. The condition
    /// AgentsOutdated tells if agents are behind. Default: OnPodReplacement.
    #[serde(default, skip_serializing_if = "AgentUpdate::is_default")]
    pub update: AgentUpdate,
    /// Resource requests and limits of the agent container. Default: requests
    /// of 10m CPU and 24Mi memory, limits of 500m CPU and 128Mi memory. A
    /// ResourceQuota with limits also asks for spec.resources.limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// Level of the agent's log. Default: Info.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_level: Option<LogLevel>,
}

/// Level of the agent's log: each has the lines of those before it. Default: Info.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum LogLevel {
    /// Lines that a person has to look at.
    Error,
    /// Lines about what is out of order, too.
    Warn,
    /// Lines about each change, too.
    Info,
    /// Lines about each step, too.
    Debug,
    /// Lines about each request, too.
    Trace,
}

impl LogLevel {
    /// The level, as the agent's variable `MUSTER_LOG` takes it.
    #[must_use]
    pub fn filter(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warn => "warn",
            Self::Info => "info",
            Self::Debug => "debug",
            Self::Trace => "trace",
        }
    }
}

/// Storage of the members' data: a persistent volume claim for each seat (pod
/// ordinal), or, with ephemeral, an emptyDir volume in each pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = rules::ephemeral_without_claim(),
    validation = rules::same_kind_of_storage(),
    validation = rules::same_volume_metadata(),
    validation = one_retention()
)]
#[serde(rename_all = "camelCase")]
pub struct Storage {
    /// Size of each volume, as a Kubernetes quantity. It can grow while the
    /// cluster serves, if the storage class has allowVolumeExpansion: true. A
    /// seat gets a smaller volume by kubectl muster replace. Default: 8Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(max = 32),
        regex(pattern = r"^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|Ei|k|M|G|T|P|E)?$")
    )]
    pub size: Option<String>,

    /// Storage class of the volumes. After a change, a seat gets a volume of the
    /// new class by kubectl muster replace. Default: the default class
    /// of the Kubernetes cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub storage_class_name: Option<String>,

    /// Retention policy for all volumes, the TLS Secrets and the root password when
    /// the EtcdCluster is deleted. With Retain, a new EtcdCluster of the same name
    /// resumes the cluster from them. Default: Retain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    // The schema of an optional enum would have the enum's description in place of this one.
    #[schemars(with = "Retention")]
    pub when_deleted: Option<Retention>,

    /// Deprecated alias of whenDeleted. Different values in both are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Retention")]
    pub retention: Option<Retention>,

    /// Retention policy for the volume of a seat (pod ordinal) that was scaled
    /// away. With Delete, it is deleted once the member has left and the pod is
    /// gone. Default: Retain.
    #[serde(default)]
    pub when_scaled: Retention,

    /// Labels and annotations of the volume claims. They cannot change after
    /// the cluster was created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<AddedMetadata>,

    /// Data in the pods, without volume claims. A pod that is deleted loses
    /// its copy, and its seat joins as a new member; a cluster that loses
    /// every pod loses all data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ephemeral: Option<Ephemeral>,
}

/// Storage in an emptyDir volume, which is deleted with its pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Ephemeral {
    /// Size limit of the emptyDir volume, as a Kubernetes quantity; the kubelet
    /// evicts a pod that exceeds it. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(max = 32),
        regex(pattern = r"^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|Ei|k|M|G|T|P|E)?$")
    )]
    pub size_limit: Option<String>,
}

/// Retention policy for volumes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Retention {
    /// The volumes stay.
    #[default]
    Retain,
    /// The volumes are deleted.
    Delete,
}

impl Retention {
    /// The policy's name, as specs and the status have it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Retain => "Retain",
            Self::Delete => "Delete",
        }
    }
}

/// True if an owner is an EtcdCluster of this API group. Other operators have a kind of that name, too.
pub fn is_etcd_cluster(owner: &OwnerReference) -> bool {
    let group = owner.api_version.split_once('/').map(|(group, _)| group);
    owner.kind == EtcdCluster::kind(&()) && group == Some(&EtcdCluster::group(&()))
}

impl EtcdClusterSpec {
    /// A spec of that size with a default for every other field.
    pub fn of_size(size: i32) -> Self {
        Self {
            size,
            paused: false,
            deletion_protection: false,
            scheduling: None,
            stateful_set_scale_policy: StatefulSetScalePolicy::default(),
            version: None,
            repository: None,
            image: None,
            image_pull_secrets: Vec::new(),
            storage: Storage::default(),
            resources: None,
            agent: None,
            etcd_options: Vec::new(),
            pod_template: None,
            service: None,
            service_account: None,
            pod_disruption_budget: None,
            network: None,
            cluster_domain: None,
            tls: None,
            auth: None,
            defragmentation: None,
            bootstrap: None,
        }
    }
}
