//! Pods that Kubernetes should have made. No client.
//!
//! Its StatefulSet controller tries at once. While the pod of before still ends, as after the StatefulSet was deleted and
//! made again, the name is taken: the controller tries again with pauses that grow to minutes, and nothing wakes it when the
//! name is free. A change of the StatefulSet does.

use k8s_openapi::api::apps::v1::StatefulSet;
use muster_api::workload::replicas;

use crate::cluster::observe::PodView;

/// True if a wanted seat has no pod, not even one that ends, and the controller has tried to make it: it does so before it
/// notes the StatefulSet's generation.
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
