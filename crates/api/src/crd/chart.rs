//! Tells a cluster of the etcd chart from one that has an EtcdCluster.

use kube::ResourceExt;

use crate::crd::cluster::is_etcd_cluster;
use crate::protocol::workload::{CHART_TEMPLATE, Replicated};

/// Whether the etcd chart runs this StatefulSet. The operator owns one that was handed over.
pub fn is_of_chart(set: &impl Replicated) -> bool {
    set.annotations().contains_key(CHART_TEMPLATE) && !set.owner_references().iter().any(is_etcd_cluster)
}
