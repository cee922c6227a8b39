//! The Service that etcd's clients use.

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use muster_api::crd::network::HTTP_PORT_NAME;
use muster_api::crd::template::{ServiceSettings, ServiceTemplate};
use muster_api::protocol::names::CLIENT_PORT;

use super::metadata_with;
use crate::cluster::desired::DesiredCluster;
use crate::k8s::fields::some;

/// The protocol of all ports of both Services. Istio would route HTTP by the Host header, but agents address pods by IP,
/// and a port can switch between plain text and TLS. Two Services must not give one port of a pod different protocols.
const APP_PROTOCOL: &str = "tcp";

/// Builds the Service, with the settings of `spec.service`.
pub(super) fn build(cluster: &DesiredCluster) -> Service {
    let ServiceTemplate { metadata, spec } = &cluster.spec.service;
    let mut ports = vec![ServicePort {
        node_port: spec.node_port,
        ..port("client", CLIENT_PORT)
    }];
    ports.extend(cluster.spec.pods.http_port.map(|number| ServicePort {
        // By name, so that during a rollout the port leads only to pods that have it, under whichever number.
        target_port: Some(IntOrString::String(HTTP_PORT_NAME.into())),
        ..port(HTTP_PORT_NAME, number)
    }));
    Service {
        metadata: metadata_with(cluster, cluster.spec.names.client_service(), metadata),
        spec: Some(ServiceSpec {
            selector: Some(cluster.selector()),
            ports: Some(ports),
            type_: spec.kind.map(|kind| kind.name().to_owned()),
            load_balancer_class: spec.load_balancer_class.clone(),
            load_balancer_source_ranges: some(spec.load_balancer_source_ranges.clone()),
            external_traffic_policy: spec.external_traffic_policy.map(|policy| policy.name().to_owned()),
            internal_traffic_policy: spec.internal_traffic_policy.map(|policy| policy.name().to_owned()),
            ..families(spec)
        }),
        ..Service::default()
    }
}

/// A port of either Service.
pub(super) fn port(name: &str, number: u16) -> ServicePort {
    ServicePort {
        name: Some(name.to_owned()),
        port: number.into(),
        app_protocol: Some(APP_PROTOCOL.into()),
        ..ServicePort::default()
    }
}

/// A Service spec with only the IP family settings, which the client and peer Services share.
pub(super) fn families(settings: &ServiceSettings) -> ServiceSpec {
    let families = settings.ip_families.iter().map(|family| family.name().to_owned());
    ServiceSpec {
        ip_families: some(families.collect()),
        ip_family_policy: settings.ip_family_policy.map(|policy| policy.name().to_owned()),
        ..ServiceSpec::default()
    }
}

#[cfg(test)]
mod tests {
    use muster_api::crd::cluster::EtcdClusterSpec;

    use crate::cluster::build::dependents;
    use crate::cluster::desired::tests::desired;

    #[test]
    fn the_http_port_is_in_the_pods_and_both_services_and_replaces_the_pods() {
        let mut spec = EtcdClusterSpec::of_size(3);
        let before = desired("db", &spec).unwrap().pod_fingerprint();
        spec.network.get_or_insert_default().http_port = Some(2378);
        let cluster = desired("db", &spec).unwrap();
        assert_ne!(cluster.pod_fingerprint(), before);

        let pod = crate::cluster::build::pod::template(&cluster, "agent:1");
        assert_eq!(
            crate::k8s::template::agent_variable(&pod, "MUSTER_HTTP_PORT"),
            Some("2378")
        );
        let ports = pod.spec.unwrap().containers.remove(0).ports.unwrap();
        let declared = ports.iter().find(|port| port.container_port == 2378).unwrap();
        assert_eq!(declared.name.as_deref(), Some("client-http"));

        let made = dependents(&cluster);
        let added = [made.clients, made.peers].map(|service| service.spec.unwrap().ports.unwrap().pop());
        let expected = serde_json::json!([
            { "name": "client-http", "port": 2378, "targetPort": "client-http", "appProtocol": "tcp" },
            { "name": "tcp-client-http", "port": 2378, "appProtocol": "tcp" },
        ]);
        assert_eq!(serde_json::json!(added), expected);
    }

    #[test]
    fn settings_in_kubernetes_own_form_are_the_services() {
        let wanted = serde_json::json!({
            "internalTrafficPolicy": "Local", "ipFamilyPolicy": "PreferDualStack",
            "loadBalancerClass": "example.com/internal", "loadBalancerSourceRanges": ["192.0.2.0/24"],
        });
        let mut spec = EtcdClusterSpec::of_size(3);
        spec.service = Some(serde_json::from_value(serde_json::json!({ "spec": wanted })).unwrap());
        let made = dependents(&desired("db", &spec).unwrap());
        let made = serde_json::to_value(made.clients.spec).unwrap();
        for (field, value) in wanted.as_object().unwrap() {
            assert_eq!(&made[field], value, "{field}");
        }
    }

    #[test]
    fn the_service_is_what_the_spec_adds_and_selects_the_clusters_pods_all_the_same() {
        let mut spec = EtcdClusterSpec::of_size(3);
        let wanted = serde_json::json!({
            "metadata": { "annotations": { "lb": "internal" }, "labels": { "app.kubernetes.io/managed-by": "me" } },
            "spec": { "type": "LoadBalancer", "nodePort": 32379, "externalTrafficPolicy": "Local", "ipFamilies": ["IPv6"] },
        });
        spec.service = Some(serde_json::from_value(wanted).unwrap());
        let cluster = desired("db", &spec);
        assert!(cluster.is_err(), "a label of Muster: {cluster:?}");
        spec.service.as_mut().unwrap().metadata.labels.clear();
        let made = dependents(&desired("db", &spec).unwrap());
        let (metadata, clients) = (made.clients.metadata, made.clients.spec.unwrap());
        assert_eq!(metadata.annotations.unwrap()["lb"], "internal");
        assert_eq!(metadata.labels.unwrap()["etcd.etcd.io/cluster"], "db");
        assert_eq!(clients.type_.as_deref(), Some("LoadBalancer"));
        assert_eq!(clients.ports.unwrap()[0].node_port, Some(32_379));
        assert_eq!(clients.external_traffic_policy.as_deref(), Some("Local"));
        assert_eq!(clients.selector.unwrap()["etcd.etcd.io/cluster"], "db");
        let peers = made.peers.spec.unwrap();
        assert_eq!((peers.type_, peers.ip_families), (None, Some(vec!["IPv6".to_owned()])));
    }
}
