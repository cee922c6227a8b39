//! The warning conditions, which block nothing and are present only while they are true.

use muster_api::Reason;

use super::HealthInput;
use crate::k8s::conditions::{
    AGENTS_OUTDATED, CLOCK_SKEW, DATABASE_NEARLY_FULL, EVEN_SIZE, Finding, HEALING, SEATS_SILENT, SHARED_NODE,
    SHARED_ZONE, SLOW_DISK, VERSION_ADVISORY, VERSION_MISMATCH, VOLUMES_OUTDATED, VOLUMES_TOO_SMALL,
};

impl HealthInput<'_> {
    pub(super) fn warnings(&self) -> Vec<Finding> {
        let size = self.plan.size;
        let even = (size >= 2 && size.is_multiple_of(2)).then(|| {
            let (quorum, odd) = (size / 2 + 1, size + 1);
            format!("The size is even: quorum needs {quorum} of {size} members. Scale to {odd} to tolerate one more failure.")
        });
        let all = [
            (EVEN_SIZE, Reason::EvenSize, even),
            (
                VERSION_ADVISORY,
                Reason::KnownDefects,
                self.cluster.spec.version.advisory(),
            ),
            (SHARED_NODE, Reason::MembersShareNode, self.shared_nodes()),
            (SHARED_ZONE, Reason::MembersShareZone, self.shared_zone()),
            (VERSION_MISMATCH, Reason::VersionMismatch, self.mismatch.clone()),
            (AGENTS_OUTDATED, Reason::AgentsOutdated, self.outdated_agents()),
            (CLOCK_SKEW, Reason::ClockSkew, self.wrong_clocks()),
            (DATABASE_NEARLY_FULL, Reason::DatabaseNearlyFull, self.nearly_full()),
            (SLOW_DISK, Reason::SlowDisk, self.slow_disks()),
            (SEATS_SILENT, Reason::SeatsSilent, self.silent_seats()),
            (VOLUMES_OUTDATED, Reason::VolumesOutdated, self.other_volumes.clone()),
        ];
        let small = self
            .small_volumes
            .clone()
            .map(|small| (VOLUMES_TOO_SMALL, small.reason, Some(small.message)));
        let healing = self
            .healing
            .map(|(reason, message)| (HEALING, *reason, Some(message.clone())));
        let all = all.into_iter().chain(small).chain(healing);
        all.filter_map(|(kind, reason, message)| Some(Finding::new(kind, true, reason, message?)))
            .chain(self.incomplete_image())
            .collect()
    }
}
