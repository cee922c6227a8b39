//! Common steps on an EtcdCluster: patch, back up, restore, delete, cut off, and wait for its status.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::Api;
use kube::api::ListParams;
use serde_json::{Value, json};

use super::backups::{completed, object, volume};
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::procs;
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

/// The store of [`back_up`].
pub(crate) fn store() -> Value {
    json!({ "claimName": "backups" })
}

/// Backs the cluster up to the PVC `backups`; returns `status.snapshot`.
pub(crate) async fn back_up(cluster: &Cluster<'_>, name: &str) -> Result<Value> {
    let cx = cluster.cx;
    cx.step(format!("kubectl apply EtcdBackup {name}"));
    cx.kubectl.apply(&volume("1Gi")).await?;
    let spec = json!({ "clusterName": cluster.name(), "store": store() });
    cx.kubectl.apply(&object("EtcdBackup", name, spec)).await?;
    Ok(completed(cx, &format!("etcdbackup/{name}")).await?["snapshot"].clone())
}

/// The `spec.bootstrap.restore` that asks for the newest snapshot of a cluster.
pub(crate) fn latest_of(cluster: &Cluster<'_>) -> Value {
    json!({ "store": store(), "latestOf": format!("{}/{}", cluster.cx.namespace, cluster.name()) })
}

/// Applies the cluster with this `spec.bootstrap.restore`.
pub(crate) async fn apply_restore(cluster: &Cluster<'_>, size: u32, restore: &Value) -> Result<()> {
    cluster
        .cx
        .step(format!("kubectl apply {} from {restore}", cluster.name()));
    let mut manifest = cluster.manifest(size);
    manifest["spec"]["bootstrap"] = json!({ "restore": restore });
    cluster.cx.kubectl.apply(&manifest).await.map(drop)
}

/// Deletes the EtcdCluster, and waits until its pods are gone. PVCs, Secrets and the birth record stay.
pub(crate) async fn delete(cluster: &Cluster<'_>) -> Result<()> {
    let (cx, name) = (cluster.cx, cluster.name());
    cx.step(format!("kubectl delete etcdcluster {name}"));
    cx.kubectl.run_line(&format!("delete etcdcluster {name}")).await?;
    until("the pods to go", secs(120), async || {
        ensure!(cluster.stateful_set().await?.is_none(), "the StatefulSet is there");
        let left = cluster.pods().await?;
        ensure!(left.is_empty(), "{:?} are there", left.keys());
        Ok(())
    })
    .await
}

/// Deletes the EtcdCluster and its PVCs. The birth record stays.
pub(crate) async fn delete_with_volumes(cluster: &Cluster<'_>) -> Result<()> {
    delete(cluster).await?;
    let line = format!("delete persistentvolumeclaims --selector {}", cluster.selector());
    cluster.cx.kubectl.run_line(&line).await?;
    cluster.cx.watch.given_up(cluster.name());
    Ok(())
}

/// Deletes the EtcdCluster, its PVCs and its birth record.
pub(crate) async fn discard(cluster: &Cluster<'_>) -> Result<()> {
    delete_with_volumes(cluster).await?;
    let line = format!("delete configmap {}-birth --ignore-not-found", cluster.name());
    cluster.cx.kubectl.run_line(&line).await.map(drop)
}

/// Runs the kubectl command at the end of a message.
pub(crate) async fn run_offered(cx: &Ctx, message: &str) -> Result<()> {
    let command = offered(message)?;
    cx.step(format!("kubectl {command}"));
    cx.kubectl.run_line(&command).await.map(drop)
}

/// Waits until a restore asks whether its source is left over, and confirms it with the command in the message. Returns the message.
pub(crate) async fn confirm_restore(cluster: &Cluster<'_>) -> Result<String> {
    let said = cluster.says("Ready", "may be left over", secs(90)).await?;
    run_offered(
        cluster.cx,
        said.split('`').nth(1).context("the message has no command")?,
    )
    .await?;
    Ok(said)
}

/// The arguments of the kubectl command at the end of a message, without the shell's quotes.
pub(crate) fn offered(message: &str) -> Result<String> {
    let (_, command) = message.rsplit_once("kubectl ").context("the message has no command")?;
    let words = command.trim_end_matches('.').split_whitespace();
    let words: Vec<_> = words.map(|word| word.trim_matches('\'')).collect();
    Ok(words.join(" "))
}

/// Runs the two commands that the reason `CertificatesLost` offers, as an administrator would copy them.
pub(crate) async fn reissue_certificates(cluster: &Cluster<'_>, message: &str) -> Result<()> {
    let commands = message.split("kubectl ").skip(1);
    let commands = commands.filter_map(|rest| rest.split(',').next());
    let commands: Vec<&str> = commands.map(|command| command.trim_end_matches('.')).collect();
    ensure!(commands.len() == 2, "{message}");
    cluster.cx.kubectl.run_line(commands[0]).await?;
    until("the pods to be gone", secs(120), async || {
        ensure!(cluster.pods().await?.is_empty(), "there are pods");
        Ok(())
    })
    .await?;
    cluster.cx.kubectl.run_line(commands[1]).await.map(drop)
}

/// The status of the EtcdCluster.
pub(crate) async fn status(cluster: &Cluster<'_>) -> Result<Value> {
    Ok(cluster.object().await?.context("no EtcdCluster")?["status"].take())
}

/// The condition of this type; null without one.
pub(crate) fn condition<'a>(status: &'a Value, kind: &str) -> &'a Value {
    let mut conditions = status["conditions"].as_array().into_iter().flatten();
    conditions.find(|found| found["type"] == kind).unwrap_or(&Value::Null)
}

/// Waits until a condition has this reason; returns its message.
pub(crate) async fn reason(cluster: &Cluster<'_>, kind: &str, reason: &str, seconds: u64) -> Result<String> {
    until(&format!("{kind} with the reason {reason}"), secs(seconds), async || {
        let status = status(cluster).await?;
        let found = condition(&status, kind);
        ensure!(found["reason"] == reason, "it is {found}");
        Ok(found["message"].as_str().unwrap_or_default().to_owned())
    })
    .await
}

/// Waits until the cluster has `size` members and is `Ready`; returns its status at that moment.
pub(crate) async fn ready(cluster: &Cluster<'_>, size: u32) -> Result<Value> {
    let settled = cluster.converged(size, secs(240)).await?;
    let id = format!("{:016x}", settled.cluster_id);
    until("the condition Ready", secs(60), async || {
        let status = status(cluster).await?;
        let is_ready = condition(&status, "Ready")["status"] == "True";
        ensure!(is_ready && status["clusterID"] == id.as_str(), "{status}");
        Ok(status)
    })
    .await
}

/// Checks that no pod is replaced for a while.
pub(crate) async fn keeps_its_pods(cluster: &Cluster<'_>) -> Result<()> {
    let before = cluster.uids().await?;
    holds("the same pods", secs(10), async || {
        let pods = cluster.pods().await?;
        let same = pods
            .values()
            .filter(|pod| !pod.terminating && before.get(&pod.name) == Some(&pod.uid));
        ensure!(same.count() == before.len(), "{before:?} became {pods:?}");
        Ok(())
    })
    .await
}

/// Cuts one of three members off from the others, one of which leads; returns the cut for `fault heal`.
pub(crate) async fn cut_off(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    let others = others(seat);
    cluster.lead_from(others[0]).await?;
    let cut = format!("{} {}", cluster.end(&[seat]), cluster.end(&others));
    cluster.cx.fault_at_end(&format!("heal {cut}"));
    cluster.cx.fault(&format!("cut {cut}")).await?;
    Ok(cut)
}

/// The other two of three seats.
pub(crate) fn others(seat: u32) -> Vec<u32> {
    (0..3).filter(|other| *other != seat).collect()
}

/// Waits until a seat reports that it has no quorum.
pub(crate) async fn without_quorum(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    until("the survivor to report the outage", secs(120), async || {
        let status = cluster.seat_status(seat).await?;
        ensure!(status["outage"].is_string(), "{status}");
        Ok(())
    })
    .await
}

/// Waits until a recovery from `survivor` can be ordered. The plugin refuses until the lost members' reports are out of date.
pub(crate) async fn awaits_recovery(cluster: &Cluster<'_>, survivor: u32) -> Result<()> {
    without_quorum(cluster, survivor).await?;
    until("the condition QuorumLost", secs(120), async || {
        let status = status(cluster).await?;
        ensure!(condition(&status, "QuorumLost")["status"] == "True", "{status}");
        Ok(())
    })
    .await
}

/// The current revision of a cluster.
pub(crate) async fn revision(cluster: &Cluster<'_>) -> Result<i64> {
    let address = cluster.address(0).await?;
    let read = async |mut client: etcd_client::Client| {
        let answer = client.get("data/", None).await?;
        Ok(answer.header().context("an answer without a header")?.revision())
    };
    cluster.cx.world.etcd.ask(&address, read).await
}

pub(crate) async fn patch(cluster: &Cluster<'_>, spec: &Value) -> Result<()> {
    let patch = json!({ "spec": spec }).to_string();
    cluster.cx.step(format!("kubectl patch etcdcluster: {patch}"));
    let patch = ["patch", "etcdcluster", cluster.name(), "--type=merge", "-p", &patch];
    cluster.cx.kubectl.run(&patch).await?;
    Ok(())
}

pub(crate) async fn apply_version(cluster: &Cluster<'_>, size: u32, version: Option<&str>) -> Result<()> {
    cluster.cx.step(format!("kubectl apply with version {version:?}"));
    let mut manifest = cluster.manifest(size);
    let spec = manifest["spec"].as_object_mut().context("no spec")?;
    spec.remove("version");
    spec.extend(version.map(|version| ("version".to_owned(), json!(version))));
    cluster.cx.kubectl.apply(&manifest).await?;
    Ok(())
}

/// The process of a seat's etcd.
pub(crate) fn etcd_of(cluster: &Cluster<'_>, seat: u32) -> Result<procs::Process> {
    let (namespace, name) = (&cluster.cx.namespace, cluster.seat(seat));
    procs::find(|process| process.is_etcd_of(namespace, &name))?
        .pop()
        .with_context(|| format!("etcd of {name} does not run"))
}

/// Waits until a Service leads to these pods, all of them ready, and to no others.
pub(crate) async fn endpoints_are(cx: &Ctx, service: &str, pods: &[&str]) -> Result<()> {
    let api: Api<EndpointSlice> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    let slices = ListParams::default().labels(&format!("kubernetes.io/service-name={service}"));
    until(
        &format!("Service {service} to lead to {pods:?}"),
        secs(60),
        async || {
            let slices = api.list(&slices).await?;
            let endpoints = slices.items.iter().flat_map(|slice| &slice.endpoints);
            let named = endpoints.map(|endpoint| {
                let ready = endpoint.conditions.as_ref().and_then(|conditions| conditions.ready);
                let pod = endpoint.target_ref.as_ref().and_then(|pod| pod.name.clone());
                (pod.unwrap_or_default(), ready == Some(true))
            });
            let found: BTreeSet<(String, bool)> = named.collect();
            let wanted: BTreeSet<(String, bool)> = pods.iter().map(|pod| (pod.to_string(), true)).collect();
            ensure!(found == wanted, "it leads to {found:?}");
            Ok(())
        },
    )
    .await
}

pub(crate) async fn has_event(cx: &Ctx, reason: &str) -> Result<()> {
    until(&format!("the Event {reason}"), secs(30), async || {
        let events = cx.kubectl.run_line("get events.events.k8s.io -o json").await?;
        let events: Value = serde_json::from_str(&events)?;
        let told = events["items"].as_array().into_iter().flatten();
        let told = told.filter(|event| event["reason"] == reason).count();
        ensure!(told > 0, "there is none");
        Ok(())
    })
    .await
}

/// Waits until the cluster is exactly what it was, data included.
pub(crate) async fn unchanged(cluster: &Cluster<'_>, before: &Settled) -> Result<()> {
    let size = u32::try_from(before.members.len())?;
    let after = cluster.converged(size, secs(150)).await?;
    ensure!(after == *before, "the membership changed: {before:?} became {after:?}");
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

/// Hibernates and wakes a cluster, and checks that it is unchanged.
pub(crate) async fn sleep_and_wake(cluster: &Cluster<'_>, before: &Settled, by: By) -> Result<()> {
    cluster.ask_size(0, by).await?;
    until("all pods to go", secs(150), async || {
        let pods = cluster.pods().await?;
        ensure!(pods.is_empty(), "still there: {:?}", pods.keys());
        Ok(())
    })
    .await?;
    // A hibernated cluster is `Ready`, because it matches its spec.
    let wait = format!(
        "wait etcdcluster {} --for condition=Ready --timeout 20s",
        cluster.name()
    );
    cluster.cx.kubectl.run_line(&wait).await?;
    cluster.ask_size(u32::try_from(before.members.len())?, by).await?;
    unchanged(cluster, before).await
}

/// Stops the writer, and notes how long writes stopped. `whole` is the time until the cluster was healthy.
pub(crate) async fn note_outage(cluster: &Cluster<'_>, what: &str, whole: Duration, writer: Writer) -> Result<()> {
    let report = writer.finish(cluster).await?;
    cluster.cx.note(format!(
        "{what}: writes stop for {:.1} s, whole after {:.1} s",
        report.longest_gap.as_secs_f64(),
        whole.as_secs_f64()
    ));
    Ok(())
}
