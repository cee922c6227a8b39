//! The etcd chart with cert-manager, when the CA changes or there is no common one.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use muster_api::protocol::names::DATA_DIR;
use serde_json::json;

use super::shell::{CHART_GUIDE, Shell, code};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::judge::Settled;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::etcd_of;
use crate::scenarios::shared::tls;
use crate::wait::{holds, secs, until};
use crate::{agent, false_alarms};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "chart-new-ca",
        "cert-manager renews the CA with a new key: the status, why, doctor and an Event name it, nothing restarts, and their command cures it",
        new_ca
    )
    .needs(&[Tool::Helm, Tool::CertManager])
    .within(900),
    scenario!(
        Hard,
        "chart-new-ca-ephemeral",
        "the same without persistence and during a rollout, where the guide's commands keep the data",
        new_ca_without_persistence
    )
    .needs(&[Tool::Helm, Tool::CertManager, Tool::Busybox])
    .within(900),
    scenario!(
        Hard,
        "chart-prolonged-ca",
        "the guide's steps make a CA with cert-manager's defaults last, and stop if it has a new key already",
        prolonged_ca
    )
    .needs(&[Tool::Helm, Tool::CertManager]),
    scenario!(
        Hard,
        "chart-self-signed",
        "with a SelfSigned issuer, the status says that one CA must sign all certificates",
        self_signed
    )
    .needs(&[Tool::Helm, Tool::CertManager]),
];

pub(super) const CERTIFICATES: [&str; 4] = [
    "etcd-server-issued",
    "etcd-peer-issued",
    "etcd-agent-issued",
    "etcd-client-issued",
];
/// The time for the kubelet to mount a changed Secret, and for the agent to notice.
pub(super) const MOUNT_SECONDS: u64 = 120;

async fn new_ca(cx: &Ctx) -> Result<()> {
    let (cluster, before, note) = lock_clients_out(cx, "persistence.enabled=true").await?;
    cx.step("a rolling restart stalls at its first pod");
    cx.kubectl.run_line("rollout restart statefulset etcd").await?;
    until("the restarted member to name the CA", secs(180), async || {
        let ip = cluster.pod(2).await?.ip.context("no address")?;
        let why = agent::status(&ip).await?["why"].to_string();
        ensure!(why.contains("no leader") && why.contains("CN=company"), "{why}");
        Ok(())
    })
    .await?;
    Plugin::new(cx)?.follow(&note, "delete pod").await?;
    is_cured(&cluster, &before).await
}

async fn new_ca_without_persistence(cx: &Ctx) -> Result<()> {
    let image = cx.path_from("busybox-image.sh", &[]).await?;
    cx.world.bed.call(&["load", &image.display().to_string()]).await?;
    let (cluster, before, note) = lock_clients_out(cx, "persistence.enabled=false").await?;
    let page = "guides/etcd-chart-recovery.md";
    ensure!(note.contains(page) && !note.contains("kubectl delete"), "{note}");
    cx.step("a rolling restart stalls at its first pod, and leaves the others outdated");
    let first = cluster.pod(2).await?.uid;
    cx.kubectl.run_line("rollout restart statefulset etcd").await?;
    until("the new pod", secs(180), async || {
        let pod = cluster.pod(2).await?;
        ensure!(pod.uid != first && pod.ip.is_some(), "{pod:?}");
        Ok(())
    })
    .await?;
    let shell = Shell::new(cx, &[]).await?;
    plant_archive(&cluster)?;
    shell.run(&code(cx, page, "kubectl debug")?).await?;
    cx.kubectl
        .run_line("rollout status statefulset etcd --timeout=3m")
        .await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after.cluster_id == before.cluster_id, "{before:?} became {after:?}");
    cluster.check_data("before").await
}

/// Creates the directory of a past repair on the volume of seat 0, of which `doctor` warns.
fn plant_archive(cluster: &Cluster<'_>) -> Result<PathBuf> {
    let process = etcd_of(cluster, 0)?.folder();
    let archive = process.join(format!("root{DATA_DIR}/archive/1-differs"));
    std::fs::create_dir_all(&archive)?;
    Ok(archive)
}

/// Installs the chart with a CA that has cert-manager's defaults, and renews that. Returns the message that each seat ends up with.
async fn lock_clients_out<'a>(cx: &'a Ctx, values: &str) -> Result<(Cluster<'a>, Settled, String)> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    tls::issuer(cx).await?;
    let (cluster, before) = install(cx, &format!("tls.issuerRef.name=ca,{values}")).await?;
    let pods = cluster.list_pods().await?;
    cx.causes(Reason::CertificateUnusable);
    renew(cx, &["company"]).await?;
    renew(cx, &CERTIFICATES).await?;
    let names_ca = |text: &str| text.contains("CN=company") && text.contains("started");
    for ip in pods.iter().flat_map(|pod| &pod.ip) {
        until("the seat to name the CA", secs(MOUNT_SECONDS), async || {
            let report = agent::status(ip).await?;
            let is_named = report["reason"] == "CertificateUnusable" && names_ca(&report["why"].to_string());
            ensure!(is_named, "{}", report["why"]);
            Ok(())
        })
        .await?;
    }
    let plugin = Plugin::new(cx)?;
    let why = plugin.tell("why etcd").await?;
    ensure!(names_ca(&why) && why.contains("Degraded"), "{why}");
    let doctor = plugin.run("doctor etcd").await?;
    let found = String::from_utf8_lossy(&doctor.stdout);
    ensure!(doctor.status.code() == Some(4) && names_ca(&found), "{doctor:?}");
    cx.step(format!("{why}{found}"));
    let notes = false_alarms::recorded(cx, Reason::CertificateUnusable).await?;
    let note = notes.iter().find(|note| names_ca(note));
    let note = note.with_context(|| format!("no Event names the CA: {notes:?}"))?;
    cx.note(note);
    holds("all pods to stay ready, without a restart", secs(60), async || {
        let now = cluster.list_pods().await?;
        ensure!(now == pods, "{pods:?} became {now:?}");
        Ok(())
    })
    .await?;
    Ok((cluster, before, note.clone()))
}

async fn is_cured(cluster: &Cluster<'_>, before: &Settled) -> Result<()> {
    let plugin = Plugin::new(cluster.cx)?;
    until("the doctor to find nothing", secs(180), async || {
        plugin.tell("doctor etcd").await
    })
    .await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after == *before, "{before:?} became {after:?}");
    cluster.check_data("before").await
}

async fn prolonged_ca(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    tls::issuer(cx).await?;
    let (cluster, before) = install(cx, "tls.issuerRef.name=ca").await?;
    let shell = Shell::new(cx, &[]).await?;
    let verify = code(cx, CHART_GUIDE, "openssl verify")?
        .replace("CA_SECRET", "company")
        .replace("NAME", "etcd");
    let archive = plant_archive(&cluster)?;
    let reasons = shell.run(&verify).await?;
    ensure!(reasons.matches("Serving").count() == 3, "{reasons}");
    std::fs::remove_dir(archive)?;
    let old = tls::secret(cx, "company").await?;
    let edit = json!({ "spec": { "duration": "87600h", "privateKey": { "rotationPolicy": "Never" } } });
    let patch = format!("patch certificate company --type=merge --patch {edit}");
    cx.kubectl.run_line(&patch).await?;
    renew(cx, &["company"]).await?;
    let new = tls::secret(cx, "company").await?;
    ensure!(new["tls.key"] == old["tls.key"], "the CA has a new key");
    renew(cx, &CERTIFICATES).await?;
    is_cured(&cluster, &before).await?;
    cx.step("the CA gets a new key, which no certificate has yet");
    let edit = json!({ "spec": { "privateKey": { "rotationPolicy": "Always" } } });
    cx.kubectl
        .run_line(&format!("patch certificate company --type=merge --patch {edit}"))
        .await?;
    renew(cx, &["company"]).await?;
    ensure!(
        shell.run(&verify).await.is_err(),
        "the guide's check misses the new key"
    );
    Ok(())
}

async fn self_signed(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    tls::issuer(cx).await?;
    cx.causes(Reason::CertificateUnusable);
    let helm = Helm::new(cx, "etcd", "deploy/etcd-chart").await?;
    helm.send("install", &["--set", "tls.mode=CertManager,tls.issuerRef.name=self"])
        .await?;
    let plugin = Plugin::new(cx)?;
    let status = until("the status to name the cause", secs(120), async || {
        let status = plugin.tell("status etcd").await?;
        ensure!(status.contains("one CA must sign all three"), "{status}");
        Ok(status)
    })
    .await?;
    cx.step(status);
    Ok(())
}

pub(super) async fn install<'a>(cx: &'a Ctx, values: &str) -> Result<(Cluster<'a>, Settled)> {
    let helm = Helm::new(cx, "etcd", "deploy/etcd-chart").await?;
    helm.apply("install", &["--set", "tls.mode=CertManager", "--set", values])
        .await?;
    let cluster = cx.cluster("etcd").with_clients("etcd-client-issued");
    let settled = cluster.converged(3, secs(30)).await?;
    cluster.put_data("before").await?;
    Ok((cluster, settled))
}

/// Triggers renewals as `cmctl renew` does, and waits for them. Each Certificate's Secret has its name.
pub(crate) async fn renew(cx: &Ctx, certificates: &[&str]) -> Result<()> {
    let issuing = json!({ "type": "Issuing", "status": "True", "reason": "ManuallyTriggered" });
    let patch = json!([{ "op": "add", "path": "/status/conditions/-", "value": issuing }]).to_string();
    for name in certificates {
        cx.step(format!("cert-manager renews {name}"));
        let before = tls::secret(cx, name).await?;
        let line = format!("patch certificate {name} --subresource=status --type=json --patch {patch}");
        cx.kubectl.run_line(&line).await?;
        until("the renewal", secs(60), async || {
            let now = tls::secret(cx, name).await?;
            ensure!(now["tls.crt"] != before["tls.crt"], "{name} is unchanged");
            Ok(())
        })
        .await?;
    }
    Ok(())
}
