//! A backup's status and next step, for pods with a sidecar in every state.

use k8s_openapi::DeepMerge as _;
use k8s_openapi::api::core::v1::ContainerStatus;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use muster_api::crd::backup::BackupPhase;

use super::*;
use crate::backup::job::observe::JobView;
use crate::backup::run::status;

const SAVED: &str = r#"{"saved":{"key":"k","takenAt":"t","revision":1,"clusterID":"7","etcdVersion":"3.6.16",
    "size":1,"storedSize":1,"sha256":""}}"#;
const REFUSED: &str = r#"{"failed":{"reason":"StoreRefused","message":"No."}}"#;

pub(crate) fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

pub(crate) fn running() -> Value {
    json!({ "running": { "startedAt": Time(at(0)) } })
}

pub(crate) fn exited(code: i32, message: Option<&str>) -> Value {
    let time = Time(at(0));
    json!({ "terminated": { "exitCode": code, "message": message, "startedAt": time, "finishedAt": time } })
}

pub(crate) fn container(name: &str, state: &Value) -> ContainerStatus {
    let status = json!({ "name": name, "image": "", "imageID": "", "ready": false, "restartCount": 0, "state": state });
    serde_json::from_value(status).unwrap()
}

/// A pod whose containers have these states since second 0.
pub(crate) fn pod(states: &[(&str, Value)]) -> Pod {
    let containers: Vec<_> = states.iter().map(|(name, state)| container(name, state)).collect();
    let status = json!({ "phase": "Running", "containerStatuses": containers });
    serde_json::from_value(json!({ "metadata": { "creationTimestamp": Time(at(0)) }, "status": status })).unwrap()
}

fn job(restart: &str) -> Job {
    let template = json!({ "spec": { "containers": [], "restartPolicy": restart } });
    serde_json::from_value(json!({ "spec": { "backoffLimit": 3, "parallelism": 1, "template": template } })).unwrap()
}

/// The phase, the reason and the step.
fn seen(job: &Job, pods: &[Pod], second: i64) -> (BackupPhase, Option<String>, Option<SidecarStep>) {
    let view = JobView::new(job, pods, at(second));
    let status = status::of_job(&view, Time(at(second)));
    (status.phase.unwrap(), status.reason, view.sidecar)
}

#[test]
fn a_saved_snapshot_completes_the_backup_whatever_the_sidecar_does() {
    let own = || ("backup", exited(0, Some(SAVED)));
    let pulling = json!({ "waiting": { "reason": "ImagePullBackOff" } });
    for state in [running(), pulling, exited(1, Some(REFUSED))] {
        for states in [[("a-proxy", state.clone()), own()], [own(), ("proxy", state)]] {
            let expected = (BackupPhase::Completed, None, Some(SidecarStep::DeleteJob));
            assert_eq!(seen(&job("Never"), &[pod(&states)], 0), expected, "{states:?}");
        }
    }
    // These Jobs complete by themselves, and keep their logs.
    for pod in [pod(&[own()]), pod(&[own(), ("proxy", exited(0, None))])] {
        assert_eq!(seen(&job("Never"), &[pod], 0), (BackupPhase::Completed, None, None));
    }
}

#[test]
fn a_success_counts_although_the_job_retried_and_failed() {
    let mut failed = job("Never");
    failed.status = serde_json::from_value(json!({ "conditions": [{ "type": "Failed", "status": "True" }] })).unwrap();
    let beside = |own| pod(&[("backup", own), ("proxy", exited(1, None))]);
    let pods = [beside(exited(1, Some(REFUSED))), beside(exited(0, Some(SAVED)))];
    assert_eq!(seen(&failed, &pods, 0), (BackupPhase::Completed, None, None));
}

#[test]
fn a_running_sidecar_does_not_make_the_backup_running() {
    let waiting = pod(&[("backup", json!({ "waiting": {} })), ("proxy", running())]);
    assert_eq!(seen(&job("Never"), &[waiting], 0), (BackupPhase::Pending, None, None));
}

/// Each step is taken from the Job and its pods alone, as after a restart of the operator.
#[test]
fn a_failure_beside_a_sidecar_is_attempted_four_times_with_a_backoff() {
    let held = [pod(&[("proxy", running()), ("backup", exited(1, Some(REFUSED)))])];
    let reason = || Some("StoreRefused".to_owned());
    let retrying = |step| (BackupPhase::Running, reason(), Some(step));
    let take =
        |job: &mut Job, step: SidecarStep| job.merge_from(serde_json::from_value(step.patch().unwrap()).unwrap());
    let mut job = job("Never");
    for backoff in [10, 20, 40] {
        assert_eq!(seen(&job, &held, backoff - 1), retrying(SidecarStep::Wait));
        let remove = seen(&job, &held, backoff).2.unwrap();
        take(&mut job, remove);
        assert_eq!(
            seen(&job, &held, 999),
            retrying(SidecarStep::Wait),
            "the pod is still there"
        );
        assert_eq!(seen(&job, &[], 999), retrying(SidecarStep::CreatePod));
        take(&mut job, SidecarStep::CreatePod);
        assert_eq!(seen(&job, &[], 999).2, None);
    }
    let last = (BackupPhase::Failed, reason(), Some(SidecarStep::DeleteJob));
    assert_eq!(seen(&job, &held, 0), last);
}

#[test]
fn attempts_that_kubernetes_has_counted_count_too_and_a_killed_container_is_one() {
    let mut job = job("Never");
    job.status = serde_json::from_value(json!({ "failed": 3 })).unwrap();
    let killed = pod(&[("backup", exited(137, None)), ("proxy", running())]);
    let (phase, _, step) = seen(&job, &[killed], 0);
    assert_eq!((phase, step), (BackupPhase::Failed, Some(SidecarStep::DeleteJob)));
}

#[test]
fn a_restore_is_retried_by_the_kubelet_and_ends_with_its_container() {
    let view = |own| {
        JobView::new(
            &job("OnFailure"),
            &[pod(&[("backup", own), ("proxy", running())])],
            at(999),
        )
    };
    let failed = view(exited(1, Some(REFUSED)));
    assert_eq!((failed.end, failed.sidecar), (None, None));
    let end = view(exited(0, Some(&SAVED.replace("saved", "handedIn")))).end.unwrap();
    assert_eq!((end.at, end.failure), (Some(Time(at(0))), None));
}
