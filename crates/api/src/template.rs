//! The parts of an `EtcdCluster` that Kubernetes' own objects are made with, in Kubernetes' own form: what people set
//! here is added to what Muster builds.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    Affinity, Container, HostAlias, PodDNSConfig, PodSecurityContext, Toleration, TopologySpreadConstraint, Volume,
};
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules;

/// Labels and annotations to add to an object.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AddedMetadata {
    /// Labels to add. Labels that belong to Muster or to Kubernetes are
    /// refused.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Annotations to add.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
}

/// An object of which only labels and annotations are set.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MetadataTemplate {
    /// Labels and annotations to add.
    #[serde(default)]
    pub metadata: AddedMetadata,
}

/// Additions to the pods of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodTemplate {
    /// Labels and annotations to add to the pods.
    #[serde(default)]
    pub metadata: AddedMetadata,
    /// Additions to the pods' spec.
    #[serde(default)]
    pub spec: PodSettings,
}

/// The fields of a pod's spec that can be set. Each has the form and the
/// meaning that it has in a pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodSettings {
    /// Labels that a node must have to run a pod.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_selector: BTreeMap<String, String>,
    /// Taints of nodes that the pods tolerate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerations: Vec<Toleration>,
    /// Affinity of the pods. Default: each pod prefers a zone without another
    /// pod of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub affinity: Option<Affinity>,
    /// Topology spread constraints of the pods. Default: pods spread over nodes
    /// where possible.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topology_spread_constraints: Vec<TopologySpreadConstraint>,
    /// Name of the pods' PriorityClass. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub priority_class_name: Option<String>,
    /// Name of the pods' RuntimeClass. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runtime_class_name: Option<String>,
    /// Name of the scheduler. Default: Kubernetes' own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheduler_name: Option<String>,
    /// Security context of the pods, added to Muster's: no root, and the
    /// runtime's default seccomp profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub security_context: Option<PodSecurityContext>,
    /// DNS policy of the pods. Default: ClusterFirst.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = "^(ClusterFirst|ClusterFirstWithHostNet|Default|None)$"))]
    pub dns_policy: Option<String>,
    /// DNS parameters of the pods, added to those of the DNS policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dns_config: Option<PodDNSConfig>,
    /// Addresses of names that DNS does not know, for the pods' /etc/hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub host_aliases: Vec<HostAlias>,
    /// Seconds that a pod has to end, at least 30: its member leaves, or hands
    /// leadership on. Default: 120.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 30, max = 86_400))]
    pub termination_grace_period_seconds: Option<i64>,
    /// Additional volumes. The names data, run, token and muster-tls are
    /// Muster's.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = rules::volume_names())]
    pub volumes: Vec<Volume>,
    /// Additional containers. An entry with the name etcd adds to etcd's own
    /// container: environment, volume mounts, security context, and the times
    /// of the probes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    #[x_kube(validation = rules::agent_container(), validation = rules::etcd_container())]
    pub containers: Vec<Container>,
}

/// The Service that etcd's clients use.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ServiceTemplate {
    /// Labels and annotations to add to the Service.
    #[serde(default)]
    pub metadata: AddedMetadata,
    /// Additions to the Service's spec.
    #[serde(default)]
    pub spec: ServiceSettings,
}

/// The fields of a Service's spec that can be set. Each has the form and the
/// meaning that it has in a Service.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = rules::node_port())]
pub struct ServiceSettings {
    /// Type of the Service. Default: ClusterIP.
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub kind: Option<ServiceType>,
    /// Port of every node at which clients reach etcd, as in the Service's
    /// ports. Default: one that Kubernetes chooses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65_535))]
    pub node_port: Option<i32>,
    /// Class of the load balancer. Kubernetes does not change it later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load_balancer_class: Option<String>,
    /// Address ranges from which the load balancer takes clients. Default: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(max = 49), regex(pattern = "^[0-9a-fA-F.:]+/[0-9]{1,3}$"))
    )]
    pub load_balancer_source_ranges: Vec<String>,
    /// Routing of traffic from outside: to the pods of all nodes, or of the
    /// node that it reaches. Default: Cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_traffic_policy: Option<TrafficPolicy>,
    /// Routing of traffic from inside: to the pods of all nodes, or of its own.
    /// Default: Cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub internal_traffic_policy: Option<TrafficPolicy>,
    /// IP families, the preferred one first; also those of the Service under
    /// which members find each other. Default: that of the Kubernetes cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 2))]
    pub ip_families: Vec<IpFamily>,
    /// Number of IP families; also that of the Service under which members find
    /// each other. Default: SingleStack.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ip_family_policy: Option<IpFamilyPolicy>,
}

macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $( $(#[$of:meta])* $word:ident ),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        pub enum $name { $( $(#[$of])* $word, )+ }

        impl $name {
            /// The word, as Kubernetes writes it.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $( Self::$word => stringify!($word), )+ }
            }
        }
    };
}

words! {
    /// Type of the Service. Default: ClusterIP.
    ServiceType {
        /// An address inside the Kubernetes cluster.
        ClusterIP,
        /// A port of every node, too.
        NodePort,
        /// A load balancer outside, too.
        LoadBalancer,
    }
}

words! {
    /// Pods that traffic from there is routed to. Default: Cluster.
    TrafficPolicy {
        /// Those of all nodes.
        Cluster,
        /// Those of the node that the traffic is on.
        Local,
    }
}

words! {
    /// An IP family.
    IpFamily {
        /// IP version 4.
        IPv4,
        /// IP version 6.
        IPv6,
    }
}

words! {
    /// Number of IP families; also that of the Service under which members find
    /// each other. Default: SingleStack.
    IpFamilyPolicy {
        /// One.
        SingleStack,
        /// Two, where the Kubernetes cluster has them.
        PreferDualStack,
        /// Two, or none.
        RequireDualStack,
    }
}

/// The disruption budget of the cluster's pods.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DisruptionBudget {
    /// Number of pods that may be evicted at a time: 1, or 0 to keep nodes from
    /// being drained and pods from being replaced. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1))]
    pub max_unavailable: Option<i32>,
}
