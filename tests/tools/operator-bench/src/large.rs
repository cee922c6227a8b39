//! Large objects with the operator's label, as anybody may write them into a namespace of their own.

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::Api;
use kube::api::PostParams;
use muster_api::protocol::names::Names;
use serde_json::json;

use crate::clusters::Clusters;

/// Length of the text in each of them: almost what etcd takes.
const LENGTH: usize = 1 << 20;
/// Requests at a time.
const AT_A_TIME: usize = 2;

/// Writes so many ConfigMaps and pods that seem to belong to the first cluster. Their text takes six times its length
/// in an answer.
pub(crate) async fn write(clusters: &Clusters, count: usize) -> Result<()> {
    let (namespace, cluster) = clusters.place(0);
    let (labels, text) = (Names::new(cluster).pod_labels(), "<".repeat(LENGTH));
    let maps: Api<ConfigMap> = Api::namespaced(clusters.client.clone(), &namespace);
    let pods: Api<Pod> = Api::namespaced(clusters.client.clone(), &namespace);
    let (maps, pods, labels, text) = (&maps, &pods, &labels, &text);
    let all = stream::iter((0..count).map(|index| async move {
        let metadata = json!({ "name": format!("large-{index}"), "labels": labels });
        let map = json!({ "metadata": metadata, "data": { "text": text } });
        maps.create(&PostParams::default(), &serde_json::from_value(map)?)
            .await?;
        let container =
            json!({ "name": "c", "image": "none.invalid/none", "env": [{ "name": "TEXT", "value": text }] });
        let pod = json!({ "metadata": metadata, "spec": { "containers": [container] } });
        pods.create(&PostParams::default(), &serde_json::from_value(pod)?)
            .await?;
        Ok(())
    }));
    all.buffer_unordered(AT_A_TIME).try_collect().await
}
