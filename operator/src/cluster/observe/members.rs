//! Facts read from the members and seats that agents publish in the status.

use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::names::Names;
use muster_api::values::version::Version;

use crate::cluster::observe::PodView;

/// The number of published members whose peer URL belongs to no seat.
pub(crate) fn without_seat(names: &Names, published: &EtcdClusterStatus) -> usize {
    let members = published.members.iter();
    members
        .filter(|member| names.seat_of_peer_url(&member.peer_url).is_none())
        .count()
}

/// Whether the pod may be a member, and so may have data. Any pod may while no members are published.
pub(crate) fn may_be_member(published: &EtcdClusterStatus, pod: &str) -> bool {
    published.members.is_empty() || published.members.iter().any(|member| member.name == pod)
}

/// The etcd version that the pod's agent reports.
pub(crate) fn reported_version(pod: &PodView, published: &EtcdClusterStatus) -> Option<Version> {
    let entry = published.seats.iter().find(|entry| entry.name == pod.name)?;
    entry.version.as_ref()?.parse().ok()
}
