//! The states of a cluster that forbid a rollback. Each guard returns the cause and what to do.

use muster_api::crd::status::{MINIMUM_AGENT, Role, SeatStatus};
use muster_api::protocol::image::{ETCDUTL, GUIDE};
use muster_api::protocol::rollback::order::Order;
use muster_api::protocol::workload;

use super::RollbackFacts;
use crate::cluster::observe::PodView;
use crate::cluster::precedence::{Effect, Operation, UnderWay};

/// The message about an operation that holds the rollback.
fn held_by(operation: Operation) -> String {
    match operation {
        Operation::Hibernation => "The cluster is hibernated. Scale it up first.".into(),
        Operation::Restore => {
            "The cluster is not bootstrapped. To start it from a backup, use spec.bootstrap.restore.".into()
        }
        Operation::Migration => "A migration is in progress. Finish it first.".into(),
        Operation::Replacement => "A member is being replaced. Wait until the Healing condition is gone.".into(),
        Operation::ScaleUp | Operation::ScaleDown => {
            "The cluster is being scaled. Wait until it has the size in its spec, or set that size back.".into()
        }
        other => format!("A {} is in progress. Wait until it has finished.", other.name()),
    }
}

impl RollbackFacts<'_> {
    /// What forbids the rollback, at its start or at any time before the switch.
    pub(super) fn conflict(&self, order: &Order) -> Option<String> {
        let spec = &self.observed.cluster.spec;
        if spec.paused {
            return Some("The cluster is paused. Set spec.paused to false first.".into());
        }
        if let Some(cause) = self.held(Effect::Fails) {
            return Some(cause);
        }
        let cluster_id = self.record.as_ref().and_then(|record| record.cluster_id());
        let (Some(cluster_id), Some(_)) = (cluster_id, self.observed.own_set()) else {
            return Some("The cluster has no StatefulSet, or no readable birth record. Wait until it runs.".into());
        };
        (cluster_id != order.cluster).then(|| {
            format!(
                "The order is for cluster ID {}, but the cluster's ID is {cluster_id}. It may have been rolled back or \
                 recovered since; check status.restoredFrom.",
                order.cluster
            )
        })
    }

    fn held(&self, effect: Effect) -> Option<String> {
        let hold = UnderWay::of(self.observed, &self.published).hold(Operation::Rollback)?;
        (hold.effect == effect).then(|| held_by(hold.by))
    }

    /// What has to finish before a rollback starts.
    pub(super) fn unsettled(&self) -> Option<String> {
        if let Some(cause) = self.held(Effect::Refused) {
            return Some(cause);
        }
        let size = workload::replicas(self.observed.own_set()?);
        let old = (0..size).filter(|seat| !self.entry(*seat).is_some_and(SeatStatus::has_supported_agent));
        let old: Vec<String> = old.map(|seat| self.names.pod(seat)).collect();
        (!old.is_empty()).then(|| {
            format!(
                "The agents of {} are older than {MINIMUM_AGENT}, or have never reported. Set spec.agent.update: \
                 Rolling, and wait until their pods are replaced.",
                old.join(", ")
            )
        })
    }

    /// The seat that stages the snapshot: the lowest voter that can, and a ready one if there is one.
    ///
    /// # Errors
    /// No voter can, or too few agents run for a majority of the voters to stop.
    pub(super) fn seat(&self) -> Result<u32, String> {
        let voters = self.published.members.iter().filter(|it| it.role == Role::Voter);
        let seats: Vec<_> = voters.map(|it| self.names.seat_of_peer_url(&it.peer_url)).collect();
        let size = self.observed.own_set().map_or(0, workload::replicas);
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
