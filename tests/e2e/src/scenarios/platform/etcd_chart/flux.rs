//! The chart under Flux's helm-controller. The scenario stands in for source-controller, which only serves the chart's archive.

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::scenarios::shared::steps;
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) async fn run(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["helm-controller", "up"]).await?;
    let pack = "mkdir -p out && tar -C deploy -czf out/etcd-chart.tgz etcd-chart && sha256sum out/etcd-chart.tgz";
    let packed = Command::new("sh")
        .args(["-c", pack])
        .current_dir(cx.world.bed.root())
        .output()
        .await?;
    ensure!(packed.status.success(), "{packed:?}");
    let archive = std::fs::read(cx.world.bed.root().join("out/etcd-chart.tgz"))?;
    let (listener, now) = (TcpListener::bind("127.0.0.1:0").await?, "2027-01-01T00:00:00Z");
    let artifact = json!({
        "url": format!("http://{}/chart.tgz", listener.local_addr()?), "path": "chart.tgz", "lastUpdateTime": now,
        "revision": env!("CARGO_PKG_VERSION"), "digest": format!("sha256:{:.64}", String::from_utf8(packed.stdout)?),
    });
    let ready = json!({ "type": "Ready", "status": "True", "reason": "Succeeded", "observedGeneration": 1, "lastTransitionTime": now });
    let chart = json!({
        "apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "HelmChart", "metadata": { "name": "etcd" },
        "status": { "observedGeneration": 1, "artifact": artifact, "conditions": [ready] },
    });
    cx.kubectl.create(&chart).await?;
    tokio::select! {
        failed = serve(listener, &archive) => failed,
        done = releases(cx) => done,
    }
}

async fn serve(listener: TcpListener, archive: &[u8]) -> Result<()> {
    let head = format!("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n", archive.len());
    loop {
        let (mut stream, _) = listener.accept().await?;
        let mut request = BufReader::new(&mut stream).lines();
        while request.next_line().await?.is_some_and(|line| !line.is_empty()) {}
        stream.write_all(&[head.as_bytes(), archive].concat()).await?;
    }
}

async fn releases(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("etcd").without_tls().with_password("first-secret");
    reconcile(cx, 1_000, "Ready", "InstallSucceeded").await?;
    let first = cluster.converged(3, secs(30)).await?;
    let writer = Writer::start(&cluster).await?;
    reconcile(cx, 2_000, "Ready", "UpgradeSucceeded").await?;
    cluster.converged(3, secs(30)).await?;

    let (pods, cut) = (cluster.uids().await?, steps::cut_off(&cluster, 0).await?);
    cx.kubectl
        .run_line("wait pod/etcd-0 --for=condition=Ready=false --timeout=60s")
        .await?;
    reconcile(cx, 3_000, "Released", "UpgradeFailed").await?;
    // The rollback passes the check, and then waits for the member.
    cx.fault(&format!("heal {cut}")).await?;
    reconcile(cx, 3_000, "Remediated", "RollbackSucceeded").await?;
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    reconcile(cx, 4_000, "Ready", "UpgradeSucceeded").await?;
    let last = cluster.converged(3, secs(30)).await?;
    ensure!(last == first, "{first:?} became {last:?}");
    writer.finish(&cluster).await?;

    cx.kubectl.run_line("delete helmrelease etcd").await?;
    ensure!(
        cluster.stateful_set().await?.is_none(),
        "the StatefulSet is still there"
    );
    cx.kubectl
        .run_line("get configmap/etcd-birth pvc/data-etcd-0 pvc/data-etcd-1 pvc/data-etcd-2")
        .await
        .map(drop)
}

/// Applies the HelmRelease with this snapshot count, and waits until a condition has the reason.
async fn reconcile(cx: &Ctx, count: u32, kind: &str, reason: &str) -> Result<()> {
    cx.step(format!("HelmRelease with --snapshot-count={count}: {reason}"));
    let values = json!({
        "etcdOptions": [format!("--snapshot-count={count}")], "upgradeCheck": { "timeoutSeconds": 10 },
        "auth": { "rbac": { "create": true, "rootPassword": "first-secret" } },
    });
    let spec = json!({
        "interval": "30s", "chartRef": { "kind": "HelmChart", "name": "etcd" }, "values": values,
        "driftDetection": { "mode": "enabled" }, "upgrade": { "remediation": { "remediateLastFailure": true } },
    });
    let release = json!({ "apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": { "name": "etcd" }, "spec": spec });
    cx.kubectl.apply(&release).await?;
    until(reason, secs(240), async || {
        let found = cx.kubectl.get("helmrelease/etcd").await?.unwrap_or(Value::Null);
        let condition = steps::condition(&found["status"], kind);
        let is_current = condition["observedGeneration"] == found["metadata"]["generation"];
        ensure!(
            is_current && condition["reason"] == reason,
            "{}",
            found["status"]["conditions"]
        );
        Ok(())
    })
    .await
}
