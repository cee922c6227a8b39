//! One reconciliation of one EtcdCluster.
//!
//! ```text
//!   stage                  API      result
//!   steady                 none     nothing to do, according to the cache; or the stages below
//!   observe                reads    ObservedCluster
//!   rollback               writes   its Job, request and status, if one is ordered; then all stages start again
//!   spec, desired          none     ResolvedSpec
//!   apply::prerequisites   writes   the backup before an upgrade, the TLS Secrets, the root password, the users' Secrets
//!   desired                none     DesiredCluster
//!   plan                   none     Plan
//!   build                  none     Prepared
//!   writes                 writes   the objects, healing, an eviction, the restore and list Jobs, the status, the clean-up
//! ```
//!
//! A reconciliation that stops early, and that of a paused cluster, ends in [`stop`] instead.

use std::time::{Duration, Instant};

use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::crd::status::EtcdClusterStatus;

use self::rollback::Advance;
use self::writes::Writes;
use super::apply::prerequisites::{self, Ensured, Known};
use super::build::prepared::prepare;
use super::cache::ClusterKey;
use super::desired::{DesiredCluster, ExistingData, ResolvedSpec};
use super::observe::{ObservedCluster, observe};
use super::plan::{plan, requeue};
use super::state::{ControllerState, Timers};
use super::status::health::HealthInput;
use super::status::{ReconcileOutcome, report_unreadable};
use super::steady::is_steady;
use crate::k8s::error::{ReconcileError, named};
use crate::pki::CertificateState;
use crate::runtime::retry::{LONGEST, Next};

mod healing;
mod own_stores;
mod restore;
mod rollback;
mod stop;
#[cfg(test)]
pub(crate) mod tests;
mod writes;

/// The longest time that one reconciliation may take once it has its turn.
const DEADLINE: Duration = Duration::from_secs(60);

/// Brings a cluster one step closer to its spec, unless the cache shows that it is in a steady state, or its namespace is
/// terminating.
pub(crate) async fn reconcile(cluster: &ClusterKey, state: &ControllerState) -> Next {
    let name = named(cluster);
    let check = state.limits.cache_check(|| state.cache.has_changed(&name)).await;
    if let Some(next) = when_steady(&name, state) {
        state.timers(cluster, Timers::settled);
        return next;
    }
    drop(check);
    let _turn = state.limits.turn(|| state.lane(cluster)).await;
    if state.retries.is_terminating(cluster) {
        return Next::default();
    }
    // The future is large, and thousands of reconciliations may wait for their turn.
    let work = Box::pin(tokio::time::timeout(DEADLINE, observe_and_act(cluster, state)));
    let result = work.await.unwrap_or(Err(ReconcileError::Deadline(DEADLINE)));
    result.unwrap_or_else(|error| Next::failed(error).within(requeue::without_plan(state.cache.is_running(&name))))
}

/// The next action if the cluster is in a steady state. A separate function, so that waiting futures hold no decoded cluster.
fn when_steady(name: &str, state: &ControllerState) -> Option<Next> {
    let cached = state.cache.get(name).filter(|_| !state.lacks_client_secret(name))?;
    let now = Timestamp::now();
    let next = CertificateState::on(&cached.set).and_then(|certificates| certificates.next(now));
    let users = state.users(name, cached.cluster.metadata.uid.as_deref());
    // A check that is overdue in a steady state belongs to a paused or invalid cluster.
    let next = next.into_iter().chain(users.next_check.filter(|at| now < *at)).min();
    is_steady(cached, users, state.pod_defaults(), now).then(|| Next::after(next.map(|at| requeue::until(at, now))))
}

/// Reads the cluster from the API server, and acts on a rollback and on the spec.
async fn observe_and_act(cluster: &ClusterKey, state: &ControllerState) -> Result<Next, ReconcileError> {
    let context = &state.context;
    let namespace = cluster.namespace().unwrap_or_default();
    let observed = match observe(&context.client, &namespace, &cluster.name_any()).await {
        Ok(Some(mut observed)) => {
            state.cache.locate(&mut observed.pods);
            state.cache.check_tokens(&named(cluster), &mut observed.pods);
            state.cache.find_deleted_nodes(&mut observed.pvcs);
            observed
        }
        Ok(None) => {
            state.timers(cluster, Timers::settled);
            return Ok(Next::default());
        }
        Err(ReconcileError::Unreadable(unreadable)) => {
            let next = stop::extend(context, &unreadable.cluster).await;
            report_unreadable(context, &unreadable).await?;
            return Ok(next);
        }
        Err(error) => return Err(error),
    };

    // Before the spec is validated, so that an order can be refused or cancelled whatever else is wrong.
    let rollback = rollback::advance(context, &observed).await;
    if let Ok(Advance::Written) = rollback {
        return Ok(Next::after(Duration::ZERO));
    }
    let next = follow_spec(state, &observed).await?;
    Ok(match rollback {
        Ok(Advance::Waiting) => next.within(rollback::POLL),
        Ok(Advance::Idle | Advance::Written) => next,
        // An order expires, so it does not wait for the retries of other clusters.
        Err(error) => Next::failed(error).within(LONGEST),
    })
}

/// Validates the spec, and acts on it.
async fn follow_spec(state: &ControllerState, observed: &ObservedCluster) -> Result<Next, ReconcileError> {
    let (context, published) = (&state.context, observed.published());
    let existing = ExistingData::of(observed, &published);
    let resolved = match existing.resolve(&observed.cluster, None) {
        Ok(resolved) => resolved,
        Err(invalid) => {
            let next = stop::extend(context, &observed.cluster).await;
            stop::with_outcome(context, observed, ReconcileOutcome::invalid(&invalid)).await?;
            return Ok(next);
        }
    };

    Ok(match act(state, observed, &published, &existing, resolved).await {
        Ok(next) => next,
        Err(error) => {
            let next = stop::with_error(state, observed, error).await;
            next.within(requeue::without_plan(observed.is_running()))
        }
    })
}

/// Ensures the prerequisites, derives the desired state, and converges on it.
async fn act(
    state: &ControllerState,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    existing: &ExistingData,
    resolved: ResolvedSpec,
) -> Result<Next, ReconcileError> {
    let name = named(&observed.cluster);
    let is_shared = |trust: &str, anchors: &[String]| state.cache.shares_trust(&name, trust, anchors);
    let known = Known {
        users: state.users(&name, observed.cluster.metadata.uid.as_deref()),
        lacks_client_secret: state.lacks_client_secret(&name),
    };
    let ensured = prerequisites::ensure(
        &state.context,
        observed,
        published,
        existing,
        resolved,
        known,
        is_shared,
    )
    .await;
    if ensured.as_ref().is_err_and(ReconcileError::needs_user) {
        // That error is the one to report, and its retries repeat this.
        _ = stop::extend(&state.context, &observed.cluster).await;
    }
    let Ensured {
        resolved,
        results,
        deferred,
    } = ensured?;
    state.set_users(&name, results.user_state.clone());
    state.note_client_secret(&name, results.client_problem.is_some());
    let desired = DesiredCluster::new(observed, published, existing, resolved, results, state.pod_defaults());
    let next = converge(state, observed, published, &desired).await?;
    match deferred {
        Some(error) if next.error.is_none() => Err(error),
        _ => Ok(next),
    }
}

/// Plans, builds and writes.
async fn converge(
    state: &ControllerState,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    desired: &DesiredCluster,
) -> Result<Next, ReconcileError> {
    let (context, cluster) = (&state.context, &observed.cluster);
    let mut plan = plan(observed, published, desired, Timestamp::now())?;
    plan.healing.unless_braked(|since| state.hold_healing(cluster, since));
    let settled = || {
        if observed.is_running() || observed.obstacles.is_empty() {
            Next::after(requeue::when_settled(observed, desired, &plan, Timestamp::now()))
        } else {
            // Kubernetes refuses to create or to schedule the pods.
            Next::refused()
        }
    };
    if desired.spec.paused {
        let health = HealthInput::new(desired, observed, published, &plan, observed.set.as_ref());
        stop::with_outcome(context, observed, ReconcileOutcome::Paused(health)).await?;
        return Ok(settled());
    }
    let revert_delay = state.timers(cluster, |timers| timers.revert_delay(Instant::now()));
    if let Some(delay) = revert_delay.filter(|_| plan.revert.is_some()) {
        stop::without_outcome(context, observed).await?;
        return Ok(Next::after(delay));
    }

    let prepared = prepare(desired, observed, &plan, state.cache.dependents(&named(cluster)));
    let writes = Writes::new(state, observed, published, desired, &plan);
    Ok(match writes.run(prepared).await {
        // The cluster waits for something that no watch reports.
        Ok(true) => Next::after(state.timers(cluster, |timers| timers.blocked.while_blocked(rand::random()))),
        Ok(false) => {
            state.timers(cluster, |timers| timers.blocked.reset());
            settled()
        }
        Err(error) => {
            let next = stop::with_error(state, observed, error).await;
            next.within(requeue::despite_failure(observed, desired, &plan, Timestamp::now()))
        }
    })
}
