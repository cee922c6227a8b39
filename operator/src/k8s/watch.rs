//! A watch stream for any kind, with streaming or paginated lists and a short backoff.

use std::fmt::Debug;
use std::marker::PhantomData;
use std::time::Duration;

use futures::{Stream, StreamExt, future};
use kube::api::{ObjectMeta, PartialObjectMeta};
use kube::runtime::utils::Backoff;
use kube::runtime::watcher::Event;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, Resource};
use serde::de::DeserializeOwned;

use crate::k8s::response_limits::{PAGE, is_too_long};

/// The backoff of a watch, by its number of consecutive failures. It grows late and little: with the default backoff,
/// which reaches 30 s and more, a 10 s outage of the API server left the operator without updates for 4 min.
#[derive(Debug, Default)]
pub(crate) struct WatchBackoff(u32);

impl Iterator for WatchBackoff {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        self.0 = self.0.saturating_add(1);
        // After a minute of failures, the RBAC permissions or the namespace may be gone permanently.
        Some(if self.0 <= 120 { SHORT } else { SHORT * 10 })
    }
}

impl Backoff for WatchBackoff {
    fn reset(&mut self) {
        self.0 = 0;
    }
}

/// The backoff during the first minute of failures.
pub(crate) const SHORT: Duration = Duration::from_millis(500);

/// A kind of object that can be watched.
pub(crate) trait Kind: Clone + Debug + DeserializeOwned + Send + 'static {}

impl<K: Clone + Debug + DeserializeOwned + Send + 'static> Kind for K {}

/// Watches objects. Uses streaming lists if the API server supports them, and paginated lists otherwise. Once a page
/// exceeds the response limit, the page size drops to 1.
pub(crate) fn events<K>(api: Api<K>, scope: watcher::Config) -> impl Stream<Item = watcher::Result<Event<K>>> + Send
where
    K: Resource + Kind,
{
    let mut streamed = false;
    let stream = watcher(api.clone(), scope.clone().streaming_lists()).take_while(move |event| {
        streamed |= matches!(event, Ok(Event::InitDone));
        future::ready(!event.as_ref().is_err_and(|error| refuses_to_stream(error, streamed)))
    });
    let pages = watcher(api.clone(), scope.clone().page_size(PAGE))
        .take_while(|event| future::ready(!event.as_ref().is_err_and(|error| is_too_long(error))));
    let single = watcher(api, scope.page_size(1));
    stream.chain(pages).chain(single).backoff(WatchBackoff::default())
}

/// The key of an object in a work queue: only its namespace, name and UID.
pub(crate) fn queue_key<K>(object: &ObjectMeta) -> PartialObjectMeta<K> {
    let metadata = ObjectMeta {
        name: object.name.clone(),
        namespace: object.namespace.clone(),
        uid: object.uid.clone(),
        ..ObjectMeta::default()
    };
    PartialObjectMeta {
        types: None,
        metadata,
        _phantom: PhantomData,
    }
}

/// Whether the error means that the API server does not support streaming lists. `streamed` is whether a streaming list
/// has already succeeded.
pub(crate) fn refuses_to_stream(error: &watcher::Error, streamed: bool) -> bool {
    match error {
        // Kubernetes 1.29 to 1.31 and 1.33, with the default feature gates.
        watcher::Error::WatchStartFailed(kube::Error::Api(status)) => status.is_invalid() || status.code == 400,
        // The API server's etcd does not support watch progress requests. Code 410 only asks for a relist.
        watcher::Error::WatchError(status) => !streamed && status.code != 410,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use hyper::{Request, Response};
    use k8s_openapi::api::core::v1::ConfigMap;
    use kube::Client;
    use kube::client::Body;
    use serde_json::{Value, json};

    use super::*;
    use crate::k8s::lenient::Lenient;

    /// Watches ConfigMaps on a mock API server that sends these responses. Returns the events of the first list, and
    /// the request URIs.
    async fn first_list(answers: Vec<Value>) -> (Vec<String>, Vec<String>) {
        let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
        let api: Api<Lenient<ConfigMap>> = Api::all(Client::new(service, "ns"));
        let mut requests = Vec::new();
        let answering = async {
            for answer in answers {
                let (request, send) = server.next_request().await.unwrap();
                requests.push(request.uri().to_string());
                let code = answer["code"].as_u64().unwrap_or(200) as u16;
                let body = Body::from(format!("{answer}\n").into_bytes());
                send.send_response(Response::builder().status(code).body(body).unwrap());
            }
            future::pending::<()>().await
        };
        let mut told = Vec::new();
        let listing = async {
            let mut events = std::pin::pin!(events(api, watcher::Config::default()));
            while let Some(event) = events.next().await {
                let event = event.map_or_else(|error| error.to_string(), |event| event.to_string());
                told.push(event.clone());
                if event == "InitDone" {
                    break;
                }
            }
        };
        tokio::select! {
            () = answering => {}
            () = listing => {}
        }
        (told, requests)
    }

    #[tokio::test(start_paused = true)]
    async fn a_list_comes_in_pages_from_an_api_server_that_sends_no_streams() {
        let list = json!({ "metadata": { "resourceVersion": "1" }, "items": [{ "metadata": { "name": "db" } }] });
        let refusal = json!({ "kind": "Status", "status": "Failure", "reason": "Invalid", "code": 422 });
        let (events, requests) = first_list(vec![refusal, list.clone()]).await;
        assert_eq!(events, ["Init", "InitApply(db)", "InitDone"]);
        assert!(requests[0].contains("sendInitialEvents=true"), "{requests:?}");
        assert!(requests[1].contains("limit=25"), "{requests:?}");
        // If its etcd does not support watch progress requests, the API server sends an error in the stream.
        let status = json!({ "kind": "Status", "status": "Failure", "reason": "InternalError", "code": 500 });
        let (events, _) = first_list(vec![json!({ "type": "ERROR", "object": status }), list]).await;
        assert_eq!(events, ["Init", "Init", "InitApply(db)", "InitDone"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_failure_that_passes_does_not_end_the_streams() {
        let busy = json!({ "kind": "Status", "status": "Failure", "reason": "TooManyRequests", "code": 429 });
        let end = json!({ "type": "BOOKMARK", "object": { "kind": "ConfigMap", "apiVersion": "v1", "metadata": {
            "resourceVersion": "1", "annotations": { "k8s.io/initial-events-end": "true" } } } });
        let (events, requests) = first_list(vec![busy, end]).await;
        assert_eq!(events.last().unwrap(), "InitDone", "{events:?}");
        assert!(requests[1].contains("sendInitialEvents=true"), "{requests:?}");
    }
}
