//! Lets a repair go before a scale-down that cannot finish without it.
//!
//! A scale-down freezes the pod template, and a rollout skips the seats that are to leave. So the scale-down is withdrawn while a
//! pod that it needs is broken and has a new template to come. The rollout then has all members, and its usual guards.

use kube::ResourceExt;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::workload::POD_PLAN;

use super::size::{SizePlan, SizeStep};
use super::size_input::member_seats;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::stateful_set::revision;

/// Returns `size`, or the step that keeps the replicas until the repair is done.
pub(super) fn first(
    size: SizePlan,
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> SizePlan {
    let waits = matches!(
        size.step,
        SizeStep::AnnounceShrink | SizeStep::AwaitReady | SizeStep::AwaitMembers
    );
    let has_surplus = || member_seats(&cluster.spec.names, &published.members).last() >= Some(&size.size);
    let Some(set) = observed.set.as_ref().filter(|_| waits && has_surplus()) else {
        return size;
    };
    let is_pending = set
        .annotations()
        .get(POD_PLAN)
        .is_some_and(|it| !cluster.has_pod_plan(it));
    let serves = observed.pods.iter().any(|pod| pod.ready);
    let awaits_repair = |seat: u32| {
        // A quorum can remove a member that is down.
        let is_needed = seat < size.size || !serves;
        let Some(pod) = observed.pods.iter().find(|pod| pod.seat == seat) else {
            return is_pending && is_needed && observed.obstacles.contains_key(&seat);
        };
        let is_down = !pod.ready && !pod.terminating;
        (is_pending || pod.revision.as_deref() != revision(set)) && (pod.stale_token || (is_down && is_needed))
    };
    let replicas = size.replicas;
    if (0..replicas).any(awaits_repair) {
        size.held_at(replicas)
    } else {
        size
    }
}
