//! The checks for slow, hung and failing disks.

use muster_api::crd::conditions::SLOW_DISK;
use muster_api::crd::slow_disk;

use super::{Diagnosis, Examined};

/// Reports hung and failing disks. The conditions name them too, but their reasons have no advice for a disk.
pub(super) fn faulty_disks(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let faulty = examined.detail.seats.iter().filter_map(|seat| {
        let pod = Some(seat.name.as_str());
        let advice = examined.detail.advice(examined.kubectl, seat.disk_fault?, pod)?;
        Some(Diagnosis::problem(format!("{}: {}", seat.name, seat.why), advice))
    });
    faulty.collect()
}

/// Reports slow disks while the operator does not, because it is stopped or the cluster is paused.
pub(super) fn slow_disks(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let detail = examined.detail;
    let reported = detail.conditions.iter().any(|it| it.type_ == SLOW_DISK);
    let slow = detail.seats.iter().filter(|_| !reported).filter_map(|seat| {
        let sentence = slow_disk::describe(&seat.name, seat.node.as_deref(), seat.slow_fsync_milliseconds?);
        let advice = "Find out what else uses the disk: see docs/guides/slow-disks.md.";
        Some(Diagnosis::warning(sentence, advice))
    });
    slow.collect()
}
