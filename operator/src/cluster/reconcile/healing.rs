//! The write stage of healing, with its Events and metrics.

use kube::runtime::events::EventType;
use muster_api::Reason;
use muster_api::crd::cluster::EtcdCluster;

use crate::cluster::apply::evict::Eviction;
use crate::cluster::apply::{Applied, Target};
use crate::cluster::plan::healing::{HealingPlan, HealingStep};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::events::event;
use crate::runtime::context::Context;

/// Carries out the plan's step. Returns the message about a refused eviction, if there is one.
///
/// If the StatefulSet was just written, the step is left to the reconciliation that follows from that write.
///
/// # Errors
/// A request failed.
pub(super) async fn advance(
    context: &Context,
    cluster: &EtcdCluster,
    applied: &Applied,
    plan: &HealingPlan,
) -> Result<Option<String>, ReconcileError> {
    if applied.written() {
        return Ok(None);
    }
    let target = Target::new(&context.client, cluster);
    target.record_healing(applied.set(), plan).await?;
    let (result, reason, note) = match &plan.step {
        None => return Ok(None),
        Some(HealingStep::Order { order, cause, .. }) => {
            tracing::warn!(cluster = named(cluster), %order, "{cause} Ordered the member's replacement.");
            return Ok(None);
        }
        // The PVC goes first: the StatefulSet creates no pod while it is terminating.
        Some(HealingStep::Replace { pvc, pod }) => {
            if let Some(pvc) = pvc {
                target.delete_pvc(pvc, None).await?;
                tracing::info!(
                    cluster = named(cluster),
                    pvc = pvc.name(),
                    "deleted the PVC of a removed member"
                );
            }
            let Some(pod) = pod else { return Ok(None) };
            return Ok(match target.evict_at_once(pod).await? {
                Eviction::Done | Eviction::Again => None,
                Eviction::NotNow(why) | Eviction::Refused(why) => {
                    Some(format!("{} cannot be evicted for healing: {why}", pod.name()))
                }
            });
        }
        Some(HealingStep::Withdraw(note)) => ("withdrawn", Reason::HealingWithdrawn, note),
        Some(HealingStep::Complete { note, .. }) => ("completed", Reason::HealingCompleted, note),
    };
    context.vitals.metrics.order_ended(result);
    tracing::info!(cluster = named(cluster), "{note}");
    let events = [event(EventType::Normal, reason, note)];
    context.events.publish(cluster, &events).await;
    Ok(None)
}
