//! The sources that may reach a cluster's pods, as an EtcdCluster's spec has them.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules;

/// Settings of the NetworkPolicy that restricts ingress to the etcd pods. It takes
/// effect only if the network plugin enforces NetworkPolicies.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::sources(), validation = rules::a_source())]
#[serde(rename_all = "camelCase")]
pub struct Network {
    /// Whether the operator creates a NetworkPolicy for the pods. With Enabled, only
    /// the cluster's own pods can reach the peer and agent ports, and clientsFrom and
    /// metricsFrom control access for clients and metrics. Ports that your own
    /// containers declare stay open. With Disabled, there is no NetworkPolicy. Default:
    /// Enabled.
    #[serde(default)]
    pub policy: PolicyMode,
    /// Sources that may connect as etcd clients, in the format of a NetworkPolicy's
    /// from field. Default: all sources.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub clients_from: Vec<NetworkPolicyPeer>,
    /// Sources that may reach the metrics and status endpoints, in the format of a
    /// NetworkPolicy's from field. Default: all sources.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub metrics_from: Vec<NetworkPolicyPeer>,
}

/// Whether the operator creates a NetworkPolicy for the cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PolicyMode {
    /// The operator manages a NetworkPolicy.
    #[default]
    Enabled,
    /// There is no NetworkPolicy.
    Disabled,
}
