//! Decides from the cache whether a cluster is in a steady state.
//!
//! It runs the stages of a reconciliation without their reads and writes. A cluster is steady if nothing would be
//! written and nothing has to be polled. After a restart of the operator, most clusters are.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::{EtcdCluster, Names};

use crate::cluster::apply::Applied;
use crate::cluster::build::fingerprint::DependentVersions;
use crate::cluster::build::prepared::prepare;
use crate::cluster::cache::CachedCluster;
use crate::cluster::desired::users::UserState;
use crate::cluster::desired::{DesiredCluster, ExistingData, PodDefaults, Prerequisites, certificates};
use crate::cluster::observe::birth_record::with_unlisted;
use crate::cluster::observe::{ObservedCluster, format_v1};
use crate::cluster::plan::cleanup::CleanupPlan;
use crate::cluster::plan::pvc_expansion::ExpansionPlan;
use crate::cluster::plan::requeue::while_unready;
use crate::cluster::plan::retain::RetainPlan;
use crate::cluster::plan::size::SizePlan;
use crate::cluster::plan::{Plan, plan, rollback};
use crate::cluster::status::health::HealthInput;
use crate::cluster::status::{ReconcileOutcome, is_current, render, render_unreadable};
use crate::k8s::{decode, managed_fields};
use crate::pki::CertificateState;

#[cfg(test)]
mod tests;

/// Whether a reconciliation would do nothing.
pub(crate) fn is_steady(
    cached: CachedCluster,
    user_state: Arc<UserState>,
    defaults: PodDefaults<'_>,
    now: Timestamp,
) -> bool {
    let cluster = match decode::read(cached.cluster) {
        Ok(cluster) => cluster,
        Err(unreadable) => {
            let is_told = is_current(&unreadable.cluster, &render_unreadable(&unreadable, &Time(now)));
            return is_told && !needs_extension(&unreadable.cluster, Some(&cached.set), now);
        }
    };
    if format_v1::hides_pods(&cached.set) {
        return false;
    }
    let observed = ObservedCluster {
        legacy_selector: format_v1::has_selector(&cached.set, &Names::new(cluster.name_any())),
        cluster,
        set: Some(cached.set),
        record: Some(cached.record),
        pods: cached.pods,
        pvcs: cached.pvcs,
        revision: None,
        obstacles: BTreeMap::new(),
    };
    let has_jobs = rollback::is_open(&observed) || with_unlisted(observed.record.as_ref()).is_some();
    let has_work = !RetainPlan::plan(&observed).is_empty() || has_jobs || observed.has_stale_tokens();
    !has_work && follows_spec(&observed, cached.dependents, user_state, defaults, now)
}

/// Whether the stages that act on the spec would do nothing.
fn follows_spec(
    observed: &ObservedCluster,
    dependents: DependentVersions,
    user_state: Arc<UserState>,
    defaults: PodDefaults<'_>,
    now: Timestamp,
) -> bool {
    let published = observed.published();
    let existing = ExistingData::of(observed, &published);
    let told = |outcome: &ReconcileOutcome<'_>| is_current(&observed.cluster, &render(observed, outcome, &Time(now)));
    let resolved = match existing.resolve(&observed.cluster, None) {
        Ok(resolved) => resolved,
        Err(invalid) => {
            let is_told = told(&ReconcileOutcome::invalid(&invalid));
            return is_told && !needs_extension(&observed.cluster, observed.set.as_ref(), now);
        }
    };
    if certificates::check_is_due(&resolved.spec, observed.set.as_ref(), now) {
        return false;
    }
    let certificates = observed.set.as_ref().and_then(CertificateState::on);
    if user_state.is_due(&resolved.spec, observed.set.as_ref(), certificates.as_ref(), now) {
        return false;
    }
    let prerequisites = Prerequisites {
        certificates,
        user_state,
        ..Prerequisites::default()
    };
    let desired = DesiredCluster::new(observed, &published, &existing, resolved, prerequisites, defaults);
    let plan = plan(observed, &published, &desired, now);
    // The cache has only the metadata of PVCs, not their sizes.
    let Some(plan) = plan.ok().filter(|plan| !plan.expansion.is_open) else {
        return false;
    };
    if desired.spec.paused {
        let health = HealthInput::new(&desired, observed, &published, &plan, observed.set.as_ref());
        return while_unready(observed, plan.size.size, now).is_none() && told(&ReconcileOutcome::Paused(health));
    }
    let owners = observed.cluster.metadata.managed_fields.as_deref().unwrap_or_default();
    if while_unready(observed, plan.size.size, now).is_some()
        || (desired.spec.awaits_auth(&published) && plan.size.size > 0)
        || managed_fields::given_up(owners).is_some()
        || !changes_nothing(&plan)
        || !knows_pvcs(observed, &desired)
    {
        return false;
    }
    let Some(applied) = Applied::unchanged(prepare(&desired, observed, &plan, Some(dependents))) else {
        return false;
    };
    let health = HealthInput::new(&desired, observed, &published, &plan, Some(applied.set()));
    told(&ReconcileOutcome::Applied(&applied, health))
}

fn needs_extension(cluster: &EtcdCluster, set: Option<&StatefulSet>, now: Timestamp) -> bool {
    set.and_then(|set| certificates::next_extension(cluster, set, now)) == Some(now)
}

/// Whether the plan has no writes other than those in `Prepared`.
///
/// The patterns name every field, so a new write in the plan does not compile until it is judged here. A field with `_` is either
/// part of `Prepared` or of the status, which are compared as a whole.
#[rustfmt::skip]
fn changes_nothing(plan: &Plan) -> bool {
    let Plan {
        size: SizePlan { adopt, step: _, size: _, replicas: _, shrink: _, why: _ },
        expansion: ExpansionPlan { ask, is_open: _, small: _ },
        cleanup: CleanupPlan { pvcs: leftovers, seats, question: _ },
        rollout, healing, pvcs,
        size_permit: _, size_hold: _, record: _, origin: _, template: _, revert: _,
    } = plan;
    let removes = !leftovers.is_empty() || !seats.is_empty();
    adopt.is_none() && ask.is_none() && rollout.is_idle() && healing.is_idle() && pvcs.is_empty() && !removes
}

/// Whether the PVC of every ready pod is cached. The watch misses a PVC that lacks the cluster label.
fn knows_pvcs(observed: &ObservedCluster, desired: &DesiredCluster) -> bool {
    let known = |seat| observed.pvcs.iter().any(|pvc| pvc.seat == seat);
    desired.spec.pvc.is_none() || observed.pods.iter().all(|pod| !pod.ready || known(pod.seat))
}
