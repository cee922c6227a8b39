//! The obstacles that additions to a pod cause: other containers, readiness gates, and demands on resources. The agent
//! cannot report them, because it has not started or sees a healthy etcd.

use k8s_openapi::api::core::v1::{ContainerStatus, Pod, PodStatus};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;

use crate::k8s::diagnose::Obstacle;
use crate::k8s::template::AGENT;

/// How long another container or a readiness gate may hold up a pod before that is reported.
const PATIENCE: SignedDuration = SignedDuration::from_secs(60);

/// Parts of the messages with which a LimitRange, its defaults or a ResourceQuota reject a container's resources.
const ABOUT_RESOURCES: [&str; 5] = [
    "usage per Container",
    "usage per Pod",
    "limit to request ratio",
    ".resources.requests",
    "must specify ",
];

/// Adds the fields to set, if a pod was rejected for its resources.
pub(super) fn with_fields(mut obstacle: Obstacle) -> Obstacle {
    if ABOUT_RESOURCES.iter().any(|words| obstacle.clause.contains(words)) {
        obstacle.clause += "; set requests and limits in spec.resources (etcd), spec.agent.resources (agent) and \
                            spec.podTemplate (your own containers)";
    }
    obstacle
}

/// The obstacle of an unready pod whose containers do not fail.
pub(super) fn held_by_others(pod: &Pod, now: Timestamp) -> Option<Obstacle> {
    let status = pod.status.as_ref()?;
    let lasts = |since: &Time| now.duration_since(since.0) >= PATIENCE;
    let etcd = status
        .container_statuses
        .iter()
        .flatten()
        .find(|it| it.name == "etcd")?;
    let waiting = etcd.state.as_ref().and_then(|state| state.waiting.as_ref());
    let clause = if waiting.is_some_and(|waiting| waiting.reason.as_deref() == Some("PodInitializing")) {
        // Init containers start in order, so the last one that runs is the one that the kubelet waits for.
        let mut init = status.init_container_statuses.iter().flatten();
        let last = init.rfind(|container| started_at(container).is_some())?;
        (last.name != AGENT && !last.ready && started_at(last).is_some_and(lasts)).then(|| {
            format!(
                "etcd cannot start until init container {} finishes or passes its startup probe: read its log",
                last.name
            )
        })?
    } else if etcd.ready {
        unready_container(status, lasts).or_else(|| closed_gate(status, lasts))?
    } else {
        return None;
    };
    Some(Obstacle::new(Reason::ContainerNotReady, clause))
}

fn unready_container(status: &PodStatus, lasts: impl Fn(&Time) -> bool) -> Option<String> {
    let all = status.init_container_statuses.iter().chain(&status.container_statuses);
    let mut others = all.flatten().filter(|container| container.name != AGENT);
    let unready = others.find(|container| !container.ready && started_at(container).is_some_and(&lasts))?;
    Some(format!(
        "etcd is ready, but container {} is not, so the pod gets no clients: check its readiness probe and its log",
        unready.name
    ))
}

fn closed_gate(status: &PodStatus, lasts: impl Fn(&Time) -> bool) -> Option<String> {
    let condition = |kind: &str| status.conditions.iter().flatten().find(|it| it.type_ == kind);
    let gated = condition("Ready").filter(|ready| ready.reason.as_deref() == Some("ReadinessGatesNotReady"))?;
    let since = condition("ContainersReady")?.last_transition_time.as_ref()?;
    let message = gated.message.as_deref().unwrap_or_default().trim_end_matches('.');
    lasts(since).then(|| format!("etcd is ready, but a readiness gate keeps clients from the pod: {message}"))
}

/// When the container started, if it is running.
fn started_at(container: &ContainerStatus) -> Option<&Time> {
    container.state.as_ref()?.running.as_ref()?.started_at.as_ref()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const LONG_AGO: &str = "2026-11-27T11:50:00Z";
    const JUST_NOW: &str = "2026-11-27T11:59:50Z";

    fn running(name: &str, ready: bool, since: &str) -> Value {
        let state = json!({ "running": { "startedAt": since } });
        json!({ "name": name, "ready": ready, "restartCount": 0, "image": "", "imageID": "", "state": state })
    }

    fn waiting(name: &str) -> Value {
        let mut container = running(name, false, LONG_AGO);
        container["state"] = json!({ "waiting": { "reason": "PodInitializing" } });
        container
    }

    fn clause(init: &[Value], containers: &[Value], conditions: Value) -> String {
        let status =
            json!({ "initContainerStatuses": init, "containerStatuses": containers, "conditions": conditions });
        let pod = serde_json::from_value(json!({ "status": status })).unwrap();
        let found = held_by_others(&pod, "2026-11-27T12:00:00Z".parse().unwrap());
        found.map(|obstacle| obstacle.clause).unwrap_or_default()
    }

    #[test]
    fn an_init_container_that_hangs_is_named_before_or_after_the_agent() {
        let of = |init: &[Value]| clause(init, &[waiting("proxy"), waiting("etcd")], json!([]));
        let hangs = || running("vault", false, LONG_AGO);
        for init in [[hangs(), waiting(AGENT)], [running(AGENT, true, LONG_AGO), hangs()]] {
            assert!(of(&init).contains("init container vault"), "{init:?}");
        }
        assert_eq!(of(&[running("vault", false, JUST_NOW), waiting(AGENT)]), "");
        assert_eq!(of(&[running("proxy", true, LONG_AGO), waiting(AGENT)]), "");
    }

    #[test]
    fn an_unready_sidecar_is_named_only_if_etcd_is_ready() {
        let (agent, proxy) = (running(AGENT, true, LONG_AGO), running("proxy", false, LONG_AGO));
        let etcd = |ready| running("etcd", ready, LONG_AGO);
        let ordinary = |ready| clause(std::slice::from_ref(&agent), &[proxy.clone(), etcd(ready)], json!([]));
        assert!(ordinary(true).contains("container proxy is not"));
        assert_eq!(ordinary(false), "");
        let native = clause(&[proxy, agent], &[etcd(true)], json!([]));
        assert!(native.contains("container proxy is not"), "{native}");
    }

    #[test]
    fn a_readiness_gate_that_stays_closed_is_named() {
        let of = |since: &str| {
            let conditions = json!([
                { "type": "Ready", "status": "False", "reason": "ReadinessGatesNotReady", "message": "gate lb." },
                { "type": "ContainersReady", "status": "True", "lastTransitionTime": since },
            ]);
            clause(&[], &[running("etcd", true, LONG_AGO)], conditions)
        };
        assert!(of(LONG_AGO).ends_with(": gate lb"));
        assert_eq!(of(JUST_NOW), "");
    }

    #[test]
    fn a_refusal_of_resources_names_the_fields_and_another_refusal_does_not() {
        for (message, named) in [
            ("maximum cpu usage per Container is 200m, but limit is 500m", true),
            ("failed quota: q: must specify limits.cpu for: etcd", true),
            ("spec.containers[0].resources.requests: Invalid value: \"100m\"", true),
            ("violates PodSecurity \"restricted:latest\"", false),
        ] {
            let obstacle = with_fields(Obstacle {
                reason: Reason::FailedCreate,
                clause: message.into(),
            });
            assert_eq!(obstacle.clause.contains("spec.agent.resources"), named, "{message}");
        }
    }
}
