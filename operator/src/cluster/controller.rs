//! The queue: changes that lead to a reconciliation.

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

/// Longest wait for the first lists. Somebody may have filled a namespace with large objects, which take their time.
const PATIENCE: Duration = Duration::from_secs(120);

/// Reconciles until `stop`, and then finishes what has begun. `watching` is the client for watches, whose requests last.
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
    // The lists of one kind come after those of another: a cluster is looked at once, when all of it is known.
    let known = state.cache.clone();
    let known = stream::once(async move {
        if timeout(PATIENCE, known.beginning()).await.is_err() {
            known.begin();
        }
    });
    // Reconciliations take turns themselves, see `Turns`.
    let for_end = state.clone();
    Controller::for_stream(clusters, reader)
        .reconcile_on(changes)
        .reconcile_all_on(known)
        .graceful_shutdown_on(stop)
        .run(timed, retry, state)
        .for_each(|result| async {
            match result {
                Ok(_) => {}
                // Deleted, or pods of a cluster that works without an EtcdCluster.
                Err(ControllerError::ObjectNotFound(gone)) => {
                    for_end.remove(gone.namespace.as_deref().unwrap_or_default(), &gone.name)
                }
                // Reported by `timed`, with its cluster.
                Err(ControllerError::ReconcilerFailed(..)) => {}
                // Watches that fail are reported by `Sources`, and begin again by themselves.
                Err(error) => tracing::warn!(%error, "the queue of reconciliations failed"),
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
            tracing::debug!(cluster = name, %error, "somebody else was quicker");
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
