//! A CA rotation is interrupted or held, a CA bundle reaches a pod late, or the certificates expire.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::json;

use super::operator_ca::rotated;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::{condition, has_event, patch, ready, reason, status};
use crate::scenarios::shared::tls::{ask, secret};
use crate::wait::{holds, secs, until, until_every};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "tls-rotation-interrupted",
        "a CA rotation; at each stage the operator, a pod, agents, the API server and Secrets are lost, and Secrets get a foreign certificate",
        interrupted
    )
    .alone()
    .within(2_400),
    scenario!(
        Hard,
        "tls-late-bundle",
        "etcd starts while a Secret has a foreign CA; once the Secret is repaired, it trusts its own CA again",
        late_bundle
    ).alone(),
    scenario!(
        Hard,
        "tls-expired",
        "the operator is paused until every certificate has expired; then the cluster returns with all its data",
        expired
    )
    .within(1_800),
    scenario!(
        Hard,
        "tls-rotation-held",
        "a CA rotation announces its deadline, and waits before each step that would cut off a client",
        rotation_held
    )
    .within(1_500),
];

/// Creates a cluster whose certificates expire after ten minutes, the shortest validity allowed.
pub(super) async fn create_with_short_validity<'a>(cx: &'a Ctx) -> Result<Cluster<'a>> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "certificateDuration": "10m" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    Ok(cluster)
}

async fn interrupted(cx: &Ctx) -> Result<()> {
    let other = cx.cluster("other").with_tls();
    other.apply(1).await?;
    let cluster = create_with_short_validity(cx).await?;
    other.converged(1, secs(120)).await?;
    let writer = Writer::start(&cluster).await?;
    let disturbances = async {
        for (stage, about) in [
            ("trusting", "both authorities are trusted, and the old one signs"),
            ("issuing", "both are trusted, and the new one signs"),
            ("steady", "the new one alone is trusted, and pods are replaced"),
        ] {
            until_every(about, secs(500), secs(1), async || {
                let now = self::stage(cx).await?;
                ensure!(now == stage, "it is {now}");
                Ok(())
            })
            .await?;
            disturb(&cluster).await?;
        }
        anyhow::Ok(())
    };
    let command = "annotate etcdcluster demo etcd.etcd.io/renew-ca=today";
    futures::try_join!(rotated(cx, &cluster, command), disturbances)?;
    // After an outage of the API server, a kubelet can need a minute to see a repaired Secret, and 90 s more to mount it.
    cluster.converged(3, secs(240)).await?;
    cx.watch.status_may_be_stale(false);
    writer.finish(&cluster).await.map(drop)
}

/// The stage of a rotation, according to the CA's Secret.
async fn stage(cx: &Ctx) -> Result<&'static str> {
    let authority = secret(cx, "demo-ca").await?;
    let trusted = CertificateDer::pem_slice_iter(&authority["ca.crt"]).count();
    Ok(match (authority["next.crt"].is_empty(), trusted) {
        (false, _) => "trusting",
        (true, 1) => "steady",
        (true, _) => "issuing",
    })
}

/// Takes away each thing that a rotation needs, one after the other.
async fn disturb(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    cx.stop_operator().await?;
    cx.step("kubectl delete pod demo-1, without an operator");
    cx.kubectl.run_line("delete pod demo-1").await?;
    cx.start_operator().await?;
    swap_certificates(cx).await?;
    cx.kubectl
        .run_line("annotate etcdcluster demo note=look --overwrite")
        .await?;
    for seat in 0..3 {
        let kill = format!("kill {} agent", cluster.path(seat));
        // A pod that was just deleted, or that the rollout is replacing, has no agent for a while.
        until("an agent to kill", secs(90), async || cx.fault(&kill).await).await?;
    }
    cx.watch.status_may_be_stale(true);
    cx.fault_at_end("api-up");
    cx.fault("api-down").await?;
    tokio::time::sleep(secs(20)).await;
    cx.fault("api-up").await?;
    cx.step("kubectl delete secret demo-peer-tls");
    cx.kubectl.run_line("delete secret demo-peer-tls").await?;
    Ok(())
}

/// Puts the certificates and the CA of the cluster `other` into two Secrets of `demo`. Returns the Secrets' earlier data.
async fn swap_certificates(cx: &Ctx) -> Result<Vec<(String, String)>> {
    cx.causes(Reason::CertificateUnusable);
    cx.step("the certificate of another cluster in demo-server-tls and demo-agent-tls");
    let data = async |secret: &str| {
        cx.kubectl
            .run(&["get", "secret", secret, "-o", "jsonpath={.data}"])
            .await
    };
    let mut earlier = Vec::new();
    for name in ["server", "agent"] {
        let secret = format!("demo-{name}-tls");
        earlier.push((secret.clone(), data(&secret).await?));
        set_data(cx, &secret, &data(&format!("other-{name}-tls")).await?).await?;
    }
    Ok(earlier)
}

async fn set_data(cx: &Ctx, secret: &str, data: &str) -> Result<()> {
    let patch = format!("{{\"data\":{data}}}");
    cx.kubectl
        .run(&["patch", "secret", secret, "-p", &patch])
        .await
        .map(drop)
}

/// The kubelet can take 90 s to mount a repaired Secret, which is longer than the agent waits for it.
async fn late_bundle(cx: &Ctx) -> Result<()> {
    let (other, demo) = (cx.cluster("other").with_tls(), cx.cluster("demo").with_tls());
    futures::try_join!(other.apply(1), demo.apply(1))?;
    futures::try_join!(other.converged(1, secs(120)), demo.converged(1, secs(120)))?;
    demo.put_data("before").await?;
    // It would otherwise repair the Secrets, at times before the new pod has mounted them.
    cx.stop_operator().await?;
    let own = swap_certificates(cx).await?;
    cx.kubectl.run_line("delete pod demo-0").await?;
    until("etcd to start with the foreign CA", secs(120), async || {
        let log = cx.kubectl.run_line("logs demo-0 -c agent").await?;
        let waited = log.contains("has not mounted the current CA certificates");
        ensure!(waited && log.contains("started etcd from the data"), "{log}");
        Ok(())
    })
    .await?;
    cx.step("the cluster's own certificates in both Secrets");
    for (secret, data) in &own {
        set_data(cx, secret, data).await?;
    }
    cx.start_operator().await?;
    cx.watch.status_may_be_stale(true);
    demo.converged(1, secs(180)).await?;
    cx.watch.status_may_be_stale(false);
    demo.check_data("before").await
}

async fn expired(cx: &Ctx) -> Result<()> {
    let cluster = create_with_short_validity(cx).await?;
    cluster.put_data("first").await?;
    let before = BTreeMap::from([
        ("client", secret(cx, "demo-client-tls").await?),
        ("agent", secret(cx, "demo-agent-tls").await?),
    ]);
    let pause = async |paused: bool| {
        cx.step(format!("spec.paused: {paused}"));
        let patch = json!({ "spec": { "paused": paused } }).to_string();
        let patch = ["patch", "etcdcluster", "demo", "--type=merge", "-p", &patch];
        cx.kubectl.run(&patch).await
    };
    cx.causes(Reason::CertificateUnusable);
    pause(true).await?;
    until_every("a warning before the end", secs(650), secs(5), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
        let told = conditions
            .iter()
            .any(|condition| condition["type"] == "CertificatesExpiring");
        ensure!(told, "{conditions:?}");
        Ok(())
    })
    .await?;
    let host = cluster.pod(0).await?.ip.context("no address")?;
    until_every("new clients to be refused", secs(300), secs(5), async || {
        let client = &before["client"];
        let answer = ask(cx, &client["ca.crt"], Some(client), &host, 2379, "/version").await;
        ensure!(answer.is_err(), "etcd answers {answer:?}");
        Ok(())
    })
    .await?;
    cx.step("kubectl delete pod demo-1: nobody lets it in");
    cx.kubectl.run_line("delete pod demo-1").await?;
    pause(false).await?;
    cluster.converged(3, secs(300)).await?;
    for (port, path, holder) in [(2379, "/version", "client"), (2380, "/members", "agent")] {
        cx.step(format!(
            "port {port}: with the certificate that has ended, and with the new one"
        ));
        let now = secret(cx, &format!("demo-{holder}-tls")).await?;
        let old = &before[holder];
        ensure!(
            now["tls.crt"] != old["tls.crt"],
            "{holder}: the certificate is the same"
        );
        ensure!(now["ca.crt"] == old["ca.crt"], "{holder}: the authority is another one");
        let host = cluster.pod(0).await?.ip.context("no address")?;
        ask(cx, &now["ca.crt"], Some(&now), &host, port, path).await?;
        let answer = ask(cx, &now["ca.crt"], Some(old), &host, port, path).await;
        ensure!(
            answer.is_err(),
            "port {port} takes a certificate that has ended: {answer:?}"
        );
    }
    cluster.check_data("first").await
}

/// With certificates of ten minutes, clients get 200 s for each step.
async fn rotation_held(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let mut manifest = demo.manifest(1);
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "certificateDuration": "10m" });
    cx.kubectl.apply(&manifest).await?;
    ready(&demo, 1).await?;
    let old_ca = secret(cx, "demo-client-tls").await?["ca.crt"].clone();
    cx.kubectl
        .run_line("annotate etcdcluster demo etcd.etcd.io/renew-ca=today")
        .await?;
    cx.note(reason(&demo, "CARotation", "NewCAPending", 60).await?);
    has_event(cx, "NewCAPending").await?;

    patch(&demo, &json!({ "tls": { "holdRotation": "BeforeSigning" } })).await?;
    cx.note(reason(&demo, "CARotation", "CARotationHeld", 30).await?);
    holds("the old CA to sign beyond the deadline", secs(230), async || {
        let next = &secret(cx, "demo-ca").await?["next.crt"];
        ensure!(!next.is_empty(), "the new CA signs");
        Ok(())
    })
    .await?;
    let old = secret(cx, "demo-client-tls").await?;
    let served = async |ca: &[u8]| {
        let host = demo.pod(0).await?.ip.unwrap_or_default();
        ask(cx, ca, Some(&old), &host, 2379, "/version").await
    };
    served(&old_ca).await?;

    patch(&demo, &json!({ "tls": { "holdRotation": "BeforeRetiring" } })).await?;
    demo.says("CARotation", "stops accepting", secs(60)).await?;
    holds(
        "the old certificate to be accepted beyond the deadline",
        secs(230),
        async || served(&old["ca.crt"]).await.map(drop),
    )
    .await?;

    patch(&demo, &json!({ "tls": { "holdRotation": null } })).await?;
    until("the rotation to end", secs(300), async || {
        let status = status(&demo).await?;
        ensure!(condition(&status, "CARotation").is_null(), "{status}");
        Ok(())
    })
    .await?;
    has_event(cx, "CARotated").await
}
