//! The headless Service through which members find each other.

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use muster_api::names::{AGENT_PORT, PEER_PORT};

use super::client_service::families;
use super::metadata;
use crate::cluster::desired::DesiredCluster;

/// Builds the Service. It publishes unready pods, because a member has to be reachable to become ready.
pub(super) fn build(cluster: &DesiredCluster) -> Service {
    let port = |name: &str, port: u16| ServicePort {
        name: Some(name.to_owned()),
        port: port.into(),
        ..ServicePort::default()
    };
    Service {
        metadata: metadata(&cluster.spec, &cluster.spec.names.peer_service()),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".into()),
            publish_not_ready_addresses: Some(true),
            selector: Some(cluster.selector()),
            ports: Some(vec![port("peer", PEER_PORT), port("agent", AGENT_PORT)]),
            ..families(&cluster.spec.service.spec)
        }),
        ..Service::default()
    }
}
