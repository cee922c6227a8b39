//! The warning about slow disks.

use muster_api::crd::slow_disk::describe;

use super::HealthInput;

impl HealthInput<'_> {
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
