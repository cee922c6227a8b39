//! The advice for a volume that belongs to another seat of this cluster, as when retained volumes are bound in another order.
//!
//! Each swap gives one seat its volume for good, so the swaps end, whatever the order. The cluster then resumes with its ID.

use muster_api::Names;
use muster_membership::{Seat, advice};

use crate::pod::config::Config;
use crate::sidecar::member::LocalMember;
use crate::volume::VolumeError;

/// Replaces the advice to adopt the volume, if the seat that it belongs to has a pod.
pub(super) fn advise(error: &mut VolumeError, config: &Config, member: &LocalMember) {
    let VolumeError::OtherSeat {
        sibling: Some(sibling),
        cure,
        ..
    } = error
    else {
        return;
    };
    let (names, observed) = (config.names(), &member.observed);
    let Some(owner) = names.seat_of_pod(sibling) else {
        return;
    };
    *cure = match member.peer_has_member.get(&Seat(owner)) {
        // A swap would take the volume from a member that runs, and give it an outdated copy.
        Some(true) => format!(
            "if you do not need this one, as {sibling} has another with data, {}",
            advice::replace(&observed.me)
        ),
        Some(false) => format!(
            "swap volumes with {sibling}, which keeps the data of both: run `{}`",
            swap(&names, &config.namespace, &config.pod_uid, observed.me.seat.0, owner)
        ),
        None if observed.replicas.is_some_and(|replicas| owner >= replicas) => return,
        None => format!("wait until the agent of {sibling} reports which volume it has"),
    };
}

/// The command that swaps the volumes of `seat` and `other`.
///
/// It first checks the UID of the seat's pod, because the other seat may advise the same swap, and a second one would undo the
/// first. A `claimRef` without a UID reserves a PersistentVolume for the next PVC of that name. Such a volume is never
/// `Released`, so Kubernetes does not delete it with its former PVC, whatever its reclaim policy.
fn swap(names: &Names, namespace: &str, pod_uid: &str, seat: u32, other: u32) -> String {
    let reserve = |from: u32, to: u32| {
        let (from, to) = (names.claim(from), names.claim(to));
        let volume = format!("kubectl get pvc {from} -n {namespace} -o jsonpath={{.spec.volumeName}}");
        format!(r#"kubectl patch pv "$({volume})" -p '{{"spec":{{"claimRef":{{"name":"{to}","uid":null}}}}}}'"#)
    };
    let [pvc, other_pvc] = [seat, other].map(|seat| names.claim(seat));
    let [pod, other_pod] = [seat, other].map(|seat| names.pod(seat));
    [
        format!("kubectl wait pod {pod} -n {namespace} --for=jsonpath={{.metadata.uid}}={pod_uid} --timeout=0"),
        reserve(seat, other),
        reserve(other, seat),
        format!("kubectl delete pvc/{pvc} pvc/{other_pvc} pod/{pod} pod/{other_pod} -n {namespace}"),
    ]
    .join(" && ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_swap_reserves_both_volumes_before_it_deletes_a_pvc() {
        let command = swap(&Names::new("db"), "ns", "u1", 1, 2);
        let expected = [
            "kubectl wait pod db-1 -n ns --for=jsonpath={.metadata.uid}=u1 --timeout=0",
            r#"kubectl patch pv "$(kubectl get pvc data-db-1 -n ns -o jsonpath={.spec.volumeName})" -p '{"spec":{"claimRef":{"name":"data-db-2","uid":null}}}'"#,
            r#"kubectl patch pv "$(kubectl get pvc data-db-2 -n ns -o jsonpath={.spec.volumeName})" -p '{"spec":{"claimRef":{"name":"data-db-1","uid":null}}}'"#,
            "kubectl delete pvc/data-db-1 pvc/data-db-2 pod/db-1 pod/db-2 -n ns",
        ];
        assert_eq!(Vec::from_iter(command.split(" && ")), expected);
    }
}
