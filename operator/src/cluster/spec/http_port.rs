//! Validates `spec.network.httpPort`. etcd exits if it cannot listen on that port.

use k8s_openapi::api::core::v1::ContainerPort;
use muster_api::crd::cluster::EtcdClusterSpec;
use muster_api::crd::network::{HTTP_PORT_NAME, HTTP_PORTS, OWN_PORTS, usable_http_ports};

use super::Invalid;

/// The port, if the spec has one.
///
/// # Errors
/// It is out of range, or its number or name is taken in the pod.
pub(super) fn check(spec: &EtcdClusterSpec) -> Result<Option<u16>, Invalid> {
    let Some(number) = spec.network.as_ref().and_then(|network| network.http_port) else {
        return Ok(None);
    };
    let invalid = |problem| Invalid::HttpPort(number, problem);
    let port = u16::try_from(number).ok();
    let port = port.filter(|port| HTTP_PORTS.contains(port) && !OWN_PORTS.contains(port));
    let port = port.ok_or_else(|| invalid(format!("must be {}", usable_http_ports())))?;
    let pod = spec.pod_settings();
    for container in pod.init_containers.iter().chain(&pod.containers) {
        if let Some(problem) = container.ports.iter().flatten().find_map(|port| clash(port, number)) {
            return Err(invalid(format!(
                "container {} in spec.podTemplate {problem}",
                container.name
            )));
        }
    }
    Ok(Some(port))
}

fn clash(declared: &ContainerPort, http_port: i32) -> Option<String> {
    let is_tcp = declared.protocol.as_deref().is_none_or(|protocol| protocol == "TCP");
    if is_tcp && declared.container_port == http_port {
        return Some("declares that port too: change one of them".to_owned());
    }
    // The client Service finds the port by its name.
    let named = declared.name.as_deref() == Some(HTTP_PORT_NAME);
    named.then(|| format!("uses its name, {HTTP_PORT_NAME}, for another port: rename that port"))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::cluster::desired::tests::desired;

    fn checked(http_port: i32, pod: &Value) -> Result<Option<u16>, String> {
        let spec = json!({ "size": 3, "network": { "httpPort": http_port }, "podTemplate": { "spec": pod } });
        let cluster = desired("db", &serde_json::from_value(spec).unwrap());
        cluster
            .map(|cluster| cluster.spec.pods.http_port)
            .map_err(|invalid| invalid.to_string())
    }

    #[test]
    fn only_a_port_that_etcd_can_listen_on_is_accepted() {
        for port in [1024, 2378, 2387, 32767] {
            assert_eq!(checked(port.into(), &json!({})), Ok(Some(port)));
        }
        for port in [-1, 0, 1023, 2379, 2383, 2386, 32768, 65536 + 2378] {
            let said = checked(port, &json!({})).unwrap_err();
            assert!(
                said.starts_with(&format!("spec.network.httpPort is {port}, but must be between")),
                "{said}"
            );
        }
    }

    #[test]
    fn a_container_that_has_the_port_or_its_name_is_named() {
        for list in ["containers", "initContainers"] {
            let with = |port: Value| {
                checked(
                    2378,
                    &json!({ list: [{ "name": "proxy", "image": "i", "ports": [port] }] }),
                )
            };
            let said = with(json!({ "containerPort": 2378 })).unwrap_err();
            assert!(
                said.contains("container proxy in spec.podTemplate declares that port"),
                "{said}"
            );
            let said = with(json!({ "containerPort": 9000, "name": "client-http" })).unwrap_err();
            assert!(said.contains("rename that port"), "{said}");
            assert_eq!(
                with(json!({ "containerPort": 2378, "protocol": "UDP" })),
                Ok(Some(2378))
            );
        }
    }
}
