//! The operator's part of an EtcdCluster's status. [`render`] derives it from an [`ReconcileOutcome`], and [`report()`] writes
//! it.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::cluster::{EtcdCluster, Retention};
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::names::{Names, selector_text};
use muster_api::protocol::transport::Transport;
use muster_api::protocol::workload::replicas;

use self::health::HealthInput;
pub(crate) use self::report::{report, report_released, report_unreadable, report_unreleased};
use crate::cluster::apply::Applied;
use crate::cluster::desired::{DesiredCluster, existing};
use crate::cluster::observe::{ObservedCluster, format_v1, ready_seats};
use crate::cluster::plan::copies;
use crate::cluster::plan::origin::endpoints;
use crate::cluster::spec::Invalid;
use crate::k8s::conditions::{
    ADDRESS_UNCOVERED, CERTIFICATES_EXPIRING, Finding, NOT_RESTORED, OF_BACKUPS, PAUSED, PLAIN_TEXT, Phase, READY,
    RECONCILING, STALLED, TYPES, VOLUME_TERMINATING, previous,
};
use crate::k8s::decode::Unreadable;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership::Blocked;

mod ca_rotation;
mod endpoints;
pub(crate) mod events;
pub(crate) mod health;
mod origin;
mod report;
mod shared_trust;
mod sizes;
#[cfg(test)]
mod tests;
mod users;

/// How a reconciliation ended.
#[derive(Debug)]
pub(crate) enum ReconcileOutcome<'a> {
    /// The objects are up to date.
    Applied(&'a Applied, HealthInput<'a>),
    /// Nothing was applied, because `spec.paused` is set.
    Paused(HealthInput<'a>),
    /// Nothing was applied yet, because an object of an earlier EtcdCluster has to be deleted first.
    Waiting(Blocker),
    /// The spec could not be applied, or only in part.
    Stalled(Blocker),
}

/// What keeps a reconciliation from completing.
#[derive(Debug)]
pub(crate) struct Blocker {
    phase: Phase,
    reason: Reason,
    message: String,
}

impl ReconcileOutcome<'_> {
    /// The spec is invalid.
    pub(crate) fn invalid(invalid: &Invalid) -> Self {
        Self::Stalled(Blocker::new(Phase::Invalid, Reason::InvalidSpec, invalid))
    }

    /// The API server rejected an object.
    pub(crate) fn refused(error: &ReconcileError) -> Self {
        Self::Stalled(Blocker::new(Phase::Refused, Reason::RefusedByKubernetes, error))
    }

    /// Certificates from the user or cert-manager are missing or unusable.
    pub(crate) fn uncertified(error: &ReconcileError) -> Self {
        Self::Stalled(Blocker::new(Phase::Blocked, Reason::CertificateUnusable, error))
    }

    /// An existing object is in the way. The cluster waits if the object is about to be deleted, and is stalled
    /// otherwise.
    pub(crate) fn blocked(blocked: &Blocked) -> Self {
        let blocker = |phase| Blocker::new(phase, blocked.reason(), blocked);
        match blocked {
            Blocked::Foreign { .. } | Blocked::Unfit { .. } => Self::Stalled(blocker(Phase::Blocked)),
            Blocked::Predecessor { .. } => Self::Waiting(blocker(Phase::Waiting)),
        }
    }

    /// Adds the API server's message if it refuses to remove the owner references of the data that the spec retains.
    fn unreleased(self, error: &ReconcileError) -> Self {
        let add = |mut blocker: Blocker| {
            let (message, more) = (blocker.message.trim_end_matches('.'), error.to_string());
            if message != more {
                blocker.message = format!("{message}. Deleting the EtcdCluster would still delete its volumes: {more}");
            }
            blocker
        };
        match self {
            end if error.refused().is_none() => end,
            Self::Waiting(blocker) => Self::Waiting(add(blocker)),
            Self::Stalled(blocker) => Self::Stalled(add(blocker)),
            Self::Applied(..) | Self::Paused(_) => Self::refused(error),
        }
    }
}

/// Renders the status of an EtcdCluster that this release cannot decode: the cause, and the last known values.
pub(crate) fn render_unreadable(unreadable: &Unreadable, now: &Time) -> EtcdClusterStatus {
    let cluster = &unreadable.cluster;
    let blocker = Blocker::new(Phase::Invalid, Reason::UnreadableObject, unreadable);
    EtcdClusterStatus {
        observed_generation: cluster.metadata.generation,
        phase: Some(blocker.phase.name().to_owned()),
        reason: Some(blocker.reason.name().to_owned()),
        conditions: conditions(cluster, blocker.findings(true), kept(cluster), now),
        ..cluster.status.as_ref().map(operators_part).unwrap_or_default()
    }
}

/// The fields and conditions of a stored status that this controller writes, without those of the agents, backups and rollbacks.
fn operators_part(stored: &EtcdClusterStatus) -> EtcdClusterStatus {
    let mut conditions = stored.conditions.clone();
    conditions.retain(|condition| !OF_BACKUPS.contains(&condition.type_.as_str()));
    EtcdClusterStatus {
        observed_generation: stored.observed_generation,
        phase: stored.phase.clone(),
        bootstrapped: stored.bootstrapped,
        restored_from: stored.restored_from.clone(),
        reason: stored.reason.clone(),
        conditions,
        replicas: stored.replicas,
        ready_replicas: stored.ready_replicas,
        selector: stored.selector.clone(),
        endpoints: stored.endpoints.clone(),
        version: stored.version.clone(),
        target_version: stored.target_version.clone(),
        when_deleted: stored.when_deleted.clone(),
        volume_size: stored.volume_size.clone(),
        users: stored.users.clone(),
        ..EtcdClusterStatus::default()
    }
}

/// The conditions that keep their stored value when a reconciliation waits or is stalled.
fn kept(cluster: &EtcdCluster) -> Vec<Condition> {
    let renewed = [READY, RECONCILING, STALLED, PAUSED, VOLUME_TERMINATING];
    let kinds = TYPES
        .iter()
        .filter(|kind| !renewed.contains(kind) && !OF_BACKUPS.contains(kind));
    kinds.filter_map(|kind| previous(cluster, kind).cloned()).collect()
}

/// Renders the status fields that the operator owns, and no others.
pub(crate) fn render(observed: &ObservedCluster, outcome: &ReconcileOutcome<'_>, now: &Time) -> EtcdClusterStatus {
    let cluster = &observed.cluster;
    let published = observed.published();
    let wanted = match outcome {
        ReconcileOutcome::Applied(applied, _) => replicas(applied.set()),
        _ => observed.set.as_ref().map_or(0, replicas),
    };
    // Pods beyond the replicas are about to be deleted, and do not count even before they terminate.
    let ready = ready_seats(&observed.pods).range(..wanted).count();
    let version = existing::running_version(observed, &published).map(|version| version.to_string());
    let when_deleted = when_deleted(observed, matches!(outcome, ReconcileOutcome::Applied(..)));
    // A reconciliation that did not complete has learned nothing new about the members.
    let (phase, cause, mut findings, target, kept) = match outcome {
        ReconcileOutcome::Applied(_, input) | ReconcileOutcome::Paused(input) => {
            let health = health::assess(input);
            let target = Some(input.cluster.spec.version.to_string());
            (health.phase, health.cause, health.findings, target, Vec::new())
        }
        ReconcileOutcome::Waiting(blocker) | ReconcileOutcome::Stalled(blocker) => {
            let findings = blocker.findings(matches!(outcome, ReconcileOutcome::Stalled(_)));
            let target = published.target_version;
            (blocker.phase, Some(blocker.reason), findings, target, kept(cluster))
        }
    };
    findings.extend(paused(cluster).into_iter().chain(deleted_pvcs(observed)));
    let mut bootstrapped = published.bootstrapped;
    let mut volume_size = published.volume_size;
    if let ReconcileOutcome::Applied(_, input) | ReconcileOutcome::Paused(input) = outcome {
        findings.extend(warnings(observed, input, now.0));
        bootstrapped = published.cluster_id.is_some() && !input.cluster.migrating;
        volume_size = input.small_volumes.as_ref().map(|small| small.size.clone());
    }
    let selector = format_v1::selector(&Names::new(cluster.name_any()), observed.legacy_selector);
    EtcdClusterStatus {
        observed_generation: cluster.metadata.generation,
        phase: Some(phase.name().to_owned()),
        bootstrapped,
        restored_from: origin::restored_from(observed),
        reason: cause.map(|reason| reason.name().to_owned()),
        conditions: conditions(cluster, findings, kept, now),
        replicas: Some(observed.pods.len() as i32),
        ready_replicas: Some(ready as i32),
        selector: Some(selector_text(&selector)),
        endpoints: endpoints::after(observed, outcome),
        target_version: target.filter(|target| Some(target) != version.as_ref()),
        version,
        when_deleted,
        volume_size,
        users: users::render(observed, outcome),
        ..EtcdClusterStatus::default()
    }
}

/// The condition about PVCs that are being deleted. It does not depend on the outcome, because it cannot wait.
fn deleted_pvcs(observed: &ObservedCluster) -> Option<Finding> {
    let message = copies::deletions(observed, &observed.published())?;
    Some(Finding::new(
        VOLUME_TERMINATING,
        true,
        Reason::VolumeTerminating,
        message,
    ))
}

/// The conditions about certificates, sizes and the origin of the data.
fn warnings(
    observed: &ObservedCluster,
    input: &HealthInput<'_>,
    now: Timestamp,
) -> impl Iterator<Item = Finding> + use<> {
    let valid = input.cluster;
    let not_restored = origin::not_restored(
        valid.spec.snapshot.as_deref(),
        &endpoints(valid),
        observed.record.as_ref(),
    );
    // Until a member has served, there may be no data to continue with.
    let not_restored = not_restored.filter(|_| input.status.cluster_id.is_some());
    let findings = [
        expiring(valid, now),
        ca_rotation::finding(valid),
        valid.certificates.as_ref().and_then(shared_trust::finding),
        sizes::quota(&valid.spec),
        sizes::suspect(&valid.spec),
        valid
            .spec
            .uncovered()
            .map(|message| Finding::new(ADDRESS_UNCOVERED, true, Reason::AddressUncovered, message)),
        plain_text(&observed.cluster, valid),
        not_restored.map(|message| Finding::new(NOT_RESTORED, true, Reason::NotRestored, message)),
    ];
    findings.into_iter().flatten()
}

/// The retention policy in effect. `Retain` is in effect at once, because retained data is released before any status
/// is written. The EtcdCluster owns PVCs only once the status says `Delete`, so a user can always see what deleting it
/// would destroy.
fn when_deleted(observed: &ObservedCluster, applied: bool) -> Option<String> {
    let storage = &observed.cluster.spec.storage;
    if storage.ephemeral.is_some() {
        return None;
    }
    let mut owners = observed.pvcs.iter().flat_map(|pvc| &pvc.owners);
    let owned = owners.any(|owner| Some(&owner.uid) == observed.cluster.metadata.uid.as_ref());
    if storage.when_deleted() == Retention::Retain || applied || owned {
        return Some(storage.when_deleted().name().to_owned());
    }
    observed.published().when_deleted
}

/// The `CertificatesExpiring` condition, if a certificate expires soon.
fn expiring(cluster: &DesiredCluster, now: Timestamp) -> Option<Finding> {
    let noted = cluster.certificates.as_ref();
    let end = noted.filter(|noted| !noted.awaits_certificates())?.end;
    let cause = match (cluster.spec.paused, &cluster.spec.tls) {
        (true, _) => "they are not renewed while spec.paused is true",
        (false, None) => {
            "they are not renewed during the switch to plain text (if that cannot finish in time, restore the \
             previous spec.tls, with plaintextClients: Accepted)"
        }
        (false, Some(_)) => "their renewal is overdue",
    };
    let message = format!(
        "Certificates expire at {}: {cause}. Peer and client connections will then fail.",
        end.at
    );
    (end.warning <= now).then(|| Finding::new(CERTIFICATES_EXPIRING, true, Reason::CertificatesExpiring, message))
}

/// The `PlainText` condition, if the cluster accepts plain text although the spec does not ask for it. Either the
/// cluster was created without TLS, as in format version 1, or `spec.tls` was removed during the switch to TLS.
fn plain_text(cluster: &EtcdCluster, valid: &DesiredCluster) -> Option<Finding> {
    let message = match valid.spec.transport {
        Transport::Plain => {
            "Traffic is unencrypted because the cluster was created without TLS. Set spec.tls to {plaintextClients: \
             Accepted}, then to {mode: Auto} once all clients use TLS. To keep plain text, set {mode: Disabled}."
        }
        Transport::Both => {
            "Plain text clients are accepted, but the spec does not request this. Set spec.tls to {mode: Auto} once \
             all clients use TLS, or to {plaintextClients: Accepted}."
        }
        Transport::Tls => return None,
    };
    let unasked = cluster.spec.tls.is_none();
    unasked.then(|| Finding::new(PLAIN_TEXT, true, Reason::PlainText, message))
}

/// The `Paused` condition, if `spec.paused` is set.
fn paused(cluster: &EtcdCluster) -> Option<Finding> {
    let message = "The operator does not change this cluster because spec.paused is true. The agents keep running.";
    cluster
        .spec
        .paused
        .then(|| Finding::new(PAUSED, true, Reason::Paused, message))
}

/// The new conditions and the stored ones in `kept`, sorted by type.
fn conditions(cluster: &EtcdCluster, findings: Vec<Finding>, kept: Vec<Condition>, now: &Time) -> Vec<Condition> {
    let found = findings.into_iter().map(|finding| finding.condition(cluster, now));
    let mut conditions: Vec<_> = found.chain(kept).collect();
    conditions.sort_by(|a, b| a.type_.cmp(&b.type_));
    conditions
}

impl Blocker {
    fn new(phase: Phase, reason: Reason, error: &impl std::error::Error) -> Self {
        let message = error.to_string();
        Self { phase, reason, message }
    }

    fn findings(&self, stalled: bool) -> Vec<Finding> {
        let message = self.sentence();
        let mut findings = vec![
            Finding::new(READY, false, self.reason, message.clone()),
            Finding::new(RECONCILING, !stalled, self.reason, message.clone()),
        ];
        if stalled {
            findings.push(Finding::new(STALLED, true, self.reason, message));
        }
        findings
    }

    /// The error message as a sentence, with a capital letter and a full stop. A field's path keeps its case.
    fn sentence(&self) -> String {
        if self.message.starts_with("spec.") {
            return format!("{}.", self.message.trim_end_matches('.'));
        }
        let mut letters = self.message.trim_end_matches('.').chars();
        let first = letters.next().map(|letter| letter.to_uppercase().to_string());
        format!("{}{}.", first.unwrap_or_default(), letters.as_str())
    }
}

/// Whether the operator's fields in the stored status already equal `status`.
pub(crate) fn is_current(cluster: &EtcdCluster, status: &EtcdClusterStatus) -> bool {
    let Some(stored) = &cluster.status else { return false };
    let mut stored = operators_part(stored);
    stored.conditions.sort_by(|a, b| a.type_.cmp(&b.type_));
    stored == *status
}
