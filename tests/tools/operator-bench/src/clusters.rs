//! The EtcdClusters: their creation, and the change of one size.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{ObjectMeta, Patch, PatchParams, PostParams};
use kube::{Api, Client, ResourceExt as _};
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_test_support::wait::{secs, until_every};
use serde_json::json;

/// Clusters in one namespace.
const IN_NAMESPACE: usize = 100;
/// Requests at a time.
pub(crate) const AT_A_TIME: usize = 16;

/// A group of EtcdClusters.
pub(crate) struct Clusters {
    pub(crate) client: Client,
    pub(crate) count: usize,
    size: i32,
    /// The beginning of the namespaces' names.
    prefix: &'static str,
}

impl Clusters {
    pub(crate) fn new(client: Client, prefix: &'static str, count: usize, size: i32) -> Self {
        Self {
            client,
            count,
            size,
            prefix,
        }
    }

    /// The namespace and the name of a cluster.
    pub(crate) fn place(&self, index: usize) -> (String, String) {
        let namespace = format!("{}-{:03}", self.prefix, index / IN_NAMESPACE);
        (namespace, format!("etcd-{index:05}"))
    }

    /// Creates their namespaces, and returns the names.
    pub(crate) async fn create_namespaces(&self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        let namespaces: Api<Namespace> = Api::all(self.client.clone());
        for index in (0..self.count).step_by(IN_NAMESPACE) {
            let metadata = ObjectMeta {
                name: Some(self.place(index).0),
                ..ObjectMeta::default()
            };
            let namespace = Namespace {
                metadata,
                ..Namespace::default()
            };
            names.push(namespaces.create(&PostParams::default(), &namespace).await?.name_any());
        }
        Ok(names)
    }

    /// Creates all of them.
    pub(crate) async fn create(&self) -> Result<()> {
        self.each(async |namespace, name| {
            let clusters: Api<EtcdCluster> = Api::namespaced(self.client.clone(), &namespace);
            let cluster = EtcdCluster::new(&name, EtcdClusterSpec::of_size(self.size));
            clusters.create(&PostParams::default(), &cluster).await?;
            Ok(())
        })
        .await
    }

    /// Does something for each cluster, several at a time.
    pub(crate) async fn each(&self, act: impl AsyncFn(String, String) -> Result<()>) -> Result<()> {
        let act = &act;
        let all = stream::iter((0..self.count).map(|index| async move {
            let (namespace, name) = self.place(index);
            act(namespace, name.clone()).await.context(name)
        }));
        all.buffer_unordered(AT_A_TIME).try_collect().await
    }

    /// Adds two members to a cluster, and takes them back; returns the time until its StatefulSet had them.
    pub(crate) async fn change_size(&self, index: usize) -> Result<Duration> {
        let (namespace, name) = self.place(index);
        let clusters: Api<EtcdCluster> = Api::namespaced(self.client.clone(), &namespace);
        let sets: Api<StatefulSet> = Api::namespaced(self.client.clone(), &namespace);
        let mut took = Duration::ZERO;
        for size in [self.size + 2, self.size] {
            let patch = Patch::Merge(json!({ "spec": { "size": size } }));
            clusters.patch(&name, &PatchParams::default(), &patch).await?;
            let changed = Instant::now();
            let acted_on = format!("{size} replicas of StatefulSet {name}");
            until_every(&acted_on, secs(600), Duration::from_millis(5), async || {
                let replicas = sets.get(&name).await?.spec.and_then(|spec| spec.replicas);
                ensure!(replicas == Some(size), "it has {replicas:?}");
                Ok(())
            })
            .await?;
            took = took.max(changed.elapsed());
        }
        Ok(took)
    }
}
