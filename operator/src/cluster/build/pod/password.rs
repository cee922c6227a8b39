//! Brings root's password to the containers that log in with it. The etcd chart does the same, so that a handover replaces no pod.

use k8s_openapi::api::core::v1::PodSpec;
use muster_api::protocol::names::{PASSWORD_VARIABLE, PASSWORD_VOLUME};
use muster_api::values::password::PREVIOUS;

use super::volumes::{projected, secret};
use crate::cluster::desired::DesiredCluster;
use crate::k8s::container::{file, mount, value};
use crate::k8s::template::AGENT;

const FOLDER: &str = "/etc/muster/root";
const FILE: &str = "password";

pub(super) fn add(cluster: &DesiredCluster, pod: &mut PodSpec) {
    let Some(source) = &cluster.login.password else { return };
    // The operator replaces its own Secret once the agents miss it. A mistyped name of another one stops the rollout.
    let is_own = source.name == cluster.spec.names.root_password();
    let present = secret(
        source.name.clone(),
        vec![file(&source.key, FILE)],
        is_own.then_some(true),
    );
    let previous = vec![file(&format!("{}-{PREVIOUS}", source.key), PREVIOUS)];
    let previous = secret(source.name.clone(), previous, Some(true));
    pod.volumes
        .get_or_insert_default()
        .push(projected(PASSWORD_VOLUME, vec![present, previous]));

    // etcdctl prefers a certificate that counts, because that also works without a quorum.
    let has_certificate = cluster.trust.is_some() && !cluster.login.ignores_certificates;
    for container in pod.init_containers.iter_mut().flatten().chain(&mut pod.containers) {
        if container.name == AGENT || (container.name == "etcd" && !has_certificate) {
            container
                .volume_mounts
                .get_or_insert_default()
                .push(mount(PASSWORD_VOLUME, FOLDER, Some(true)));
            container
                .env
                .get_or_insert_default()
                .push(value(PASSWORD_VARIABLE, &format!("{FOLDER}/{FILE}")));
        }
    }
}
