//! The states of a cluster that forbid a rollback. Each guard returns the cause and what to do.

use std::collections::BTreeSet;

use kube::ResourceExt;
use muster_api::crd::status::{Role, SeatStatus};
use muster_api::protocol::birth::Founding;
use muster_api::protocol::image::{ETCDUTL, GUIDE};
use muster_api::protocol::orders::replacement::REPLACE;
use muster_api::protocol::orders::rollback::Order;
use muster_api::protocol::workload;
use muster_api::values::version::MinorVersion;

use super::{Scene, own_set};
use crate::cluster::observe::PodView;

impl Scene<'_> {
    /// What forbids the rollback, at its start or at any time before the switch.
    pub(super) fn conflict(&self, order: &Order) -> Option<String> {
        let spec = &self.observed.cluster.spec;
        if spec.paused {
            return Some("The cluster is paused. Set spec.paused to false first.".into());
        }
        if spec.size == 0 {
            return Some("The cluster is hibernated. Scale it up first.".into());
        }
        let (Some(record), Some(set)) = (&self.record, own_set(self.observed)) else {
            return Some("The cluster has no StatefulSet, or no readable birth record. Wait until it runs.".into());
        };
        let reports_outage = |seat: &SeatStatus| seat.outage.is_some() && seat.outage == record.recover;
        let recovers = matches!(record.phase, Founding::Claimed(_)) && !record.predecessors.is_empty();
        if recovers || self.published.seats.iter().any(reports_outage) {
            return Some("A recovery is in progress. Wait until it has finished.".into());
        }
        let Founding::Formed(formed) = record.effective().phase else {
            return Some(
                "The cluster is not bootstrapped. To start it from a backup, use spec.bootstrap.restore.".into(),
            );
        };
        if formed.cluster_id != order.cluster {
            return Some(format!(
                "The order is for cluster ID {}, but the cluster's ID is {}. It may have been rolled back or \
                 recovered since; check status.restoredFrom.",
                order.cluster, formed.cluster_id
            ));
        }
        if !record.joins.is_empty() {
            return Some("A migration is in progress. Finish it first.".into());
        }
        set.annotations()
            .contains_key(REPLACE)
            .then(|| "A member is being replaced. Wait until the Healing condition is gone.".into())
    }

    /// What has to finish before a rollback starts.
    pub(super) fn unsettled(&self) -> Option<String> {
        let set = own_set(self.observed)?;
        let size = workload::replicas(set);
        if i64::from(size) != i64::from(self.observed.cluster.spec.size) {
            return Some("The cluster is being scaled. Wait until it has the size in its spec.".into());
        }
        let old = (0..size).filter(|seat| !self.entry(*seat).is_some_and(|entry| entry.supports_rollback));
        let old: Vec<String> = old.map(|seat| self.names.pod(seat)).collect();
        if !old.is_empty() {
            return Some(format!(
                "The agents of {} are from a release without rollback, or have never reported. Set spec.agent.update: \
                 Rolling, and wait until their pods are replaced.",
                old.join(", ")
            ));
        }
        let minors = (0..size).filter_map(|seat| MinorVersion::of(self.entry(seat)?.version.as_deref()?));
        (minors.collect::<BTreeSet<_>>().len() > 1 || workload::downgrade(set).is_some())
            .then(|| "The members are changing their minor version of etcd. Wait until that has finished.".into())
    }

    /// The seat that stages the snapshot: the lowest voter that can, and a ready one if there is one.
    ///
    /// # Errors
    /// No voter can, or too few agents run for a majority of the voters to stop.
    pub(super) fn seat(&self) -> Result<u32, String> {
        let voters = self.published.members.iter().filter(|it| it.role == Role::Voter);
        let seats: Vec<_> = voters.map(|it| self.names.seat_of_peer_url(&it.peer_url)).collect();
        let size = own_set(self.observed).map_or(0, workload::replicas);
        let responds = |pod: &&PodView| {
            let is_stuck = self.observed.obstacles.contains_key(&pod.seat);
            let runs = pod.ready || (pod.silence.is_none() && !is_stuck);
            runs && !pod.terminating && pod.seat < size && seats.contains(&Some(pod.seat))
        };
        let pods: Vec<&PodView> = self.observed.pods.iter().filter(responds).collect();
        if 2 * pods.len() <= seats.len() {
            return Err(format!(
                "Only {} of {} voters have a running pod, and a rollback needs a majority. Bring the others back, or \
                 run `kubectl muster recover {}` first.",
                pods.len(),
                seats.len(),
                self.names
            ));
        }
        let can_restore = |pod: &&PodView| !self.entry(pod.seat).is_some_and(|entry| entry.lacks(ETCDUTL));
        let best = pods
            .into_iter()
            .filter(can_restore)
            .min_by_key(|pod| (!pod.ready, pod.seat));
        best.map(|pod| pod.seat)
            .ok_or_else(|| format!("The etcd image has no etcdutl. Set spec.image to one that has it: see {GUIDE}."))
    }

    fn entry(&self, seat: u32) -> Option<&SeatStatus> {
        let name = self.names.pod(seat);
        self.published.seats.iter().find(|entry| entry.name == name)
    }
}
