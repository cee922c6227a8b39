//! The observed objects that belong to the cluster, and the rollback that they show.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::protocol::birth::key;
use muster_api::protocol::names::{CLUSTER_LABEL, Names};
use muster_api::protocol::rollback::order::RollbackStatus;
use muster_api::protocol::rollback::record::REQUEST;

use super::ObservedCluster;
use crate::k8s::ownership::belongs_to;

impl ObservedCluster {
    /// The cluster's names, with the peer Service of its StatefulSet or, without one, of its birth record.
    pub(crate) fn names(&self) -> Names {
        match self.own_set() {
            Some(set) => Names::new(self.cluster.name_any()).as_in(set),
            None => self.recorded_names(),
        }
    }

    /// The cluster's names, with the peer Service of its birth record.
    pub(crate) fn recorded_names(&self) -> Names {
        let recorded = self
            .own_record()
            .and_then(|it| it.data.as_ref()?.get(key::PEER_SERVICE));
        Names::new(self.cluster.name_any()).with_peer_service(recorded.map(String::as_str))
    }

    /// The birth record, if it is the cluster's.
    pub(crate) fn own_record(&self) -> Option<&ConfigMap> {
        let record = self.record.as_ref();
        record.filter(|record| belongs_to(&record.metadata, &self.cluster.metadata, CLUSTER_LABEL))
    }

    /// The StatefulSet, if it is the cluster's.
    pub(crate) fn own_set(&self) -> Option<&StatefulSet> {
        let set = self.set.as_ref();
        set.filter(|set| belongs_to(&set.metadata, &self.cluster.metadata, CLUSTER_LABEL))
    }

    /// The stored status of the latest rollback.
    pub(crate) fn rollback(&self) -> Option<&RollbackStatus> {
        self.cluster.status.as_ref()?.rollback.as_ref()
    }

    /// The text of the rollback request in the birth record.
    pub(crate) fn rollback_request(&self) -> Option<&String> {
        self.own_record()?.data.as_ref()?.get(REQUEST)
    }

    /// Whether a rollback has started and not ended.
    pub(crate) fn rolls_back(&self) -> bool {
        self.rollback().is_some_and(|status| status.phase.is_under_way()) || self.rollback_request().is_some()
    }
}
