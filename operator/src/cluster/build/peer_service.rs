//! The headless Service through which members find each other.

use k8s_openapi::api::core::v1::{Service, ServiceSpec};
use muster_api::protocol::names::{
    AGENT_PORT, CLIENT_PORT, METRICS_PORT, PEER_PORT, REPORT_PORT, SNAPSHOT_PORT, TRANSIT_PORT,
};

use super::client_service::{families, port};
use super::metadata;
use crate::cluster::desired::DesiredCluster;

/// Every port on which members, agents and Jobs reach a pod, because a service mesh routes only declared ports. Those of
/// TLS are always declared, so that they are routed before a switch to TLS begins.
///
/// SRV records and ServiceMonitors use the names `peer` and `agent`. The others differ from `client` and `metrics`, or a
/// ServiceMonitor that selects both Services would find each pod twice.
const PORTS: [(&str, u16); 7] = [
    ("peer", PEER_PORT),
    ("agent", AGENT_PORT),
    ("tcp-client", CLIENT_PORT),
    ("tcp-metrics", METRICS_PORT),
    ("tcp-report", REPORT_PORT),
    ("tcp-transit", TRANSIT_PORT),
    ("tcp-snapshot", SNAPSHOT_PORT),
];

/// Builds the Service. It publishes unready pods, because a member has to be reachable to become ready.
pub(super) fn build(cluster: &DesiredCluster) -> Service {
    let http = cluster.spec.pods.http_port.map(|number| ("tcp-client-http", number));
    let ports = PORTS.into_iter().chain(http).map(|(name, number)| port(name, number));
    Service {
        metadata: metadata(&cluster.spec, &cluster.spec.names.peer_service()),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".into()),
            publish_not_ready_addresses: Some(true),
            selector: Some(cluster.selector()),
            ports: Some(ports.collect()),
            ..families(&cluster.spec.service.spec)
        }),
        ..Service::default()
    }
}

#[cfg(test)]
mod tests {
    use muster_api::crd::cluster::EtcdClusterSpec;
    use muster_api::protocol::names::READINESS_PORT;

    use super::*;
    use crate::cluster::build::dependents;
    use crate::cluster::desired::tests::desired;

    #[test]
    fn every_port_but_the_kubelets_is_declared_as_tcp_and_released_names_stay() {
        let made = dependents(&desired("db", &EtcdClusterSpec::of_size(3)).unwrap());
        let [peers, clients] = [made.peers, made.clients].map(|service| service.spec.unwrap().ports.unwrap());
        let name = |port: u16| peers.iter().find(|it| it.port == i32::from(port))?.name.as_deref();
        for port in CLIENT_PORT..=SNAPSHOT_PORT {
            assert_eq!(name(port).is_some(), port != READINESS_PORT, "{port}");
        }
        assert_eq!([name(2380), name(2382)], [Some("peer"), Some("agent")]);
        assert_ne!(name(CLIENT_PORT), clients[0].name.as_deref());
        for port in peers.iter().chain(&clients) {
            assert_eq!(port.app_protocol.as_deref(), Some("tcp"), "{port:?}");
        }
    }
}
