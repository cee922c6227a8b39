//! The etcd version that wrote a cluster's data, and the versions that may follow it. No client.
//!
//! ```text
//!   agents' reports ─▶ what runs ─▶ the birth record's key `version` ─▶ data, also without a StatefulSet
//! ```
//!
//! The StatefulSet's annotation says what its template runs; it goes with the StatefulSet, and an `image` makes it
//! wrong. So the birth record, which outlives the EtcdCluster, has the lowest version of the pods when they were last
//! all ready: a version that only some of them run has not taken the data over.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::birth::{ key};
use muster_api::status::EtcdClusterStatus;
use muster_api::version::{Version, VersionError};
use muster_api::workload::{ replicas};

use super::downgrade::{MinorVersions, VersionPlan};
use crate::cluster::observe::birth_record::may_be_formed;
use crate::cluster::observe::members::{may_be_member, reported_version};
use crate::cluster::observe::stateful_set::{last_applied_template, revision, template_version};
use crate::cluster::observe::{ObservedCluster, PodView, };
use crate::cluster::spec::{Invalid, ValidSpec};
use crate::k8s::ownership::{self, };
use crate::k8s::template::{self, image};

#[cfg(test)]
mod tests;

/// Knowledge of the versions of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct DataVersion {
    /// The version and the image of the StatefulSet's template.
    template: Option<(Version, Option<String>)>,
    /// The version, image and options of the template as the operator wrote it last, whatever somebody has made of it.
    planned: Option<(Version, String, Vec<String>)>,
    /// The lowest and the highest version of the pods, if all that are wanted are ready.
    runs: Option<(Version, Version)>,
    /// The value in the birth record.
    recorded: Option<String>,
    /// The version that wrote the data; none if there is none, or nobody knows.
    pub(super) data: Option<Version>,
    /// The birth record whose version cannot be read although it is needed.
    unreadable: Option<String>,
    /// The pods whose etcd has written of release 3.5 in its log, or does not say that it has not.
    old_logs: Vec<String>,
    /// The minor versions of the seats.
    minors: MinorVersions,
    /// The StatefulSet that is to be taken over, if nothing says which version its pods run.
    silent: Option<String>,
}

/// A change of the version that another one follows.
#[derive(Debug)]
pub(crate) struct VersionStep {
    pub(crate) version: Version,
    pub(crate) image: String,
    pub(crate) options: Vec<String>,
    /// The sentence about the next one.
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
        let formed = may_be_formed(record, published.cluster_id);
        let known: Option<Version> = recorded.and_then(|text| text.parse().ok());
        let lowest = runs.map(|(lowest, _)| lowest);
        let told = || set.is_none().then(|| told(published)).flatten();
        let present = set.and_then(|set| Some((template_version(set)?, image(set))));
        let data = lowest.or(known).or_else(told).filter(|_| formed);
        let size = u32::try_from(observed.cluster.spec.size).unwrap_or(0);
        let seats = set.map_or(size, replicas);
        let taken_over = set.filter(|set| ownership::controller(&set.metadata).is_none());
        let planned = set.and_then(|set| {
            let (image, options) = template::etcd_of(last_applied_template(set, observed.revision.as_ref())?.as_ref())?;
            Some((template_version(set)?, image, options))
        });
        Self {
            planned,
            silent: taken_over
                .filter(|_| formed && present.is_none() && data.is_none())
                .map(|set| set.name_any()),
            template: present,
            runs,
            data,
            old_logs: match (formed, seats) {
                (false, _) => Vec::new(),
                // A cluster that hibernates has nobody who says it.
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

    /// The version of a spec that names none, unless the cluster is new: neither a new release of the operator nor a
    /// new StatefulSet changes what runs.
    pub(crate) fn unnamed(&self) -> Option<Version> {
        self.template.as_ref().map(|(version, _)| *version).or(self.data)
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
    /// With `replaces_template`, no pod of the template has data. `awaited_backup` completes "begins when …" if a minor upgrade
    /// has to wait for a backup.
    ///
    /// # Errors
    /// The version skips a minor version, is a downgrade that is not prepared, or has to wait.
    pub(super) fn check(
        &self,
        wanted: &ValidSpec,
        replaces_template: bool,
        awaited_backup: Option<&str>,
    ) -> Result<(), Invalid> {
        if let Some(name) = &self.silent {
            return Err(Invalid::Silent(name.clone()));
        }
        let same = |(version, image): &(Version, Option<String>)| {
            *version == wanted.version && image.as_ref().is_none_or(|image| *image == wanted.pods.image)
        };
        let has_image = |(_, image): &(Version, Option<String>)| image.as_ref() == Some(&wanted.pods.image);
        let tagged = Version::of_image(&wanted.pods.image).filter(|tagged| *tagged != wanted.version);
        if let Some(tagged) = tagged.filter(|_| !self.template.as_ref().is_some_and(has_image)) {
            let version = wanted.version;
            return Err(Invalid::Image { tagged, version });
        }
        // What is told wrongly stops nothing else, and can be corrected to what is true.
        if self.template.as_ref().is_some_and(same) || self.runs == Some((wanted.version, wanted.version)) {
            return Ok(());
        }
        if let Some((template, _)) = self.template.as_ref().filter(|_| !replaces_template) {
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
            Some(until) => Err(Invalid::Unsaved(wanted.version, until.to_owned())),
            None => Ok(()),
        }
    }

    /// The etcd options of the pod template that the operator wrote last.
    pub(super) fn present_options(&self) -> Option<&[String]> {
        self.planned.as_ref().map(|(.., options)| options.as_slice())
    }

    /// True if the pods are to get a later minor version than the one of their template, and there is data.
    pub(crate) fn is_minor_upgrade(&self, wanted: Version) -> bool {
        let present = self.template.as_ref().filter(|_| self.data.is_some());
        present.is_some_and(|(version, _)| version.minor_version() < wanted.minor_version())
    }

    /// The way to `wanted`, so far as it leads back.
    pub(crate) fn plan(&self, wanted: Version) -> VersionPlan {
        let template = self.template.as_ref();
        template.map_or_else(VersionPlan::default, |(template, _)| {
            self.minors.plan(wanted, *template)
        })
    }

    /// The version to complete before one that is refused only until then. To stop here would be to stop for good.
    pub(crate) fn to_complete(&self, refused: Version, refusal: &Invalid) -> Option<VersionStep> {
        let (version, image, options) = self.planned.clone()?;
        let until = match refusal {
            Invalid::Data {
                error: VersionError::Skips { .. } | VersionError::TooOld { .. },
                ..
            } => format!("all members run {version}"),
            Invalid::OldLogs(_, pods) => format!(
                "the agents of {pods} have renewed the logs of etcd 3.5, which it cannot read; that takes minutes while all members run"
            ),
            Invalid::Unsaved(_, until) => until.clone(),
            _ => self.minors.awaited(refused, version, refusal)?,
        };
        Some(VersionStep {
            version,
            image,
            options,
            next: format!("The change to {refused} begins when {until}."),
        })
    }

    /// The version to note in the birth record, if it has another one. `wanted` is the version of a StatefulSet that
    /// is about to be made: the first note is there before the first pod, since pods may never all be ready.
    pub(crate) fn to_record(&self, wanted: Version) -> Option<Version> {
        let first = self.recorded.is_none() || (self.template.is_none() && self.data.is_none());
        let lowest = self.runs.map(|(lowest, _)| lowest);
        let note = lowest.or_else(|| first.then(|| self.unnamed().unwrap_or(wanted)));
        note.filter(|note| self.recorded.as_ref() != Some(&note.to_string()))
    }
}

/// The pods that do not say that their logs are without entries of etcd 3.5.
fn old_logs(published: &EtcdClusterStatus, cluster: &str, seats: u32) -> Vec<String> {
    let renewed = |name: &String| {
        let mut seats = published.seats.iter();
        seats.any(|entry| entry.name == *name && entry.log_version.as_deref().is_some_and(|version| version != "3.5"))
    };
    let pods = (0..seats).map(|seat| format!("{cluster}-{seat}"));
    pods.filter(|name| may_be_member(published, name) && !renewed(name))
        .collect()
}

/// The sentence about pods of the present template that run another version than the template's.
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
        "The version of this cluster is {version}, but etcd says {runs} in {}: set spec.version to {runs}, or correct spec.image.",
        names.join(", ")
    ))
}

fn runs(observed: &ObservedCluster, published: &EtcdClusterStatus, set: &StatefulSet) -> Option<(Version, Version)> {
    // An agent of an earlier release reports no version: then the template that the pod was made from says it.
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

/// Version that the status still tells, without a StatefulSet and in a record of an earlier release.
fn told(published: &EtcdClusterStatus) -> Option<Version> {
    let seats = published
        .seats
        .iter()
        .filter_map(|entry| entry.version.as_ref()?.parse().ok());
    seats.min().or_else(|| published.version.as_ref()?.parse().ok())
}
