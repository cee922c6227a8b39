//! Detects from a pod that its node, or the node of its volume, is down or gone. Nodes are not read: an operator for some
//! namespaces has no access to them.

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::pod::{ENDING, condition_is, unready_since};

/// What the scheduler says if no node can reach a pod's volume. Any other wording counts for nothing.
const NO_VOLUME: &[&str] = &[
    "had volume node affinity conflict",
    "didn't match PersistentVolume's node affinity",
    "had no available volume zone",
    "bound to non-existent pv(s)",
    "bound to non-existent persistentvolume",
    // These look only at the node that a local volume names. If it is deleted, 1.29.4 fails, and 1.30.3 lists no cause.
    "nodeinfo not found for node name",
    "nodes are available: preemption:",
];

/// A sign that a pod has lost its node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Absence {
    pub(crate) sign: Sign,
    /// When the sign appeared. For [`Sign::Unconfirmed`], that may be in the future.
    pub(crate) since: Timestamp,
    /// The end of the pod's grace period, if the pod is terminating.
    pub(crate) deadline: Option<Timestamp>,
}

/// How a pod shows that it has lost its node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sign {
    /// The node controller has marked the pod as unready, because its node does not respond.
    Silent,
    /// The pod is terminating, and its node has not confirmed the end. This is the only sign if the pod was unready before
    /// its node failed.
    Unconfirmed,
    /// The pod cannot be scheduled because of its volume. A cordoned or full node looks like a deleted one.
    Stranded,
    /// The pod has a node, but the path of its local volume is missing there. Only Events show this.
    VolumeGone,
}

impl Absence {
    /// The sign that the pod shows, if any.
    pub(crate) fn of(pod: &Pod) -> Option<Self> {
        let deadline = pod.metadata.deletion_timestamp.as_ref().map(|time| time.0);
        let absence = |sign, since| Self { sign, since, deadline };
        let spec = pod.spec.as_ref()?;
        if spec.node_name.is_none() {
            return stranded_since(pod).map(|since| absence(Sign::Stranded, since));
        }
        // The kubelet updates both conditions, and the node controller only `Ready`.
        let is_marked = condition_is(pod, "ContainersReady", "True") && spec.readiness_gates.is_none();
        if let Some(since) = unready_since(pod).filter(|_| is_marked) {
            return Some(absence(Sign::Silent, since));
        }
        // With the grace period 0, the node has confirmed the end, and only a finalizer keeps the pod.
        let awaited = deadline.filter(|_| pod.metadata.deletion_grace_period_seconds != Some(0));
        awaited.map(|since| absence(Sign::Unconfirmed, since))
    }

    /// Whether the sign counts at `now`. Every pod that terminates is unconfirmed for a while.
    pub(crate) fn counts(&self, now: Timestamp) -> bool {
        let patience = match self.sign {
            Sign::Unconfirmed => ENDING,
            Sign::Silent | Sign::Stranded | Sign::VolumeGone => SignedDuration::MIN,
        };
        now.duration_since(self.since) >= patience
    }
}

fn stranded_since(pod: &Pod) -> Option<Timestamp> {
    let conditions = pod.status.as_ref()?.conditions.as_ref()?;
    let scheduled = conditions.iter().find(|condition| condition.type_ == "PodScheduled")?;
    let message = scheduled.message.as_deref().filter(|_| scheduled.status == "False")?;
    let since = scheduled.last_transition_time.as_ref()?.0;
    NO_VOLUME.iter().any(|words| message.contains(words)).then_some(since)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const NOTICED: &str = "2027-01-01T03:00:00Z";
    const DEADLINE: &str = "2027-01-01T03:05:30Z";

    fn of(pod: Value) -> Option<Absence> {
        Absence::of(&serde_json::from_value(pod).unwrap())
    }

    fn scheduled(ready: &str, containers: &str) -> Value {
        json!({ "spec": { "nodeName": "n", "containers": [] }, "status": { "conditions": [
            { "type": "Ready", "status": ready, "lastTransitionTime": NOTICED },
            { "type": "ContainersReady", "status": containers },
        ] } })
    }

    #[test]
    fn only_a_pod_that_the_node_controller_has_marked_is_silent() {
        let silent = of(scheduled("False", "True")).unwrap();
        assert_eq!((silent.sign, silent.since), (Sign::Silent, NOTICED.parse().unwrap()));
        assert_eq!(of(scheduled("True", "True")), None);
        assert_eq!(of(scheduled("False", "False")), None, "etcd fails on a healthy node");
        let mut gated = scheduled("False", "True");
        gated["spec"]["readinessGates"] = json!([{ "conditionType": "balancer" }]);
        assert_eq!(of(gated), None);
    }

    #[test]
    fn a_terminating_pod_counts_a_minute_after_its_deadline_unless_its_node_has_confirmed_the_end() {
        let mut pod = scheduled("False", "False");
        pod["metadata"] = json!({ "deletionTimestamp": DEADLINE, "deletionGracePeriodSeconds": 30 });
        let (absence, deadline) = (of(pod.clone()).unwrap(), DEADLINE.parse::<Timestamp>().unwrap());
        assert_eq!((absence.sign, absence.deadline), (Sign::Unconfirmed, Some(deadline)));
        assert!(!absence.counts(deadline + ENDING / 2) && absence.counts(deadline + ENDING));
        pod["metadata"]["deletionGracePeriodSeconds"] = 0.into();
        assert_eq!(of(pod), None);
    }

    #[test]
    fn a_pod_is_stranded_only_if_the_scheduler_blames_its_volume() {
        for (message, stranded) in [
            // Kubernetes 1.29.4, 1.30.3, 1.34.3 and 1.31.4, for a local volume of a deleted node.
            ("nodeinfo not found for node name \"zz\"", true),
            (
                "0/3 nodes are available: preemption: 0/3 nodes are available: 3 Preemption is not helpful",
                true,
            ),
            (
                "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's \
                 node affinity.",
                true,
            ),
            (
                "0/3 nodes are available: 3 node(s) had volume node affinity conflict.",
                true,
            ),
            (
                "persistentvolumeclaim \"d\" bound to non-existent persistentvolume \"v\"",
                true,
            ),
            ("0/3 nodes are available: 1 node(s) were unschedulable.", false),
            ("0/3 nodes are available: 3 Insufficient cpu.", false),
            ("3 node(s) didn't match Pod's node affinity/selector.", false),
            ("3 node(s) didn't find available persistent volumes to bind.", false),
            ("persistentvolumeclaim \"d\" is being deleted", false),
            ("persistentvolumeclaim \"d\" not found", false),
        ] {
            let condition =
                json!({ "type": "PodScheduled", "status": "False", "message": message, "lastTransitionTime": NOTICED });
            let found = of(json!({ "spec": { "containers": [] }, "status": { "conditions": [condition] } }));
            let sign = found.map(|absence| absence.sign);
            assert_eq!(sign, stranded.then_some(Sign::Stranded), "{message}");
        }
    }
}
