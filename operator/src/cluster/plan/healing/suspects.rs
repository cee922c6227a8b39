//! Finds the seat whose node seems to be gone, and since when it is down.
//!
//! A pod's own times start again when it is recreated, as after the deletion of its Node object or by a rollout. So the
//! annotation [`DOWN_SINCE`] keeps the first time until a node runs the seat's pod again.

use std::collections::BTreeMap;

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::crd::healing::DOWN_SINCE;

use super::HealingFacts;
use crate::k8s::conditions::{READY, previous};
use crate::k8s::diagnose::absence::{Absence, Sign};
use crate::pki::later;

/// Since when seats have been without a node.
pub(super) type DownSince = BTreeMap<u32, Timestamp>;

/// A seat whose node seems to be gone.
pub(super) struct Suspect {
    pub(super) seat: u32,
    /// The message that names the pod and the sign.
    pub(super) cause: String,
    pub(super) since: Timestamp,
    /// The end of the waiting time.
    pub(super) due: Timestamp,
    /// From when Kubernetes no longer expects the pod to run where it was; `None` until it evicts the pod.
    pub(super) given_up: Option<Timestamp>,
}

/// The value of [`DOWN_SINCE`].
pub(super) fn text(down: &DownSince) -> String {
    let entries: Vec<String> = down.iter().map(|(seat, since)| format!("{seat}={since}")).collect();
    entries.join(",")
}

/// Reads the value of [`DOWN_SINCE`].
pub(crate) fn parse(text: &str) -> DownSince {
    let entry = |entry: &str| {
        let (seat, since) = entry.split_once('=')?;
        Some((seat.parse().ok()?, since.parse().ok()?))
    };
    text.split(',').filter_map(entry).collect()
}

impl HealingFacts<'_> {
    /// The sign that a seat has lost its node.
    pub(super) fn absence(&self, seat: u32) -> Option<Absence> {
        self.sign(seat).filter(|_| self.stranded_by_template(seat).is_none())
    }

    /// Since when the seat's pod is stranded, if nothing but that points to its node, and its template has never run with
    /// the volume. The scheduler blames the volume on all other nodes, whatever is wrong on the volume's own.
    pub(super) fn stranded_by_template(&self, seat: u32) -> Option<Timestamp> {
        let absence = self.sign(seat).filter(|absence| absence.sign == Sign::Stranded)?;
        let last = self.pvc(seat)?.last_pod.as_ref()?;
        let is_new = self.pod(seat)?.revision.as_ref() != Some(&last.revision);
        let was_down = parse(self.annotation(DOWN_SINCE)).contains_key(&seat);
        (is_new && !was_down && !last.node_is_deleted).then_some(absence.since)
    }

    /// The sign that the seat's pod shows. Only a bound PVC ties a pod to a node.
    fn sign(&self, seat: u32) -> Option<Absence> {
        let absence = self.pod(seat)?.absence.filter(|absence| absence.counts(self.now));
        let absence = absence.or_else(|| self.sign_in_obstacle(seat))?;
        let is_tied = self.cluster.spec.pvc.is_some() && self.pvc(seat).is_none_or(|pvc| pvc.bound);
        (absence.sign != Sign::Stranded || is_tied).then_some(absence)
    }

    /// The sign in what keeps the pod from running: its volume is gone from its node, or it has found no node since it lost
    /// one. The scheduler names only the first filter that a node fails, so full nodes hide that the volume is out of reach.
    fn sign_in_obstacle(&self, seat: u32) -> Option<Absence> {
        let obstacle = self.observed.obstacles.get(&seat)?;
        let (sign, since) = match obstacle.reason {
            Reason::Unschedulable => (Sign::Stranded, self.recorded(seat)?),
            _ if obstacle.lacks_volume() => (Sign::VolumeGone, self.pod(seat)?.unready_since?),
            _ => return None,
        };
        let deadline = None;
        Some(Absence { sign, since, deadline })
    }

    /// Whether the seat has lost its node, or has not been given another one since.
    pub(super) fn is_without_node(&self, seat: u32) -> bool {
        self.absence(seat).is_some() || self.pod(seat).is_none_or(|pod| pod.node.is_none())
    }

    /// Since when the seat is down according to the annotation. That is not updated while the cluster is paused, and may be
    /// from an outage that has ended since.
    fn recorded(&self, seat: u32) -> Option<Timestamp> {
        let since = *parse(self.annotation(DOWN_SINCE)).get(&seat)?;
        let unready = previous(&self.observed.cluster, READY).filter(|ready| ready.status != "True")?;
        Some(unready.last_transition_time.0.max(since))
    }

    /// Since when the wanted seats that have lost their nodes are down.
    pub(super) fn down_since(&self) -> DownSince {
        let since = |seat: u32| {
            let carried = self.recorded(seat).filter(|_| self.is_without_node(seat));
            let own = self.absence(seat).map(|absence| absence.since);
            Some((seat, own.into_iter().chain(carried).min()?))
        };
        (0..self.size.size).filter_map(since).collect()
    }

    /// The suspect that has been down for the longest time.
    pub(super) fn suspect(&self, down: &DownSince) -> Option<Suspect> {
        let shown = down
            .iter()
            .filter_map(|(seat, since)| Some((*since, *seat, self.absence(*seat)?)));
        let (since, seat, absence) = shown.min_by_key(|(since, seat, _)| (*since, *seat))?;
        let (name, after) = (self.name(seat), self.cluster.spec.healing.after);
        let waited_twice = (later(since, after * 2), Some(since));
        let (cause, (due, given_up)) = match self.pod(seat)?.node.as_ref() {
            Some(node) if absence.sign == Sign::VolumeGone => (
                format!("the pod has been down since {since}, and its volume is missing on node {node}"),
                waited_twice,
            ),
            Some(node) if absence.sign == Sign::Unconfirmed && self.pod(seat)?.disk_hangs(self.published) => (
                format!("the pod should have terminated at {since}, but its disk on node {node} hangs"),
                (later(since, after), absence.deadline),
            ),
            Some(node) => (
                format!("its node {node} has not responded since {since}"),
                (later(since, after), absence.deadline),
            ),
            None => (
                format!("the pod has been down since {since}, and no node that can take it has its volume"),
                waited_twice,
            ),
        };
        Some(Suspect {
            seat,
            cause: format!("{name}: {cause}."),
            since,
            due,
            given_up,
        })
    }
}
