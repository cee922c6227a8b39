//! Gathers the input of the scaling decision from the observed objects.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use muster_api::crd::cluster::StatefulSetScalePolicy;
use muster_api::crd::status::{EtcdClusterStatus, MemberStatus, Quorum, Role};
use muster_api::protocol::names::Names;
use muster_api::protocol::workload::{self, APPLIED_REPLICAS, APPLIED_SIZE, Shrink};

use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::birth_record::may_be_formed;
use crate::cluster::observe::{ObservedCluster, PodView, ready_seats};
use crate::cluster::precedence::Operation;
use crate::k8s::diagnose::absence::Sign;
use crate::k8s::{managed_fields, ownership};

/// The facts that scaling depends on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SizeInput {
    /// `spec.size`, or the last applied size while another operation holds the change.
    pub(crate) size: u32,
    /// Whether the operator still is a field manager of `spec.size`: it has adopted the size, and the StatefulSet may
    /// not record that yet. Such a size does not count as a change by the user.
    pub(crate) adopted: bool,
    /// Whether direct scaling of the StatefulSet is reverted instead of adopted.
    pub(crate) reverts: bool,
    pub(crate) set: Option<SetState>,
    /// Whether a migration is in progress.
    pub(crate) migrating: bool,
    /// Whether the etcd cluster may exist already.
    pub(crate) formed: bool,
    /// The seats of the published members.
    pub(crate) members: BTreeSet<u32>,
    /// The seats of the published members that vote.
    pub(crate) voters: BTreeSet<u32>,
    /// The reports of the agents of existing pods, by seat.
    pub(crate) seats: BTreeMap<u32, SeatView>,
    /// The seats whose pods exist.
    pub(crate) pods: BTreeSet<u32>,
    /// The seats whose pods are ready and not terminating.
    pub(crate) ready: BTreeSet<u32>,
    /// The seats whose pods have lost their nodes, or cannot be scheduled because of their volumes.
    pub(crate) lost: BTreeSet<u32>,
}

/// The scaling state of a StatefulSet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SetState {
    pub(crate) replicas: u32,
    /// `None` if the annotations are missing or invalid, or the EtcdCluster is not the StatefulSet's controller.
    pub(crate) applied: Option<AppliedSize>,
    /// The announced shrink, if it is still valid.
    pub(crate) shrink: Option<Shrink>,
}

/// The values that the operator wrote last, from the StatefulSet's annotations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AppliedSize {
    pub(crate) replicas: u32,
    /// The EtcdCluster's size when the replicas were written.
    pub(crate) size: u32,
}

/// The report of a seat's agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SeatView {
    pub(crate) quorum: Quorum,
    /// The number of voters in the member list that the agent read last.
    pub(crate) voters: u32,
}

/// Gathers the input of the scaling decision.
pub(crate) fn size_input(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> SizeInput {
    let names = &cluster.spec.names;
    let pods: BTreeSet<u32> = observed.pods.iter().map(|pod| pod.seat).collect();
    let seats = published.seats.iter().filter_map(|entry| {
        let view = SeatView {
            quorum: entry.quorum,
            voters: u32::try_from(entry.voters).unwrap_or(0),
        };
        Some((names.seat_of_pod(&entry.name)?, view))
    });
    let set = observed
        .set
        .as_ref()
        .map(|set| set_state(set, cluster.spec.owner_uid()));
    let applied = set.and_then(|set| set.applied).map(|applied| applied.size);
    let is_lost = |pod: &&PodView| pod.absence.is_some_and(|absence| absence.sign != Sign::Unconfirmed);
    let is_held = |applied: &u32| {
        let operation = match cluster.spec.size {
            // Whatever was interrupted by a hibernation needs the pods back.
            _ if *applied == 0 => return false,
            0 => Operation::Hibernation,
            size if size > *applied => Operation::ScaleUp,
            _ => Operation::ScaleDown,
        };
        cluster.under_way(observed, published).hold(operation).is_some()
    };
    let voters = published.members.iter().filter(|member| member.role == Role::Voter);
    SizeInput {
        size: applied.filter(is_held).unwrap_or(cluster.spec.size),
        adopted: managed_fields::given_up(observed.cluster.managed_fields()).is_some(),
        reverts: cluster.spec.scale_policy == StatefulSetScalePolicy::Revert,
        set,
        migrating: cluster.migrating,
        formed: may_be_formed(observed.record.as_ref(), published.cluster_id),
        members: member_seats(names, &published.members),
        voters: member_seats(names, voters),
        // An entry without a pod is stale.
        seats: seats.filter(|(seat, _)| pods.contains(seat)).collect(),
        ready: ready_seats(&observed.pods),
        lost: observed.pods.iter().filter(is_lost).map(|pod| pod.seat).collect(),
        pods,
    }
}

/// The seats of the members, according to their peer URLs.
pub(crate) fn member_seats<'a>(names: &Names, members: impl IntoIterator<Item = &'a MemberStatus>) -> BTreeSet<u32> {
    let seat = |member: &MemberStatus| names.seat_of_peer_url(&member.peer_url);
    members.into_iter().filter_map(seat).collect()
}

/// Reads the scaling state. Values that were applied for an earlier EtcdCluster are ignored, so that the size of a new
/// EtcdCluster wins.
fn set_state(set: &StatefulSet, owner_uid: &str) -> SetState {
    let number = |key: &str| set.annotations().get(key).and_then(|text| text.parse().ok());
    let owned = ownership::controller(&set.metadata).is_some_and(|owner| owner.uid == owner_uid);
    let applied = number(APPLIED_REPLICAS).zip(number(APPLIED_SIZE)).filter(|_| owned);
    SetState {
        replicas: workload::replicas(set),
        applied: applied.map(|(replicas, size)| AppliedSize { replicas, size }),
        shrink: workload::shrink(set),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// A StatefulSet of five that the EtcdCluster `mine` controls.
    fn set(replicas: &str, size: &str) -> StatefulSet {
        let owner =
            json!({ "apiVersion": "v1", "kind": "EtcdCluster", "name": "db", "uid": "mine", "controller": true });
        let set = json!({
            "metadata": {
                "annotations": {
                    APPLIED_REPLICAS: replicas, APPLIED_SIZE: size, "etcd.etcd.io/pause": "until noon",
                },
                "ownerReferences": [owner],
            },
            "spec": { "replicas": 5, "selector": {}, "template": {} },
        });
        serde_json::from_value(set).unwrap()
    }

    #[test]
    fn a_size_that_was_applied_for_an_earlier_etcd_cluster_does_not_count() {
        let mut left = set("3", "3");
        assert!(set_state(&left, "mine").applied.is_some());
        assert_eq!(set_state(&left, "another").applied, None);
        left.metadata.owner_references = None;
        assert_eq!(set_state(&left, "mine").applied, None);
    }

    #[test]
    fn annotations_of_another_release_that_cannot_be_read_count_as_absent() {
        let state = |replicas: &str, size: &str| set_state(&set(replicas, size), "mine");
        let applied = AppliedSize { replicas: 5, size: 3 };
        assert_eq!(state("5", "3").applied, Some(applied));
        for (replicas, size) in [("5 of 7", "3"), ("5", "3..5"), ("", "3")] {
            let state = state(replicas, size);
            assert_eq!((state.replicas, state.applied), (5, None), "{replicas}, {size}");
        }
    }
}
