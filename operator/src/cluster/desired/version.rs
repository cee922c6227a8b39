//! The etcd version that wrote a cluster's data, and the versions that may follow it.
//!
//! ```text
//!   agents' reports ─▶ running versions ─▶ `version` in the birth record ─▶ DataVersion, even without a StatefulSet
//! ```
//!
//! The StatefulSet's annotation has the version of its pod template, but it is deleted with the StatefulSet, and
//! `spec.image` can make it wrong. So the birth record, which can outlive the EtcdCluster, stores the lowest version of
//! the pods when they were last all ready. A version that only some pods run has not upgraded the data.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::birth::key;
use muster_api::protocol::names::Names;
use muster_api::protocol::workload::replicas;
use muster_api::values::version::{Version, VersionError};

use super::downgrade::{MinorVersions, VersionPlan};
use crate::cluster::observe::birth_record::{awaits_snapshot, may_be_formed};
use crate::cluster::observe::members::{may_be_member, reported_version};
use crate::cluster::observe::stateful_set::{last_applied_template, revision, template_version};
use crate::cluster::observe::{ObservedCluster, PodView};
use crate::cluster::spec::{Invalid, ValidSpec};
use crate::k8s::ownership;
use crate::k8s::template::{self, image};

#[cfg(test)]
mod tests;

/// The etcd versions of a cluster's pod template, pods and data.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct DataVersion {
    /// The version and the image of the StatefulSet's template.
    template: Option<(Version, Option<String>)>,
    /// The version, image and etcd options of the pod template that the operator wrote last, ignoring edits by others.
    planned: Option<(Version, String, Vec<String>)>,
    /// The lowest and the highest version of the pods, if all replicas are ready.
    runs: Option<(Version, Version)>,
    /// The value in the birth record.
    recorded: Option<String>,
    /// The version that wrote the data; `None` if there is no data, or its version is unknown.
    pub(super) data: Option<Version>,
    /// The name of the birth record, if its version is needed and cannot be parsed.
    unreadable: Option<String>,
    /// The pods whose logs may contain etcd 3.5 entries.
    old_logs: Vec<String>,
    minors: MinorVersions,
    /// The name of the StatefulSet to take over, if its etcd version is unknown.
    silent: Option<String>,
    /// Whether the bootstrap waits for a snapshot or for pods that cannot run, so that any version may start.
    awaits_bootstrap: bool,
}

/// The version, image and etcd options that the pods keep while the version in the spec has to wait.
#[derive(Debug)]
pub(crate) struct VersionStep {
    pub(crate) version: Version,
    pub(crate) image: String,
    pub(crate) options: Vec<String>,
    /// The status message about the version that waits.
    pub(crate) next: String,
}

impl DataVersion {
    /// Reads the versions. `set` and `record` are those of `observed` if they belong to the cluster.
    pub(super) fn of(
        observed: &ObservedCluster,
        published: &EtcdClusterStatus,
        set: Option<&StatefulSet>,
        record: Option<&ConfigMap>,
    ) -> Self {
        let name = observed.cluster.name_any();
        let recorded = record
            .and_then(|record| record.data.as_ref()?.get(key::VERSION))
            .filter(|text| !text.is_empty());
        let runs = set.and_then(|set| runs(observed, published, set));
        let awaits_snapshot = awaits_snapshot(&Names::new(&name), record, published);
        let formed = may_be_formed(record, published.cluster_id) && !awaits_snapshot;
        let known: Option<Version> = recorded.and_then(|text| text.parse().ok());
        let lowest = runs.map(|(lowest, _)| lowest);
        let reported = || set.is_none().then(|| reported(published)).flatten();
        let of_template = set.and_then(|set| confirmed_tag(observed, published, set, known).or(template_version(set)));
        let present = set.and_then(|set| Some((of_template?, image(set))));
        let data = lowest.or(known).or_else(reported).filter(|_| formed);
        let size = u32::try_from(observed.cluster.spec.size).unwrap_or(0);
        let seats = set.map_or(size, replicas);
        let taken_over = set.filter(|set| ownership::controller(&set.metadata).is_none());
        let planned = set.and_then(|set| {
            let (image, options) = template::etcd_of(last_applied_template(set, observed.revision.as_ref())?.as_ref())?;
            Some((of_template?, image, options))
        });
        Self {
            planned,
            awaits_bootstrap: awaits_snapshot || (!formed && !observed.obstacles.is_empty()),
            silent: taken_over
                .filter(|_| formed && present.is_none() && data.is_none())
                .map(|set| set.name_any()),
            template: present,
            runs,
            data,
            old_logs: match (formed, seats) {
                (false, _) => Vec::new(),
                // A hibernating cluster has no agent that could report its logs.
                (true, 0) => vec![format!("{name}-0")],
                (true, _) => old_logs(published, &name, seats),
            },
            minors: MinorVersions::of(observed, published, &name, seats),
            unreadable: record
                .filter(|_| formed && set.is_none() && recorded.is_some() && known.is_none())
                .map(|record| record.name_any()),
            recorded: recorded.cloned(),
        }
    }

    /// The version for a spec that omits it; `None` for a new cluster. Neither an operator upgrade nor a recreated
    /// StatefulSet may change the running version.
    pub(crate) fn default_version(&self) -> Option<Version> {
        self.template.as_ref().map(|(version, _)| *version).or(self.data)
    }

    /// The same for a spec with `image`, whose tag may name another patch release. Another minor version takes
    /// `spec.version`.
    pub(super) fn default_for(&self, image: Option<&str>) -> Option<Version> {
        let present = self.default_version()?;
        let in_use = self.template.as_ref().and_then(|(_, image)| image.as_deref());
        let tagged = image.filter(|image| Some(*image) != in_use).and_then(Version::of_image);
        let patch = tagged.filter(|tagged| tagged.minor_version() == present.minor_version());
        patch.or(Some(present))
    }

    /// Rejects every spec while the version in the birth record is needed and cannot be parsed.
    ///
    /// # Errors
    /// The record has to be corrected.
    pub(super) fn check_readable(&self) -> Result<(), Invalid> {
        match (self.unreadable.clone(), self.recorded.clone()) {
            (Some(name), Some(text)) => Err(Invalid::Recorded { name, text }),
            _ => Ok(()),
        }
    }

    /// Rejects a version that cannot follow that of the pod template, or the one that wrote the data.
    ///
    /// With `replaces_template`, no pod of the template has data. `awaited_backup` completes "begins when …" if a minor
    /// upgrade has to wait for a backup.
    ///
    /// # Errors
    /// The version skips a minor version, is a downgrade that is not prepared, contradicts the image's tag, or has to
    /// wait. Or the version of a StatefulSet to take over is unknown.
    pub(super) fn check(
        &self,
        wanted: &ValidSpec,
        replaces_template: bool,
        awaited_backup: Option<&str>,
    ) -> Result<(), Invalid> {
        if let Some(name) = &self.silent {
            return Err(Invalid::UnknownVersion(name.clone()));
        }
        // The container may pull the planned image from a mirror.
        let is_planned = self
            .planned
            .as_ref()
            .is_some_and(|(_, image, _)| *image == wanted.pods.image);
        let same = |(version, image): &(Version, Option<String>)| {
            *version == wanted.version && (is_planned || image.as_ref().is_none_or(|image| *image == wanted.pods.image))
        };
        let has_image = |(_, image): &(Version, Option<String>)| image.as_ref() == Some(&wanted.pods.image);
        let tagged = Version::of_image(&wanted.pods.image).filter(|tagged| *tagged != wanted.version);
        if let Some(tagged) = tagged.filter(|_| !self.template.as_ref().is_some_and(has_image)) {
            let version = wanted.version;
            return Err(Invalid::Image { tagged, version });
        }
        // A wrong `spec.version` must not block other changes, and can be corrected to the version that the pods run.
        if self.template.as_ref().is_some_and(same) || self.runs == Some((wanted.version, wanted.version)) {
            return Ok(());
        }
        if let Some((template, _)) = self
            .template
            .as_ref()
            .filter(|_| !replaces_template && !self.awaits_bootstrap)
        {
            self.minors.check(wanted.version, *template)?;
        }
        if let Some(written) = self.data {
            let follows = self.minors.check(wanted.version, written);
            follows.map_err(|error| Invalid::Data { written, error })?;
        }
        let reads_old_logs = |version: Version| (version.major, version.minor) < (3, 7);
        let runs = self.template.as_ref().map(|(version, _)| *version).or(self.data);
        let loses = runs.is_some_and(reads_old_logs) && !reads_old_logs(wanted.version);
        if loses && !self.old_logs.is_empty() {
            return Err(Invalid::OldLogs(wanted.version, self.old_logs.join(", ")));
        }
        match awaited_backup.filter(|_| self.is_minor_upgrade(wanted.version)) {
            Some(until) => Err(Invalid::AwaitsBackup(wanted.version, until.to_owned())),
            None => Ok(()),
        }
    }

    /// The etcd options of the pod template that the operator wrote last.
    pub(super) fn present_options(&self) -> Option<&[String]> {
        self.planned.as_ref().map(|(.., options)| options.as_slice())
    }

    /// The same, if `wanted` has the same flags: it is that template's version, or a later patch release of it.
    pub(super) fn options_for(&self, wanted: Version) -> &[String] {
        match &self.planned {
            Some((version, _, options)) if version.minor_version() == wanted.minor_version() && *version <= wanted => {
                options
            }
            _ => &[],
        }
    }

    /// Whether there is data, and `wanted` is a later minor version than that of the pod template.
    pub(super) fn is_minor_upgrade(&self, wanted: Version) -> bool {
        let present = self.template.as_ref().filter(|_| self.data.is_some());
        present.is_some_and(|(version, _)| version.minor_version() < wanted.minor_version())
    }

    /// The state of a downgrade to `wanted`; the default if there is none. Without `may_begin`, none is requested.
    pub(super) fn plan(&self, wanted: Version, may_begin: bool) -> VersionPlan {
        let template = self.template.as_ref();
        template.map_or_else(VersionPlan::default, |(template, _)| {
            self.minors.plan(wanted, *template, may_begin)
        })
    }

    /// The version to keep while `refused` has to wait; `None` if waiting does not resolve `refusal`. Rejecting the
    /// spec instead would also stop the rollout that `refused` waits for.
    pub(crate) fn to_complete(&self, refused: Version, refusal: &Invalid) -> Option<VersionStep> {
        let (version, image, options) = self.planned.clone()?;
        let until = match refusal {
            Invalid::Data {
                error: VersionError::Skips { .. } | VersionError::TooOld { .. },
                ..
            } => format!("all members run {version}"),
            Invalid::OldLogs(_, pods) => format!(
                "the agents of {pods} have cleared the etcd 3.5 log entries, which takes minutes \
                 if all members are running"
            ),
            Invalid::AwaitsBackup(_, until) => until.clone(),
            _ => self.minors.awaited(refused, version, refusal)?,
        };
        Some(VersionStep {
            version,
            image,
            options,
            next: format!("The change to {refused} starts when {until}."),
        })
    }

    /// The version to write to the birth record, if that has another one. `wanted` is the version of a StatefulSet that
    /// is about to be created: it is recorded before the first pod exists, because the pods may never all be ready.
    pub(crate) fn to_record(&self, wanted: Version) -> Option<Version> {
        let first =
            self.recorded.is_none() || self.awaits_bootstrap || (self.template.is_none() && self.data.is_none());
        let lowest = self.runs.map(|(lowest, _)| lowest);
        let note = lowest.or_else(|| first.then(|| self.default_version().unwrap_or(wanted)));
        note.filter(|note| self.recorded.as_ref() != Some(&note.to_string()))
    }
}

/// The version in the tag of the template's image, if an agent or the birth record confirms it. It overrides the
/// annotation, in which operators that could not read a tag such as `3.5.21-0` have written their default version.
///
/// `None` while the spec itself names the annotated version with this image: that is only reported as a mismatch.
fn confirmed_tag(
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    set: &StatefulSet,
    recorded: Option<Version>,
) -> Option<Version> {
    let (spec, image) = (&observed.cluster.spec, image(set)?);
    let named = spec.version.as_ref().and_then(|text| text.parse().ok());
    if named == template_version(set) && spec.image.as_ref() == Some(&image) {
        return None;
    }
    let tagged = Version::of_image(&image)?.supported().ok()?;
    let reported = observed.pods.iter().filter_map(|pod| reported_version(pod, published));
    reported.chain(recorded).find(|version| *version == tagged)
}

/// The pods of possible members that have not reported a log free of etcd 3.5 entries.
fn old_logs(published: &EtcdClusterStatus, cluster: &str, seats: u32) -> Vec<String> {
    let renewed = |name: &String| {
        let mut seats = published.seats.iter();
        seats.any(|entry| entry.name == *name && entry.log_version.as_deref().is_some_and(|version| version != "3.5"))
    };
    let pods = (0..seats).map(|seat| format!("{cluster}-{seat}"));
    pods.filter(|name| may_be_member(published, name) && !renewed(name))
        .collect()
}

/// The status message about ready, up-to-date pods that report another version than that of the pod template.
pub(crate) fn mismatch(observed: &ObservedCluster, published: &EtcdClusterStatus) -> Option<String> {
    let set = observed.set.as_ref()?;
    let (present, version) = (revision(set)?, template_version(set)?);
    let differs = |pod: &&PodView| {
        let current = pod.ready && pod.revision.as_deref() == Some(present);
        current && reported_version(pod, published).is_some_and(|runs| runs != version)
    };
    let pods: Vec<&PodView> = observed.pods.iter().filter(differs).collect();
    let runs = reported_version(pods.first()?, published)?;
    let names: Vec<&str> = pods.iter().map(|pod| pod.name.as_str()).collect();
    Some(format!(
        "The cluster's version is {version}, but etcd reports {runs} in {}. Set spec.version to {runs}, or correct \
         spec.image.",
        names.join(", ")
    ))
}

/// The lowest and the highest version of the pods, if all replicas are ready and their versions are known.
fn runs(observed: &ObservedCluster, published: &EtcdClusterStatus, set: &StatefulSet) -> Option<(Version, Version)> {
    // Agents of format version 1 report no version, so an up-to-date pod falls back to that of the template.
    let of = |pod: &PodView| {
        let current = || {
            (pod.revision.as_deref() == revision(set))
                .then(|| template_version(set))
                .flatten()
        };
        reported_version(pod, published).or_else(current)
    };
    let seats = (0..replicas(set)).map(|seat| {
        let ready = |pod: &&PodView| pod.seat == seat && pod.ready && !pod.terminating;
        observed.pods.iter().find(ready).and_then(of)
    });
    let versions = seats.collect::<Option<Vec<Version>>>()?;
    Some((*versions.iter().min()?, *versions.iter().max()?))
}

/// The version in the status. The fallback without a StatefulSet, if the birth record has none (format version 1).
fn reported(published: &EtcdClusterStatus) -> Option<Version> {
    let seats = published
        .seats
        .iter()
        .filter_map(|entry| entry.version.as_ref()?.parse().ok());
    seats.min().or_else(|| published.version.as_ref()?.parse().ok())
}
