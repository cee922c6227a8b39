//! The states of a cluster in which the operator orders no replacement. Each guard returns a clause for the status.

use muster_api::crd::status::{MemberStatus, Quorum, Role};
use muster_api::gate::Act;
use muster_api::protocol::transport::PeerListener;
use muster_api::protocol::workload::peer_listener;

use super::Scene;
use crate::cluster::plan::pvcs::is_known;
use crate::cluster::plan::size::SizeStep;

impl Scene<'_> {
    /// Why replacing the seat's member could cost data or the quorum, whoever orders it. The agents demand more than the
    /// gate: all other voters must be live.
    pub(super) fn risk(&self, seat: u32) -> Option<String> {
        let size = self.size.size;
        let votes = |member: &MemberStatus| member.role == Role::Voter && member.started;
        let serves = |seat: u32| self.has_quorum(seat) && self.member(seat).is_some_and(votes);
        let others = (0..size).filter(|other| *other != seat && !serves(*other));
        let others: Vec<String> = others.map(|other| self.name(other)).collect();
        if !others.is_empty() {
            return Some(format!(
                "all other members must be ready voters (not ready: {})",
                others.join(", ")
            ));
        }
        let mut entries = (0..size).filter_map(|seat| self.entry(seat));
        if entries.any(|entry| entry.differs_at.is_some() || entry.alarms.iter().any(|alarm| alarm == "CORRUPT")) {
            return Some("members have different data, and this one may have the correct copy".into());
        }
        let hold = self.copies.permit(Act::Replace(seat)).err()?;
        Some(self.copies.cause(&hold))
    }

    /// Whether the seat's pod is ready, and its agent reports a quorum.
    fn has_quorum(&self, seat: u32) -> bool {
        self.is_ready(seat) && self.entry(seat).is_some_and(|entry| entry.quorum == Quorum::Ok)
    }

    /// The operation that has to end first. A rollout is none: it waits for the lost seat.
    pub(super) fn busy(&self) -> Option<String> {
        let cluster = self.cluster;
        let has_others = |member: &MemberStatus| {
            let seat = cluster.spec.names.seat_of_peer_url(&member.peer_url);
            seat.is_none_or(|seat| seat >= self.size.size)
        };
        let moves = peer_listener(self.set).is_some_and(|named| {
            let mut members = self.published.members.iter();
            members.any(|member| PeerListener::of_url(&member.peer_url) != Some(named))
        });
        let states = [
            (cluster.spec.paused, "spec.paused is true"),
            (cluster.migrating, "a migration is in progress"),
            (
                self.size.step != SizeStep::Keep || self.published.members.iter().any(has_others),
                "the cluster is being scaled, or has members beyond its size",
            ),
            (
                cluster.switch.waits.is_some() || moves,
                "TLS is being switched on or off",
            ),
            (cluster.versions.asked.is_some(), "an etcd downgrade is in progress"),
            (cluster.lacks_certificates(), "a new pod would have no certificate"),
        ];
        states.into_iter().find(|(holds, _)| *holds).map(|(_, why)| why.into())
    }

    /// The lost seat's agent counts too: if its node returns, an older agent would rejoin on the PVC that is to be deleted.
    pub(super) fn old_agents(&self) -> Option<String> {
        let follows = |seat: &u32| self.entry(*seat).is_some_and(|entry| entry.follows_orders);
        let old = (0..self.size.size).filter(|seat| !follows(seat));
        let old: Vec<String> = old.map(|seat| self.name(seat)).collect();
        (!old.is_empty()).then(|| {
            format!(
                "the agents of {} are from a release without healing, or have never reported",
                old.join(", ")
            )
        })
    }

    /// The UID that identifies the seat's volume: that of its PVC or, with ephemeral storage, of its pod.
    ///
    /// # Errors
    /// There is no volume that the operator may delete. The admission policies have the same rule for PVCs.
    pub(super) fn volume(&self, seat: u32) -> Result<&str, String> {
        if self.cluster.spec.pvc.is_none() {
            let pod = self.pod(seat).ok_or("the pod does not exist")?;
            return Ok(&pod.uid);
        }
        match self.pvc(seat) {
            Some(pvc) if is_known(pvc, self.cluster) && pvc.used_by.is_some() => Ok(&pvc.uid),
            _ => Err(format!(
                "PVC {} is missing, or is not marked as one that this cluster has used",
                self.cluster.spec.names.claim(seat)
            )),
        }
    }
}
