//! Derives a schedule's `Archiving` condition from the archiver's pod, which is ready while its lag is small. Pure.

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;
use muster_api::crd::backup::continuous::is_failing;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::protocol::archiver::FAILING;

use crate::backup::job::pods;
use crate::k8s::conditions::{ARCHIVING, Finding};
use crate::k8s::diagnose::{Obstacle, pod};

/// How long a new archiver may take to get a node and its volumes, and to store its first snapshot.
const PATIENCE: SignedDuration = SignedDuration::from_mins(5);
/// The same if it reports an error. A first attempt may fail because etcd or the pod's network is still starting.
const PATIENCE_WITH_ERROR: SignedDuration = SignedDuration::from_secs(30);
/// Obstacles that an ordinary start passes through, as when a node is added or the previous pod still has the volume.
const PASSING: [Reason; 4] = [
    Reason::Unschedulable,
    Reason::FailedAttachVolume,
    Reason::FailedMount,
    Reason::FailedCreatePodSandBox,
];
/// The failures that keep the operator from writing the Deployment.
const UNDEPLOYED: [Reason; 5] = [
    Reason::ForeignObject,
    Reason::InvalidSpec,
    Reason::Paused,
    Reason::RefusedByKubernetes,
    Reason::UnreadableObject,
];

/// The condition in a schedule's stored status.
pub(super) fn stored(schedule: &EtcdBackupSchedule) -> Option<&Condition> {
    let conditions = &schedule.status.as_ref()?.conditions;
    conditions.iter().find(|condition| condition.type_ == ARCHIVING)
}

/// The warning about a schedule's window, with which its condition ends while it is true.
pub(super) fn warning(schedule: &EtcdBackupSchedule) -> Option<String> {
    schedule.spec.continuous.as_ref()?.warning()
}

pub(super) fn reports_start(condition: &Condition) -> bool {
    condition.reason == Reason::ArchiverStarting.name()
}

pub(super) fn not_archiving(reason: Reason, message: String) -> Finding {
    Finding::new(ARCHIVING, false, reason, message)
}

/// An archiver that is meant to run.
pub(super) struct ArchiverView<'a> {
    /// The name of its Deployment.
    pub(super) name: &'a str,
    /// Its pod with the current settings.
    pub(super) pod: Option<&'a Pod>,
    pub(super) obstacle: Option<Obstacle>,
    /// The output of the pod's failing readiness probe.
    pub(super) probed: Option<String>,
}

impl ArchiverView<'_> {
    pub(super) fn finding(&self, schedule: &EtcdBackupSchedule, now: Timestamp) -> Finding {
        let name = self.name;
        if self.pod.is_some_and(pod::is_ready) {
            let store = schedule.spec.template.store.name();
            let warning = warning(schedule).map(|text| format!(" {text}")).unwrap_or_default();
            let message = format!("Changes are being written to {store}.{warning}");
            return Finding::new(ARCHIVING, true, Reason::Archiving, message);
        }
        let passes = |obstacle: &Obstacle| PASSING.contains(&obstacle.reason);
        if self.obstacle.as_ref().is_none_or(passes) && self.is_starting(schedule, now) {
            let detail = self.obstacle.as_ref().map(|obstacle| obstacle.clause.as_str());
            let detail = detail.or(self.cause()).map(|detail| format!(": {detail}"));
            let message = format!(
                "The pod of Deployment {name} is starting{}.",
                detail.unwrap_or_default()
            );
            return Finding::new(ARCHIVING, None, Reason::ArchiverStarting, message);
        }
        match (&self.obstacle, self.pod) {
            (Some(obstacle), pod) => {
                // The archiver's own termination message is JSON.
                let failure = pod.and_then(pods::last_failure);
                let failure = failure.filter(|_| obstacle.reason == Reason::CrashLoopBackOff);
                let cause = failure.map_or_else(|| obstacle.clause.clone(), |failure| failure.message);
                let message = format!(
                    "The pod of Deployment {name} is not running: {}.",
                    cause.trim_end_matches('.')
                );
                not_archiving(obstacle.reason, message)
            }
            (None, Some(_)) => not_archiving(
                Reason::ArchiveBehind,
                match self.cause() {
                    Some(cause) => format!("Recent changes are not in the store: {cause}."),
                    None => format!(
                        "Recent changes are not in the store, and the archiver has not said why yet. Its log has the \
                         cause: kubectl logs deployment/{name}"
                    ),
                },
            ),
            (None, None) => not_archiving(
                Reason::ArchiveBehind,
                format!("Deployment {name} has no pod. Find the cause with: kubectl describe deployment {name}"),
            ),
        }
    }

    /// What the archiver says that it fails at or waits for.
    fn cause(&self) -> Option<&str> {
        let output = self.probed.as_deref().filter(|output| !output.is_empty())?;
        Some(output.strip_prefix(FAILING).unwrap_or(output))
    }

    /// Whether it is too early to report a failure. The time counts across pods, so that pods which keep being replaced
    /// do not look like an endless start. A failure remains until a pod is ready or the spec changes.
    fn is_starting(&self, schedule: &EtcdBackupSchedule, now: Timestamp) -> bool {
        let patience = if self.probed.as_ref().is_some_and(|output| output.starts_with(FAILING)) {
            PATIENCE_WITH_ERROR
        } else {
            PATIENCE
        };
        let is_recent = |time: &Time| now.duration_since(time.0) < patience;
        let created = self.pod.and_then(|pod| pod.metadata.creation_timestamp.as_ref());
        let allows = |before: &Condition| match before.status.as_str() {
            _ if reports_start(before) => is_recent(&before.last_transition_time),
            "True" => !self.pod.is_some_and(|pod| was_ready(pod, before)),
            _ => !is_of_pod(before) || before.observed_generation != schedule.metadata.generation,
        };
        created.is_none_or(is_recent) && stored(schedule).is_none_or(allows)
    }
}

/// Whether a condition reports a failure of the archiver itself, and not that the operator could not deploy it.
fn is_of_pod(condition: &Condition) -> bool {
    is_failing(condition) && !UNDEPLOYED.iter().any(|reason| condition.reason == reason.name())
}

/// Whether this is the pod for which `archiving` became true.
fn was_ready(pod: &Pod, archiving: &Condition) -> bool {
    let created = pod.metadata.creation_timestamp.as_ref();
    created.is_some_and(|created| *created <= archiving.last_transition_time)
}
