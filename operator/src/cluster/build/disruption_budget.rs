//! Keeps voluntary disruptions from taking two members at a time.

use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::{metadata, selector};
use crate::cluster::desired::DesiredCluster;

/// Builds the PodDisruptionBudget. A member that is not ready may always be
/// evicted if its data stays behind on a volume; nothing is lost with it.
pub(super) fn build(cluster: &DesiredCluster) -> PodDisruptionBudget {
    let unhealthy = if cluster.spec.pvc.is_some() {
        "AlwaysAllow"
    } else {
        "IfHealthyBudget"
    };
    PodDisruptionBudget {
        metadata: metadata(&cluster.spec, cluster.spec.names.disruption_budget()),
        spec: Some(PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(cluster.spec.max_unavailable)),
            selector: Some(selector(cluster)),
            unhealthy_pod_eviction_policy: Some(unhealthy.into()),
            ..PodDisruptionBudgetSpec::default()
        }),
        ..PodDisruptionBudget::default()
    }
}

/// Lets pods that are not ready be evicted, whatever they hold. With data in the pods this is only for the moment in which
/// one of them is replaced that is known to hold none.
pub(super) fn allow_unready(budget: &mut PodDisruptionBudget) {
    let spec = budget.spec.get_or_insert_default();
    spec.unhealthy_pod_eviction_policy = Some("AlwaysAllow".into());
}
