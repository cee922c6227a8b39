//! Clusters whose cert-manager issuers are intermediates of one root.

use anyhow::{Context as _, Result, ensure};
use rustls::pki_types::ServerName;
use serde_json::{Value, json};
use tokio::net::TcpStream;

use crate::bed::Bed;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::tls::{ask, connector, secret};
use crate::wait::{secs, until};

/// The scenario `cert-manager` deletes the Certificate CRD, so this one runs alone.
pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "cert-manager-apart",
    "two intermediates of one root: a cluster refuses the other's certificates, unless it trusts the root",
    apart
)
.alone()
.needs(&[Tool::CertManager])];

async fn apart(cx: &Ctx) -> Result<()> {
    issuers(cx).await?;
    let (demo, other) = (cx.cluster("demo").with_tls(), cx.cluster("other").with_tls());
    apply(&demo, 3, None).await?;
    apply(&other, 1, None).await?;
    demo.converged(3, secs(120)).await?;
    other.converged(1, secs(60)).await?;
    let object = demo.object().await?.context("no EtcdCluster")?;
    ensure!(
        !object["status"].to_string().contains("SharedTrust"),
        "{}",
        object["status"]
    );

    let root = secret(cx, "root-issuer").await?["tls.crt"].clone();
    let (client, agent) = (
        secret(cx, "demo-client-tls").await?,
        secret(cx, "demo-agent-tls").await?,
    );
    let stranger = secret(cx, "other-client-tls").await?;
    let bundle = String::from_utf8_lossy(&client["ca.crt"]);
    ensure!(
        bundle.contains(String::from_utf8_lossy(&root).trim()),
        "clients lack the root: {bundle}"
    );
    let host = demo.pod(0).await?.ip.context("no address")?;
    for (port, path, own) in [
        (2379, "/version", &client),
        (2380, "/members", &agent),
        (2384, "/status", &agent),
    ] {
        cx.step(format!(
            "port {port}: with the cluster's certificate, and with the other's client certificate"
        ));
        ask(cx, &root, Some(own), &host, port, path).await?;
        let answer = ask(cx, &root, Some(&stranger), &host, port, path).await;
        ensure!(
            answer.is_err(),
            "port {port} accepts the other cluster's client: {answer:?}"
        );
    }

    cx.step("the pod's short names");
    for rest in [
        String::new(),
        format!(".{}", cx.namespace),
        format!(".{}.svc", cx.namespace),
    ] {
        let name = ServerName::try_from(format!("demo-0.demo-peer{rest}"))?;
        let stream = TcpStream::connect((host.as_str(), 2379)).await?;
        connector(&root, Some(&client))?.connect(name, stream).await?;
    }

    cx.step("spec.tls.trust: Root");
    apply(&demo, 3, Some("Root")).await?;
    until("the other cluster's client is accepted", secs(180), async || {
        let host = demo.pod(0).await?.ip.context("no address")?;
        ask(cx, &root, Some(&stranger), &host, 2379, "/version").await
    })
    .await?;
    cx.step("without the field, as after an upgrade: the root stays, with a warning");
    apply(&demo, 3, None).await?;
    demo.says("SharedTrust", "below the root CA", secs(60)).await.map(drop)
}

async fn issuers(cx: &Ctx) -> Result<()> {
    cx.step("cert-manager, a root, and an intermediate for each cluster");
    // A cert-manager that has outlived its CRD may take long to watch the new one.
    Bed::find()?.call(&["cert-manager", "down"]).await?;
    Bed::find()?.call(&["cert-manager", "up"]).await?;
    cx.kubectl
        .apply(&object("Issuer", "self", &json!({ "selfSigned": {} })))
        .await?;
    for (name, parent) in [("root", "self"), ("demo", "root"), ("other", "root")] {
        issuer(cx, name, parent).await?;
    }
    Ok(())
}

fn object(kind: &str, name: &str, spec: &Value) -> Value {
    json!({ "apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": { "name": name }, "spec": spec })
}

/// A CA issuer whose certificate the issuer `parent` has signed.
async fn issuer(cx: &Ctx, name: &str, parent: &str) -> Result<()> {
    let secret = format!("{name}-issuer");
    let spec = json!({
        "isCA": true, "commonName": secret, "secretName": secret, "duration": "8760h", "issuerRef": { "name": parent },
    });
    cx.kubectl.apply(&object("Certificate", name, &spec)).await?;
    cx.kubectl
        .run_line(&format!("wait --for=condition=Ready certificate/{name} --timeout=60s"))
        .await?;
    cx.kubectl
        .apply(&object("Issuer", name, &json!({ "ca": { "secretName": secret } })))
        .await?;
    Ok(())
}

/// Applies a cluster with the issuer of its own name.
async fn apply(cluster: &Cluster<'_>, size: u32, trust: Option<&str>) -> Result<()> {
    let mut manifest = cluster.manifest(size);
    manifest["spec"]["tls"] = json!({ "mode": "CertManager", "issuerRef": { "name": cluster.name() } });
    if let Some(trust) = trust {
        manifest["spec"]["tls"]["trust"] = trust.into();
    }
    cluster.cx.kubectl.apply(&manifest).await?;
    Ok(())
}
