//! The cluster that the seats join, or have joined, as the birth record and the published members tell it. No client.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::birth::key;
use muster_api::names::Names;
use muster_api::status::EtcdClusterStatus;

use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::members::without_seat;

/// The name of the record if its cluster has joined another one than the spec says, and whether members elsewhere are there or are
/// to come. `formed` is the record of a cluster that may exist.
pub(super) fn state(
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    formed: Option<&ConfigMap>,
    record: Option<&ConfigMap>,
) -> (Option<String>, bool) {
    let bootstrap = observed.cluster.spec.bootstrap.as_ref();
    let asked = bootstrap.and_then(|bootstrap| Some(bootstrap.join.as_ref()?.endpoints.join(",")));
    let joins = |record: &ConfigMap| {
        let joins = record.data.as_ref()?.get(key::JOINS)?;
        Some(joins.clone()).filter(|joins| !joins.is_empty())
    };
    let is_another = |record: &&ConfigMap| joins(record).is_some_and(|joins| Some(joins) != asked);
    let joined = formed.filter(is_another).map(|record| record.name_any());
    let moves_in = match record {
        Some(record) => joins(record).is_some(),
        // Without a record the published members tell whether all that is over.
        None => {
            let names = Names::new(observed.cluster.name_any());
            asked.is_some() && (published.cluster_id.is_none() || without_seat(&names, published) > 0)
        }
    };
    (joined, moves_in)
}
