//! `spec.network`: the port of etcd's HTTP API, and the sources that may reach a cluster's pods.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::ops::RangeInclusive;

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use kube::KubeSchema;
use kube::core::Rule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::rules;
use crate::protocol::names::{CLIENT_PORT, SNAPSHOT_PORT};

/// The range of `httpPort`. Lower ports need privileges, and Linux gives higher ones to outgoing connections, which could
/// take the port before etcd starts.
pub const HTTP_PORTS: RangeInclusive<u16> = 1024..=32767;
/// The ports of etcd, the agent and the launcher.
pub const OWN_PORTS: RangeInclusive<u16> = CLIENT_PORT..=SNAPSHOT_PORT;
/// The name of `httpPort` in the etcd container and in the client Service.
pub const HTTP_PORT_NAME: &str = "client-http";

/// The port of etcd's HTTP API, and the NetworkPolicy that restricts ingress to the
/// etcd pods if the network plugin enforces NetworkPolicies.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::sources(), validation = rules::a_source())]
#[serde(rename_all = "camelCase")]
pub struct Network {
    /// Port for etcd's JSON gateway and other HTTP paths, such as 2378. Port 2379 then
    /// serves only gRPC, which is faster with TLS. Changing it starts a rolling
    /// restart. Default: HTTP shares port 2379.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[x_kube(validation = http_port_rule())]
    pub http_port: Option<i32>,
    /// Whether the operator creates a NetworkPolicy for the pods. With Enabled, only
    /// the cluster's own pods can reach the peer and agent ports, and clientsFrom and
    /// metricsFrom control access for clients and metrics. Ports that your own
    /// containers declare stay open. A cluster that demands neither TLS nor a password
    /// gets one only if clientsFrom is set, but keeps one that it has. With Disabled,
    /// there is no NetworkPolicy. Default: Enabled.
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

/// Describes the valid values of `httpPort`, for error messages.
#[must_use]
pub fn usable_http_ports() -> String {
    let [(lowest, highest), (first, last)] = [HTTP_PORTS, OWN_PORTS].map(RangeInclusive::into_inner);
    format!(
        "between {lowest} and {highest}, and not one of Muster's own ports, {first} to {last}: use 2378, for example"
    )
}

/// etcd could not listen on any other port.
fn http_port_rule() -> Rule {
    let [(lowest, highest), (first, last)] = [HTTP_PORTS, OWN_PORTS].map(RangeInclusive::into_inner);
    rules::rule(
        format!("self >= {lowest} && self <= {highest} && (self < {first} || self > {last})"),
        format!("spec.network.httpPort must be {}", usable_http_ports()),
    )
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
