//! Continues with an order that stands: waits for the agents, withdraws it, or carries it through.

use muster_api::Reason;
use muster_api::crd::healing::HealingMode;
use muster_api::gate::Act;
use muster_api::protocol::orders::replacement::{Order, State};
use muster_api::values::time::whole_seconds;

use super::{AUTOMATIC, HealingFacts, HealingPlan, HealingStep, held, quoted};

impl HealingFacts<'_> {
    pub(super) fn continue_with(&self, order: &Order) -> HealingPlan {
        let name = self.name(order.seat);
        if self.cluster.spec.paused {
            let cause = format!("{name}: the agents have the order to remove member {}.", order.member);
            return HealingPlan::reporting(held(
                &cause,
                "the operator does not follow it while spec.paused is true",
            ));
        }
        let answer = self.published.answer_to(order);
        if answer.is_some_and(|answer| answer.state == State::Removed) {
            return self.carry_through(order);
        }
        if let Some(why) = self.objection(order) {
            return self.withdraw(order, &why);
        }
        match answer {
            Some(answer) if answer.state == State::Obsolete => {
                self.withdraw(order, "it does not name the seat's member")
            }
            Some(answer) if answer.state == State::MemberAnswers => {
                let cause = format!("{name}: the member or its agent still responds, so the member is not removed.");
                HealingPlan::reporting((Reason::HealingHeld, format!("{cause} {}", quoted(&answer.message))))
            }
            _ => HealingPlan::reporting(self.started(order, answer.map(|answer| answer.message.as_str()))),
        }
    }

    /// Why an order that the agents have not carried out should not stand. If they remove the member at this moment, its
    /// seat rejoins by itself or gets another order.
    fn objection(&self, order: &Order) -> Option<String> {
        let seat = order.seat;
        if self.is_ready(seat) {
            return Some("the pod is ready".into());
        }
        // A new leader's agent may have yet to repeat the answer. The seat must not join on a PVC that is being deleted.
        if self
            .pvc(seat)
            .is_some_and(|pvc| pvc.uid == order.pvc_uid && pvc.deleted)
        {
            return None;
        }
        if seat >= self.size.size {
            return Some("the seat is not wanted".into());
        }
        match self.volume(seat) {
            Ok(uid) if uid == order.pvc_uid => {}
            Ok(uid) => return Some(format!("the seat's volume has the UID {uid}, not {}", order.pvc_uid)),
            Err(why) => return Some(why),
        }
        // An administrator has weighed the rest, and the agents protect the quorum.
        if !order.token.starts_with(AUTOMATIC) {
            return None;
        }
        if self.cluster.spec.healing.mode == HealingMode::Manual {
            return Some("spec.healing.mode is Manual".into());
        }
        if !self.is_without_node(seat) {
            return Some("the pod has a node again".into());
        }
        self.order_for(seat).err().map(|held| held.why)
    }

    fn withdraw(&self, order: &Order, why: &str) -> HealingPlan {
        let note = format!("Withdrew the order to replace {}: {why}.", self.name(order.seat));
        HealingPlan::default().with_step(HealingStep::Withdraw(note))
    }

    /// The plan once the agents have answered this very order with `Removed`.
    fn carry_through(&self, order: &Order) -> HealingPlan {
        let (seat, name) = (order.seat, self.name(order.seat));
        // The answer is from before the annotation was removed and written again, or from before a recovery.
        let listed = self.member(seat);
        if (self.is_ready(seat) && listed.is_some()) || listed.is_some_and(|member| member.id != order.member) {
            return self.withdraw(order, "the seat has a member again");
        }
        let pvc = self.pvc(seat).filter(|pvc| pvc.uid == order.pvc_uid);
        let pod = self.pod(seat).filter(|pod| {
            // Without its PVC, a pod on the lost node would still keep the StatefulSet from creating the next one.
            let is_stuck = pod.terminating && self.absence(seat).is_some();
            pvc.is_some() || pod.uid == order.pvc_uid || is_stuck
        });
        if pvc.is_none() && pod.is_none() {
            let step = HealingStep::Complete {
                note: format!(
                    "Member {} and its volume are gone. {name} joins as a new member.",
                    order.member
                ),
                healed: order.token.starts_with(AUTOMATIC).then(|| whole_seconds(self.now)),
            };
            return HealingPlan::default().with_step(step);
        }
        let cause = format!("{name}: member {} was removed.", order.member);
        let permits = match self.copies.permit(Act::DeleteLeftover(seat)) {
            Ok(permits) => permits,
            Err(hold) => {
                let why = self.copies.cause(&hold);
                let why = format!("its volume is kept until the other members serve without it, because {why}");
                return HealingPlan::reporting(held(&cause, why));
            }
        };
        let next = match pvc {
            Some(pvc) => format!("Waiting for the pod and PVC {} to be deleted.", pvc.name),
            None => "Waiting for the pod to be deleted.".to_owned(),
        };
        let step = HealingStep::Replace {
            pvc: permits.pvc.filter(|_| pvc.is_some_and(|pvc| !pvc.deleted)),
            pod: permits.pod.filter(|_| pod.is_some()),
        };
        HealingPlan::reporting((Reason::ReplacingVolume, format!("{cause} {next}"))).with_step(step)
    }
}
