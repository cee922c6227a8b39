//! Decides what a reconciliation writes, from the observed and the desired state.
//!
//! ```text
//!   ObservedCluster + DesiredCluster ─▶ Plan
//!      ├─ takeover             whether the existing StatefulSet can be used
//!      ├─ birth_record         whether to create, take over or keep the birth record
//!      ├─ origin               the birth record's keys for a restore, a migration or adopted volumes
//!      ├─ copies               the facts for the gate, which permits the size, evictions and PVC deletions
//!      ├─ size_input ─▶ size   the next scaling step
//!      ├─ repair               whether a scale-down waits for a corrected pod
//!      ├─ pod_template         the pod template to keep or revert to, if any
//!      ├─ rollout              the outdated pods, and the next one to evict
//!      ├─ healing              the next step in replacing a member whose node is gone
//!      ├─ pvcs                 the annotations, labels and owner references of the PVCs
//!      ├─ pvc_expansion        the next PVC to expand
//!      └─ cleanup              the PVCs and status entries left by a scale-down
//! ```
//!
//! If an object belongs to something else, planning fails and none of these writes happens. Only those of
//! `apply::prerequisites` come before the plan.
//!
//! Seven modules are not part of [`Plan`]: [`rollback`] runs before it, [`restore`], [`own_stores`], [`missing_pods`] and [`requeue`] run
//! after the StatefulSet is written, [`other_volumes`] gives a status message, and [`retain`] serves reconciliations
//! that stop early.

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::gate::{Act, Copies, SizePermit};

use self::birth_record::{RecordInput, RecordStep};
use self::cleanup::CleanupPlan;
use self::healing::HealingPlan;
use self::origin::RecordNotes;
use self::pod_template::Template;
use self::pvc_expansion::ExpansionPlan;
use self::pvcs::PvcUpdate;
use self::rollout::{RolloutInput, RolloutPlan};
use self::size::SizePlan;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::k8s::ownership::Blocked;

pub(crate) mod birth_record;
pub(crate) mod cleanup;
pub(crate) mod copies;
pub(crate) mod healing;
pub(crate) mod missing_pods;
pub(crate) mod origin;
pub(crate) mod other_volumes;
pub(crate) mod own_stores;
pub(crate) mod pod_template;
pub(crate) mod pvc_expansion;
pub(crate) mod pvcs;
mod repair;
pub(crate) mod requeue;
pub(crate) mod restore;
pub(crate) mod retain;
pub(crate) mod rollback;
pub(crate) mod rollout;
pub(crate) mod size;
pub(crate) mod size_input;
pub(crate) mod takeover;

/// The decisions of one reconciliation.
#[derive(Debug)]
pub(crate) struct Plan {
    pub(crate) size: SizePlan,
    pub(crate) size_permit: SizePermit,
    /// The message about a scale-down or hibernation that the gate holds.
    pub(crate) size_hold: Option<String>,
    pub(crate) record: RecordStep,
    /// The changes to the birth record's keys that describe the origin of the data.
    pub(crate) origin: RecordNotes,

    /// The existing pod template to keep; `None` to build a new one.
    pub(crate) template: Option<Template>,
    /// The message for the Event, if others have edited the pod template and it is reverted.
    pub(crate) revert: Option<String>,
    pub(crate) rollout: RolloutPlan,
    pub(crate) healing: HealingPlan,
    /// The changes to the PVCs' metadata.
    pub(crate) pvcs: Vec<PvcUpdate>,
    pub(crate) expansion: ExpansionPlan,
    pub(crate) cleanup: CleanupPlan,
}

impl Plan {
    /// Whether the cluster's objects may be new to this operator: the birth record needs [`RecordStep::Claim`], as
    /// after a restore of the objects, or its `home` key is written, which format versions 1 and 2 lack.
    pub(crate) fn takes_over(&self) -> bool {
        self.record == RecordStep::Claim
            || self
                .origin
                .iter()
                .any(|(key, _)| *key == muster_api::protocol::birth::key::HOME)
    }
}

/// Plans a reconciliation.
///
/// # Errors
/// An object with one of the cluster's names belongs to something else, does not fit, or is still being deleted.
pub(crate) fn plan(
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    cluster: &DesiredCluster,
    now: Timestamp,
) -> Result<Plan, Blocked> {
    takeover::check(observed, &cluster.spec)?;
    let record = birth_record::plan(cluster, RecordInput::new(observed, published, cluster))?;

    let mut origin = origin::to_record(cluster, observed.record.as_ref(), published.cluster_id.is_some());
    origin.extend(origin::revisions(cluster, observed.record.as_ref(), published));
    origin.extend(origin::settled(cluster, observed.record.as_ref(), published));
    let size_input = size_input::size_input(cluster, observed, published);
    let copies = copies::of(observed, published);
    let size = repair::first(size::plan(&size_input), cluster, observed, published);
    let (size, size_permit, size_hold) = permitted(size, &copies, cluster);
    let template = pod_template::kept(observed, cluster, &size);
    let rollout_input = RolloutInput::new(observed, published, cluster, &size, copies, now);
    let rollout = rollout::plan(&rollout_input, &size);
    let healing = healing::plan(cluster, observed, published, &size, now);
    let pvcs = pvcs::plan(cluster, observed, published);
    let expansion = pvc_expansion::plan(cluster, observed, published, &size);
    let mut cleanup = cleanup::plan(cluster, observed, published, &size);
    // Both use the same annotation, with the same value.
    cleanup.question = cleanup.question.or_else(|| cluster.switch.question.clone());

    Ok(Plan {
        size,
        size_permit,
        size_hold,
        record,
        origin,
        template,
        revert: pod_template::revert(observed),
        rollout,
        healing,
        pvcs,
        expansion,
        cleanup,
    })
}

/// The scaling step if the gate permits it. Otherwise the step that keeps the replicas, and the message that says why.
fn permitted(size: SizePlan, copies: &Copies, cluster: &DesiredCluster) -> (SizePlan, SizePermit, Option<String>) {
    let (replicas, namespace) = (size.replicas, cluster.spec.namespace.as_deref());
    let wanted = size.shrink.map_or(replicas, |shrink| shrink.to());
    match copies.permit(Act::Resize { replicas, wanted }) {
        Ok(permits) => (size, permits.size, None),
        Err(hold) => {
            let state = format!("The cluster is not being scaled to {}", size.size);
            let (message, same) = (copies::held(&state, copies, &hold, namespace), copies.same_size());
            (size.held_at(same.replicas()), same, Some(message))
        }
    }
}
