//! The PodDisruptionBudget, which keeps voluntary disruptions from taking down too many members at once.

use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::{metadata, selector};
use crate::cluster::desired::DesiredCluster;

/// Builds the PodDisruptionBudget. With PVCs, an unready pod may always be evicted, because its data survives.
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

/// Allows the eviction of unready pods, whatever data they hold. With ephemeral storage, this applies only while the
/// operator replaces a pod that is known to hold no data.
pub(super) fn allow_unready(budget: &mut PodDisruptionBudget) {
    let spec = budget.spec.get_or_insert_default();
    spec.unhealthy_pod_eviction_policy = Some("AlwaysAllow".into());
}
