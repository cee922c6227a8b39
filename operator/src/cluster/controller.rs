//! Runs the EtcdCluster controller: connects the watches to the work queue, and retries failed reconciliations.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::{Future, FutureExt, StreamExt, stream};
use kube::Client;
use kube::runtime::controller::{Action, Error as ControllerError};
use kube::runtime::reflector::Store;
use kube::runtime::{Controller, reflector};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::cluster::cache::ClusterKey;
use crate::cluster::reconcile::reconcile;
use crate::cluster::state::ControllerState;
use crate::cluster::watch::Watches;
use crate::k8s::error::named;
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
    let cache = state.cache.clone();
    let initial_lists = stream::once(async move {
        if timeout(INITIAL_LIST_TIMEOUT, cache.wait_until_begun()).await.is_err() {
            cache.mark_begun();
        }
    });
    // No concurrency limit here: reconciliations wait for `ConcurrencyLimits` themselves.
    let for_end = state.clone();
    Controller::for_stream(clusters, reader.clone())
        .reconcile_on(changes)
        .reconcile_on(state.retries.clone().released(reader.clone()))
        .reconcile_all_on(initial_lists)
        .graceful_shutdown_on(stop)
        .run(
            |cluster, state| timed(cluster, state, reader.clone()).map(Ok),
            |_, never: &!, _| match *never {},
            state,
        )
        .for_each(|result| async {
            match result {
                Ok(_) => {}
                // The EtcdCluster was deleted, or the objects belong to a cluster that runs without one.
                Err(ControllerError::ObjectNotFound(gone)) => {
                    for_end.remove(gone.namespace.as_deref().unwrap_or_default(), &gone.name)
                }
                // Not a watch failure: `Watches` logs those, and the watches restart by themselves.
                Err(error) => tracing::warn!(%error, "reconciliation work queue failed"),
            }
        })
        .await;
}

/// Reconciles a cluster, logs and counts the result, and returns when to reconcile it again.
async fn timed(cluster: Arc<ClusterKey>, state: Arc<ControllerState>, clusters: Store<ClusterKey>) -> Action {
    let (name, started) = (named(&*cluster), Instant::now());
    if state.cache.take_earlier_refusal(&name) {
        state.retries.resume(&*cluster);
        return Action::await_change();
    }
    let place = state.context.vitals.metrics.queued();
    let next = reconcile(&cluster, &state).await;
    match &next.error {
        None => {}
        Some(error) if error.is_conflict() => tracing::debug!(cluster = name, %error, "write conflict; retrying"),
        Some(error) if error.is_namespace_terminating() => {
            tracing::info!(
                cluster = name,
                "the namespace is terminating; its EtcdClusters are not reconciled"
            )
        }
        Some(error) => tracing::warn!(cluster = name, %error, "reconciliation failed"),
    }
    let label = next.error.as_ref().map_or("ok", |error| error.category());
    state.context.vitals.metrics.reconciled(label, started.elapsed());
    drop(place);
    let running = state.cache.is_running(&name);
    let action = state.retries.record(&*cluster, &next, running, &clusters);
    if next.error.is_none() {
        debounce(|| state.cache.has_changed(&name)).await;
    }
    action
}

#[cfg(test)]
mod tests {
    use kube::api::DynamicObject;
    use kube::runtime::watcher::Event;
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::cache::brake::Brake;
    use crate::cluster::cache::feed::Feed;
    use crate::cluster::reconcile::tests::context;
    use crate::k8s::tests::{ApiServer, store};
    use crate::runtime::concurrency::Lane;

    fn create(server: &ApiServer, name: &str) -> Value {
        let (key, mut objects) = (format!("etcdclusters/{name}"), server.objects());
        objects.patch(&key, &json!({ "spec": { "size": 3 } }));
        objects.get(&key)
    }

    fn key(cluster: &Value) -> ClusterKey {
        serde_json::from_value(cluster.clone()).unwrap()
    }

    /// The number of requests that one reconciliation sends.
    async fn cost(server: &ApiServer, state: &Arc<ControllerState>, key: &ClusterKey, all: &[ClusterKey]) -> usize {
        server.objects().requests = 0;
        timed(Arc::new(key.clone()), state.clone(), store(all)).await;
        server.objects().requests
    }

    #[tokio::test(start_paused = true)]
    async fn one_refusal_spares_a_terminating_namespace_but_not_its_successor() {
        let server = ApiServer::default();
        let state = Arc::new(context(server.client()));
        let mut keys = ["a", "b"].map(|name| key(&create(&server, name)));
        server.objects().terminating = true;
        assert!(cost(&server, &state, &keys[0], &keys).await > 0);
        for key in &keys {
            assert_eq!(cost(&server, &state, key, &keys).await, 0);
        }
        server.objects().terminating = false;
        keys[1].metadata.uid = Some("recreated".into());
        cost(&server, &state, &keys[1], &keys).await;
        assert!(!server.objects().get("statefulsets/b").is_null());
    }

    #[tokio::test(start_paused = true)]
    async fn a_restart_costs_a_refused_cluster_no_request_until_its_turn_or_a_change() {
        let server = ApiServer::default();
        let before = Arc::new(context(server.client()));
        let keys = [key(&create(&server, "db"))];
        server.objects().rejected.insert("services/db", "exceeded quota");
        cost(&server, &before, &keys[0], &keys).await;

        let state = Arc::new(ControllerState::new(before.context.clone(), Brake::new(2).into()));
        let mut feed = Feed::<DynamicObject>::new(&state.cache);
        let stored = server.objects().get("etcdclusters/db");
        feed.names(Event::InitApply(serde_json::from_value(stored).unwrap()));
        feed.names(Event::InitDone);
        assert_eq!(cost(&server, &state, &keys[0], &keys).await, 0);
        let mut released = Box::pin(state.retries.clone().released(store(&keys)));
        assert_eq!(released.next().await.unwrap().name, "db");
        assert!(cost(&server, &state, &keys[0], &keys).await > 0);

        let mut new = create(&server, "new");
        for (namespace, lane) in [("ns", Lane::Failing), ("other", Lane::New)] {
            new["metadata"]["namespace"] = namespace.into();
            feed.names(Event::Apply(serde_json::from_value(new.clone()).unwrap()));
            assert_eq!(state.lane(&key(&new)), lane);
        }
    }
}
