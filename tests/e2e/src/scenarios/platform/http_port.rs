//! `spec.network.httpPort`, etcd's tuning defaults, and the endpoints in the status.

use anyhow::{Context as _, Result, ensure};
use etcd_client::WatchOptions;
use serde_json::{Value, json};
use tokio::net::TcpStream;

use crate::cluster::{By, Cluster, service_host};
use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::back_up;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::tls::{ask, plain, post, secret};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "http-port",
    "the JSON gateway moves to its own port and back under writes; scaling, a backup and the plugin work meanwhile",
    http_port
)
.every_version()];

const SHARED: u16 = 2379;
const OWN: u16 = 2378;
/// 75% of the memory limit of 1Gi.
const GO_LIMIT: u32 = 768 << 20;

async fn http_port(cx: &Ctx) -> Result<()> {
    let (cluster, plugin) = (cx.cluster("demo").with_tls(), Plugin::new(cx)?);
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["resources"] = json!({ "requests": { "memory": "100Mi" }, "limits": { "memory": "1Gi" } });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    let writer = Writer::start(&cluster).await?;
    let advice = plugin.run("doctor demo").await?;
    ensure!(
        String::from_utf8_lossy(&advice.stdout).contains("httpPort"),
        "{advice:?}"
    );
    let refusal = set_port(cx, Some(2380)).await.err().context("port 2380 was accepted")?;
    ensure!(format!("{refusal:#}").contains("Muster's own ports"), "{refusal:#}");

    switch(&cluster, Some(OWN)).await?;
    cluster.scale(4, By::Scale).await?;
    tokio::try_join!(back_up(cx), defaults(&cluster), reported(&cluster, &plugin, 4, OWN))?;
    // It reaches etcd through a forwarded port, with a gRPC client of its own.
    plugin.tell("snapshot demo demo.db").await?;
    cluster.scale(3, By::Scale).await?;

    switch(&cluster, None).await?;
    reported(&cluster, &plugin, 3, SHARED).await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(
        after.cluster_id == before.cluster_id && after.members == before.members,
        "{before:?} became {after:?}"
    );
    writer.finish(&cluster).await.map(drop)
}

async fn set_port(cx: &Ctx, port: Option<u16>) -> Result<String> {
    let patch = json!({ "spec": { "network": { "httpPort": port } } }).to_string();
    cx.step(format!("kubectl patch {patch}"));
    cx.kubectl
        .run(&["patch", "etcdcluster", "demo", "--type=merge", "-p", &patch])
        .await
}

/// Changes the port, waits for the rollout, and checks that the gateway is on that port and on no other.
async fn switch(cluster: &Cluster<'_>, port: Option<u16>) -> Result<()> {
    let cx = cluster.cx;
    let old = cluster.uids().await?;
    set_port(cx, port).await?;
    until("every pod to be replaced", secs(150), async || {
        let new = cluster.uids().await?;
        ensure!(
            new.len() == old.len() && new.iter().all(|(pod, uid)| old.get(pod) != Some(uid)),
            "{new:?}"
        );
        Ok(())
    })
    .await?;
    cluster.converged(3, secs(60)).await?;
    let (serves, silent) = port.map_or((SHARED, OWN), |port| (port, SHARED));
    let files = secret(cx, "demo-client-tls").await?;
    for pod in cluster.pods().await?.into_values() {
        let host = pod.ip.context("no address")?;
        let version = async |port| ask(cx, &files["ca.crt"], Some(&files), &host, port, "/version").await;
        version(serves)
            .await
            .with_context(|| format!("port {serves} of {}", pod.name))?;
        // The NetworkPolicy drops packets for a port that is closed.
        let answer = tokio::time::timeout(secs(1), version(silent)).await;
        ensure!(
            !matches!(answer, Ok(Ok(_))),
            "port {silent} of {} answers HTTP: {answer:?}",
            pod.name
        );
        let answer = ask(cx, &files["ca.crt"], None, &host, serves, "/version").await;
        ensure!(
            answer.is_err(),
            "port {serves} answers without a certificate: {answer:?}"
        );
    }
    until("a write through the Service's gateway", secs(20), async || {
        put_as_json(cluster, serves).await
    })
    .await
}

/// Writes a key through the JSON gateway at a port of the client Service.
async fn put_as_json(cluster: &Cluster<'_>, port: u16) -> Result<()> {
    let files = secret(cluster.cx, "demo-client-tls").await?;
    let address = cluster.service_address().await?;
    let (host, _) = address.rsplit_once(':').context("no port")?;
    let name = service_host("demo", &cluster.cx.namespace);
    let stream = tokio::time::timeout(secs(2), TcpStream::connect(format!("{host}:{port}"))).await??;
    let put = json!({ "key": "anNvbg==", "value": "eWVz" });
    let answer = post(stream, &files, &name, "/v3/kv/put", None, &put).await?;
    ensure!(answer["header"]["revision"].is_string(), "{answer}");
    Ok(())
}

/// Checks that the status and the plugin show the endpoints.
async fn reported(cluster: &Cluster<'_>, plugin: &Plugin<'_>, size: u32, http_port: u16) -> Result<()> {
    let namespace = &cluster.cx.namespace;
    let member = |seat| format!("https://demo-{seat}.demo-peer.{namespace}.svc.cluster.local:2379");
    let members: Vec<_> = (0..size).map(member).collect();
    let expected = json!({
        "client": format!("https://demo.{namespace}.svc:2379"), "http": format!("https://demo.{namespace}.svc:{http_port}"),
        "members": members, "secretName": "demo-client-tls",
    });
    until("the endpoints in the status", secs(20), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        ensure!(
            object["status"]["endpoints"] == expected,
            "{}",
            object["status"]["endpoints"]
        );
        Ok(())
    })
    .await?;
    let shown: Value = serde_json::from_str(&plugin.tell("status demo -o json").await?)?;
    ensure!(shown["endpoints"] == expected, "{shown}");
    Ok(())
}

/// Checks the tuning defaults by what etcd does and reports.
async fn defaults(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    let log = cx.kubectl.run_line("logs demo-0 -c etcd").await?;
    ensure!(
        log.contains(r#""snapshot-count":10000,"#),
        "etcd has another snapshot count"
    );
    ensure!(
        log.contains(&format!("GOMEMLIMIT={GO_LIMIT}")),
        "the launcher set no GOMEMLIMIT"
    );
    let host = cluster.pod(0).await?.ip.context("no address")?;
    let metrics = plain(&host, 2381, "/metrics").await?;
    // etcd 3.5 has no such metric.
    if let Some(bytes) = metrics
        .lines()
        .find_map(|line| line.strip_prefix("go_gc_gomemlimit_bytes "))
    {
        ensure!(
            (bytes.parse::<f64>()? - f64::from(GO_LIMIT)).abs() < 1.0,
            "etcd's GOMEMLIMIT is {bytes}"
        );
    }
    let mut client = connect(&cluster.address(0).await?).await?;
    let mut watch = client
        .watch("idle", Some(WatchOptions::new().with_progress_notify()))
        .await?;
    ensure!(
        watch.message().await?.is_some_and(|first| first.created()),
        "the watch was not created"
    );
    // etcd's own interval is 10 min.
    let progress = tokio::time::timeout(secs(30), watch.message())
        .await
        .context("no progress notification")??;
    ensure!(progress.is_some_and(|progress| !progress.canceled()), "the watch ended");
    Ok(())
}
