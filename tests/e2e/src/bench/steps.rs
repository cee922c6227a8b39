//! The steps that a user waits for, timed from the API server's response until the judge accepts the cluster.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{DeleteParams, DynamicObject, Patch, PatchParams};
use kube::runtime::wait::await_condition;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::helm::{Helm, OPEN};
use crate::judge;
use crate::plain;
use crate::wait::{secs, until, until_every};
use crate::world::etcd_cluster_resource;

/// The judge's polling interval, which is the resolution of the measurements.
const LOOK: Duration = Duration::from_millis(25);

/// The step in which Helm installs the etcd chart.
pub(super) const CHART: &str = "create 3, with the etcd chart";

/// The step in which a pod is deleted.
pub(super) const REPLACE: &str = "another pod";

/// The same while a client watches at its member, as an API server does.
pub(super) const REPLACE_WATCHED: &str = "another pod, with a watch";

/// etcd adds no member before every voter has been connected for 5 s: a step that followed another at
/// once would be charged for the one before it.
const SETTLE: Duration = Duration::from_secs(6);

/// Lets a cluster become idle. A kubelet polls its containers once a second, and the previous step ended with such a poll. After
/// a pause of whole seconds, every round would start in the same part of that second.
async fn settle() {
    tokio::time::sleep(SETTLE + secs(1).mul_f64(rand::random())).await;
}

/// Creates a cluster of one and gives it these sizes, each from rest; the seconds of each step.
pub(super) async fn walk(cluster: &Cluster<'_>, sizes: &[u32]) -> Result<Vec<(String, f64)>> {
    let mut times = vec![("create 1".to_owned(), create(cluster, 1).await?)];
    // As in any cluster that is used: from 100 entries on, etcd 3.6 sends a joiner a snapshot instead of the log.
    for part in 0..10 {
        cluster.put_data(&part.to_string()).await?;
    }
    let (mut from, mut most) = (1, 1);
    for &to in sizes {
        settle().await;
        let volumes = if from < to && to <= most { ", old volumes" } else { "" };
        times.extend(resize(cluster, from, to, volumes).await?);
        (from, most) = (to, most.max(to));
    }
    remove(cluster).await?;
    Ok(times)
}

/// create 3, 3→5 and 5→3 each right after the step before, and other pods for a follower, in seconds.
pub(super) async fn create_3(cluster: &Cluster<'_>) -> Result<Vec<(String, f64)>> {
    let mut times = vec![("create 3".to_owned(), create(cluster, 3).await?)];
    for (from, to) in [(3, 5), (5, 3)] {
        times.extend(resize(cluster, from, to, ", right after").await?);
    }
    times.extend(replacements(cluster).await?);
    remove(cluster).await?;
    Ok(times)
}

/// The seconds from the start of `helm install` of the etcd chart until its three members are ready.
pub(super) async fn chart(cx: &Ctx, name: &str) -> Result<(String, f64)> {
    let (cluster, helm) = (
        cx.cluster(name).without_tls(),
        Helm::new(cx, name, "deploy/etcd-chart").await?,
    );
    let values = format!("fullnameOverride={name},image.tag={},persistence.size=1Gi", cx.version);
    let start = Instant::now();
    helm.send("install", &[OPEN, "--set", &values]).await?;
    wait(&cluster, 3).await?;
    let seconds = start.elapsed().as_secs_f64();
    helm.run("uninstall", &[]).await?;
    remove(&cluster).await?;
    Ok((CHART.to_owned(), seconds))
}

/// The same with pods without Muster, in seconds.
pub(super) async fn floor(cx: &Ctx, name: &str, size: u32) -> Result<Vec<(String, f64)>> {
    let cluster = cx.cluster(name).without_tls();
    let start = plain::create(&cluster, size, &[]).await?;
    wait(&cluster, size).await?;
    let mut times = vec![(format!("create {size}"), start.elapsed().as_secs_f64())];
    if size == 3 {
        times.extend(replacements(&cluster).await?);
    }
    remove(&cluster).await?;
    plain::remove_services(cx, name).await?;
    Ok(times)
}

/// Another pod in a cluster of three, without a watch and with one, in seconds.
async fn replacements(cluster: &Cluster<'_>) -> Result<[(String, f64); 2]> {
    Ok([
        (REPLACE.to_owned(), replace(cluster, 3, false).await?),
        (REPLACE_WATCHED.to_owned(), replace(cluster, 3, true).await?),
    ])
}

/// Deletes a follower's pod; returns the seconds until the cluster is healthy again.
async fn replace(cluster: &Cluster<'_>, size: u32, watched: bool) -> Result<f64> {
    settle().await;
    let seat = (cluster.leader().await? + 1) % size;
    let pod = cluster.seat(seat);
    let _watch = if watched {
        Some(connect(&cluster.address(seat).await?).await?.watch("any", None).await?)
    } else {
        None
    };
    let pods: Api<Pod> = Api::namespaced(cluster.cx.world.client.clone(), &cluster.cx.namespace);
    let uid = async || anyhow::Ok(pods.get_metadata_opt(&pod).await?.and_then(|pod| pod.metadata.uid));
    let before = uid().await?;
    let start = Instant::now();
    pods.delete(&pod, &DeleteParams::default()).await?;
    until_every("another pod", secs(120), LOOK, async || {
        let now = uid().await?;
        ensure!(now.is_some() && now != before, "{pod} is still the old one");
        Ok(())
    })
    .await?;
    wait(cluster, size).await?;
    Ok(start.elapsed().as_secs_f64())
}

/// Creates a cluster; the seconds it took.
pub(super) async fn create(cluster: &Cluster<'_>, size: u32) -> Result<f64> {
    let how = PatchParams::apply("muster-bench").force();
    let start = ask(cluster, &Patch::Apply(cluster.manifest(size)), how).await?;
    wait(cluster, size).await?;
    Ok(start.elapsed().as_secs_f64())
}

/// The seconds that a resize takes. A scale-down has two times: until the members have left, and until their pods are gone.
async fn resize(cluster: &Cluster<'_>, from: u32, to: u32, when: &str) -> Result<Vec<(String, f64)>> {
    let patch = Patch::Merge(json!({ "spec": { "size": to } }));
    let first = cluster.address(0).await?;
    let start = ask(cluster, &patch, PatchParams::default()).await?;
    let (mut step, mut times) = (format!("{from}→{to}{when}"), vec![]);
    if to < from {
        let seats: Vec<_> = (0..to).map(|seat| cluster.seat(seat)).collect();
        until_every("the members to leave", secs(240), LOOK, async || {
            // The judge lists all pods: so often, it would take the cores from what it times.
            let members = cluster.cx.world.etcd.fenced_view(&first).await?.members.len();
            ensure!(members == seats.len(), "{members} members");
            let (_, pods) = tokio::try_join!(judge::look_at(cluster, &seats), cluster.pods())?;
            let ready = pods.into_values().filter(|pod| pod.ready).count();
            ensure!(ready == seats.len(), "{ready} pods are ready");
            Ok(())
        })
        .await?;
        times.push((step.clone(), start.elapsed().as_secs_f64()));
        step += ", pods gone";
    }
    wait(cluster, to).await?;
    times.push((step, start.elapsed().as_secs_f64()));
    Ok(times)
}

/// Changes the EtcdCluster; returns the moment before.
async fn ask(cluster: &Cluster<'_>, patch: &Patch<Value>, how: PatchParams) -> Result<Instant> {
    let api: Api<DynamicObject> = Api::namespaced_with(
        cluster.cx.world.client.clone(),
        &cluster.cx.namespace,
        &etcd_cluster_resource(),
    );
    let start = Instant::now();
    api.patch(cluster.name(), &how, patch).await?;
    Ok(start)
}

/// Waits for the judge, at the benchmark's resolution.
async fn wait(cluster: &Cluster<'_>, size: u32) -> Result<()> {
    let what = format!("{} to have {size} members", cluster.name());
    // By a watch: asking all the time would take a fifth of a core from what is timed.
    let sets = Api::namespaced(cluster.cx.world.client.clone(), &cluster.cx.namespace);
    let pods = i32::try_from(size)?;
    let ready = await_condition(sets, cluster.name(), |set: Option<&StatefulSet>| {
        let status = set.and_then(|set| set.status.as_ref());
        status.is_some_and(|status| status.replicas == pods && status.ready_replicas == Some(pods))
    });
    tokio::time::timeout(secs(240), ready)
        .await
        .with_context(|| format!("waiting for {what}"))??;
    until_every(&what, secs(240), LOOK, async || judge::look(cluster, size).await).await?;
    Ok(())
}

/// Removes a cluster, so that the next one has the machine to itself.
pub(super) async fn remove(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    let name = cluster.name();
    for kind in ["etcdcluster", "statefulset"] {
        cx.kubectl
            .run_if_known(&format!("delete {kind} {name} --ignore-not-found --wait=false"))
            .await?;
    }
    let selector = cluster.selector();
    until("the pods to go", secs(150), async || {
        let left = cluster.pods().await?.len();
        ensure!(left == 0, "{left} pods");
        Ok(())
    })
    .await?;
    cx.kubectl
        .run_line(&format!(
            "delete persistentvolumeclaims --selector={selector} --ignore-not-found"
        ))
        .await?;
    // The kubelets are still busy for a moment after their pods are gone.
    tokio::time::sleep(secs(2) + secs(1).mul_f64(rand::random())).await;
    Ok(())
}
