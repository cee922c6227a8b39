//! Finds what keeps pods from running. Events are read only for objects that have a problem and whose own status
//! does not explain it.

use std::collections::BTreeMap;

use futures::future::join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::{Client, ResourceExt};
use muster_api::Reason;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::crd::status::SeatStatus;
use muster_api::protocol::names::Names;
use muster_api::protocol::workload::replicas;

use super::{PvcView, admission};
use crate::k8s::conditions::{READY, previous};
use crate::k8s::diagnose::read::{Events, of_pod};
use crate::k8s::diagnose::{Obstacle, event, pod, silence};
use crate::k8s::error::named;

#[cfg(test)]
mod tests;

/// The time within which an agent that has started writes its status entry.
const TIME_TO_REPORT: SignedDuration = SignedDuration::from_secs(30);

/// The objects from which a cluster's obstacles are diagnosed.
pub(super) struct ObstacleInput<'a> {
    pub(super) cluster: &'a EtcdCluster,
    pub(super) names: &'a Names,
    pub(super) set: &'a StatefulSet,
    pub(super) pods: &'a [Pod],
    pub(super) pvcs: &'a [PvcView],
    pub(super) now: Timestamp,
}

/// Returns the obstacles by seat, for the seats within the StatefulSet's replicas: the quorum may need one that has yet to leave.
pub(super) async fn read(client: &Client, namespace: &str, sight: &ObstacleInput<'_>) -> BTreeMap<u32, Obstacle> {
    let events = Events::new(client, namespace, named(sight.cluster));
    let wanted = replicas(sight.set).min(MAX_SIZE as u32);
    let pod = |seat: u32| sight.pods.iter().find(|pod| pod.name_any() == sight.names.pod(seat));
    let missing = (0..wanted).any(|seat| pod(seat).is_none());
    let refusals = if missing {
        events.of(sight.set.uid()).await
    } else {
        Vec::new()
    };
    let (events, refusals) = (&events, &refusals);
    let found = join_all((0..wanted).map(|seat| async move {
        match pod(seat) {
            Some(pod) => sight.of_pod(events, seat, pod).await,
            None => event::not_created(refusals, &sight.names.pod(seat), sight.last_ready_at(), sight.now)
                .map(admission::with_fields),
        }
    }));
    let found = (0..wanted).zip(found.await);
    found.filter_map(|(seat, obstacle)| Some((seat, obstacle?))).collect()
}

impl ObstacleInput<'_> {
    async fn of_pod(&self, events: &Events, seat: u32, pod: &Pod) -> Option<Obstacle> {
        let pvc = self.pvcs.iter().find(|pvc| pvc.seat == seat && !pvc.bound);
        match pod.metadata.deletion_timestamp {
            Some(_) => pod::stuck(pod, self.now),
            None if pod::is_ready(pod) => None,
            None => of_pod(
                events,
                pod,
                pvc.map(|pvc| (pvc.name.as_str(), pvc.uid.as_str())),
                self.now,
            )
            .await
            .or_else(|| admission::held_by_others(pod, self.now))
            .or_else(|| self.unreported(pod)),
        }
    }

    /// The obstacle of a pod whose agent runs and has not written its entry. It cannot report why, either.
    fn unreported(&self, pod: &Pod) -> Option<Obstacle> {
        let mut seats = self.cluster.status.iter().flat_map(|status| &status.seats);
        let entry = seats.find(|entry| entry.name == pod.name_any());
        let is_earlier = |entry: &SeatStatus| entry.pod_uid.is_some() && entry.pod_uid != pod.uid();
        let runs_for = self.now.duration_since(silence::agent_runs_since(pod)?);
        (entry.is_none_or(is_earlier) && runs_for >= TIME_TO_REPORT).then(|| Obstacle {
            reason: Reason::ApiServerSilent,
            clause: "its agent runs, but has not reached the API server at kubernetes.default.svc:443: allow the pods \
                     egress to that Service and its endpoints, and check that their ServiceAccount has its Role"
                .into(),
        })
    }

    /// When the cluster was last ready, according to its `Ready` condition.
    fn last_ready_at(&self) -> Option<Timestamp> {
        let ready = previous(self.cluster, READY)?;
        Some(match ready.status.as_str() {
            "True" => self.now,
            _ => ready.last_transition_time.0,
        })
    }
}
