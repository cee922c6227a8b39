//! The NetworkPolicy, which restricts the internal ports of etcd and the agent to the cluster's own pods and Jobs.

use k8s_openapi::api::core::v1::ContainerPort;
use k8s_openapi::api::networking::v1::{
    NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use muster_api::crd::network::PolicyMode;
use muster_api::protocol::names::{
    AGENT_PORT, BACKUP_OF, CLIENT_PORT, METRICS_PORT, PEER_PORT, READINESS_PORT, REPORT_PORT, SNAPSHOT_PORT,
    TRANSIT_PORT,
};

use super::{metadata, selector};
use crate::cluster::desired::DesiredCluster;
use crate::k8s::fields::{matching, some};

/// The ports of etcd and the agent. Declaring one of them in a user's container does not open it.
const OWN: [u16; 8] = [
    CLIENT_PORT,
    PEER_PORT,
    METRICS_PORT,
    AGENT_PORT,
    READINESS_PORT,
    REPORT_PORT,
    TRANSIT_PORT,
    SNAPSHOT_PORT,
];

/// Whether a missing NetworkPolicy is created. Policies add up, so in a default-deny namespace one that names no clients would admit
/// everybody to an open etcd. One that exists stays, because the members and clients may depend on it.
pub(super) fn is_created(cluster: &DesiredCluster) -> bool {
    !cluster.is_open || !cluster.spec.network.clients_from.is_empty()
}

/// Builds the NetworkPolicy unless the spec disables it. No policy blocks the kubelet from the pods on its node.
pub(super) fn build(cluster: &DesiredCluster) -> Option<NetworkPolicy> {
    let network = &cluster.spec.network;
    if network.policy == PolicyMode::Disabled {
        return None;
    }
    let members = pods(selector(cluster));
    // The pods of the cluster's backup and restore Jobs.
    let label = (BACKUP_OF.to_owned(), cluster.spec.names.cluster().to_owned());
    let backups = pods(matching([label].into()));
    let for_clients: Vec<u16> = [CLIENT_PORT].into_iter().chain(cluster.spec.pods.http_port).collect();
    let mut ingress = vec![
        // All ports, because a service mesh carries the members' traffic on a port of its own.
        NetworkPolicyIngressRule {
            from: Some(vec![members]),
            ports: None,
        },
        rule(&network.clients_from, ports(&for_clients)),
        rule(&network.metrics_from, ports(&[METRICS_PORT, AGENT_PORT])),
        rule(&[backups], ports(&[CLIENT_PORT, SNAPSHOT_PORT])),
    ];
    if cluster.migrating {
        // The old members of a migration may run anywhere.
        ingress.push(rule(&[], ports(&[PEER_PORT])));
    }
    let settings = &cluster.spec.pods.settings;
    let containers = settings.init_containers.iter().chain(&settings.containers);
    let own = ports(&OWN);
    let added: Vec<_> = containers
        .flat_map(|container| container.ports.iter().flatten())
        .map(added)
        .filter(|port| !own.contains(port))
        .collect();
    if !added.is_empty() {
        ingress.push(rule(&[], added));
    }
    Some(NetworkPolicy {
        metadata: metadata(&cluster.spec, &cluster.spec.names.network_policy()),
        spec: Some(NetworkPolicySpec {
            ingress: Some(ingress),
            pod_selector: Some(selector(cluster)),
            policy_types: Some(vec!["Ingress".into()]),
            ..NetworkPolicySpec::default()
        }),
    })
}

fn pods(selector: LabelSelector) -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        pod_selector: Some(selector),
        ..NetworkPolicyPeer::default()
    }
}

/// An ingress rule for these sources, or for all sources if `from` is empty.
fn rule(from: &[NetworkPolicyPeer], ports: Vec<NetworkPolicyPort>) -> NetworkPolicyIngressRule {
    NetworkPolicyIngressRule {
        from: some(from.to_vec()),
        ports: Some(ports),
    }
}

fn ports(ports: &[u16]) -> Vec<NetworkPolicyPort> {
    let tcp = |port: &u16| port_of(i32::from(*port), "TCP");
    ports.iter().map(tcp).collect()
}

/// The policy's entry for a port of a user's container.
fn added(port: &ContainerPort) -> NetworkPolicyPort {
    port_of(port.container_port, port.protocol.as_deref().unwrap_or("TCP"))
}

fn port_of(port: i32, protocol: &str) -> NetworkPolicyPort {
    NetworkPolicyPort {
        port: Some(IntOrString::Int(port)),
        protocol: Some(protocol.to_owned()),
        ..NetworkPolicyPort::default()
    }
}

#[cfg(test)]
mod tests {
    use muster_api::crd::cluster::EtcdClusterSpec;
    use serde_json::{Value, json};

    use crate::cluster::build::dependents;
    use crate::cluster::desired::tests::desired;

    /// The ports that each source may reach, as `[from, [port, …]]`.
    fn allowed(change: &Value) -> Vec<Value> {
        let mut spec = serde_json::to_value(EtcdClusterSpec::of_size(3)).unwrap();
        for (field, value) in change.as_object().unwrap() {
            spec[field] = value.clone();
        }
        let spec: EtcdClusterSpec = serde_json::from_value(spec).unwrap();
        let policy = dependents(&desired("db", &spec).unwrap()).policy;
        let policy = serde_json::to_value(policy).unwrap();
        let rules = policy["spec"]["ingress"].as_array().cloned().unwrap_or_default();
        let said = |rule: Value| {
            let numbers = |ports: &Vec<Value>| ports.iter().map(|port| port["port"].clone()).collect();
            let ports: Option<Vec<_>> = rule["ports"].as_array().map(numbers);
            json!([rule["from"], ports])
        };
        rules.into_iter().map(said).collect()
    }

    #[test]
    fn an_open_cluster_gets_a_policy_only_if_the_spec_names_clients() {
        let apps = json!([{ "namespaceSelector": {} }]);
        for (spec, expected) in [
            (json!({ "size": 1, "tls": { "mode": "Disabled" } }), false),
            (json!({ "size": 1, "tls": { "plaintextClients": "Accepted" } }), false),
            (
                json!({ "size": 1, "tls": { "mode": "Disabled" }, "network": { "clientsFrom": apps } }),
                true,
            ),
            (
                json!({ "size": 1, "tls": { "mode": "Disabled" }, "network": { "metricsFrom": apps } }),
                false,
            ),
            (json!({ "size": 1, "tls": {} }), true),
        ] {
            let cluster = desired("db", &serde_json::from_value(spec.clone()).unwrap()).unwrap();
            assert_eq!(dependents(&cluster).creates_policy, expected, "{spec}");
        }
    }

    #[test]
    fn the_http_port_is_open_to_clients_and_to_nobody_else() {
        let apps = json!([{ "namespaceSelector": { "matchLabels": { "name": "apps" } } }]);
        let mut rules = allowed(&json!({ "network": { "httpPort": 2378, "clientsFrom": apps } }));
        rules.retain(|rule| rule.to_string().contains("2378"));
        assert_eq!(rules, [json!([apps, [2379, 2378]])]);
    }

    #[test]
    fn strangers_reach_clients_ports_and_metrics_and_nothing_that_is_the_members() {
        let members = json!([{ "podSelector": { "matchLabels": { "etcd.etcd.io/cluster": "db" } } }]);
        let own = json!([members, null]);
        let jobs = json!([{ "podSelector": { "matchLabels": { "etcd.etcd.io/backup-of": "db" } } }]);
        let jobs = json!([jobs, [2379, 2386]]);
        assert_eq!(
            allowed(&json!({})),
            [
                own.clone(),
                json!([null, [2379]]),
                json!([null, [2381, 2382]]),
                jobs.clone()
            ]
        );
        let from = |name: &str| json!([{ "namespaceSelector": { "matchLabels": { "name": name } } }]);
        let chosen = json!({ "network": { "clientsFrom": from("apps"), "metricsFrom": from("monitoring") } });
        let expected = [
            own.clone(),
            json!([from("apps"), [2379]]),
            json!([from("monitoring"), [2381, 2382]]),
            jobs,
        ];
        assert_eq!(allowed(&chosen), expected);
        let ports =
            json!([{ "containerPort": 9000 }, { "containerPort": 2379 }, { "containerPort": 2380, "protocol": "TCP" }]);
        let container = json!({ "name": "backup", "image": "backup", "ports": ports });
        for list in ["containers", "initContainers"] {
            let added = json!({ "podTemplate": { "spec": { list: [container] } } });
            assert_eq!(allowed(&added).last(), Some(&json!([null, [9000]])));
        }
        assert_eq!(
            allowed(&json!({ "network": { "policy": "Disabled" } })),
            [Value::Null; 0]
        );
    }
}
