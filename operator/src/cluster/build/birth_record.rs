//! The birth record: the ConfigMap that records whether the cluster was ever bootstrapped.

use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::protocol::birth::BirthRecord;

use super::data_metadata;
use crate::cluster::desired::DesiredCluster;

/// Builds the ConfigMap. It is deleted with the EtcdCluster only if the data is, so retained PVCs keep their record.
pub(crate) fn build(cluster: &DesiredCluster, record: &BirthRecord) -> ConfigMap {
    ConfigMap {
        data: Some(record.to_data()),
        ..empty(cluster)
    }
}

/// Builds the ConfigMap without data, so that applying a plain manifest again never resets the bootstrap.
pub(crate) fn empty(cluster: &DesiredCluster) -> ConfigMap {
    ConfigMap {
        metadata: data_metadata(&cluster.spec, &cluster.spec.names.birth_record()),
        ..ConfigMap::default()
    }
}
