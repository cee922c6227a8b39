//! Facts read from a cluster's birth record.

use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::Reason;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::birth::{BirthRecord, Founding};
use muster_api::protocol::names::Names;
use muster_api::values::id::HexId;

/// The content of a birth record, if it has data that can be read.
pub(crate) fn parsed(record: Option<&ConfigMap>) -> Option<BirthRecord> {
    BirthRecord::from_data(record?.data.as_ref()?).ok()
}

/// The content of a birth record that names schedules whose stores have yet to be listed.
pub(crate) fn with_unlisted(record: Option<&ConfigMap>) -> Option<BirthRecord> {
    parsed(record).filter(|record| record.unlisted().next().is_some())
}

/// The parse error of a birth record that agents cannot read.
pub(crate) fn damage(record: &ConfigMap) -> Option<String> {
    let data = record.data.clone().unwrap_or_default();
    BirthRecord::from_data(&data).err().map(|error| error.to_string())
}

/// The seat that holds the bootstrap claim, while no cluster ID is published. Until then no other member has joined.
pub(crate) fn founder(record: Option<&ConfigMap>, cluster_id: Option<HexId>) -> Option<u32> {
    let data = record?.data.clone().unwrap_or_default();
    match BirthRecord::from_data(&data).ok()?.effective().phase {
        Founding::Claimed(claim) if cluster_id.is_none() => Some(claim.seat),
        _ => None,
    }
}

/// Whether the founder of a restore reports that it has no snapshot yet, and so no data.
pub(crate) fn awaits_snapshot(names: &Names, record: Option<&ConfigMap>, published: &EtcdClusterStatus) -> bool {
    let pod = founder(record, published.cluster_id).map(|seat| names.pod(seat));
    let mut seats = published.seats.iter();
    seats.any(|seat| Some(&seat.name) == pod.as_ref() && seat.reason == Reason::WaitingForSnapshot.name())
}

/// The ID of the etcd cluster that an administrator has abandoned, until another cluster replaces it.
pub(crate) fn given_up(record: Option<&ConfigMap>) -> Option<HexId> {
    let record = parsed(record)?;
    record.abandoned.filter(|_| record.is_given_up())
}

/// Whether the etcd cluster may already exist. Only a readable record without a cluster ID can rule that out.
pub(crate) fn may_be_formed(record: Option<&ConfigMap>, cluster_id: Option<HexId>) -> bool {
    let unclaimed = |record: &ConfigMap| {
        let data = record.data.clone().unwrap_or_default();
        BirthRecord::from_data(&data).is_ok_and(|record| record.effective().cluster_id().is_none())
    };
    cluster_id.is_some() || !record.is_some_and(unclaimed)
}
