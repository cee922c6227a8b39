//! The ServiceAccount of a cluster's agents.

use k8s_openapi::api::core::v1::ServiceAccount;

use super::metadata_with;
use crate::cluster::desired::DesiredCluster;

/// Builds the ServiceAccount. Its token is mounted only into the agent's container.
pub(super) fn build(cluster: &DesiredCluster) -> ServiceAccount {
    ServiceAccount {
        metadata: metadata_with(
            cluster,
            &cluster.spec.names.agent_account(),
            &cluster.spec.account_metadata,
        ),
        automount_service_account_token: Some(false),
        ..ServiceAccount::default()
    }
}
