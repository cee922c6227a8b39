//! The watch of the nodes' metadata, for their names and zones. Its failures do not make the operator unready.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::channel::mpsc::UnboundedSender;
use k8s_openapi::api::core::v1::Node;
use kube::api::PartialObjectMeta;
use kube::runtime::reflector::ObjectRef;
use kube::runtime::watcher;
use kube::{Api, Client};
use tokio::task::yield_now;

use crate::cluster::cache::zones::NodeFeed;
use crate::cluster::cache::{Cache, ClusterKey};
use crate::k8s::lenient::{self, Lenient};
use crate::k8s::watch::events;

/// The delay after the API server has denied access to nodes, which an administrator may have chosen.
const AFTER_DENIAL: Duration = Duration::from_secs(10 * 60);

/// Feeds the zones to the cache, and sends the clusters that they affect to `changes`.
pub(super) fn run(
    client: Client,
    cache: &Arc<Cache>,
    changes: UnboundedSender<ObjectRef<ClusterKey>>,
) -> impl Future<Output = ()> + use<> {
    let api: Api<Lenient<PartialObjectMeta<Node>>> = Api::all(client);
    let mut feed = NodeFeed::new(cache);
    async move {
        // No selector: healing takes a node that is not listed for deleted.
        let mut events = std::pin::pin!(events(api, watcher::Config::default()));
        while let Some(event) = events.next().await {
            match event {
                Ok(event) => {
                    for cluster in feed.take(lenient::event(event)) {
                        // This fails only when the controller is shutting down.
                        let _ = changes.unbounded_send(cluster);
                    }
                }
                Err(error) if is_denied(&error) => {
                    feed.stop_waiting();
                    tracing::warn!(%error, "cannot read nodes; SharedZone needs the RBAC permission to list and watch them");
                    tokio::time::sleep(AFTER_DENIAL).await;
                }
                Err(error) => {
                    feed.stop_waiting();
                    tracing::debug!(%error, "the watch of nodes failed; restarting it");
                }
            }
            yield_now().await;
        }
    }
}

fn is_denied(error: &watcher::Error) -> bool {
    use watcher::Error::{InitialListFailed, WatchStartFailed};
    matches!(
        error,
        InitialListFailed(kube::Error::Api(status)) | WatchStartFailed(kube::Error::Api(status)) if status.code == 403
    ) || matches!(error, watcher::Error::WatchError(status) if status.code == 403)
}

#[cfg(test)]
mod tests {
    use futures::channel::mpsc;
    use hyper::{Request, Response};
    use kube::client::Body;
    use serde_json::json;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn without_access_to_nodes_the_operator_starts_and_rarely_asks_again() {
        let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
        let cache = Arc::<Cache>::default();
        tokio::spawn(run(Client::new(service, "ns"), &cache, mpsc::unbounded().0));
        let mut requests = 0;
        let denying = async {
            while let Some((_, send)) = server.next_request().await {
                requests += 1;
                let status = json!({ "kind": "Status", "status": "Failure", "reason": "Forbidden", "code": 403 });
                let body = Body::from(status.to_string().into_bytes());
                send.send_response(Response::builder().status(403).body(body).unwrap());
            }
        };
        tokio::time::timeout(AFTER_DENIAL / 2, denying).await.unwrap_err();
        assert!(cache.has_begun() && (1..=2).contains(&requests), "{requests}");
    }
}
