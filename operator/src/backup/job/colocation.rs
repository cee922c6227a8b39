//! Schedules the pods that mount the same store PVC onto one node. An archiver keeps its PVC mounted, and a
//! `ReadWriteOnce` volume cannot be attached to a second node meanwhile. Pure.

use k8s_openapi::api::core::v1::PodSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_api::digest;
use muster_api::protocol::names::STORE_CLAIM;

use crate::k8s::fields::{matching, preference};

/// Labels a pod that mounts `claim`, and makes it prefer a node with another such pod. A required affinity would block
/// pods with a `ReadWriteMany` volume, which could run elsewhere.
pub(super) fn share(claim: &str, metadata: &mut ObjectMeta, pod: &mut PodSpec) {
    let label = (STORE_CLAIM.to_owned(), digest(claim.as_bytes()));
    metadata.labels.get_or_insert_default().extend([label.clone()]);
    let affinity = pod
        .affinity
        .get_or_insert_default()
        .pod_affinity
        .get_or_insert_default();
    let preferred = &mut affinity.preferred_during_scheduling_ignored_during_execution;
    let same_node = preference("kubernetes.io/hostname", matching([label].into()));
    preferred.get_or_insert_default().push(same_node);
}
