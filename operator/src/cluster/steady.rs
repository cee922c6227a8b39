//! A cluster at rest: it is where it should be, as the watches show it. No client.
//!
//! It is the whole pipeline without its reads and writes: a cluster is at rest if nothing would be written, and nothing
//! is to be looked at again after a while. After a restart of the operator that is true of most clusters.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::Names;

use crate::cluster::apply::Applied;
use crate::cluster::build::fingerprint::Versions;
use crate::cluster::build::prepared::prepare;
use crate::cluster::cache::SeenCluster;
use crate::cluster::desired::version::Written;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::format_v1;
use crate::cluster::plan::requeue::next_look;
use crate::cluster::plan::retain::Release;
use crate::cluster::plan::{Plan, plan};
use crate::cluster::spec::{self, ValidatedCluster};
use crate::cluster::status::health::HealthInput;
use crate::cluster::status::{Outcome, is_current, render, render_unreadable};
use crate::k8s::decode;
use crate::k8s::managed_fields;

#[cfg(test)]
mod tests;

/// True if a reconciliation would do nothing.
pub(crate) fn at_rest(seen: SeenCluster, agent_image: &str, now: Timestamp) -> bool {
    let cluster = match decode::read(seen.cluster) {
        Ok(cluster) => cluster,
        Err(unreadable) => return is_current(&unreadable.cluster, &render_unreadable(&unreadable, &Time(now))),
    };
    if format_v1::hides_pods(&seen.set) {
        return false;
    }
    let observed = ObservedCluster {
        legacy_selector: format_v1::has_selector(&seen.set, &Names::new(cluster.name_any())),
        cluster,
        set: Some(seen.set),
        record: Some(seen.record),
        pods: seen.pods,
        claims: seen.claims,
        revision: None,
        obstacles: BTreeMap::new(),
    };
    if !Release::plan(&observed).is_empty() {
        return false;
    }
    let published = observed.published();
    let written = Written::of(&observed, &published);
    let told = |outcome: &Outcome<'_>| is_current(&observed.cluster, &render(&observed, outcome, &Time(now)));
    let valid = match spec::stored(&observed.cluster, &written) {
        Ok(valid) => ValidatedCluster {
            agent_image: agent_image.to_owned(),
            ..valid
        },
        Err(invalid) => return told(&Outcome::invalid(&invalid)),
    };
    let Some(certificates) = valid.noted_certificates(observed.set.as_ref(), now) else {
        return false;
    };
    let valid = valid.with_certificates(certificates, &observed, &published);
    let plan = plan(&observed, &published, &written, &valid);
    // The watches do not show how large volumes are.
    let Some(plan) = plan.ok().filter(|plan| !plan.growth.is_open) else {
        return false;
    };
    if valid.paused {
        let health = HealthInput::new(&valid, &observed, &published, &plan, observed.set.as_ref());
        return next_look(&observed, plan.size.size, now).is_none() && told(&Outcome::Paused(health));
    }
    let owners = observed.cluster.metadata.managed_fields.as_deref().unwrap_or_default();
    if next_look(&observed, plan.size.size, now).is_some()
        || (valid.awaits_auth(&published) && plan.size.size > 0)
        || managed_fields::given_up(owners).is_some()
        || !changes_nothing(&plan)
        || !knows_claims(&observed, &valid)
    {
        return false;
    }
    let Some(applied) = unchanged(&observed, &valid, &plan, seen.dependents) else {
        return false;
    };
    let health = HealthInput::new(&valid, &observed, &published, &plan, Some(applied.set()));
    told(&Outcome::Applied(&applied, health))
}

/// True if the plan has no write beside those of the objects.
fn changes_nothing(plan: &Plan) -> bool {
    let cleanup = &plan.cleanup;
    let removes = !cleanup.claims.is_empty() || !cleanup.seats.is_empty();
    plan.size.adopt.is_none() && plan.rollout.evict.is_none() && plan.claims.is_empty() && !removes
}

/// True if the claim of every ready pod is known: the watch does not show one that has no labels yet.
fn knows_claims(observed: &ObservedCluster, valid: &ValidatedCluster) -> bool {
    let known = |seat| observed.claims.iter().any(|claim| claim.seat == seat);
    valid.claim.is_none() || observed.pods.iter().all(|pod| !pod.ready || known(pod.seat))
}

fn unchanged(
    observed: &ObservedCluster,
    valid: &ValidatedCluster,
    plan: &Plan,
    dependents: Versions,
) -> Option<Applied> {
    Applied::unchanged(prepare(valid, observed, plan, Some(dependents)))
}
