//! The messages about slow, hung and failing disks.

use muster_api::Reason;
use muster_api::crd::seat_messages;
use muster_api::crd::slow_disk::describe;

use super::HealthInput;

impl HealthInput<'_> {
    /// The message about a pod whose disk hangs or fails. It outlasts the agent, which such a disk may keep from running.
    pub(super) fn disk_fault(&self, pod: &str) -> Option<String> {
        let pod = self.pods.iter().find(|it| it.name == pod)?;
        let seat = pod.entry(self.status)?;
        (pod.disk_hangs(self.status) || seat.reason == Reason::VolumeUnreadable.name()).then(|| {
            let pvc = self.cluster.spec.pvc.as_ref().map(|_| self.names().claim(pod.seat));
            let volume = seat_messages::volume(pvc.as_deref(), pod.node.as_deref());
            format!(
                "{} ({}, {}): {volume}: {}.",
                seat.name, seat.phase, seat.reason, seat.why
            )
        })
    }

    /// The messages about all such pods. An unwanted one counts too, because it may be unable to terminate.
    pub(super) fn disk_faults(&self) -> impl Iterator<Item = String> {
        self.pods.iter().filter_map(|pod| self.disk_fault(&pod.name))
    }

    /// The message that names each pod with a slow disk, its node and its fsync latency.
    pub(super) fn slow_disks(&self) -> Option<String> {
        let slow = self.current_seats().filter_map(|seat| {
            let pod = self.pods.iter().find(|pod| pod.name == seat.name)?;
            Some(describe(&pod.name, pod.node.as_deref(), seat.slow_fsync_milliseconds?))
        });
        let slow: Vec<String> = slow.collect();
        (!slow.is_empty()).then(|| {
            format!(
                "{} Writes are slow while such a member is the leader, or is needed for the quorum. Find out what else \
                 uses the disk, or move the member to a faster one.",
                slow.join(" ")
            )
        })
    }
}
