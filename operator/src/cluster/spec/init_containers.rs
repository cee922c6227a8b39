//! Validates the init containers of a spec. Kubernetes may accept a StatefulSet whose pods it rejects, and a member
//! would then be evicted and not come back.

use k8s_openapi::api::core::v1::Container;
use muster_api::crd::template::PodSettings;
use muster_api::protocol::names::OWN_VOLUMES;

use super::Invalid;
use super::dns_name::is_label;
use crate::k8s::template::AGENT;

/// # Errors
/// The first init container that no pod can have.
pub(super) fn check(pod: &PodSettings) -> Result<(), Invalid> {
    for (index, container) in pod.init_containers.iter().enumerate() {
        let others = pod.init_containers[..index].iter().chain(&pod.containers);
        let mut names = others.map(|other| other.name.as_str()).chain([AGENT, "etcd"]);
        let taken = names.any(|name| name == container.name);
        let clash = taken.then(|| "has the name of another container: use a different name".to_owned());
        if let Some(problem) = clash.or_else(|| problem(container, pod)) {
            return Err(Invalid::Owned(format!("init container {} {problem}", container.name)));
        }
    }
    Ok(())
}

fn problem(container: &Container, pod: &PodSettings) -> Option<String> {
    let known = |name: &str| OWN_VOLUMES.contains(&name) || pod.volumes.iter().any(|volume| volume.name == name);
    let mut mounts = container.volume_mounts.iter().flatten();
    if let Some(mount) = mounts.find(|mount| !known(&mount.name)) {
        return Some(format!(
            "mounts the unknown volume {}: add it to volumes, or use the name data for the member's volume",
            mount.name
        ));
    }
    let probes = [
        &container.liveness_probe,
        &container.readiness_probe,
        &container.startup_probe,
    ];
    let supervised = container.lifecycle.is_some() || probes.iter().any(|probe| probe.is_some());
    let problem = if !is_label(&container.name) {
        "has an invalid name: use at most 63 lowercase letters, digits and hyphens, such as fix-owner"
    } else if container.image.as_deref().is_none_or(str::is_empty) {
        "has no image: set one"
    } else if supervised && container.restart_policy.as_deref() != Some("Always") {
        "has a probe or a lifecycle hook: remove it, or make the container a sidecar with restartPolicy: Always"
    } else {
        return None;
    };
    Some(problem.to_owned())
}

#[cfg(test)]
mod tests {
    use muster_api::crd::cluster::EtcdClusterSpec;
    use serde_json::{Value, json};

    use crate::cluster::desired::tests::desired;

    fn complaint(second: &Value) -> Option<String> {
        let pod = json!({
            "volumes": [{ "name": "more", "emptyDir": {} }],
            "containers": [{ "name": "exporter", "image": "a" }],
            "initContainers": [{ "name": "first", "image": "a" }, second],
        });
        let spec = json!({ "size": 3, "podTemplate": { "spec": pod } });
        let spec: EtcdClusterSpec = serde_json::from_value(spec).unwrap();
        desired("db", &spec).err().map(|invalid| invalid.to_string())
    }

    #[test]
    fn an_init_container_that_no_pod_can_have_is_refused() {
        let named = |name: &str| json!({ "name": name, "image": "a" });
        let with = |field: &str, value: Value| json!({ "name": "second", "image": "a", field: value });
        let mounting = |volume: &str| with("volumeMounts", json!([{ "name": volume, "mountPath": "/v" }]));
        let probed = with("startupProbe", json!({ "tcpSocket": { "port": 1 } }));
        let mut sidecar = probed.clone();
        sidecar["restartPolicy"] = json!("Always");
        for right in [named("second"), mounting("data"), mounting("more"), sidecar] {
            assert_eq!(complaint(&right), None, "{right}");
        }
        for (wrong, words) in [
            (named("agent"), "name of another container"),
            (named("etcd"), "name of another container"),
            (named("first"), "name of another container"),
            (named("exporter"), "name of another container"),
            (named("fix_Owner"), "invalid name"),
            (json!({ "name": "second" }), "no image"),
            (mounting("etcd-data"), "unknown volume etcd-data"),
            (probed, "restartPolicy: Always"),
        ] {
            assert!(complaint(&wrong).is_some_and(|said| said.contains(words)), "{wrong}");
        }
    }
}
