//! The parts of an `EtcdCluster`'s spec that customize Kubernetes objects, in those objects' own format. They are
//! merged into what Muster builds.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    Affinity, Container, HostAlias, PodDNSConfig, PodSecurityContext, Toleration, TopologySpreadConstraint, Volume,
};
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::rules;

/// Labels and annotations to add to an object.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AddedMetadata {
    /// Labels to add. Labels reserved by Muster or Kubernetes are rejected.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Annotations to add.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
}

/// A template that sets only an object's labels and annotations.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MetadataTemplate {
    /// Labels and annotations to add.
    #[serde(default)]
    pub metadata: AddedMetadata,
}

/// Customizes the etcd pods.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodTemplate {
    /// Labels and annotations to add to the pods.
    #[serde(default)]
    pub metadata: AddedMetadata,
    /// Fields to add to the pod spec. Each has the same format and meaning as in a Pod.
    #[serde(default)]
    pub spec: PodSettings,
    /// Where the pods prefer to be apart, in addition to spec.affinity and
    /// spec.topologySpreadConstraints: Zones (zones and nodes), Nodes, or None. Nodes
    /// and None also turn off the SharedZone warning. Default: Zones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Spread")]
    pub spread: Option<Spread>,
}

/// The supported fields of a pod spec. Each has the same format and meaning as in a
/// Pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodSettings {
    /// Node selector of the pods.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_selector: BTreeMap<String, String>,
    /// Tolerations of the pods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerations: Vec<Toleration>,
    /// Affinity rules of the pods. Muster adds a preference for a zone that has no other
    /// pod of this cluster, unless one of these rules is about the zones of its pods.
    /// See podTemplate.spread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub affinity: Option<Affinity>,
    /// Topology spread constraints of the pods. Muster adds one that spreads pods across
    /// nodes where possible, unless one of these has the key kubernetes.io/hostname. See
    /// podTemplate.spread.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topology_spread_constraints: Vec<TopologySpreadConstraint>,
    /// Name of the pods' PriorityClass. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub priority_class_name: Option<String>,
    /// Name of the pods' RuntimeClass. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runtime_class_name: Option<String>,
    /// Name of the scheduler. Default: the default Kubernetes scheduler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheduler_name: Option<String>,
    /// Security context of the pods. It is merged with Muster's defaults, which are a
    /// non-root user and the RuntimeDefault seccomp profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub security_context: Option<PodSecurityContext>,
    /// DNS policy of the pods. Default: ClusterFirst.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = "^(ClusterFirst|ClusterFirstWithHostNet|Default|None)$"))]
    pub dns_policy: Option<String>,
    /// DNS parameters of the pods, merged with those from dnsPolicy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dns_config: Option<PodDNSConfig>,
    /// Additional entries for the pods' /etc/hosts file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub host_aliases: Vec<HostAlias>,
    /// Termination grace period of the pods, in seconds; at least 30. The member uses
    /// this time to leave the cluster or transfer leadership. Default: 120.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 30, max = 86_400))]
    pub termination_grace_period_seconds: Option<i64>,
    /// Additional volumes. The names data, run, token and muster-tls are reserved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = rules::volume_names())]
    pub volumes: Vec<Volume>,
    /// Additional containers. An entry named etcd is merged into the etcd container
    /// instead, and can set environment variables, volume mounts, the security context
    /// and probe timings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    #[x_kube(validation = rules::agent_container(), validation = rules::etcd_container())]
    pub containers: Vec<Container>,
    /// Init containers and native sidecars. They start in this order, before the agent
    /// and etcd, and can mount the member's volume by the name data. The names agent
    /// and etcd are reserved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    #[x_kube(validation = rules::init_containers())]
    pub init_containers: Vec<Container>,
}

/// Customizes the client Service.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ServiceTemplate {
    /// Labels and annotations to add to the Service.
    #[serde(default)]
    pub metadata: AddedMetadata,
    /// Fields to add to the Service spec. Each has the same format and meaning as in a
    /// Service.
    #[serde(default)]
    pub spec: ServiceSettings,
}

/// The supported fields of a Service spec. Each has the same format and meaning as
/// in a Service.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = rules::node_port())]
pub struct ServiceSettings {
    /// Type of the Service. Default: ClusterIP.
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub kind: Option<ServiceType>,
    /// Node port for etcd clients, like nodePort in a Service's ports. Default:
    /// assigned by Kubernetes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65_535))]
    pub node_port: Option<i32>,
    /// Class of the load balancer. Kubernetes does not allow changing it later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load_balancer_class: Option<String>,
    /// CIDR ranges from which the load balancer accepts clients. Default: all
    /// addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(max = 49), regex(pattern = "^[0-9a-fA-F.:]+/[0-9]{1,3}$"))
    )]
    pub load_balancer_source_ranges: Vec<String>,
    /// Routing of external traffic: to pods on any node (Cluster), or only to pods on
    /// the node that receives it (Local). Default: Cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_traffic_policy: Option<TrafficPolicy>,
    /// Routing of internal traffic: to pods on any node (Cluster), or only to pods on
    /// the client's node (Local). Default: Cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub internal_traffic_policy: Option<TrafficPolicy>,
    /// IP families of the Service, primary family first. Also applies to the peer
    /// Service. Default: the primary family of the Kubernetes cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 2))]
    pub ip_families: Vec<IpFamily>,
    /// Whether the Service is single-stack or dual-stack. Also applies to the peer
    /// Service. Default: SingleStack.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ip_family_policy: Option<IpFamilyPolicy>,
}

macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $( $(#[$of:meta])* $word:ident ),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        pub enum $name { $( $(#[$of])* $word, )+ }

        impl $name {
            /// The value's name in the Kubernetes API.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $( Self::$word => stringify!($word), )+ }
            }
        }
    };
}

words! {
    /// Where the pods prefer to be apart, in addition to spec.affinity and
    /// spec.topologySpreadConstraints: Zones (zones and nodes), Nodes, or None. Nodes
    /// and None also turn off the SharedZone warning. Default: Zones.
    Spread {
        /// In different zones, and on different nodes.
        Zones,
        /// On different nodes.
        Nodes,
        /// No preference.
        None,
    }
}

words! {
    /// Type of the Service. Default: ClusterIP.
    ServiceType {
        /// A cluster-internal IP address.
        ClusterIP,
        /// Also a port on every node.
        NodePort,
        /// Also an external load balancer.
        LoadBalancer,
    }
}

words! {
    /// Routing of this traffic: to pods on any node (Cluster), or only to pods on the
    /// same node (Local). Default: Cluster.
    TrafficPolicy {
        /// Pods on any node.
        Cluster,
        /// Only pods on the same node.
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
    /// Whether the Service is single-stack or dual-stack. Also applies to the peer
    /// Service. Default: SingleStack.
    IpFamilyPolicy {
        /// One IP family.
        SingleStack,
        /// Both IP families, if the Kubernetes cluster supports them.
        PreferDualStack,
        /// Both IP families; fails if the Kubernetes cluster does not support them.
        RequireDualStack,
    }
}

/// Settings of the PodDisruptionBudget for the etcd pods.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DisruptionBudget {
    /// Number of pods that can be evicted at a time: 1 or 0. Setting 0 blocks node
    /// drains and rolling updates. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1))]
    pub max_unavailable: Option<i32>,
}
