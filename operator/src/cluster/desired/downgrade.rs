//! The way back to an earlier minor version. No client.
//!
//! ```text
//!   asked for ─▶ annotation ─▶ etcd makes its data readable ─▶ the seats say so ─▶ the template ─▶ pods are replaced
//! ```
//!
//! An upgrade that has only begun is taken back without the first steps: etcd changes its data when the last member runs
//! the new version.

use k8s_openapi::api::apps::v1::StatefulSet;
use muster_api::status::{EtcdClusterStatus, MemberStatus, Role, SeatPhase, SeatStatus};
use muster_api::version::{MinorVersion, Version, VersionError};

use crate::cluster::observe::members::{may_be_member, reported_version};
use crate::cluster::observe::stateful_set::revision;
use crate::cluster::observe::{ObservedCluster, PodView};
use crate::cluster::spec::Invalid;

/// The minor versions that seats tell of.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct MinorVersions {
    /// The newest one that runs.
    newest: Option<MinorVersion>,
    /// The oldest one that a ready voter runs: it keeps the version of the cluster, and so its data, down.
    oldest: Option<MinorVersion>,
    /// The same among those whose pods have yet to be replaced.
    outdated: Option<MinorVersion>,
    /// The oldest one that can start with the data of every member, by their own word.
    stored: Option<MinorVersion>,
    /// True if all seats vote.
    vote: bool,
    /// True if members lose their data with their pods.
    ephemeral: bool,
}

impl MinorVersions {
    /// Those of the seats `0..seats`.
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
        // What is said of a pod may be of the one before: an entry of the version before tells the truth only of an old pod.
        let current: Option<&StatefulSet> = observed.set.as_ref();
        let outdated = |pod: &&PodView| {
            current
                .and_then(revision)
                .is_some_and(|it| pod.revision.as_deref() != Some(it))
        };
        let stored = |entry: Option<&SeatStatus>| entry?.storage_version.as_ref()?.parse().ok();
        let members = (0..seats).filter(|seat| may_be_member(published, &format!("{cluster}-{seat}")));
        let stored: Option<Vec<MinorVersion>> = members.map(entry).map(stored).collect();
        Self {
            // A cluster that falls asleep on the way back stays on it.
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

    /// Refuses a version that cannot follow `from`, or not yet.
    pub(super) fn check(&self, wanted: Version, from: Version) -> Result<(), VersionError> {
        let reads = |oldest: Option<MinorVersion>| oldest.is_some_and(|oldest| oldest <= wanted.minor_version());
        let readable = reads(self.outdated) || reads(self.stored) && !self.ephemeral;
        match wanted.follows(from) {
            Err(VersionError::Downgrade { .. }) if readable && wanted.is_one_minor_before(from) => Ok(()),
            result => result,
        }
    }

    /// The way back to `wanted`, if it is one, while pods are made of `template`.
    pub(super) fn plan(&self, wanted: Version, template: Version) -> VersionPlan {
        let (to, newest) = (template.minor_version(), self.newest);
        let has_begun = newest > Some(to);
        let kept = self.oldest.is_some_and(|oldest| oldest <= to);
        VersionPlan {
            next: None,
            // Nobody can join meanwhile: who is to does so first.
            asked: newest
                .filter(|newest| *newest > wanted.minor_version() && (self.vote || has_begun))
                .and_then(MinorVersion::previous),
            holds_growth: has_begun && !kept,
            unreadable: has_begun && !kept && self.stored.is_none_or(|stored| stored > to),
        }
    }

    /// Says what `wanted` waits for, if it was refused as an earlier version that the one of the template can go back to.
    pub(super) fn awaited(&self, wanted: Version, template: Version, refusal: &Invalid) -> Option<String> {
        let (Invalid::Version(VersionError::Downgrade { from, .. })
        | Invalid::Data {
            error: VersionError::Downgrade { from, .. },
            ..
        }) = refusal
        else {
            return None;
        };
        let until = match from.minor_version() == template.minor_version() {
            true => "etcd has made the data of all members readable for it, which takes seconds while all of them run"
                .into(),
            false => format!("all members run {template}"),
        };
        (wanted.is_one_minor_before(template) && !self.ephemeral).then_some(until)
    }
}

/// The way to another version, as far as it is to be seen beside the template.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct VersionPlan {
    /// The sentence about a version that follows the template's, if the spec wants it already.
    pub(crate) next: Option<String>,
    /// The earlier minor version that agents are to ask etcd for.
    pub(crate) asked: Option<MinorVersion>,
    /// True while no member runs the earlier version yet, so that etcd lets nobody join.
    pub(crate) holds_growth: bool,
    /// True if pods of the template could not start with the data of those that they replace.
    pub(crate) unreadable: bool,
}
