//! The `EtcdCluster` resource.
//!
//! The API server checks the rules in `rules.rs`, so it rejects a spec that can never work before storing it. The
//! comments on fields are the texts of `kubectl explain`.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::api::core::v1::{LocalObjectReference, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::{CustomResource, KubeSchema, Resource};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::auth::Auth;
use crate::crd::backup::restore::Bootstrap;
use crate::crd::backup::rules::{one_origin, same_bootstrap};
use crate::crd::compaction::EarlyCompaction;
use crate::crd::defragmentation::Defragmentation;
use crate::crd::deprecated::{Scheduling, one_placement, one_retention};
use crate::crd::healing::Healing;
use crate::crd::inherited::InheritedMetadata;
use crate::crd::leader_change::LeaderChange;
use crate::crd::logs::{LogFormat, LogLevel};
use crate::crd::network::Network;
use crate::crd::rules;
use crate::crd::sick_member::SickMemberPolicy;
use crate::crd::sizes::MAX_SIZE;
use crate::crd::slow_disk::SlowDiskPolicy;
use crate::crd::status::EtcdClusterStatus;
use crate::crd::template::{
    AddedMetadata, DisruptionBudget, MetadataTemplate, PodSettings, PodTemplate, ServiceTemplate,
};
use crate::crd::tls::Tls;
use crate::crd::users::{MAX_USERS, User, permissions_need_auth, users_need_passwords, users_need_tls};
use crate::values::revision::RevisionScale;

/// The desired state of an etcd cluster.
#[derive(CustomResource, Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "etcd.etcd.io",
    version = "v1alpha1",
    kind = "EtcdCluster",
    plural = "etcdclusters",
    shortname = "etcd",
    category = "all",
    namespaced,
    doc = "An etcd cluster. An agent in each pod adds and removes that pod's member.",
    derive = "PartialEq",
    status = "EtcdClusterStatus",
    scale(
        spec_replicas_path = ".spec.size",
        status_replicas_path = ".status.replicas",
        label_selector_path = ".status.selector"
    ),
    printcolumn(name = "Size", type_ = "integer", json_path = ".spec.size", description = "Desired number of members"),
    printcolumn(name = "Ready", type_ = "integer", json_path = ".status.readyReplicas", description = "Number of ready pods"),
    printcolumn(name = "Leader", type_ = "string", json_path = ".status.leader", description = "Pod that runs the etcd leader"),
    printcolumn(name = "Version", type_ = "string", json_path = ".status.version", description = "etcd version that the members are running"),
    printcolumn(name = "Target", type_ = "string", json_path = ".status.targetVersion", priority = 1, description = "etcd version that the cluster is moving to, during an upgrade or downgrade"),
    printcolumn(name = "Status", type_ = "string", json_path = ".status.phase", description = "Phase of the cluster, for example Ready, Growing or QuorumLost"),
    printcolumn(name = "Reason", type_ = "string", json_path = ".status.reason", description = "Cause of the current problem, for example Unschedulable; empty if there is none"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp", description = "Time since the EtcdCluster was created"),
    validation = rules::name(),
    validation = same_bootstrap()
)]
#[x_kube(validation = rules::tls_in_steps(), validation = rules::certificate_or_password(), validation = rules::one_image(), validation = one_origin(), validation = one_placement())]
#[x_kube(validation = permissions_need_auth(), validation = users_need_tls(), validation = users_need_passwords(), validation = rules::one_quota())]
#[serde(rename_all = "camelCase")]
pub struct EtcdClusterSpec {
    /// Desired number of members, from 0 to 9. Prefer an odd number: an even number of
    /// members tolerates no more failures than the odd number below it. Set to 0 to
    /// hibernate the cluster: all pods terminate, no member is removed, and the data
    /// stays on the volumes. With ephemeral storage, the pods keep running instead.
    #[schemars(range(min = 0, max = MAX_SIZE))]
    #[x_kube(validation = rules::size())]
    pub size: i32,

    /// Pauses reconciliation. The operator makes no changes to the cluster and sets the
    /// Paused condition. The agents keep running, so members still serve, join and
    /// leave. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,

    /// Makes the API server reject the deletion of this EtcdCluster. Requires the
    /// admission policies. It does not protect against deleting the namespace or the
    /// CRD. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deletion_protection: bool,

    /// What the operator does when the StatefulSet is scaled directly, for example with
    /// kubectl scale statefulset. Adopt copies the new replica count to spec.size.
    /// Revert scales the StatefulSet back to match spec.size. Default: Adopt.
    #[serde(default, skip_serializing_if = "crate::crd::is_default")]
    pub stateful_set_scale_policy: StatefulSetScalePolicy,

    /// etcd version, with or without a leading v, for example 3.6.18. You can upgrade
    /// or downgrade by one minor version at a time, and a downgrade requires all
    /// members to be running. These rules also apply after the EtcdCluster or its
    /// StatefulSet is re-created. Default: the version that wrote the cluster's data
    /// or, for a new cluster, the default version of this operator release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32), regex(pattern = r"^v?[0-9]+\.[0-9]+\.[0-9]+$"))]
    #[x_kube(validation = rules::version_form(), validation = rules::version_range())]
    pub version: Option<String>,

    /// Repository of the etcd image. The tag is the version with a leading v.
    /// Default: the operator's --etcd-repository, or gcr.io/etcd-development/etcd.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub repository: Option<String>,

    /// Full reference of the etcd image, used instead of repository and the version
    /// tag. Set version to the etcd version in the image; the VersionMismatch condition
    /// reports a difference. The image needs etcd, etcdutl and etcdctl in
    /// /usr/local/bin or in its PATH. Without etcdutl, as in
    /// registry.k8s.io/etcd:3.6.4-0, the cluster runs, but cannot be recovered or
    /// restored, and its backups cannot be verified; the ImageIncomplete condition
    /// reports this. See docs/guides/etcd-image.md.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,

    /// Secrets with the registry credentials for pulling the etcd and agent images.
    /// They must be in the EtcdCluster's namespace. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    #[x_kube(validation = rules::pull_secret_names())]
    pub image_pull_secrets: Vec<LocalObjectReference>,

    /// Storage for the members' data: one PVC per seat (pod ordinal), or an emptyDir
    /// volume per pod if ephemeral is set. You cannot switch between the two after the
    /// cluster is created.
    #[serde(default)]
    pub storage: Storage,

    /// Resource requests and limits of the etcd container. Default: requests of 100m
    /// CPU and 100Mi memory, no limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,

    /// Settings of the agent, the sidecar container in each etcd pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent: Option<AgentSettings>,

    /// Additional etcd flags, each written as --flag or --flag=value. Muster manages
    /// the flags for names, addresses, membership, certificates and log output, and
    /// rejects them here. Unless you set a flag that starts with --auto-compaction-,
    /// etcd keeps one hour of history, or less if early compaction has to make room.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 512)))]
    #[x_kube(validation = rules::option_form(), validation = rules::option_owner())]
    pub etcd_options: Vec<String>,

    /// Labels and annotations for every object that Muster creates for this cluster,
    /// including pods, PVCs, Secrets and Jobs. The metadata fields for single objects
    /// take precedence. Changing this replaces the pods.
    #[serde(default, skip_serializing_if = "InheritedMetadata::is_empty")]
    pub inherited_metadata: InheritedMetadata,

    /// Customizes the etcd pods, in the format of a Kubernetes pod template:
    /// scheduling, security context, volumes, containers and more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_template: Option<PodTemplate>,

    /// Deprecated: use the same fields in podTemplate.spec. Setting a field in both is
    /// rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheduling: Option<Scheduling>,

    /// Customizes the client Service, in the format of a Kubernetes Service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<ServiceTemplate>,

    /// Labels and annotations to add to the agents' ServiceAccount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<MetadataTemplate>,

    /// Settings of the PodDisruptionBudget for the etcd pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_disruption_budget: Option<DisruptionBudget>,

    /// The port of etcd's HTTP API, and the NetworkPolicy that restricts ingress to the
    /// etcd pods if the network plugin enforces NetworkPolicies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<Network>,

    /// DNS domain of the Kubernetes cluster. Default: the domain in the pods' resolver
    /// configuration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = r"^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"))]
    pub cluster_domain: Option<String>,

    /// TLS for client, peer and agent connections. Enabling or disabling TLS on a
    /// running cluster takes two steps: see plaintextClients. Default: mode Auto for a
    /// new cluster. A cluster that was created without TLS keeps running without it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<Tls>,

    /// Client authentication with etcd users and roles. Requires TLS. Default: Muster
    /// leaves authentication unchanged; it is disabled in a new cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth: Option<Auth>,

    /// etcd users, each with its permissions and a Secret to connect with. Users that
    /// you create with etcdctl are left alone. See docs/guides/users.md.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = MAX_USERS))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["name".into()]))]
    pub users: Vec<User>,

    /// Whether the agents compact before history fills the database, and when it has:
    /// Enabled, Disabled or Auto. Auto is on unless etcdOptions configures
    /// auto-compaction. Changing this replaces no pods. Default: Auto.
    #[serde(default, skip_serializing_if = "crate::crd::is_default")]
    pub early_compaction: EarlyCompaction,

    /// Defragmentation of the members' databases, which returns free space to the file
    /// system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub defragmentation: Option<Defragmentation>,

    /// What the agents do when the leader's disk is slow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slow_disk_policy: Option<SlowDiskPolicy>,

    /// What an agent does when its member is running but cannot serve.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sick_member_policy: Option<SickMemberPolicy>,

    /// How etcd's leader changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_change: Option<LeaderChange>,

    /// Replacement of a member whose node is gone for good. See docs/guides/healing.md.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub healing: Option<Healing>,

    /// How the first revision after a restore, a recovery or a rollback follows the clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision_scale: Option<RevisionScale>,

    /// Format of the logs of Muster's programs. Default: Text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_format: Option<LogFormat>,

    /// Source of a new cluster's initial data. Immutable, except for join.retire and
    /// restore.job. You can add restore while the cluster waits beside its own backups,
    /// and remove the field once status.bootstrapped is true. Default: the cluster
    /// starts empty, unless it finds its own backups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bootstrap: Option<Bootstrap>,
}

/// What the operator does when the StatefulSet is scaled directly.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum StatefulSetScalePolicy {
    /// Copies the new replica count to spec.size.
    #[default]
    Adopt,
    /// Scales the StatefulSet back to match spec.size.
    Revert,
}

/// When running pods get the new agent after an operator upgrade.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum AgentUpdate {
    /// With the next spec change that replaces the pods.
    #[default]
    OnPodReplacement,
    /// Immediately. Pods are replaced one at a time, the leader last.
    Rolling,
}

/// Settings of the agent, the sidecar container in each etcd pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AgentSettings {
    /// When running pods get the new agent after an operator upgrade. OnPodReplacement
    /// waits for the next spec change that replaces the pods. Rolling replaces them
    /// immediately, one at a time. The AgentsOutdated condition reports outdated
    /// agents. Default: OnPodReplacement.
    #[serde(default, skip_serializing_if = "crate::crd::is_default")]
    pub update: AgentUpdate,
    /// Resource requests and limits of the agent container. Default: requests of 10m
    /// CPU and 24Mi memory, limits of 500m CPU and 128Mi memory. If a ResourceQuota
    /// covers limits, you must also set spec.resources.limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// Log level of the agent. Default: Info.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_level: Option<LogLevel>,
}

/// Storage for the members' data: one PVC per seat (pod ordinal), or an emptyDir
/// volume per pod if ephemeral is set.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = rules::ephemeral_without_claim(),
    validation = rules::same_kind_of_storage(),
    validation = rules::same_volume_metadata(),
    validation = one_retention()
)]
#[serde(rename_all = "camelCase")]
pub struct Storage {
    /// Size of each volume, as a Kubernetes quantity such as 8Gi. It should hold
    /// 2.25 times etcd's space quota, for a defragmentation, and at least 512Mi more for
    /// the WAL. You can increase it without
    /// downtime if the StorageClass has allowVolumeExpansion: true. After a decrease,
    /// run kubectl muster replace for each pod to give it a smaller volume. Default:
    /// 8Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    pub size: Option<String>,

    /// etcd's space quota, as a Kubernetes quantity such as 4Gi. etcd rejects writes
    /// when a database file reaches it. Changing it replaces the pods. Do not also set
    /// --quota-backend-bytes in etcdOptions. Default: 2Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    pub quota: Option<String>,

    /// StorageClass of the volumes. After a change, run kubectl muster replace for each
    /// pod to give it a volume of the new class. Default: the default StorageClass of
    /// the Kubernetes cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub storage_class_name: Option<String>,

    /// What happens to all PVCs, the TLS Secrets and the root password when the
    /// EtcdCluster is deleted. With Retain, a new EtcdCluster with the same name
    /// resumes the cluster from them. Default: Retain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    // The schema of an optional enum would have the enum's description in place of this one.
    #[schemars(with = "Retention")]
    pub when_deleted: Option<Retention>,

    /// Deprecated alias of whenDeleted. Setting both to different values is rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Retention")]
    pub retention: Option<Retention>,

    /// What happens to the PVC of a seat (pod ordinal) that is removed by a scale-down.
    /// With Delete, the PVC is deleted once the member has left and the pod is gone.
    /// Default: Retain.
    #[serde(default)]
    pub when_scaled: Retention,

    /// Labels and annotations to add to the PVCs. Immutable after the cluster is
    /// created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<AddedMetadata>,

    /// Stores the data in emptyDir volumes instead of PVCs. A deleted pod loses its
    /// copy of the data, and its replacement joins as a new member. If all pods are
    /// lost, so is all data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ephemeral: Option<Ephemeral>,
}

impl Storage {
    /// The retention policy for the deletion of the EtcdCluster: `whenDeleted`, `retention`, or the default.
    #[must_use]
    pub fn when_deleted(&self) -> Retention {
        self.when_deleted.or(self.retention).unwrap_or_default()
    }
}

/// Storage in an emptyDir volume, which is deleted with its pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Ephemeral {
    /// Size limit of the emptyDir volume, as a Kubernetes quantity; the kubelet
    /// evicts a pod that exceeds it. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    pub size_limit: Option<String>,
}

/// Retention policy for volumes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Retention {
    /// The volumes are kept.
    #[default]
    Retain,
    /// The volumes are deleted.
    Delete,
}

impl Retention {
    /// The policy's name in the spec and the status.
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
    /// The additions to the pods: `podTemplate.spec`, with what `scheduling` sets.
    #[must_use]
    pub fn pod_settings(&self) -> PodSettings {
        let mut pod = self.pod_template.clone().unwrap_or_default().spec;
        let old = self.scheduling.clone().unwrap_or_default();
        pod.node_selector.extend(old.node_selector);
        pod.tolerations.extend(old.tolerations);
        pod.affinity = pod.affinity.or(old.affinity);
        pod.topology_spread_constraints.extend(old.topology_spread_constraints);
        pod.priority_class_name = pod.priority_class_name.or(old.priority_class_name);
        pod
    }

    /// A spec of that size with a default for every other field.
    pub fn of_size(size: i32) -> Self {
        Self {
            size,
            ..Self::default()
        }
    }
}
