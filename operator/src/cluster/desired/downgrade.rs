//! The downgrade of etcd to the previous minor version.
//!
//! ```text
//!   spec.version ─▶ annotation ─▶ etcd downgrades its storage ─▶ the seats report that ─▶ pod template ─▶ rollout
//! ```
//!
//! An incomplete upgrade is rolled back without the first steps, because etcd upgrades its storage only once the last
//! member runs the new version.

use muster_api::crd::status::{EtcdClusterStatus, MemberStatus, Role, SeatPhase, SeatStatus};
use muster_api::values::version::{MinorVersion, Version, VersionError};

use crate::cluster::observe::members::{may_be_member, reported_version};
use crate::cluster::observe::stateful_set::revision;
use crate::cluster::observe::{ObservedCluster, PodView};
use crate::cluster::spec::Invalid;

/// The minor versions that the seats report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct MinorVersions {
    /// The newest version in `status.seats`.
    newest: Option<MinorVersion>,
    /// The oldest version that a ready voter runs. It caps the cluster version, and with it the storage version.
    oldest: Option<MinorVersion>,
    /// The same, among voters whose pods are outdated.
    outdated: Option<MinorVersion>,
    /// The highest storage version, which is the oldest version that can read every member's data. `None` unless all
    /// members report theirs.
    stored: Option<MinorVersion>,
    /// Whether all seats are voters.
    vote: bool,
    /// Whether members lose their data with their pods.
    ephemeral: bool,
}

impl MinorVersions {
    /// Reads the versions. `cluster` is the cluster's name, and `seats` the number of seats.
    pub(super) fn of(observed: &ObservedCluster, published: &EtcdClusterStatus, cluster: &str, seats: u32) -> Self {
        let entry = |seat: u32| -> Option<&SeatStatus> {
            let name = format!("{cluster}-{seat}");
            published.seats.iter().find(|entry| entry.name == name)
        };
        let votes = |pod: &&PodView| {
            let is_it = |member: &MemberStatus| member.name == pod.name && member.role == Role::Voter;
            pod.ready && !pod.terminating && published.members.iter().any(is_it)
        };
        let runs = |pod: &PodView| reported_version(pod, published).map(Version::minor_version);
        let voters = || observed.pods.iter().filter(votes);
        // A status entry may describe a pod's predecessor, so a report of the old version is trusted only for an
        // outdated pod.
        let current = observed.set.as_ref().and_then(revision);
        let outdated = |pod: &&PodView| current.is_some() && pod.revision.as_deref() != current;
        let stored = |entry: Option<&SeatStatus>| entry?.storage_version.as_ref()?.parse().ok();
        let members = (0..seats).filter(|seat| may_be_member(published, &format!("{cluster}-{seat}")));
        let stored: Option<Vec<MinorVersion>> = members.map(entry).map(stored).collect();
        Self {
            // Includes seats without pods, so that a downgrade continues after a hibernation.
            newest: (published.seats.iter())
                .filter_map(|entry| MinorVersion::of(entry.version.as_ref()?))
                .max(),
            oldest: voters().filter_map(runs).min(),
            outdated: voters().filter(outdated).filter_map(runs).min(),
            stored: stored.and_then(|all| all.into_iter().max()),
            vote: (0..seats).all(|seat| entry(seat).is_some_and(|entry| entry.phase == SeatPhase::Voter)),
            ephemeral: observed.cluster.spec.storage.ephemeral.is_some(),
        }
    }

    /// Rejects a version that cannot follow `from`. A downgrade by one minor version passes once the data is readable.
    pub(super) fn check(&self, wanted: Version, from: Version) -> Result<(), VersionError> {
        let reads = |oldest: Option<MinorVersion>| oldest.is_some_and(|oldest| oldest <= wanted.minor_version());
        let readable = reads(self.outdated) || (reads(self.stored) && !self.ephemeral);
        match wanted.follows(from) {
            Err(VersionError::Downgrade { .. }) if readable && wanted.is_one_minor_before(from) => Ok(()),
            result => result,
        }
    }

    /// The state of a downgrade to `wanted`, if there is one. `template` is the version of the pod template.
    pub(super) fn plan(&self, wanted: Version, template: Version, may_begin: bool) -> VersionPlan {
        let (to, newest) = (template.minor_version(), self.newest);
        let has_begun = newest > Some(to);
        let kept = self.oldest.is_some_and(|oldest| oldest <= to);
        VersionPlan {
            next: None,
            // No member can join during a downgrade, so it begins only when all seats are voters.
            asked: newest
                .filter(|newest| *newest > wanted.minor_version() && ((self.vote && may_begin) || has_begun))
                .and_then(MinorVersion::previous),
            holds_growth: has_begun && !kept,
            unreadable: has_begun && !kept && self.stored.is_none_or(|stored| stored > to),
        }
    }

    /// What a rejected downgrade to `wanted` waits for, completing "begins when …". `None` if `refusal` is about
    /// something else, or if waiting does not help.
    pub(super) fn awaited(&self, wanted: Version, template: Version, refusal: &Invalid) -> Option<String> {
        let (Invalid::Version(VersionError::Downgrade { from, .. })
        | Invalid::Data {
            error: VersionError::Downgrade { from, .. },
            ..
        }) = refusal
        else {
            return None;
        };
        let until = if from.minor_version() == template.minor_version() {
            "etcd has downgraded the data of all members, which takes seconds if all of them are running".into()
        } else {
            format!("all members run {template}")
        };
        (wanted.is_one_minor_before(template) && !self.ephemeral).then_some(until)
    }
}

/// The state of a version change, beyond what the pod template shows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct VersionPlan {
    /// The status message about a version that the spec asks for and that has to wait.
    pub(crate) next: Option<String>,
    /// The minor version that the agents are to request an etcd downgrade to.
    pub(crate) asked: Option<MinorVersion>,
    /// Whether scaling up has to wait: during a downgrade etcd admits no new member until one runs the earlier version.
    pub(crate) holds_growth: bool,
    /// Whether new pods could not read the data of the pods that they replace.
    pub(crate) unreadable: bool,
}
