//! The watches: what they bring goes into the store, and the names of clusters to the queue.
//!
//! ```text
//!   EtcdClusters ── one by one ──▶ a changed spec is acted on at once, with fresh reads
//!        └── first list complete ──▶ StatefulSets, pods, … ── all lists complete ──▶ every cluster is looked at
//! ```

use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::channel::mpsc;
use futures::{Stream, StreamExt, future, stream};
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Service, ServiceAccount};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use kube::api::{ApiResource, DynamicObject, PartialObjectMeta};
use kube::runtime::WatchStreamExt;
use kube::runtime::reflector::ObjectRef;
use kube::runtime::reflector::store::Writer;
use kube::runtime::utils::Backoff;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Api, Client, Resource};
use muster_api::cluster::EtcdCluster;
use muster_api::names::CLUSTER_LABEL;
use serde::de::DeserializeOwned;
use tokio::sync::{Mutex, watch};
use tokio::task::{JoinSet, yield_now};

use crate::cluster::cache::feed::{Feed, key};
use crate::cluster::cache::part::Part;
use crate::cluster::controller::ClusterKey;
use crate::k8s::error::named;
use crate::k8s::lenient::{self, Readable};
use crate::k8s::response_limits::{PAGE, is_too_long};
use crate::runtime::context::Context;

mod new_specs;

/// The pause of a watch that failed so many times in a row. It grows late and little: with the usual pauses, which grow
/// to half a minute and more, the operator saw nothing for four minutes after ten seconds without API server.
#[derive(Debug, Default)]
struct Pause(u32);

impl Iterator for Pause {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        self.0 = self.0.saturating_add(1);
        // A minute later, the rights or the namespace may be gone for good.
        Some(if self.0 <= 120 { SHORT } else { SHORT * 10 })
    }
}

impl Backoff for Pause {
    fn reset(&mut self) {
        self.0 = 0;
    }
}

/// The pause after one of the first failures.
const SHORT: Duration = Duration::from_millis(500);
/// Longest wait of a first list for those of other kinds.
const LONGEST_WAIT: Duration = Duration::from_secs(15);

/// The watches of one term.
pub(crate) struct Sources {
    client: Client,
    /// The only namespace, if not all.
    namespace: Option<String>,
    context: Arc<Context>,
    /// True once the first list of EtcdClusters is complete.
    listed: watch::Sender<bool>,
    /// The turn of the other first lists.
    listing: Arc<Mutex<()>>,
}

impl Sources {
    pub(crate) fn new(client: Client, namespace: Option<&str>, context: Arc<Context>) -> Self {
        Self {
            client,
            namespace: namespace.map(str::to_owned),
            context,
            listed: watch::Sender::new(false),
            listing: Arc::default(),
        }
    }

    /// The EtcdClusters that are to be looked at. Whole ones go to the store, and the names of all to `queue`.
    pub(crate) fn clusters(&self, mut queue: Writer<ClusterKey>) -> impl Stream<Item = ClusterKey> + Send + use<> {
        let kind = ApiResource::erase::<EtcdCluster>(&());
        let api: Api<Readable<DynamicObject>> = match &self.namespace {
            Some(namespace) => Api::namespaced_with(self.client.clone(), namespace, &kind),
            None => Api::all_with(self.client.clone(), &kind),
        };
        let mut listed = self.listed.subscribe();
        let end_of_list = async move { _ = listed.wait_for(|listed| *listed).await };
        let meanwhile = new_specs::new_specs(api.clone()).take_until(end_of_list);
        // `flatten` drops a stream that has ended, and with it the request.
        let meanwhile = stream::iter([meanwhile]).flatten();
        let meanwhile = meanwhile.map(|cluster| (Event::Apply(key(&cluster)), true));
        let all = self.names(api).map(|event| (event, false));
        let watched = self.context.watched.clone();
        stream::select(all, meanwhile).filter_map(move |(event, changed)| {
            queue.apply_watcher_event(&event);
            // All clusters are looked at when the watches have brought everything. Until then only who waits for the operator is.
            let is_due = |cluster| changed || watched.has_begun() || watched.has_changed(&named(cluster));
            future::ready(match &event {
                Event::Apply(cluster) if is_due(cluster) => Some(cluster.clone()),
                _ => None,
            })
        })
    }

    /// Watches the EtcdClusters for the store; returns what that says of their names.
    fn names(&self, api: Api<Readable<DynamicObject>>) -> impl Stream<Item = Event<ClusterKey>> + Send + use<> {
        let mut feed = Feed::new(&self.context.watched);
        let (context, listed) = (self.context.clone(), self.listed.clone());
        let names = events(api, watcher::Config::default()).flat_map(move |event| {
            let event = event.map_err(|error| note_failure(&context, &error)).ok();
            let complete = matches!(event, Some(Event::InitDone));
            let names = event.map(|event| feed.names(lenient::event(event)));
            if complete {
                listed.send_replace(true);
            }
            stream::iter(names.into_iter().flatten())
        });
        // The queue acts on nothing before the end of a first list: here it is an empty one.
        stream::iter([Event::Init, Event::InitDone]).chain(names)
    }

    /// Watches the objects of the clusters for as long as the tasks live, and sends the clusters of which one says
    /// something new. Of the kinds by their metadata nothing else is asked for.
    pub(crate) fn objects(&self, tasks: &mut JoinSet<()>) -> mpsc::UnboundedReceiver<ObjectRef<ClusterKey>> {
        let (changes, changed) = mpsc::unbounded();
        tasks.spawn(self.changes::<StatefulSet>(changes.clone()));
        tasks.spawn(self.changes::<ConfigMap>(changes.clone()));
        tasks.spawn(self.changes::<Pod>(changes.clone()));
        tasks.spawn(self.changes::<PartialObjectMeta<PersistentVolumeClaim>>(changes.clone()));
        tasks.spawn(self.changes::<PartialObjectMeta<Service>>(changes.clone()));
        tasks.spawn(self.changes::<PartialObjectMeta<ServiceAccount>>(changes.clone()));
        tasks.spawn(self.changes::<PartialObjectMeta<Role>>(changes.clone()));
        tasks.spawn(self.changes::<PartialObjectMeta<RoleBinding>>(changes.clone()));
        tasks.spawn(self.changes::<PartialObjectMeta<PodDisruptionBudget>>(changes.clone()));
        tasks.spawn(self.changes::<PartialObjectMeta<NetworkPolicy>>(changes));
        changed
    }

    /// The work of one watch.
    fn changes<K>(&self, changes: mpsc::UnboundedSender<ObjectRef<ClusterKey>>) -> impl Future<Output = ()> + use<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Part + Kind,
    {
        let api: Api<Readable<K>> = match &self.namespace {
            Some(namespace) => Api::namespaced(self.client.clone(), namespace),
            None => Api::all(self.client.clone()),
        };
        let (context, mut listed) = (self.context.clone(), self.listed.subscribe());
        let mut feed = Feed::new(&context.watched);
        let listing = self.listing.clone();
        async move {
            // An error means that nobody lists the EtcdClusters any more.
            let _ = listed.wait_for(|listed| *listed).await;
            let events = events(api, watcher::Config::default().labels(CLUSTER_LABEL));
            let mut events = std::pin::pin!(in_turn(events, listing).await);
            while let Some(event) = events.next().await {
                match event {
                    Ok(event) => {
                        for cluster in feed.take(lenient::event(event)) {
                            // Without a receiver the work ends.
                            let _ = changes.unbounded_send(cluster);
                        }
                    }
                    Err(error) => note_failure(&context, &error),
                }
                // A list of many thousands lets others run.
                yield_now().await;
            }
        }
    }
}

/// Waits for a watch's turn, which it has until its first list is complete or fails. Ten long lists at once leave the API server
/// no time for the cluster that somebody has just changed, and are not done sooner.
async fn in_turn<K, S>(events: S, listing: Arc<Mutex<()>>) -> impl Stream<Item = S::Item>
where
    S: Stream<Item = watcher::Result<Event<K>>>,
{
    let mut turn = tokio::time::timeout(LONGEST_WAIT, listing.lock_owned()).await.ok();
    events.inspect(move |event| {
        if matches!(event, Ok(Event::InitDone) | Err(_)) {
            drop(turn.take());
        }
    })
}

/// A kind of object that can be watched.
pub(crate) trait Kind: Clone + Debug + DeserializeOwned + Send + 'static {}

impl<K: Clone + Debug + DeserializeOwned + Send + 'static> Kind for K {}

/// The events of a watch. Its lists come object by object from an API server that can do that, and else in pages; of one
/// object each, once a page was too long.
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
    stream.chain(pages).chain(single).backoff(Pause::default())
}

/// True if the API server does not send lists object by object. `streamed` tells if it has done so before.
fn refuses_to_stream(error: &watcher::Error, streamed: bool) -> bool {
    match error {
        // Kubernetes 1.29 to 1.31 and 1.33, as long as nobody changes their feature gates.
        watcher::Error::WatchStartFailed(kube::Error::Api(status)) => status.is_invalid() || status.code == 400,
        // An etcd that cannot tell how far its watches are. Code 410 asks for another list.
        watcher::Error::WatchError(status) => !streamed && status.code != 410,
        _ => false,
    }
}

/// Notes that a watch has failed. If that lasts, the clusters are looked after without it.
fn note_failure(context: &Context, error: &watcher::Error) {
    let (watched, now) = (&context.watched, Instant::now());
    if watched.watches.failed(error.to_string(), now) {
        tracing::warn!(%error, "a watch failed and starts again");
    }
    if watched.watches.problem(now).is_some() {
        watched.begin();
    }
}

#[cfg(test)]
mod tests {
    use hyper::{Request, Response};
    use kube::client::Body;
    use serde_json::{Value, json};

    use super::*;

    /// Watches ConfigMaps of an API server that gives these answers; returns the events of the first list, and the
    /// requests.
    async fn first_list(answers: Vec<Value>) -> (Vec<String>, Vec<String>) {
        let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
        let api: Api<Readable<ConfigMap>> = Api::all(Client::new(service, "ns"));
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
        // An API server whose etcd does not tell how far its watches are says so in the stream.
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

    #[tokio::test(start_paused = true)]
    async fn a_first_list_waits_for_the_one_before_unless_that_fails_or_hangs() {
        for (last, waits) in [
            (Ok(Event::InitApply(())), LONGEST_WAIT),
            (Ok(Event::InitDone), Duration::ZERO),
            (Err(watcher::Error::NoResourceVersion), Duration::ZERO),
        ] {
            let listing = Arc::new(Mutex::new(()));
            let mut before = in_turn(stream::iter([last]), listing.clone()).await;
            before.next().await;
            let start = tokio::time::Instant::now();
            let _next = in_turn::<(), _>(stream::empty(), listing).await;
            assert_eq!(start.elapsed(), waits);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_spec_that_changes_does_not_wait_for_the_first_list() {
        let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
        let client = Client::new(service, "ns");
        let context = Arc::new(crate::cluster::reconcile::tests::context(client.clone()));
        let modified = |name: &str, generation: i64| {
            let metadata = json!({ "name": name, "namespace": "ns", "generation": generation });
            let object = json!({ "metadata": metadata, "status": { "observedGeneration": 1 } });
            format!(r#"{{"type":"MODIFIED","object":{object}}}"#)
        };
        tokio::spawn(async move {
            let mut unanswered = Vec::new();
            while let Some((request, send)) = server.next_request().await {
                let query = request.uri().to_string();
                let answer = if query.contains("limit=1") {
                    json!({ "metadata": { "resourceVersion": "7" }, "items": [] }).to_string()
                } else if query.contains("resourceVersion=7") {
                    format!("{}\n{}\n", modified("same", 1), modified("scaled", 2))
                } else {
                    unanswered.push(send);
                    continue;
                };
                send.send_response(Response::new(Body::from(answer.into_bytes())));
            }
        });
        let (queue, writer) = kube::runtime::reflector::store();
        let clusters = Sources::new(client, None, context).clusters(writer);
        let due = clusters
            .take_until(tokio::time::sleep(SHORT))
            .map(|cluster| named(&cluster));
        assert_eq!(due.collect::<Vec<_>>().await, ["ns/scaled"]);
        assert!(queue.get(&ObjectRef::new("scaled").within("ns")).is_some());
    }
}
