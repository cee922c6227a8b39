//! Mutual TLS with the operator's own CA: which clients are accepted, CA rotation, and deleted Secrets.

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::json;

use crate::churn::Observation;
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::false_alarms;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::reissue_certificates;
use crate::scenarios::shared::tls::{ask, plain, secret};
use crate::wait::{secs, until, until_every};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "tls",
        "1→3→5→3→1 with TLS under writes; kubectl exec etcdctl works, and every port refuses foreign clients",
        tls
    )
    .every_version(),
    scenario!(
        Main,
        "tls-clients",
        "the client port takes the cluster's certificates, and refuses those of another cluster, none, and plain text",
        clients
    )
    .portable()
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "tls-authority",
        "CA rotations under writes: on request, and after the CA's Secret was deleted",
        authority
    )
    .within(2_400),
    scenario!(
        Hard,
        "tls-secrets-lost",
        "deleted certificates are reissued; if the CA is deleted too, a condition says what to do",
        secrets_lost
    )
    .within(900),
    scenario!(
        Hard,
        "tls-client-secret",
        "the clients' Secret of an idle cluster is deleted, and is back within a minute; without the CA, the status has a command",
        client_secret
    ),
];

async fn client_secret(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    cluster.reported(&cluster.create(1).await?).await?;
    let before = secret(cx, "demo-client-tls").await?;
    cx.kubectl.run_line("delete secret demo-client-tls").await?;
    let after = until("the Secret", secs(60), async || secret(cx, "demo-client-tls").await).await?;
    ensure!(after["ca.crt"] == before["ca.crt"], "the CA has changed");
    // This reads the Secret again.
    cluster.converged(1, secs(10)).await?;

    cx.kubectl.run_line("delete secret demo-client-tls demo-ca").await?;
    let said = cluster.says("Degraded", "demo-ca is missing too", secs(60)).await?;
    ensure!(secret(cx, "demo-ca").await.is_err(), "the CA was replaced");
    Plugin::new(cx)?.follow(&said, "annotate").await?;
    until("the Secret", secs(180), async || secret(cx, "demo-client-tls").await).await?;
    cluster.converged(1, secs(120)).await.map(drop)
}

async fn tls(cx: &Ctx) -> Result<()> {
    let (cluster, other) = (cx.cluster("demo").with_tls(), cx.cluster("other").with_tls());
    other.apply(1).await?;
    let settled = cluster.create(1).await?;
    cluster.reported(&settled).await?;
    let writer = Writer::start(&cluster).await?;
    for size in [3, 5] {
        cluster.scale(size, By::Scale).await?;
    }
    cx.step("kubectl exec etcdctl without a flag");
    let line = "exec demo-1 -c etcd -- etcdctl endpoint health --cluster";
    let health = cx.kubectl.run_line(line).await?;
    ensure!(health.matches("is healthy").count() == 5, "{health}");
    other.converged(1, secs(60)).await?;
    strangers(cx, &cluster, &PORTS).await?;
    for size in [3, 1] {
        cluster.scale(size, By::Scale).await?;
    }
    let report = writer.finish(&cluster).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    Ok(())
}

/// Only the client port, because the NetworkPolicy closes the others where it is enforced.
async fn clients(cx: &Ctx) -> Result<()> {
    let (cluster, other) = (cx.cluster("demo").with_tls(), cx.cluster("other").with_tls());
    futures::try_join!(cluster.create(1), other.create(1))?;
    strangers(cx, &cluster, &PORTS[..1]).await
}

/// The ports with mutual TLS, each with a path that it serves.
const PORTS: [(u16, &str); 3] = [(2379, "/version"), (2380, "/members"), (2384, "/status")];

/// Checks that these ports refuse foreign clients.
async fn strangers(cx: &Ctx, cluster: &Cluster<'_>, ports: &[(u16, &str)]) -> Result<()> {
    let (own, agent) = (
        secret(cx, "demo-client-tls").await?,
        secret(cx, "demo-agent-tls").await?,
    );
    let other = secret(cx, "other-agent-tls").await?;
    let host = cluster.pod(0).await?.ip.context("no address")?;
    for &(port, path) in ports {
        let ask = async |certificate| ask(cx, &own["ca.crt"], certificate, &host, port, path).await;
        cx.step(format!(
            "port {port}: with the certificate of the cluster, of another one, and without"
        ));
        ask(Some(&agent)).await.with_context(|| format!("port {port}"))?;
        for stranger in [Some(&other), None] {
            let answer = ask(stranger).await;
            ensure!(answer.is_err(), "port {port} answers a stranger: {answer:?}");
        }
        let plain = plain(&host, port, path).await;
        ensure!(plain.is_err(), "port {port} answers in plain text: {plain:?}");
        if port == 2380 {
            cx.step("port 2380 with the certificate for clients");
            let answer = ask(Some(&own)).await;
            ensure!(answer.is_err(), "a client is taken for a member: {answer:?}");
        }
    }
    Ok(())
}

async fn authority(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    // Clients get a third of this for each step.
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "certificateDuration": "10m" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    let observation = Observation::start(&cluster, 1).await?;
    cx.step("kubectl annotate: another authority, please");
    rotate_ca(cx, &cluster, "annotate etcdcluster demo etcd.etcd.io/renew-ca=today").await?;
    let alarms = false_alarms::find(cx).await;
    ensure!(alarms.is_empty(), "{alarms:?}");
    cx.step("kubectl delete secret demo-ca");
    // The operator notices that at the next renewal. The new CA then signs just as these short-lived certificates expire.
    cx.causes(Reason::CertificateUnusable);
    rotate_ca(cx, &cluster, "delete secret demo-ca").await?;
    let notes = false_alarms::recorded(cx, Reason::CertificateUnusable).await?;
    ensure!(notes.iter().all(|note| note.contains("has expired")), "{notes:?}");
    let folder = cx.world.bed.root().join("out/tls-authority");
    let unavailable = observation.finish(&cluster, &folder).await?;
    ensure!(unavailable < secs(5), "no client had a success for {unavailable:?}");
    Ok(())
}

/// Runs `command`, and waits until every pod trusts only a new CA.
pub(super) async fn rotate_ca(cx: &Ctx, cluster: &Cluster<'_>, command: &str) -> Result<()> {
    rotated(cx, cluster, command).await?;
    cluster.converged(3, secs(120)).await.map(drop)
}

/// Runs `command`, and waits until the cluster is `Ready` and the clients' Secret has only a new CA.
pub(super) async fn rotated(cx: &Ctx, cluster: &Cluster<'_>, command: &str) -> Result<()> {
    let before = secret(cx, "demo-client-tls").await?;
    cx.kubectl.run_line(command).await?;
    until_every("another authority", secs(1_000), secs(2), async || {
        // Gives the writer the current certificates.
        cluster.service_address().await?;
        let now = secret(cx, "demo-client-tls").await?;
        let trusted = CertificateDer::pem_slice_iter(&now["ca.crt"]).count();
        ensure!(
            trusted == 1 && now["ca.crt"] != before["ca.crt"],
            "{trusted} authorities are trusted"
        );
        let object = cluster.object().await?.context("no EtcdCluster")?;
        ensure!(object["status"]["phase"] == "Ready", "{}", object["status"]["phase"]);
        Ok(())
    })
    .await
}

async fn secrets_lost(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let settled = cluster.create(3).await?;
    cluster.reported(&settled).await?;
    cluster.put_data("first").await?;
    cx.step("kubectl delete secret demo-peer-tls, and a pod");
    cx.kubectl.run_line("delete secret demo-peer-tls").await?;
    cx.kubectl.run_line("delete pod demo-1 --wait=false").await?;
    cluster.converged(3, secs(180)).await?;
    cx.step("kubectl delete secret demo-peer-tls and demo-ca, and a pod");
    cx.kubectl.run_line("delete secret demo-peer-tls demo-ca").await?;
    cx.kubectl.run_line("delete pod demo-1 --wait=false").await?;
    let message = until("a condition with the way out", secs(120), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
        let stalled = conditions.into_iter().find(|condition| condition["type"] == "Stalled");
        let stalled = stalled.context("nothing is stalled")?;
        ensure!(stalled["reason"] == "CertificatesLost", "{stalled}");
        Ok(stalled["message"].as_str().unwrap_or_default().to_owned())
    })
    .await?;
    reissue_certificates(&cluster, &message).await?;
    let again = cluster.converged(3, secs(180)).await?;
    ensure!(again == settled, "{settled:?} became {again:?}");
    cluster.check_data("first").await
}
