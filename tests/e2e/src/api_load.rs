//! Clients of a second API server that stores its objects in the cluster under test. They count failed requests and never retry,
//! like kubectl and many controllers.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::TryStreamExt as _;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::api::{DeleteParams, Patch, PatchParams, PostParams, WatchEvent, WatchParams};
use kube::config::{Config, KubeConfigOptions};
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;
use tokio::task::JoinHandle;

use crate::cluster::{Cluster, service_host};
use crate::wait::{secs, until};

/// Clients that work side by side.
const CLIENTS: u32 = 4;
/// Pause between two requests of one client.
const PAUSE: Duration = Duration::from_millis(10);
/// Time that the API server gets to answer.
const PATIENCE: Duration = Duration::from_secs(20);

/// The clients at work.
pub(crate) struct ApiLoad {
    notes: Rc<Notes>,
    tasks: Vec<JoinHandle<()>>,
    watch: JoinHandle<()>,
}

#[derive(Default)]
struct Notes {
    stop: Cell<bool>,
    started: Cell<Option<Instant>>,
    requests: Cell<usize>,
    failures: RefCell<Vec<String>>,
    /// The last success, and the longest time between two.
    succeeded: Cell<Option<Instant>>,
    pause: Cell<Duration>,
    /// The objects that were created, and those that the watch has reported.
    made: RefCell<BTreeSet<String>>,
    seen: RefCell<BTreeSet<String>>,
    /// Watches that ended and were begun again where they were.
    watches: Cell<usize>,
}

impl Notes {
    /// Counts a request, and keeps its failure.
    fn count<T>(&self, what: impl Display, outcome: Result<T, impl Display>) -> Option<T> {
        self.requests.set(self.requests.get() + 1);
        if outcome.is_ok() {
            let gap = self
                .succeeded
                .replace(Some(Instant::now()))
                .map_or(Duration::ZERO, |last| last.elapsed());
            self.pause.set(self.pause.get().max(gap));
        }
        outcome.map_err(|error| self.fail(what, error)).ok()
    }

    fn fail(&self, what: impl Display, error: impl Display) {
        let at = self.started.get().map_or(0.0, |start| start.elapsed().as_secs_f64());
        self.failures.borrow_mut().push(format!("{at:.1} s: {what}: {error}"));
    }
}

/// Starts an API server that reaches etcd through the cluster's Service; returns its URL.
pub(crate) async fn serve(cluster: &Cluster<'_>) -> Result<String> {
    let bed = cluster.cx.world.bed.clone();
    let down = bed.clone();
    cluster.cx.at_end("the second API server", async move {
        down.call(&["client-api", "down"]).await.map(drop)
    });
    cluster.cx.step("an API server with its objects in this cluster");
    let scheme = if cluster.has_tls() { "https" } else { "http" };
    let etcd = format!(
        "{scheme}://{}:2379",
        service_host(cluster.name(), &cluster.cx.namespace)
    );
    let files = certificates(cluster).await?;
    let mut command = vec!["client-api", "up", &etcd];
    command.extend(files.iter().filter_map(|file| file.to_str()));
    bed.call(&command).await
}

impl ApiLoad {
    /// Starts an API server on the cluster, and its clients.
    pub(crate) async fn start(cluster: &Cluster<'_>) -> Result<Self> {
        let url = serve(cluster).await?;
        let mut config = Config::from_kubeconfig(&KubeConfigOptions::default()).await?;
        config.cluster_url = url.parse().context("the second API server's address")?;
        config.read_timeout = Some(PATIENCE);
        let api: Api<ConfigMap> = Api::namespaced(Client::try_from(config)?, "default");
        until("the second API server's default namespace", secs(30), async || {
            // That of an earlier load is older than what this server can watch from.
            if api.get_opt("first").await?.is_some() {
                api.delete("first", &DeleteParams::default()).await?;
            }
            Ok(api.create(&PostParams::default(), &object("first")).await.map(drop)?)
        })
        .await?;
        let notes = Rc::new(Notes::default());
        notes.started.set(Some(Instant::now()));
        let version = api.get("first").await?.resource_version().context("no version")?;
        let watch = tokio::task::spawn_local(watch(api.clone(), version, Rc::clone(&notes)));
        let tasks = (0..CLIENTS)
            .map(|client| tokio::task::spawn_local(work(client, api.clone(), Rc::clone(&notes))))
            .collect();
        Ok(Self { notes, tasks, watch })
    }

    /// The longest time without a successful request, and the requests that failed, since the last call.
    pub(crate) fn report(&self) -> (Duration, Vec<String>) {
        (self.notes.pause.take(), self.notes.failures.take())
    }

    /// Stops the clients; returns the requests that failed.
    pub(crate) async fn finish(self, cluster: &Cluster<'_>) -> Result<Vec<String>> {
        self.notes.stop.set(true);
        for task in self.tasks {
            task.await.context("a client")?;
        }
        let notes = &self.notes;
        let complete = until("the watch to tell of every object", secs(20), async || {
            let (made, seen) = (notes.made.borrow(), notes.seen.borrow());
            let missing: Vec<_> = made.difference(&seen).take(3).collect();
            ensure!(missing.is_empty(), "not {missing:?}");
            Ok(())
        })
        .await;
        self.watch.abort();
        complete?;
        let failures = notes.failures.take();
        cluster.cx.note(format!(
            "{} requests to an API server on this cluster, {} failed since the last report; {} objects watched over {} watches",
            notes.requests.get(),
            failures.len(),
            notes.made.borrow().len(),
            notes.watches.get()
        ));
        for failure in failures.iter().take(10) {
            cluster.cx.step(failure);
        }
        Ok(failures)
    }
}

/// The files that a kube-apiserver needs for a cluster with TLS: CA, certificate and key.
async fn certificates(cluster: &Cluster<'_>) -> Result<Vec<PathBuf>> {
    if !cluster.has_tls() {
        return Ok(Vec::new());
    }
    let folder = cluster.cx.world.bed.root().join("out/client-api");
    std::fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    let api: Api<Secret> = Api::namespaced(cluster.cx.world.client.clone(), &cluster.cx.namespace);
    let data = api.get(&format!("{}-client-tls", cluster.name())).await?.data;
    let data = data.context("a Secret without data")?;
    ["ca.crt", "tls.crt", "tls.key"]
        .into_iter()
        .map(|name| {
            let file = folder.join(name);
            std::fs::write(&file, &data.get(name).context(name)?.0)?;
            Ok(file)
        })
        .collect()
}

fn object(name: &str) -> ConfigMap {
    ConfigMap {
        metadata: kube::core::ObjectMeta {
            name: Some(name.to_owned()),
            ..Default::default()
        },
        ..Default::default()
    }
}

/// Makes an object, reads it, changes it and deletes it, again and again. Reads without a version are etcd's own.
async fn work(client: u32, api: Api<ConfigMap>, notes: Rc<Notes>) {
    let mut n = 0;
    while !notes.stop.get() {
        n += 1;
        let name = format!("client-{client}-{n}");
        let made = api.create(&PostParams::default(), &object(&name)).await;
        let made = notes.count("create", made);
        tokio::time::sleep(PAUSE).await;
        if made.is_none() {
            continue;
        }
        notes.made.borrow_mut().insert(name.clone());
        notes.count("get", api.get(&name).await);
        tokio::time::sleep(PAUSE).await;
        let change = Patch::Merge(json!({ "data": { "n": n.to_string() } }));
        notes.count("patch", api.patch(&name, &PatchParams::default(), &change).await);
        tokio::time::sleep(PAUSE).await;
        notes.count("delete", api.delete(&name, &DeleteParams::default()).await);
        tokio::time::sleep(PAUSE).await;
    }
}

/// Watches without listing again: a closed watch resumes from its last version, as in every client.
async fn watch(api: Api<ConfigMap>, mut version: String, notes: Rc<Notes>) {
    loop {
        notes.watches.set(notes.watches.get() + 1);
        let begun = api.watch(&WatchParams::default().timeout(280), &version).await;
        let Some(stream) = notes.count("watch", begun) else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        futures::pin_mut!(stream);
        // A closed stream is no failure. An error in the stream means that the API server cannot resume the watch.
        while let Ok(Some(event)) = stream.try_next().await {
            match event {
                WatchEvent::Added(object) | WatchEvent::Modified(object) | WatchEvent::Deleted(object) => {
                    version = object.resource_version().unwrap_or(version);
                    notes.seen.borrow_mut().insert(object.name_any());
                }
                WatchEvent::Bookmark(mark) => version = mark.metadata.resource_version,
                WatchEvent::Error(status) => notes.fail("watch", &status.message),
            }
        }
    }
}
