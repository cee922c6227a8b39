//! What `muster-generate` takes from the operator's code: the objects that it builds for a cluster, and the parts of its own pod.

pub mod etcd_chart;
pub mod no_operator;
pub mod precedence;

use k8s_openapi::api::rbac::v1::PolicyRule;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use muster_api::crd::cluster::EtcdClusterSpec;

pub use crate::backup::archiver::deployment::PORT_NAME as ARCHIVER_PORT_NAME;
use crate::cli::AGENT_IMAGE;
use crate::cluster::build;
use crate::cluster::desired::DesiredCluster;
pub use crate::k8s::container::{confined, downward, port, probe, quantities, unprivileged, value};
pub use crate::k8s::fields::matching;
pub use crate::k8s::platform::Users;
pub use crate::k8s::rbac::{role_ref, rule};
pub use crate::runtime::lease::NAME as LEASE_NAME;

/// The rules of the agents' Role for an EtcdCluster with this name.
///
/// # Errors
/// The name is invalid.
pub fn agent_rules(cluster: &str) -> anyhow::Result<Vec<PolicyRule>> {
    let mut model = DesiredCluster::standalone(cluster, &EtcdClusterSpec::of_size(1), AGENT_IMAGE)?;
    model.spec.owner = Some(OwnerReference::default());
    Ok(build::dependents(&model).role.rules.unwrap_or_default())
}
