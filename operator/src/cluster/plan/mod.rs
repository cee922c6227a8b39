//! The plan of a reconciliation: everything that it is going to do, decided from what was read. No client.
//!
//! ```text
//!   ObservedCluster + DesiredCluster
//!      ├─ takeover       the StatefulSet that is there: go on with it, or refuse it
//!      ├─ birth_record   create it, take it over, or leave it
//!      ├─ written        the version to note in it
//!      ├─ size_input ─▶ size    the next step towards the size
//!      ├─ pod_template   the template that stays or is put back, if one does
//!      ├─ rollout        the pods that wait for their replacement, and the next one
//!      ├─ claims         the marks and owners of volume claims
//!      ├─ growth         the volume to grow next
//!      └─ cleanup        what seats that were scaled away leave behind
//! ```
//!
//! [`missing_pods`] comes after all writes. [`transport`] comes before: the kind of pods that a switch between plain text and TLS is at. [`release`] is for what does not
//! get that far. Every write of a reconciliation follows from here. An object that belongs to somebody else makes the plan fail,
//! before anything is written.

use muster_api::status::EtcdClusterStatus;

use self::birth_record::{RecordInput, RecordStep};
use self::cleanup::CleanupPlan;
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
pub(crate) mod missing_pods;
pub(crate) mod origin;
pub(crate) mod other_volumes;
pub(crate) mod pod_template;
pub(crate) mod pvc_expansion;
pub(crate) mod pvcs;
pub(crate) mod requeue;
pub(crate) mod retain;
pub(crate) mod rollout;
pub(crate) mod size;
pub(crate) mod size_input;
pub(crate) mod takeover;

/// Everything that a reconciliation is going to do.
#[derive(Debug)]
pub(crate) struct Plan {
    pub(crate) size: SizePlan,
    pub(crate) record: RecordStep,
    /// The notes in the birth record about where the cluster's data comes from.
    pub(crate) origin: RecordNotes,

    /// The pod template that stays; none if this release builds a new one.
    pub(crate) template: Option<Template>,
    /// The sentence about a pod template that somebody has changed and that is put back.
    pub(crate) revert: Option<String>,
    pub(crate) rollout: RolloutPlan,
    /// The changes of volume claims' metadata.
    pub(crate) pvcs: Vec<PvcUpdate>,
    pub(crate) expansion: ExpansionPlan,
    pub(crate) cleanup: CleanupPlan,
}

impl Plan {
    /// True if this release meets the cluster's objects for the first time: they were restored, or an earlier release made them.
    pub(crate) fn takes_over(&self) -> bool {
        self.record == RecordStep::Claim || self.origin.iter().any(|(key, _)| *key == muster_api::birth::key::HOME)
    }
}

/// Plans a reconciliation.
///
/// # Errors
/// An object of one of the cluster's names belongs to somebody else, or is still being deleted.
pub(crate) fn plan(
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,

    cluster: &DesiredCluster,
) -> Result<Plan, Blocked> {
    takeover::check(observed, &cluster.spec)?;
    let record = birth_record::plan(cluster, RecordInput::new(observed, published, cluster))?;

    let mut origin = origin::to_record(cluster, observed.record.as_ref(), published.cluster_id.is_some());
    origin.extend(origin::settled(cluster, observed.record.as_ref(), published));
    let size_input = size_input::size_input(cluster, observed, published);
    let size = size::plan(&size_input);
    let template = pod_template::kept(observed, cluster, &size);
    let rollout = rollout::plan(&RolloutInput::new(observed, published, cluster, &size), &size);
    let pvcs = pvcs::plan(cluster, observed, published);
    let expansion = pvc_expansion::plan(cluster, observed, published, &size);
    let mut cleanup = cleanup::plan(cluster, observed, published, &size);
    // It is the same one.
    cleanup.question = cleanup.question.or_else(|| cluster.switch.question.clone());

    Ok(Plan {
        size,
        record,
        origin,
        template,
        revert: pod_template::revert(observed),
        rollout,
        pvcs,
        expansion,
        cleanup,
    })
}
