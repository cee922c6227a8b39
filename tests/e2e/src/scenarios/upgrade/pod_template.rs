//! Changes to the pod template are rolled out one pod at a time, and only while the cluster is healthy.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::PodTemplateSpec;
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::pods::PodView;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps;
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Main, "rollout", "etcd options change under writes: every pod is replaced, and the members and the data stay", rollout).portable(),
    scenario!(
        Hard,
        "template-change",
        "etcd options change while a seat is down: rolled out one by one when it is back",
        change
    )
    .within(600),
    scenario!(
        Hard,
        "template-hand-edit",
        "kubectl set env and set image on the StatefulSet are reverted with a backoff, but not while paused; rollout restart is carried out",
        hand_edit
    )
    .within(600),
];

async fn rollout(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let pods = cluster.pods().await?;
    let writer = Writer::start(&cluster).await?;
    steps::patch(&cluster, &json!({ "etcdOptions": ["--max-txn-ops=256"] })).await?;
    rolled_out(&cluster, &pods, before, writer).await
}

async fn change(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let pods = cluster.pods().await?;
    let writer = Writer::start(&cluster).await?;
    cx.fault_at_end(&format!("cont {} etcd", cluster.path(1)));
    cx.fault(&format!("stop {} etcd", cluster.path(1))).await?;
    until("the stopped seat to be unready", secs(60), async || {
        ensure!(!cluster.pod(1).await?.ready, "it is ready");
        Ok(())
    })
    .await?;
    let patch = r#"{"spec":{"etcdOptions":["--heartbeat-interval=150","--election-timeout=1500"]}}"#;
    cx.step("kubectl patch: other etcd options");
    cx.kubectl
        .run(&["patch", "etcdcluster", cluster.name(), "--type=merge", "-p", patch])
        .await?;
    holds("every pod in place while a seat is down", secs(20), async || {
        let now = cluster.pods().await?;
        let same = pods
            .iter()
            .all(|(name, pod)| now.get(name).is_some_and(|other| other.uid == pod.uid));
        ensure!(same, "a pod was replaced while another is down");
        Ok(())
    })
    .await?;
    cx.fault(&format!("cont {} etcd", cluster.path(1))).await?;
    rolled_out(&cluster, &pods, before, writer).await
}

/// Waits until these pods are replaced, and checks the members, the writes and the data.
async fn rolled_out(
    cluster: &Cluster<'_>,
    pods: &BTreeMap<String, PodView>,
    before: Settled,
    writer: Writer,
) -> Result<()> {
    until("every pod to be replaced", secs(300), async || {
        let now = cluster.pods().await?;
        let down: Vec<_> = now.values().filter(|pod| !pod.ready).map(|pod| &pod.name).collect();
        let old: Vec<_> = pods
            .iter()
            .filter(|(name, pod)| now.get(*name).is_none_or(|other| other.uid == pod.uid))
            .map(|(name, _)| name)
            .collect();
        ensure!(
            old.is_empty() && down.is_empty(),
            "still the old pods: {old:?}; not ready: {down:?}"
        );
        Ok(())
    })
    .await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after == before, "the members changed: {before:?}, {after:?}");
    let report = writer.finish(cluster).await?;
    ensure!(
        report.longest_gap < secs(8),
        "no write for {} ms",
        report.longest_gap.as_millis()
    );
    cluster.check_data("before").await
}

async fn hand_edit(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let pods = cluster.pods().await?;
    // The operator writes its StatefulSet once more when the cluster is formed, and then has nothing to do.
    cluster.reported(&before).await?;
    let template = template(&cluster).await?;
    let env = format!(
        "set env statefulset/{} --containers=etcd ETCD_SNAPSHOT_COUNT=7",
        cluster.name()
    );
    let image = format!(
        "set image statefulset/{} etcd=gcr.io/etcd-development/etcd:v3.4.30",
        cluster.name()
    );
    for edit in [&env, &image] {
        cx.step(format!("kubectl {edit}"));
        cx.kubectl.run_line(edit).await?;
        put_back(&cluster, &template).await?;
    }
    until("an Event about it", secs(20), async || {
        let events = cx
            .kubectl
            .run_line("get events -o name --field-selector reason=PodTemplateRestored")
            .await?;
        ensure!(!events.is_empty(), "there is none");
        Ok(())
    })
    .await?;
    contend(&cluster, &template, &env).await?;

    pause(&cluster, true).await?;
    cx.step(format!("kubectl {env}, and size 1"));
    cx.kubectl.run_line(&env).await?;
    cluster.ask_size(1, By::Patch).await?;
    let edited = cluster.stateful_set().await?.context("no StatefulSet")?;
    holds("the StatefulSet as it is, while paused", secs(8), async || {
        let now = cluster.stateful_set().await?.context("no StatefulSet")?;
        ensure!(
            now.metadata.resource_version == edited.metadata.resource_version,
            "it was written"
        );
        Ok(())
    })
    .await?;
    cluster.ask_size(3, By::Patch).await?;
    pause(&cluster, false).await?;
    put_back(&cluster, &template).await?;
    holds("every pod in place", secs(8), async || {
        let now = cluster.pods().await?;
        let same = pods
            .iter()
            .all(|(name, pod)| now.get(name).is_some_and(|other| other.uid == pod.uid));
        ensure!(same, "a pod was replaced");
        Ok(())
    })
    .await?;
    restart(&cluster, &pods).await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after == before, "the members changed: {before:?}, {after:?}");
    cluster.check_data("before").await
}

async fn template(cluster: &Cluster<'_>) -> Result<PodTemplateSpec> {
    let set = cluster.stateful_set().await?.context("no StatefulSet")?;
    Ok(set.spec.context("a StatefulSet without a spec")?.template)
}

/// Waits until the StatefulSet has the template that it had.
async fn put_back(cluster: &Cluster<'_>, before: &PodTemplateSpec) -> Result<()> {
    until("the template to be put back", secs(20), async || {
        let now = template(cluster).await?;
        ensure!(now == *before, "it is {}", serde_json::to_string(&now)?);
        Ok(())
    })
    .await
}

/// Changes the template as soon as it is reverted, as another controller would. The operator must back off.
async fn contend(cluster: &Cluster<'_>, before: &PodTemplateSpec, edit: &str) -> Result<()> {
    let mut edits = 0;
    holds("the operator's pauses to grow", secs(12), async || {
        if template(cluster).await? == *before {
            cluster.cx.kubectl.run_line(edit).await?;
            edits += 1;
        }
        ensure!(edits <= 5, "the template was put back {edits} times");
        Ok(())
    })
    .await?;
    put_back(cluster, before).await
}

/// Sets `spec.paused`, and waits until the status follows.
async fn pause(cluster: &Cluster<'_>, paused: bool) -> Result<()> {
    cluster.cx.step(format!("kubectl patch: paused {paused}"));
    let patch = json!({ "spec": { "paused": paused } }).to_string();
    let line = ["patch", "etcdcluster", cluster.name(), "--type=merge", "-p", &patch];
    cluster.cx.kubectl.run(&line).await?;
    until("the condition Paused to follow", secs(20), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
        let told = conditions
            .iter()
            .any(|one: &Value| one["type"] == "Paused" && one["status"] == "True");
        ensure!(told == paused, "the conditions are {conditions:?}");
        Ok(())
    })
    .await
}

/// Restarts all pods by the StatefulSet: one at a time, the leader last.
async fn restart(cluster: &Cluster<'_>, pods: &BTreeMap<String, PodView>) -> Result<()> {
    let leader = cluster.seat(cluster.leader().await?);
    let writer = Writer::start(cluster).await?;
    cluster.cx.step("kubectl rollout restart statefulset");
    let line = format!("rollout restart statefulset {}", cluster.name());
    cluster.cx.kubectl.run_line(&line).await?;
    let mut order: Vec<String> = Vec::new();
    let mut together: Vec<String> = Vec::new();
    until("every pod to be replaced", secs(240), async || {
        let now = cluster.pods().await?;
        let down: Vec<&String> = pods
            .keys()
            .filter(|name| now.get(*name).is_none_or(|pod| !pod.ready))
            .collect();
        if down.len() > 1 {
            together.push(format!("{down:?}"));
        }
        for (name, pod) in pods {
            let replaced = now.get(name).is_some_and(|other| other.uid != pod.uid);
            if replaced && !order.contains(name) {
                order.push(name.clone());
            }
        }
        ensure!(
            order.len() == pods.len() && down.is_empty(),
            "replaced: {order:?}; down: {down:?}"
        );
        Ok(())
    })
    .await?;
    ensure!(together.is_empty(), "down at the same time: {together:?}");
    ensure!(
        order.last() == Some(&leader),
        "{leader} led, and the order was {order:?}"
    );
    let report = writer.finish(cluster).await?;
    ensure!(
        report.longest_gap < secs(8),
        "no write for {} ms",
        report.longest_gap.as_millis()
    );
    Ok(())
}
