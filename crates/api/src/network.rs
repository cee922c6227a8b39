//! The sources that may reach a cluster's pods, as an EtcdCluster's spec has them.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules;

/// The sources that may reach a cluster's pods. Kubernetes leaves it to the
/// network plugin to enforce this.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::sources(), validation = rules::a_source())]
#[serde(rename_all = "camelCase")]
pub struct Network {
    /// NetworkPolicy of the pods. With Enabled, members and agents are reached
    /// by each other alone, and clients and metrics as the other fields say;
    /// ports that your own containers declare stay open. With Disabled there is none.
    /// Default: Enabled.
    #[serde(default)]
    pub policy: PolicyMode,
    /// Sources of clients, in the form of a NetworkPolicy's from. Default:
    /// everybody.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub clients_from: Vec<NetworkPolicyPeer>,
    /// Sources of requests for metrics and status, in the same form. Default:
    /// everybody.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub metrics_from: Vec<NetworkPolicyPeer>,
}

/// Existence of a cluster's NetworkPolicy.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PolicyMode {
    /// The operator keeps one.
    #[default]
    Enabled,
    /// There is none.
    Disabled,
}
