//! Detects the specs that change during the initial list of EtcdClusters.
//!
//! A watch delivers changes only after its list, which takes 3 s with 10,000 clusters. A second watch, without a list,
//! covers that time. It only queues clusters and never writes to the cache, because the events of two watches have no
//! common order.

use futures::{Stream, StreamExt, future, stream};
use kube::Api;
use kube::api::{DynamicObject, ListParams, ObjectMeta, WatchEvent, WatchParams};

use crate::cluster::cache::part::has_new_spec;
use crate::k8s::lenient::Lenient;

/// The clusters whose spec changes from now on. Errors are ignored: the main watch delivers the same changes, and
/// reports its own errors.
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
