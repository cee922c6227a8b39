//! The PodDisruptionBudget, which keeps voluntary disruptions from taking down too many members at once.

use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelectorRequirement;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::{metadata, selector};
use crate::cluster::desired::DesiredCluster;

/// The label in which the StatefulSet controller repeats a pod's name.
const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";

/// Builds the PodDisruptionBudget. An unready pod may be evicted only while all other pods are ready: without a quorum
/// no pod is, and a local volume may be destroyed with its drained node. This holds while the operator is down, too.
pub(super) fn build(cluster: &DesiredCluster) -> PodDisruptionBudget {
    PodDisruptionBudget {
        metadata: metadata(&cluster.spec, cluster.spec.names.disruption_budget()),
        spec: Some(PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(cluster.spec.max_unavailable)),
            selector: Some(selector(cluster)),
            unhealthy_pod_eviction_policy: Some("IfHealthyBudget".into()),
            ..PodDisruptionBudgetSpec::default()
        }),
        ..PodDisruptionBudget::default()
    }
}

/// Exempts the unready pod that the operator is about to evict. The policy `AlwaysAllow` would also release the other
/// unready pods to a waiting drain.
pub(super) fn exempt(budget: &mut PodDisruptionBudget, pod: &str) {
    let selector = budget.spec.get_or_insert_default().selector.get_or_insert_default();
    selector.match_expressions = Some(vec![LabelSelectorRequirement {
        key: POD_NAME.into(),
        operator: "NotIn".into(),
        values: Some(vec![pod.to_owned()]),
    }]);
}
