//! Validates the labels and pod settings that a spec adds to the objects which the operator builds.

use std::path::{Component, Path, PathBuf};

use k8s_openapi::api::core::v1::{Container, Probe};
use muster_api::crd::cluster::EtcdClusterSpec;
use muster_api::crd::template::{AddedMetadata, PodSettings};
use muster_api::protocol::names::{CLUSTER_LABEL, DATA_DIR, Names, OWN_VOLUMES, RUN_DIR};

use super::Invalid;

/// Labels that Kubernetes sets on the pods of a StatefulSet.
const OF_KUBERNETES: [&str; 3] = [
    "controller-revision-hash",
    "statefulset.kubernetes.io/pod-name",
    "apps.kubernetes.io/pod-index",
];

/// Rejects labels and pod settings that Muster or Kubernetes manages.
///
/// # Errors
/// The first field that sets one.
pub(super) fn check(spec: &EtcdClusterSpec) -> Result<(), Invalid> {
    let service = spec.service.as_ref().map(|service| &service.metadata);
    let account = spec.service_account.as_ref().map(|account| &account.metadata);
    let pods = spec.pod_template.as_ref();
    for (field, metadata) in [
        ("podTemplate", pods.map(|template| &template.metadata)),
        ("service", service),
        ("serviceAccount", account),
        ("storage", spec.storage.metadata.as_ref()),
    ] {
        labels(field, metadata)?;
    }
    pods.map_or(Ok(()), |template| settings(&template.spec))
}

fn labels(field: &'static str, metadata: Option<&AddedMetadata>) -> Result<(), Invalid> {
    let own = Names::new("").pod_labels();
    let reserved = |label: &&String| {
        own.contains_key(*label) || *label == CLUSTER_LABEL || OF_KUBERNETES.contains(&label.as_str())
    };
    let mut labels = metadata.into_iter().flat_map(|metadata| metadata.labels.keys());
    match labels.find(reserved) {
        Some(label) => Err(Invalid::Label(field, label.clone())),
        None => Ok(()),
    }
}

fn settings(pod: &PodSettings) -> Result<(), Invalid> {
    let owned = |problem: String| Err(Invalid::Owned(problem));
    if let Some(volume) = pod
        .volumes
        .iter()
        .find(|volume| OWN_VOLUMES.contains(&volume.name.as_str()))
    {
        return owned(format!(
            "volume name {} is reserved for Muster: use a different name",
            volume.name
        ));
    }
    for container in &pod.containers {
        match container.name.as_str() {
            "agent" => return owned("container agent is managed by Muster: configure it in spec.agent".into()),
            "etcd" => etcd(container)?,
            _ => {}
        }
    }
    super::init_containers::check(pod)
}

/// Checks the overrides for the etcd container. `ETCD_*` variables would bypass the validation of `spec.etcdOptions`.
fn etcd(container: &Container) -> Result<(), Invalid> {
    let variables = container.env.iter().flatten();
    let mut settings = variables.filter(|variable| variable.name.starts_with("ETCD_"));
    if let Some(variable) = settings.next() {
        // Bitnami's image enables authentication for this variable.
        let instead = if variable.name.starts_with("ETCD_ROOT_PASSWORD") {
            "spec.auth.enabled and spec.auth.rootPasswordFrom"
        } else {
            "spec.etcdOptions"
        };
        return Err(Invalid::Owned(format!(
            "environment variable {} cannot be set for etcd: use {instead}",
            variable.name
        )));
    }
    // Such a mount would hide the seat's volume, and etcd would write into the pod.
    let mut folders = container.volume_mounts.iter().flatten().map(|mount| &mount.mount_path);
    if let Some(folder) = folders.find(|folder| is_own(folder)) {
        return Err(Invalid::Owned(format!(
            "cannot mount a volume at {folder} in the etcd container: {DATA_DIR} and {RUN_DIR} are reserved for Muster"
        )));
    }
    let probes = [
        &container.liveness_probe,
        &container.readiness_probe,
        &container.startup_probe,
    ];
    let asks = |probe: &&Probe| {
        probe.http_get.is_some() || probe.exec.is_some() || probe.tcp_socket.is_some() || probe.grpc.is_some()
    };
    if probes.into_iter().flatten().any(|probe| asks(&probe)) {
        let problem = "only the timings and thresholds of etcd's probes can be set: Muster manages their handlers";
        return Err(Invalid::Owned(problem.to_owned()));
    }
    Ok(())
}

/// Whether the path, once normalized, is one of Muster's directories or inside one.
fn is_own(folder: &str) -> bool {
    let mut plain = PathBuf::new();
    for part in Path::new(folder).components() {
        match part {
            Component::ParentDir => _ = plain.pop(),
            Component::Normal(name) => plain.push(name),
            Component::CurDir | Component::RootDir | Component::Prefix(_) => {}
        }
    }
    let own = [DATA_DIR, RUN_DIR].map(|own| own.trim_start_matches('/'));
    own.iter().any(|own| plain.starts_with(own))
}
