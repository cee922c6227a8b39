//! Plans the replacement of a member whose node is gone. See docs/guides/healing.md.
//!
//! ```text
//!   suspect ─▶ guards ─▶ Order ─▶ the agents remove the member ─▶ Replace PVC and pod ─▶ Complete
//!                          └─▶ Withdraw, unless the agents have answered Removed
//! ```
//!
//! The order is an annotation of the StatefulSet, and the answer is in the status. Each step follows from those and from
//! the pods and PVCs, so an operator that starts at any point continues. An administrator may write the order too.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::healing::{DOWN_SINCE, HEALED, HealingMode};
use muster_api::crd::status::{EtcdClusterStatus, MemberStatus, SeatStatus};
use muster_api::gate::{Copies, Permit};
use muster_api::protocol::orders::replacement::{self, Order, REPLACE};

use self::guards::Held;
use self::suspects::Suspect;
use super::size::SizePlan;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::{ObservedCluster, PodView, PvcView};
use crate::cluster::precedence::UnderWay;
use crate::pki::later;

mod guards;
mod standing;
pub(super) mod suspects;
#[cfg(test)]
mod tests;

/// The prefix of the token of the operator's own orders.
const AUTOMATIC: &str = "automatic-";

/// The next step of healing, and what the status says.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct HealingPlan {
    pub(crate) step: Option<HealingStep>,
    /// The new value of [`DOWN_SINCE`] if it changes; empty to remove the annotation.
    pub(crate) down_since: Option<String>,
    /// The reason and the message of the `Healing` condition.
    pub(crate) report: Option<(Reason, String)>,
    /// When the plan changes, even if no object does.
    pub(crate) due: Option<Timestamp>,
}

/// A write of healing.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum HealingStep {
    /// Write the order. `cause` is the message about the suspect, which has been down from `since`.
    Order {
        order: Order,
        cause: String,
        since: Timestamp,
    },
    /// Remove an order that was not carried out. Holds the message for the Event.
    Withdraw(String),
    /// Delete the PVC of the removed member, and evict its pod without a grace period.
    Replace {
        pvc: Option<Permit<PersistentVolumeClaim>>,
        pod: Option<Permit<Pod>>,
    },
    /// Remove an order that was carried out. `healed` is the new value of [`HEALED`], if the order was automatic.
    Complete { note: String, healed: Option<Timestamp> },
}

impl HealingPlan {
    /// Whether nothing has to be written, except perhaps the status.
    pub(crate) fn is_idle(&self) -> bool {
        // Names every field, so that `steady` cannot miss a new write.
        let Self {
            step,
            down_since,
            report: _,
            due: _,
        } = self;
        step.is_none() && down_since.is_none()
    }

    /// Holds a new order back if `brake` gives a cause. It is called only if there is such an order, with the time of the loss.
    pub(crate) fn unless_braked(&mut self, brake: impl FnOnce(Timestamp) -> Option<String>) {
        if let Some(HealingStep::Order { cause, since, .. }) = &self.step
            && let Some(why) = brake(*since)
        {
            self.report = Some(held(cause, why));
            self.step = None;
        }
    }

    fn reporting(report: (Reason, String)) -> Self {
        Self {
            report: Some(report),
            ..Self::default()
        }
    }

    fn with_step(self, step: HealingStep) -> Self {
        Self {
            step: Some(step),
            ..self
        }
    }

    fn until(self, due: Timestamp) -> Self {
        Self { due: Some(due), ..self }
    }
}

/// Plans the next step.
pub(crate) fn plan(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    size: &SizePlan,
    now: Timestamp,
) -> HealingPlan {
    let Some(set) = &observed.set else {
        return HealingPlan::default();
    };
    let facts = HealingFacts {
        cluster,
        observed,
        published,
        size,
        set,
        copies: super::copies::of(observed, published),
        under_way: cluster.under_way(observed, published),
        now,
    };
    let mut down = facts.down_since();
    let mut plan = match replacement::order(set) {
        None => match facts.suspect(&down) {
            Some(suspect) => facts.begin(&suspect),
            None => facts.hold_for_template().unwrap_or_default(),
        },
        Some(Ok(order)) => {
            let plan = facts.continue_with(&order);
            if matches!(plan.step, Some(HealingStep::Complete { .. })) {
                down.remove(&order.seat);
            }
            plan
        }
        Some(Err(error)) => {
            let message = format!(
                "The annotation {REPLACE} of StatefulSet {} is ignored: {error}. Correct or remove it.",
                set.name_any()
            );
            HealingPlan::reporting((Reason::HealingHeld, message))
        }
    };
    let text = suspects::text(&down);
    plan.down_since = (text != facts.annotation(DOWN_SINCE)).then_some(text);
    plan
}

/// The facts that healing depends on.
struct HealingFacts<'a> {
    cluster: &'a DesiredCluster,
    observed: &'a ObservedCluster,
    published: &'a EtcdClusterStatus,
    size: &'a SizePlan,
    set: &'a StatefulSet,
    copies: Copies,
    under_way: UnderWay,
    now: Timestamp,
}

impl HealingFacts<'_> {
    /// The plan for a suspect while no order stands.
    fn begin(&self, suspect: &Suspect) -> HealingPlan {
        let (settings, cause) = (&self.cluster.spec.healing, &suspect.cause);
        if settings.mode == HealingMode::Manual {
            return self.advise(suspect);
        }
        let order = match self.order_for(suspect.seat) {
            Ok(order) => order,
            Err(why) => return HealingPlan::reporting(held(cause, why)),
        };
        let due = suspect.due.max(suspect.given_up.unwrap_or(suspect.due));
        let last = self.annotation(HEALED).parse::<Timestamp>().ok();
        let allowed = last.map(|last| later(last, settings.interval));
        if let Some(allowed) = allowed.filter(|allowed| *allowed > due.max(self.now)) {
            let why = format!("spec.healing.interval allows the next replacement at {allowed}");
            return HealingPlan::reporting(held(cause, why)).until(allowed);
        }
        if self.now < due {
            let proviso = match suspect.given_up {
                Some(_) => "",
                None => ", provided that Kubernetes has evicted the pod by then",
            };
            let message = format!("{cause} Unless the member returns, its replacement starts at {due}{proviso}.");
            return HealingPlan::reporting((Reason::HealingScheduled, message)).until(due);
        }
        if suspect.given_up.is_none() {
            let why = "Kubernetes has not evicted the pod yet, because of its tolerations or a large outage";
            return HealingPlan::reporting(held(cause, why));
        }
        let (report, cause, since) = (self.started(&order, None), cause.clone(), suspect.since);
        HealingPlan::reporting(report).with_step(HealingStep::Order { order, cause, since })
    }

    /// The plan for a pod that its new template may have stranded. Manual reports it when it would advise a replacement.
    fn hold_for_template(&self) -> Option<HealingPlan> {
        let (seat, since) = (0..self.size.size).find_map(|seat| Some((seat, self.stranded_by_template(seat)?)))?;
        let settings = &self.cluster.spec.healing;
        let due = later(since, settings.after * 2);
        if settings.mode == HealingMode::Manual && self.now < due {
            return Some(HealingPlan::default().until(due));
        }
        let obstacle = self.observed.obstacles.get(&seat);
        let clause = obstacle.map_or("the pod cannot be scheduled", |obstacle| &obstacle.clause);
        let why = "the pod's template has never run with this volume, so the cause may be the spec and not the node. \
                   Correct or revert the last change of the spec";
        let node = &self.pvc(seat)?.last_pod.as_ref()?.node;
        let next = self.risk(seat).map_or_else(
            || {
                Some(format!(
                    "Only if node {node} is gone for good, run: {}",
                    self.replace_command(seat)
                ))
            },
            |risk| risk.next,
        );
        let (cause, why) = (format!("{}: {clause}.", self.name(seat)), why.to_owned());
        Some(HealingPlan::reporting(held(&cause, Held { why, next })))
    }

    /// The plan in the mode Manual.
    fn advise(&self, suspect: &Suspect) -> HealingPlan {
        if self.now < suspect.due {
            return HealingPlan::default().until(suspect.due);
        }
        if let Some(why) = self.risk(suspect.seat) {
            return HealingPlan::reporting(held(&suspect.cause, why));
        }
        let message = format!(
            "{} The member is probably gone for good. To replace it and delete its volume, run: {}",
            suspect.cause,
            self.replace_command(suspect.seat)
        );
        HealingPlan::reporting((Reason::MemberProbablyLost, message))
    }

    fn replace_command(&self, seat: u32) -> String {
        format!(
            "kubectl muster replace {} {seat}{}",
            self.cluster.spec.names,
            self.cluster.spec.namespace_flag()
        )
    }

    /// The operator's order for a seat, or what forbids one.
    fn order_for(&self, seat: u32) -> Result<Order, Held> {
        self.risk(seat).map_or(Ok(()), Err)?;
        self.automatic_order(seat).map_err(|why| Held {
            why,
            next: Some(format!(
                "If the member is gone for good, replace it yourself: {}",
                self.replace_command(seat)
            )),
        })
    }

    /// The order for a seat that the others can spare, or the clause about why it takes an administrator.
    fn automatic_order(&self, seat: u32) -> Result<Order, String> {
        if let Some(why) = self.busy().or_else(|| self.old_agents()) {
            return Err(why);
        }
        // The seat's own entry outlasts a member that was removed just as an earlier order was withdrawn.
        let listed = self.member(seat).map(|member| member.id);
        let member = listed.or_else(|| self.entry(seat)?.member_id);
        Ok(Order {
            seat,
            member: member.ok_or("the seat has never reported a member")?,
            pvc_uid: self.volume(seat)?.to_owned(),
            token: format!("{AUTOMATIC}{}", self.now),
        })
    }

    /// The report while the agents work on an order.
    fn started(&self, order: &Order, answer: Option<&str>) -> (Reason, String) {
        let message = format!(
            "{}: the agents have the order to remove member {}. {}",
            self.name(order.seat),
            order.member,
            answer.map_or_else(|| "They have not answered yet.".to_owned(), quoted)
        );
        (Reason::HealingStarted, message)
    }

    /// The value of an annotation of the StatefulSet; empty if there is none.
    fn annotation(&self, key: &str) -> &str {
        self.set.annotations().get(key).map_or("", String::as_str)
    }

    fn name(&self, seat: u32) -> String {
        self.cluster.spec.names.pod(seat)
    }

    fn pod(&self, seat: u32) -> Option<&PodView> {
        self.observed.pods.iter().find(|pod| pod.seat == seat)
    }

    fn pvc(&self, seat: u32) -> Option<&PvcView> {
        self.observed.pvcs.iter().find(|pvc| pvc.seat == seat)
    }

    fn is_ready(&self, seat: u32) -> bool {
        self.pod(seat)
            .is_some_and(|pod| pod.ready && !pod.terminating && !pod.disk_hangs(self.published))
    }

    fn member(&self, seat: u32) -> Option<&MemberStatus> {
        let (names, mut members) = (&self.cluster.spec.names, self.published.members.iter());
        members.find(|member| names.seat_of_peer_url(&member.peer_url) == Some(seat))
    }

    fn entry(&self, seat: u32) -> Option<&SeatStatus> {
        let name = self.name(seat);
        self.published.seats.iter().find(|entry| entry.name == name)
    }
}

fn held(cause: &str, held: impl Into<Held>) -> (Reason, String) {
    let Held { why, next } = held.into();
    let next = next.map(|next| format!(" {next}")).unwrap_or_default();
    (Reason::HealingHeld, format!("{cause} Healing is on hold: {why}.{next}"))
}

/// Quotes the message in the agents' answer.
fn quoted(message: &str) -> String {
    format!("Their answer: {}.", message.trim_end_matches('.'))
}
