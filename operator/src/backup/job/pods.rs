//! Reads the state of Muster's container from the status of a Job's pod. Admission may have added other containers,
//! whose states and termination messages are not the result. Pure.

use k8s_openapi::api::core::v1::{ContainerStateTerminated, ContainerStatus, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;
use muster_api::protocol::backup_result::{BackupFailure, BackupResult};

use super::build::CONTAINER;
use crate::k8s::diagnose::Obstacle;

/// How long an init container may run before it is reported.
const INITIALIZING: SignedDuration = SignedDuration::from_secs(30);
/// How long Muster's container may wait beside others before they are reported. Images are pulled in this time.
const STARTING: SignedDuration = SignedDuration::from_mins(2);

/// Drops the parts of a pod that are not read. Any user can create hundreds of large pods with the same labels.
pub(crate) fn slim(pod: Pod) -> Pod {
    Pod {
        metadata: ObjectMeta {
            name: pod.metadata.name,
            namespace: pod.metadata.namespace,
            uid: pod.metadata.uid,
            creation_timestamp: pod.metadata.creation_timestamp,
            deletion_timestamp: pod.metadata.deletion_timestamp,
            ..ObjectMeta::default()
        },
        spec: None,
        status: pod.status,
    }
}

fn containers(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    pod.status
        .iter()
        .flat_map(|status| status.container_statuses.iter().flatten())
}

fn own(pod: &Pod) -> Option<&ContainerStatus> {
    containers(pod).find(|container| container.name == CONTAINER)
}

/// The ordinary containers beside Muster's. Native sidecars are init containers, which the kubelet stops by itself.
fn sidecars(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    containers(pod).filter(|container| container.name != CONTAINER)
}

fn terminated(container: &ContainerStatus) -> Option<&ContainerStateTerminated> {
    container.state.as_ref()?.terminated.as_ref()
}

fn result(exit: &ContainerStateTerminated) -> Option<BackupResult> {
    BackupResult::from_message(exit.message.as_deref()?)
}

fn phase(pod: &Pod) -> Option<&str> {
    pod.status.as_ref()?.phase.as_deref()
}

/// How Muster's container exited, unless it is running or waiting.
pub(super) fn exit(pod: &Pod) -> Option<&ContainerStateTerminated> {
    terminated(own(pod)?)
}

pub(super) fn works(pod: &Pod) -> bool {
    let state = own(pod).and_then(|container| container.state.as_ref());
    state.is_some_and(|state| state.running.is_some())
}

/// The most recent result that Muster's container has left.
pub(super) fn last_result(pod: &Pod) -> Option<BackupResult> {
    let container = own(pod)?;
    let states = [&container.state, &container.last_state].into_iter();
    states
        .filter_map(|state| state.as_ref()?.terminated.as_ref())
        .find_map(result)
}

/// That result, if it is a failure.
pub(crate) fn last_failure(pod: &Pod) -> Option<BackupFailure> {
    match last_result(pod)? {
        BackupResult::Failed(failure) => Some(failure),
        _ => None,
    }
}

/// Whether Muster's container has done its work, even if it was killed after reporting success.
pub(super) fn has_succeeded(pod: &Pod) -> bool {
    let is_good = |result| !matches!(result, BackupResult::Failed(_));
    exit(pod).is_some_and(|exit| exit.exit_code == 0 || result(exit).is_some_and(is_good))
}

pub(super) fn has_result(pod: &Pod) -> bool {
    exit(pod).and_then(result).is_some()
}

/// Whether the Job controller counts the pod as active.
pub(crate) fn is_active(pod: &Pod) -> bool {
    pod.metadata.deletion_timestamp.is_none() && !matches!(phase(pod), Some("Succeeded" | "Failed"))
}

/// Whether only a sidecar keeps the pod from finishing.
pub(super) fn is_held(pod: &Pod) -> bool {
    is_active(pod) && exit(pod).is_some() && sidecars(pod).any(|sidecar| terminated(sidecar).is_none())
}

/// Whether the pod has succeeded as a whole, or is about to, so that Kubernetes completes the Job.
pub(super) fn completes_its_job(pod: &Pod) -> bool {
    let is_done = |container| terminated(container).is_some_and(|exit| exit.exit_code == 0);
    phase(pod) != Some("Failed") && containers(pod).all(is_done)
}

/// The obstacles specific to a Job's pod: a failed container is not restarted, and one that hangs delays Muster's.
pub(super) fn obstacle(pod: &Pod, now: Timestamp) -> Option<Obstacle> {
    if let Some(exit) = exit(pod).filter(|exit| exit.started_at.is_some()) {
        let clause = format!("container {CONTAINER} exited with code {}", exit.exit_code);
        return Some(Obstacle::new(Reason::BackupInterrupted, clause));
    }
    let clause = failed_init(pod).or_else(|| waits_for_others(pod, now).filter(|_| is_active(pod)))?;
    Some(Obstacle::new(Reason::CreateContainerError, clause))
}

/// The init containers in reverse order. They start one after another, so the last one started is the one that blocks.
fn init_containers(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    let containers = pod.status.iter().flat_map(|status| &status.init_container_statuses);
    containers.flat_map(|containers| containers.iter().rev())
}

fn failed_init(pod: &Pod) -> Option<String> {
    init_containers(pod).find_map(|container| {
        let code = terminated(container).filter(|exit| exit.exit_code != 0)?.exit_code;
        Some(format!(
            "init container {} exited with code {code}: read its log, or exempt the pod from injection with job.metadata",
            container.name
        ))
    })
}

fn waits_for_others(pod: &Pod, now: Timestamp) -> Option<String> {
    own(pod)?.state.as_ref()?.waiting.as_ref()?;
    let running = init_containers(pod).find_map(|container| {
        let started = container.state.as_ref()?.running.as_ref()?.started_at.as_ref()?;
        Some((container.name.as_str(), started.0))
    });
    let advice = "check the pod's Events and logs, or exempt the pod from injection with job.metadata";
    if let Some((name, started)) = running {
        return (now.duration_since(started) >= INITIALIZING)
            .then(|| format!("container {CONTAINER} is waiting for init container {name}: {advice}"));
    }
    // The kubelet does not start the next container before a postStart hook returns, and reports nothing meanwhile.
    let names: Vec<&str> = sidecars(pod).map(|sidecar| sidecar.name.as_str()).collect();
    let age = now.duration_since(pod.metadata.creation_timestamp.as_ref()?.0);
    (!names.is_empty() && age >= STARTING).then(|| {
        format!(
            "container {CONTAINER} has not started, and may be waiting for container {}: {advice}",
            names.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::backup::job::sidecar::tests::{at, container, exited, pod, running};

    fn waiting() -> Value {
        json!({ "waiting": { "reason": "PodInitializing" } })
    }

    fn clause(pod: &Pod, second: i64) -> String {
        obstacle(pod, at(second)).map(|found| found.clause).unwrap_or_default()
    }

    #[test]
    fn an_init_container_that_fails_or_hangs_is_named() {
        let with = |state: Value| {
            let mut pod = pod(&[("backup", waiting())]);
            let first = [("native", running()), ("vault", state), ("install", waiting())];
            let first = first.map(|(name, state)| container(name, &state));
            pod.status.as_mut().unwrap().init_container_statuses = Some(first.into());
            pod
        };
        assert!(clause(&with(exited(3, None)), 1).starts_with("init container vault exited with code 3"));
        assert_eq!(clause(&with(running()), 29), "");
        assert!(clause(&with(running()), 30).contains("waiting for init container vault"));
    }

    #[test]
    fn a_sidecar_that_holds_the_start_back_is_named() {
        let held = pod(&[("proxy", waiting()), ("backup", waiting())]);
        assert_eq!(clause(&held, 119), "");
        assert!(clause(&held, 120).contains("waiting for container proxy"));
        assert_eq!(clause(&pod(&[("backup", waiting())]), 120), "");
    }
}
