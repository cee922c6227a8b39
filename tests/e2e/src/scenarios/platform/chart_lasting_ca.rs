//! The etcd chart with cert-manager, and a CA that keeps its key.

use std::time::SystemTime;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::ByteString;
use rcgen::{BasicConstraints, CertificateParams, DistinguishedName, DnType, DnValue, IsCa, KeyPair};
use serde_json::{Value, json};

use super::chart_certificates::{CERTIFICATES, MOUNT_SECONDS, install, renew};
use crate::agent;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::{steps, tls};
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "chart-own-ca",
        "the chart's own CA keeps its key through an upgrade, a rollback, a reinstall and a handover, after which no agent restarts etcd",
        own_ca
    )
    .needs(&[Tool::Helm, Tool::CertManager])
    .within(900),
    scenario!(
        Hard,
        "chart-renewed-ca",
        "a CA is renewed with its key under writes: ephemeral members restart in turn once all serve, and take clients after the first expiry",
        renewed_ca
    )
    .needs(&[Tool::Helm, Tool::CertManager])
    .within(900),
];

const OWN_CA: &str = "etcd-root-ca";
/// The life of the first CA certificate. cert-manager issues none that lasts less than an hour.
const FIRST_CA_SECONDS: u64 = 300;

async fn own_ca(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    let (cluster, before) = install(cx, "replicaCount=3").await?;
    let helm = Helm::new(cx, "etcd", "deploy/etcd-chart").await?;
    let first = tls::secret(cx, OWN_CA).await?;
    let is_kept = async || {
        ensure!(
            tls::secret(cx, OWN_CA).await?["tls.key"] == first["tls.key"],
            "the CA has a new key"
        );
        let after = cluster.converged(3, secs(90)).await?;
        ensure!(after == before, "{before:?} became {after:?}");
        cluster.check_data("before").await
    };
    cx.step("an upgrade, a rollback, and an upgrade to another issuer");
    helm.apply("upgrade", &["--reuse-values", "--set=commonLabels.team=a"])
        .await?;
    helm.run("rollback", &["1", "--wait"]).await?;
    let other = helm
        .send("upgrade", &["--reuse-values", "--set=tls.issuerRef.name=other"])
        .await;
    let log = cx.kubectl.run_line("logs job/etcd-check").await?;
    ensure!(other.is_err() && log.contains("another CA"), "{log}");
    is_kept().await?;

    cx.step("a reinstall");
    helm.run("uninstall", &[]).await?;
    cx.kubectl
        .run_line("wait pods --selector etcd.etcd.io/cluster=etcd --for delete --timeout 2m")
        .await?;
    helm.apply("install", &["--set=tls.mode=CertManager"]).await?;
    is_kept().await?;

    cx.step("a handover");
    helm.send("upgrade", &["--reuse-values", "--set=handOver=true"]).await?;
    // This waits for a rollout, because the operator's pods mount other Secrets.
    cluster.ready_once_true(3).await?;
    helm.run("uninstall", &[]).await?;
    steps::ready(&cluster, 3).await?;
    steps::patch(&cluster, &json!({ "paused": true })).await?;
    renew(cx, &[OWN_CA]).await?;
    is_kept().await?;
    operators_pods_stay(&cluster, &first["ca.crt"]).await
}

/// Mounts the renewed CA beside the `first`, as the operator does before the rollout of a rotation.
async fn operators_pods_stay(cluster: &Cluster<'_>, first: &[u8]) -> Result<()> {
    let cx = cluster.cx;
    let both = [first, &tls::secret(cx, OWN_CA).await?["ca.crt"]].concat();
    let patch = json!({ "data": { "ca.crt": ByteString(both) } });
    for holder in ["server", "peer", "agent"] {
        cx.kubectl
            .run_line(&format!("patch secret etcd-{holder}-tls --patch {patch}"))
            .await?;
    }
    keeps_running(cluster, &[0, 1, 2], MOUNT_SECONDS).await
}

async fn renewed_ca(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    let expiry = SystemTime::now() + secs(FIRST_CA_SECONDS);
    cx.kubectl.apply(&short_lived_ca(expiry)?).await?;
    cx.kubectl
        .apply(&object("Issuer", "ca", json!({ "ca": { "secretName": "company" } })))
        .await?;
    let (cluster, before) = install(cx, "tls.issuerRef.name=ca,persistence.enabled=false").await?;
    let pods = cluster.uids().await?;
    let first_end = loaded_until(&cluster, 1).await?;
    let cut = steps::cut_off(&cluster, 0).await?;

    renew_with_its_key(cx).await?;
    until("the restart to wait for seat 0", secs(MOUNT_SECONDS), async || {
        let why = agent::status(&address(&cluster, 1).await?).await?["why"].to_string();
        ensure!(
            why.contains("renewed CA certificate waits until every other member"),
            "{why}"
        );
        Ok(())
    })
    .await?;
    let writer = Writer::start(&cluster).await?;
    keeps_running(&cluster, &[1, 2], 20).await?;
    ensure!(
        loaded_until(&cluster, 1).await? == first_end,
        "the metric shows the mounted CA"
    );

    cx.fault(&format!("heal {cut}")).await?;
    until(
        "every etcd to load the renewed CA",
        expiry.duration_since(SystemTime::now())?,
        async || {
            for seat in 0..3 {
                ensure!(
                    loaded_until(&cluster, seat).await? > first_end,
                    "seat {seat} has the first one"
                );
            }
            Ok(())
        },
    )
    .await?;
    cluster.converged(3, secs(30)).await?;
    writer.finish(&cluster).await?;

    cx.step("the first CA certificate expires");
    tokio::time::sleep(expiry.duration_since(SystemTime::now()).unwrap_or_default() + secs(2)).await;
    let client = tls::secret(cx, "etcd-client-issued").await?;
    for seat in 0..3 {
        let stream = tokio::net::TcpStream::connect(cluster.address(seat).await?).await?;
        tls::post(
            stream,
            &client,
            "localhost",
            "/v3/kv/range",
            None,
            &json!({ "key": "YQ==" }),
        )
        .await?;
    }
    let after = cluster.converged(3, secs(30)).await?;
    ensure!(
        after == before && cluster.uids().await? == pods,
        "{before:?} became {after:?}"
    );
    Plugin::new(cx)?.tell("doctor etcd").await?;
    cluster.check_data("before").await
}

fn object(kind: &str, name: &str, spec: Value) -> Value {
    json!({ "apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": { "name": name }, "spec": spec })
}

/// The Secret of a CA that is about to expire.
fn short_lived_ca(expiry: SystemTime) -> Result<Value> {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name = DistinguishedName::new();
    // Names are compared as bytes, and cert-manager uses this encoding.
    let name = DnValue::PrintableString("company".try_into()?);
    params.distinguished_name.push(DnType::CommonName, name);
    params.not_after = expiry.into();
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let certificate = params.self_signed(&key)?.pem();
    Ok(json!({
        "apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls", "metadata": { "name": "company" },
        "stringData": { "tls.crt": certificate, "ca.crt": certificate, "tls.key": key.serialize_pem() },
    }))
}

/// Has cert-manager issue the CA for its default 90 days, and then the certificates.
async fn renew_with_its_key(cx: &Ctx) -> Result<()> {
    let old = tls::secret(cx, "company").await?;
    let ca = json!({
        "isCA": true, "commonName": "company", "secretName": "company", "issuerRef": { "name": "self" },
        "privateKey": { "algorithm": "ECDSA", "size": 256, "encoding": "PKCS8", "rotationPolicy": "Never" },
    });
    cx.kubectl
        .apply(&object("Issuer", "self", json!({ "selfSigned": {} })))
        .await?;
    cx.kubectl.apply(&object("Certificate", "company", ca)).await?;
    until("the renewal", secs(60), async || {
        ensure!(
            tls::secret(cx, "company").await?["tls.crt"] != old["tls.crt"],
            "the CA is unchanged"
        );
        Ok(())
    })
    .await?;
    renew(cx, &CERTIFICATES).await
}

async fn address(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    cluster.pod(seat).await?.ip.context("no address")
}

/// The expiry of the CA in a seat's metrics.
async fn loaded_until(cluster: &Cluster<'_>, seat: u32) -> Result<i64> {
    let metrics = agent::get(&address(cluster, seat).await?, agent::PORT, "/metrics").await?;
    let series = r#"muster_agent_certificate_end_timestamp_seconds{certificate="authority"} "#;
    let end = metrics.lines().find_map(|line| line.strip_prefix(series));
    Ok(end.context("no such metric")?.parse()?)
}

async fn keeps_running(cluster: &Cluster<'_>, seats: &[u32], seconds: u64) -> Result<()> {
    let processes = || -> Result<Vec<i32>> {
        seats
            .iter()
            .map(|seat| Ok(steps::etcd_of(cluster, *seat)?.pid))
            .collect()
    };
    let before = processes()?;
    holds("etcd to keep running", secs(seconds), async || {
        ensure!(processes()? == before, "an etcd has restarted");
        Ok(())
    })
    .await
}
