//! The watches, which fill the cache and queue the clusters that have changed.
//!
//! ```text
//!   EtcdClusters ── one by one ──▶ a changed spec is reconciled at once, with fresh reads
//!        └── initial list complete ──▶ StatefulSets, pods, … ── all lists complete ──▶ every cluster is reconciled
//! ```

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
use kube::runtime::reflector::ObjectRef;
use kube::runtime::reflector::store::Writer;
use kube::runtime::watcher;
use kube::runtime::watcher::Event;
use kube::{Api, Client, Resource};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::protocol::names::CLUSTER_LABEL;
use tokio::sync::{Mutex, watch};
use tokio::task::{JoinSet, yield_now};

use crate::cluster::cache::ClusterKey;
use crate::cluster::cache::feed::Feed;
use crate::cluster::cache::part::CachedKind;
use crate::cluster::state::ControllerState;
use crate::k8s::error::named;
use crate::k8s::lenient::{self, Lenient};
use crate::k8s::watch::{Kind, events, queue_key};

mod client_secrets;
mod new_specs;
mod nodes;

/// The longest time that an initial list waits for those of other kinds.
const LONGEST_WAIT: Duration = Duration::from_secs(15);

/// The watches of one leadership term.
pub(crate) struct Watches {
    client: Client,
    /// The namespace to watch; `None` for all.
    namespace: Option<String>,
    state: Arc<ControllerState>,
    /// Whether the initial list of EtcdClusters is complete.
    listed: watch::Sender<bool>,
    /// Serializes the initial lists of the other kinds.
    listing: Arc<Mutex<()>>,
}

impl Watches {
    pub(crate) fn new(client: Client, namespace: Option<&str>, state: Arc<ControllerState>) -> Self {
        Self {
            client,
            namespace: namespace.map(str::to_owned),
            state,
            listed: watch::Sender::new(false),
            listing: Arc::default(),
        }
    }

    /// Watches the EtcdClusters and returns those to reconcile. The objects go to the cache, and all keys to `queue`.
    pub(crate) fn clusters(&self, mut queue: Writer<ClusterKey>) -> impl Stream<Item = ClusterKey> + Send + use<> {
        let kind = ApiResource::erase::<EtcdCluster>(&());
        let api: Api<Lenient<DynamicObject>> = match &self.namespace {
            Some(namespace) => Api::namespaced_with(self.client.clone(), namespace, &kind),
            None => Api::all_with(self.client.clone(), &kind),
        };
        let mut listed = self.listed.subscribe();
        let end_of_list = async move { _ = listed.wait_for(|listed| *listed).await };
        let meanwhile = new_specs::new_specs(api.clone()).take_until(end_of_list);
        // `flatten` drops the stream once it has ended, which closes its request.
        let meanwhile = stream::iter([meanwhile]).flatten();
        let meanwhile = meanwhile.map(|cluster| (Event::Apply(queue_key(&cluster)), true));
        let all = self.names(api).map(|event| (event, false));
        let cache = self.state.cache.clone();
        stream::select(all, meanwhile).filter_map(move |(event, changed)| {
            queue.apply_watcher_event(&event);
            // Until the initial lists are complete, only changed specs are reconciled. All clusters follow then.
            let is_due = |cluster| changed || cache.has_begun() || cache.has_changed(&named(cluster));
            future::ready(match &event {
                Event::Apply(cluster) if is_due(cluster) => Some(cluster.clone()),
                _ => None,
            })
        })
    }

    /// Feeds the EtcdClusters to the cache, and returns the events for their keys.
    fn names(&self, api: Api<Lenient<DynamicObject>>) -> impl Stream<Item = Event<ClusterKey>> + Send + use<> {
        let mut feed = Feed::new(&self.state.cache);
        let (state, listed) = (self.state.clone(), self.listed.clone());
        let names = events(api, watcher::Config::default()).flat_map(move |event| {
            let event = event.map_err(|error| note_failure(&state, &error)).ok();
            let complete = matches!(event, Some(Event::InitDone));
            let names = event.map(|event| feed.names(lenient::event(event)));
            if complete {
                listed.send_replace(true);
            }
            stream::iter(names.into_iter().flatten())
        });
        // The controller starts only after an initial list, so send an empty one first.
        stream::iter([Event::Init, Event::InitDone]).chain(names)
    }

    /// Spawns the watches of the clusters' objects on `tasks`, and returns the clusters whose objects change. The
    /// `PartialObjectMeta` watches request only metadata.
    pub(crate) fn objects(&self, tasks: &mut JoinSet<()>) -> mpsc::UnboundedReceiver<ObjectRef<ClusterKey>> {
        let (changes, changed) = mpsc::unbounded();
        // An operator for some namespaces has only Roles, which cannot give access to nodes.
        if self.namespace.is_none() {
            tasks.spawn(nodes::run(self.client.clone(), &self.state.cache, changes.clone()));
        }
        tasks.spawn(client_secrets::run(self.state.clone(), changes.clone()));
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

    /// Runs the watch of one kind, once the EtcdClusters are listed.
    fn changes<K>(&self, changes: mpsc::UnboundedSender<ObjectRef<ClusterKey>>) -> impl Future<Output = ()> + use<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + CachedKind + Kind,
    {
        let api: Api<Lenient<K>> = match &self.namespace {
            Some(namespace) => Api::namespaced(self.client.clone(), namespace),
            None => Api::all(self.client.clone()),
        };
        let (state, mut listed) = (self.state.clone(), self.listed.subscribe());
        let mut feed = Feed::new(&state.cache);
        let listing = self.listing.clone();
        async move {
            // An error means that the EtcdCluster watch has stopped.
            let _ = listed.wait_for(|listed| *listed).await;
            let events = events(api, watcher::Config::default().labels(CLUSTER_LABEL));
            let mut events = std::pin::pin!(in_turn(events, listing).await);
            while let Some(event) = events.next().await {
                match event {
                    Ok(event) => {
                        for cluster in feed.take(lenient::event(event)) {
                            // This fails only when the controller is shutting down.
                            let _ = changes.unbounded_send(cluster);
                        }
                    }
                    Err(error) => note_failure(&state, &error),
                }
                // A list of thousands of objects must not starve other tasks.
                yield_now().await;
            }
        }
    }
}

/// Waits for a watch's turn, which lasts until its initial list completes or fails. Ten long lists at once would finish
/// no sooner, and would leave the API server no capacity for a cluster that a user has just changed.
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

/// Records a watch failure. If failures persist, the operator stops waiting for the initial lists.
fn note_failure(state: &ControllerState, error: &watcher::Error) {
    let (cache, now) = (&state.cache, Instant::now());
    if cache.watches.failed(error.to_string(), now) {
        tracing::warn!(%error, "watch failed; restarting it");
    }
    if cache.watches.problem(now).is_some() {
        cache.mark_begun();
    }
}

#[cfg(test)]
mod tests {
    use hyper::{Request, Response};
    use kube::client::Body;
    use serde_json::json;

    use super::*;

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
        let state = Arc::new(crate::cluster::reconcile::tests::context(client.clone()));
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
        let clusters = Watches::new(client, None, state).clusters(writer);
        let due = clusters
            .take_until(tokio::time::sleep(Duration::from_millis(500)))
            .map(|cluster| named(&cluster));
        assert_eq!(due.collect::<Vec<_>>().await, ["ns/scaled"]);
        assert!(queue.get(&ObjectRef::new("scaled").within("ns")).is_some());
    }
}
