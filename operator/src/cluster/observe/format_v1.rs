//! Support for clusters of format version 1, whose objects have different labels.
//!
//! A StatefulSet's selector is immutable, and replacing the StatefulSet or its pods would interrupt a single-member
//! cluster. Such a cluster therefore keeps its selector, and its pods run until a spec change replaces them. The birth
//! record and the PVCs get the cluster label at once; the pods get it with their next template.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_api::Names;
use muster_api::protocol::names::CLUSTER_LABEL;

/// Whether a StatefulSet of format version 1 created this PVC, which then has exactly the labels of the selector.
pub(crate) fn is_pvc(metadata: &ObjectMeta, names: &Names) -> bool {
    metadata.labels.as_ref() == Some(&names.legacy_selector())
}

/// Whether the StatefulSet has the selector of format version 1.
pub(crate) fn has_selector(set: &StatefulSet, names: &Names) -> bool {
    let selector = set.spec.as_ref().and_then(|spec| spec.selector.match_labels.as_ref());
    selector == Some(&names.legacy_selector())
}

/// Whether the pod template lacks the cluster label, so that the operator's watch misses the pods.
pub(crate) fn hides_pods(set: &StatefulSet) -> bool {
    let template = set.spec.as_ref().and_then(|spec| spec.template.metadata.as_ref());
    let labels = template.and_then(|metadata| metadata.labels.as_ref());
    labels.is_some_and(|labels| !labels.contains_key(CLUSTER_LABEL))
}

/// The labels that select the pods of a cluster.
pub(crate) fn selector(names: &Names, is_legacy: bool) -> BTreeMap<String, String> {
    if is_legacy {
        names.legacy_selector()
    } else {
        names.selector()
    }
}

/// The fingerprint that format version 1 recorded for the same pod plan, given as JSON. That version called the field
/// `settings` `scheduling`.
pub(crate) fn fingerprint(plan: &str) -> String {
    muster_api::digest(plan.replacen(r#","settings":{"#, r#","scheduling":{"#, 1).as_bytes())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use muster_test_compatibility::{paths, read};
    use serde::de::DeserializeOwned;

    use super::*;
    use crate::cluster::observe::ObservedCluster;
    use crate::cluster::plan::size::{SizePlan, SizeStep};
    use crate::cluster::plan::{pod_template, takeover};

    fn stored<T: DeserializeOwned>(directory: &Path, kind: &str) -> T {
        serde_json::from_str(&read(&directory.join(format!("{kind}.json")))).unwrap()
    }

    #[test]
    fn a_released_stateful_set_is_taken_over_and_keeps_its_pods() {
        for file in paths("stored/statefulset.json") {
            let directory = file.with_file_name("");
            let set = stored(&directory, "statefulset");
            let observed = ObservedCluster {
                cluster: stored(&directory, "etcdcluster"),
                legacy_selector: has_selector(&set, &Names::new("db")),
                set: Some(set),
                record: Some(stored(&directory, "configmap")),
                pods: Vec::new(),
                pvcs: Vec::new(),
                revision: None,
                obstacles: Default::default(),
            };
            let valid = crate::cluster::desired::tests::of_observed(&observed).unwrap();
            let size = SizePlan {
                step: SizeStep::Keep,
                adopt: None,
                size: valid.spec.size,
                replicas: valid.spec.size,
                shrink: None,
                why: String::new(),
            };
            assert!(
                takeover::check(&observed, &valid.spec).is_ok(),
                "{}",
                directory.display()
            );
            let kept = pod_template::kept(&observed, &valid, &size).map(|template| template.pod);
            let running = observed.set.and_then(|set| set.spec).map(|spec| spec.template);
            assert!(kept == running, "the pods of {} would be replaced", directory.display());
        }
    }
}
