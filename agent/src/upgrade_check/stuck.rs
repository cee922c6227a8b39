//! Decides which pods must end so that a rollout of the etcd chart can cure an outage. Pure.
//!
//! Kubernetes replaces one pod and waits until it is ready, which without a quorum is never.

use k8s_openapi::api::core::v1::Pod;
use muster_api::Names;
use muster_api::gate::{Act, Permit};

use super::decide::{Found, FoundPod};

/// The outdated pods to delete. There are none while any member serves.
pub(crate) fn pods_to_end(names: &Names, found: &Found) -> Vec<Permit<Pod>> {
    let set = found.set.as_ref().filter(|set| !set.is_operated && !set.is_stale);
    let Some(set) = set.filter(|set| set.update_revision.is_some() && !found.is_foreign && found.is_down()) else {
        return Vec::new();
    };
    let pods = found.pods.range(..set.replicas);
    let (new, mut old): (Vec<_>, Vec<_>) = pods.partition(|(_, pod)| pod.revision == set.update_revision);
    let is_replacing =
        !new.is_empty() || old.len() < set.replicas as usize || old.iter().any(|(_, it)| it.facts.terminating);
    // A member that only waits for the others stays. Before the cluster has formed, any pod may be the one that blocks it.
    let blocks = |pod: &FoundPod| !pod.facts.terminating && (pod.fails || !found.is_formed());
    old.retain(|(_, pod)| blocks(pod));
    // One pod tries the new template first. Some releases of Kubernetes replace none while pods are unavailable.
    let most = match new.iter().any(|(_, pod)| !pod.fails) {
        true => old.len(),
        false => usize::from(!is_replacing),
    };
    let copies = found.copies(names, set.is_ephemeral);
    let permits = old
        .iter()
        .rev()
        .filter_map(|(seat, _)| copies.permit(Act::EndPod(**seat)).ok()?.pod);
    permits.take(most).collect()
}
