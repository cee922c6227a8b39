//! The states of a cluster in which the operator orders no replacement.

use muster_api::crd::status::{MINIMUM_AGENT, MemberStatus, Quorum, Role};
use muster_api::gate::Act;

use super::HealingFacts;
use crate::cluster::plan::pvcs::is_known;
use crate::cluster::precedence::Operation;

/// What holds a replacement.
pub(super) struct Held {
    /// The cause, as a clause.
    pub(super) why: String,
    /// The sentence that says how to continue, unless the hold ends by itself.
    pub(super) next: Option<String>,
}

impl<T: Into<String>> From<T> for Held {
    fn from(why: T) -> Self {
        let why = why.into();
        Self { why, next: None }
    }
}

impl HealingFacts<'_> {
    /// Why replacing the seat's member could cost data or the quorum, or could not finish, whoever orders it. The agents
    /// demand more than the gate: all other voters must be live.
    pub(super) fn risk(&self, seat: u32) -> Option<Held> {
        if let Some(hold) = self.under_way.hold(Operation::Replacement) {
            return Some(self.held_by(hold.by));
        }
        let others = (0..self.size.size.max(self.size.replicas)).filter(|other| *other != seat && self.is_down(*other));
        let others: Vec<String> = others.map(|other| self.name(other)).collect();
        if !others.is_empty() {
            let names = others.join(", ");
            return Some(format!("all other members must be ready voters (not ready: {names})").into());
        }
        let mut entries = (0..self.size.replicas).filter_map(|seat| self.entry(seat));
        if entries.any(|entry| entry.differs_at.is_some() || entry.has_alarm("CORRUPT")) {
            return Some("members have different data, and this one may have the correct copy".into());
        }
        let hold = self.copies.permit(Act::OrderRemoval(seat)).err()?;
        Some(self.copies.cause(&hold).into())
    }

    /// Whether the seat has a voter that does not serve, or is wanted and has no node. A seat that is joining does not
    /// count: its promotion may wait for the removal of the lost member.
    fn is_down(&self, seat: u32) -> bool {
        let votes = |member: &MemberStatus| member.role != Role::Learner;
        if self.member(seat).is_some_and(votes) {
            !self.has_quorum(seat)
        } else {
            seat < self.size.size && self.is_without_node(seat)
        }
    }

    /// Whether the seat's pod is ready, and its agent reports a quorum.
    fn has_quorum(&self, seat: u32) -> bool {
        self.is_ready(seat) && self.entry(seat).is_some_and(|entry| entry.quorum == Quorum::Ok)
    }

    /// What keeps the operator from ordering a replacement that an administrator could order.
    pub(super) fn busy(&self) -> Option<String> {
        let states = [
            (self.cluster.spec.paused, "spec.paused is true"),
            (self.cluster.lacks_certificates(), "a new pod would have no certificate"),
        ];
        let state = states.into_iter().find(|(holds, _)| *holds).map(|(_, why)| why.into());
        state.or_else(|| Some(self.held_by(self.under_way.hold(Operation::Healing)?.by).why))
    }

    fn held_by(&self, operation: Operation) -> Held {
        let revert = self.cluster.revert_downgrade(self.published);
        Held {
            why: format!("a {} is in progress", operation.name()),
            next: revert.filter(|_| operation == Operation::Downgrade),
        }
    }

    /// The lost seat's agent counts too: if its node returns, an unsupported agent may rejoin on the PVC that is to be deleted.
    pub(super) fn old_agents(&self) -> Option<String> {
        let revision = |name: &str| self.pod(self.cluster.spec.names.seat_of_pod(name)?)?.revision.as_ref();
        let is_supported = |seat: &u32| self.published.has_supported_agent(&self.name(*seat), revision);
        let old = (0..self.size.replicas).filter(|seat| !is_supported(seat));
        let old: Vec<String> = old.map(|seat| self.name(seat)).collect();
        (!old.is_empty()).then(|| {
            format!(
                "the agents of {} are older than {MINIMUM_AGENT}, or have never reported",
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
