//! Detects from a pod's status that its agent cannot report.
//!
//! Agents write their status only when it changes, so the age of an entry means nothing. Kubernetes, however, knows
//! when an agent has stopped or its node is unreachable.

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;

use super::pod::{condition_is, containers, is_ready, last_end, unready_since};
use crate::k8s::template::AGENT;

/// A period in which a seat's agent cannot report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Silence {
    /// When Kubernetes noticed.
    pub(crate) since: Timestamp,
    /// The cause, as a clause for a message.
    pub(crate) cause: &'static str,
}

/// Why and since when the pod's agent cannot report; `None` if it is running, as far as Kubernetes knows.
pub(crate) fn silence(pod: &Pod) -> Option<Silence> {
    let agent = containers(pod).find(|container| container.name == AGENT);
    let state = agent.and_then(|agent| agent.state.as_ref());
    if state.is_some_and(|state| state.running.is_some()) {
        // The kubelet updates both conditions. For an unreachable node, the node controller updates only `Ready`.
        let gated = pod.spec.as_ref().is_some_and(|spec| spec.readiness_gates.is_some());
        let since = unready_since(pod).filter(|_| condition_is(pod, "ContainersReady", "True") && !gated)?;
        let cause = "its node is not responding";
        return Some(Silence { since, cause });
    }
    let ended = agent.and_then(|agent| Some(last_end(agent)?.finished_at.as_ref()?.0));
    let created = pod.metadata.creation_timestamp.as_ref().map(|time| time.0);
    let since = ended.or(created).filter(|_| !is_ready(pod))?;
    let cause = "its agent is not running";
    Some(Silence { since, cause })
}

/// When the pod's agent started, if it runs on a node that responds.
pub(crate) fn agent_runs_since(pod: &Pod) -> Option<Timestamp> {
    let agent = containers(pod).find(|container| container.name == AGENT)?;
    let started = agent.state.as_ref()?.running.as_ref()?.started_at.as_ref()?;
    (!condition_is(pod, "ContainersReady", "True")).then_some(started.0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_seat_is_silent_without_its_agent_or_its_node_and_not_without_its_etcd() {
        const NOTICED: &str = "2027-01-01T03:00:00Z";
        for (ready, containers, agent, cause) in [
            ("True", "True", "running", None),
            ("False", "False", "running", None),
            ("False", "True", "running", Some("its node is not responding")),
            ("False", "False", "waiting", Some("its agent is not running")),
        ] {
            let pod = json!({ "status": {
                "conditions": [
                    { "type": "Ready", "status": ready, "lastTransitionTime": NOTICED },
                    { "type": "ContainersReady", "status": containers },
                ],
                "initContainerStatuses": [{ "name": AGENT, "state": { agent: {} },
                    "lastState": { "terminated": { "exitCode": 1, "finishedAt": NOTICED } } }],
            } });
            let since = NOTICED.parse().unwrap();
            let expected = cause.map(|cause| Silence { since, cause });
            assert_eq!(silence(&serde_json::from_value(pod).unwrap()), expected);
        }
    }
}
