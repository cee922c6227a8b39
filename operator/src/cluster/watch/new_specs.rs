//! The specs that change while the first list of EtcdClusters comes.
//!
//! A watch brings its list first and changes after it: with 10,000 clusters, three seconds later. So a second watch, without a
//! list, runs for that long. It only names clusters. The store never hears of it, since the two watches have no common order.

use futures::{Stream, StreamExt, future, stream};
use kube::Api;
use kube::api::{DynamicObject, ListParams, ObjectMeta, WatchEvent, WatchParams};

use crate::cluster::cache::part::has_new_spec;
use crate::k8s::lenient::Lenient;

/// The clusters that get a new spec from now on. Failures are not told: the first watch brings the same, and tells its own.
pub(super) fn new_specs(api: Api<Lenient<DynamicObject>>) -> impl Stream<Item = ObjectMeta> + Send {
    let watch = async move {
        let first = api.list(&ListParams::default().limit(1)).await.ok()?;
        let now = first.metadata.resource_version?;
        api.watch(&WatchParams::default(), &now).await.ok()
    };
    let events = stream::once(watch).filter_map(future::ready).flatten();
    let events = events.take_while(|event| future::ready(event.is_ok()));
    events.filter_map(|event| {
        future::ready(match event {
            Ok(WatchEvent::Added(Lenient(cluster)) | WatchEvent::Modified(Lenient(cluster))) => {
                has_new_spec(&cluster).then_some(cluster.metadata)
            }
            _ => None,
        })
    })
}
