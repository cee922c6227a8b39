//! Polls the Secrets with the client certificates. The operator may not list or watch Secrets.
//!
//! All clusters share one budget of requests, so a round takes 50 s with 100 clusters, and longer with more.

use std::sync::Arc;
use std::time::Duration;

use futures::channel::mpsc::UnboundedSender;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::runtime::reflector::ObjectRef;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::cluster::cache::ClusterKey;
use crate::cluster::state::ControllerState;

/// The interval between two requests of the whole operator.
const PACE: Duration = Duration::from_millis(500);
/// The shortest time between two rounds.
const ROUND: Duration = Duration::from_secs(30);
const TIMEOUT: Duration = Duration::from_secs(5);

/// Sends the clusters whose Secret has disappeared or returned to `changes`.
pub(super) async fn run(state: Arc<ControllerState>, changes: UnboundedSender<ObjectRef<ClusterKey>>) {
    let mut next = Instant::now() + ROUND;
    loop {
        sleep_until(next).await;
        next = Instant::now() + ROUND;
        for cluster in state.cache.running_with_tls() {
            if let Some(key) = check(&state, &cluster).await {
                // This fails only when the controller is shutting down.
                _ = changes.unbounded_send(key);
            }
        }
    }
}

/// Returns the cluster if it has to be reconciled.
async fn check(state: &ControllerState, cluster: &str) -> Option<ObjectRef<ClusterKey>> {
    let (namespace, name) = cluster.split_once('/')?;
    let secret = state.cache.client_secret(cluster)?;
    let secrets: Api<Secret> = Api::namespaced(state.context.client.clone(), namespace);
    let turn = state.context.secret_polls.lock().await;
    let request = timeout(TIMEOUT, secrets.get_metadata_opt(&secret));
    let (found, ()) = tokio::join!(request, sleep(PACE));
    drop(turn);
    let is_missing = found.ok()?.ok()?.is_none();
    let was_missing = state.note_client_secret(cluster, is_missing);
    (is_missing || was_missing).then(|| ObjectRef::new(name).within(namespace))
}

#[cfg(test)]
mod tests {
    use kube::api::DynamicObject;
    use kube::runtime::watcher::Event;
    use serde_json::json;

    use super::*;
    use crate::cluster::cache::feed::Feed;
    use crate::cluster::reconcile::reconcile;
    use crate::cluster::reconcile::tests::context;
    use crate::k8s::tests::ApiServer;

    const CLUSTER: &str = "etcdclusters/db";
    const CLIENT: &str = "secrets/db-client-tls";

    /// Deletes these Secrets of a new cluster, polls, and reconciles if the poll asks for it.
    async fn after_deleting(secrets: &[&str]) -> ApiServer {
        let server = ApiServer::default();
        let state = context(server.client());
        server.objects().patch(CLUSTER, &json!({ "spec": { "size": 3 } }));
        let key = serde_json::from_value(server.objects().get(CLUSTER)).unwrap();
        assert!(reconcile(&key, &state).await.error.is_none());
        let stored = serde_json::from_value(server.objects().get(CLUSTER)).unwrap();
        Feed::<DynamicObject>::new(&state.cache).names(Event::Apply(stored));
        assert!(check(&state, "ns/db").await.is_none());
        for secret in secrets {
            assert!(!server.objects().get(secret).is_null(), "{secret}");
            server.objects().delete(secret);
        }
        let began = Instant::now();
        assert!(check(&state, "ns/db").await.is_some());
        assert!(began.elapsed() >= PACE, "the budget");
        assert!(reconcile(&key, &state).await.error.is_none());
        server
    }

    #[tokio::test(start_paused = true)]
    async fn the_client_certificate_is_issued_again_and_the_token_key_is_not() {
        let key = "secrets/db-etcd-token-key";
        let server = after_deleting(&[CLIENT, key]).await;
        let objects = server.objects();
        assert!(!objects.get(CLIENT).is_null() && objects.get(key).is_null());
    }

    #[tokio::test(start_paused = true)]
    async fn a_missing_ca_is_reported_and_not_replaced() {
        let authority = format!("secrets/{}", muster_api::Names::new("db").authority());
        let server = after_deleting(&[CLIENT, &authority]).await;
        let objects = server.objects();
        assert!(objects.get(CLIENT).is_null() && objects.get(&authority).is_null());
        let conditions = objects.get(CLUSTER)["status"]["conditions"].to_string();
        assert!(conditions.contains("Secret db-client-tls is missing"), "{conditions}");
    }
}
