//! Runs the EtcdCluster controller: connects the watches to the work queue, and retries failed reconciliations.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::{Future, StreamExt, stream};
use kube::Client;
use kube::runtime::controller::{Action, Error as ControllerError};
use kube::runtime::{Controller, reflector};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::cluster::cache::ClusterKey;
use crate::cluster::reconcile::reconcile;
use crate::cluster::state::ControllerState;
use crate::cluster::watch::Watches;
use crate::k8s::error::{ReconcileError, named};
use crate::runtime::concurrency::debounce;

/// The longest wait for the initial lists, which are slow if a namespace is full of large objects.
const INITIAL_LIST_TIMEOUT: Duration = Duration::from_secs(120);

/// Reconciles until `stop` completes, then finishes the running reconciliations. `watching` is the client for the
/// long-running watch requests.
pub(crate) async fn run(
    state: Arc<ControllerState>,
    watching: Client,
    namespace: Option<&str>,
    stop: impl Future<Output = ()> + Send + Sync + 'static,
) {
    let sources = Watches::new(watching, namespace, state.clone());
    let (reader, writer) = reflector::store();
    let clusters = sources.clusters(writer).map(Ok);
    let mut watches = JoinSet::new();
    let changes = sources.objects(&mut watches);
    // The kinds are listed one after another. Reconcile each cluster once, when all its objects are cached.
    let known = state.cache.clone();
    let known = stream::once(async move {
        if timeout(INITIAL_LIST_TIMEOUT, known.beginning()).await.is_err() {
            known.begin();
        }
    });
    // No concurrency limit here: reconciliations wait for `ConcurrencyLimits` themselves.
    let for_end = state.clone();
    Controller::for_stream(clusters, reader)
        .reconcile_on(changes)
        .reconcile_all_on(known)
        .graceful_shutdown_on(stop)
        .run(timed, retry, state)
        .for_each(|result| async {
            match result {
                Ok(_) => {}
                // The EtcdCluster was deleted, or the objects belong to a cluster that runs without one.
                Err(ControllerError::ObjectNotFound(gone)) => {
                    for_end.remove(gone.namespace.as_deref().unwrap_or_default(), &gone.name)
                }
                // `timed` has logged it, with the cluster's name.
                Err(ControllerError::ReconcilerFailed(..)) => {}
                // Not a watch failure: `Watches` logs those, and the watches restart by themselves.
                Err(error) => tracing::warn!(%error, "reconciliation work queue failed"),
            }
        })
        .await;
}

async fn timed(cluster: Arc<ClusterKey>, state: Arc<ControllerState>) -> Result<Action, ReconcileError> {
    let started = Instant::now();
    let place = state.context.vitals.metrics.queued();
    let result = reconcile(&cluster, &state).await;
    let name = named(&*cluster);
    let label = match &result {
        Ok(_) => {
            state.timers(&*cluster, |timers| timers.failures.reset());
            "ok"
        }
        Err(error) if error.is_conflict() => {
            tracing::debug!(cluster = name, %error, "write conflict; retrying");
            error.category()
        }
        Err(error) => {
            tracing::warn!(cluster = name, %error, "reconciliation failed");
            error.category()
        }
    };
    state.context.vitals.metrics.reconciled(label, started.elapsed());
    drop(place);
    if result.is_ok() {
        debounce(|| state.cache.has_changed(&name)).await;
    }
    result
}

fn retry(cluster: Arc<ClusterKey>, error: &ReconcileError, state: Arc<ControllerState>) -> Action {
    Action::requeue(state.timers(&*cluster, |timers| timers.failures.after_failure(error, rand::random())))
}
