//! Detects pods that the StatefulSet controller has failed to create.
//!
//! After a StatefulSet is deleted and recreated, a terminating pod may still hold a name. The controller then retries
//! with a backoff that grows to minutes. It is not woken when the name becomes free, but it is by a change to the
//! StatefulSet.

use k8s_openapi::api::apps::v1::StatefulSet;
use muster_api::protocol::workload::replicas;

use crate::cluster::observe::PodView;

/// Whether a replica has no pod, not even a terminating one, although the controller has tried to create it. The
/// controller tries before it updates `observedGeneration`.
pub(crate) fn are_missing(set: &StatefulSet, pods: &[PodView]) -> bool {
    let tried = set.status.as_ref().and_then(|status| status.observed_generation) == set.metadata.generation;
    tried && (0..replicas(set)).any(|seat| pods.iter().all(|pod| pod.seat != seat))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn missing(seats: &[u32], generation: i64) -> bool {
        let set = json!({
            "metadata": { "generation": generation },
            "spec": { "replicas": 2, "selector": {}, "template": {} },
            "status": { "replicas": 1, "observedGeneration": 2 },
        });
        let pod = |seat: &u32| PodView {
            seat: *seat,
            terminating: true,
            ..PodView::default()
        };
        let pods: Vec<_> = seats.iter().map(pod).collect();
        are_missing(&serde_json::from_value(set).unwrap(), &pods)
    }

    #[test]
    fn a_pod_is_missing_once_its_name_is_free_and_it_was_tried() {
        assert!(!missing(&[0, 1], 2), "the old one still ends");
        assert!(missing(&[0], 2));
        assert!(!missing(&[0], 3), "the controller has not looked yet");
    }
}
