//! Certificates that the operator does not issue: from cert-manager, or in Secrets that an administrator provides.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::bed::Bed;
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::tls::{ask, issuer, secret};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "cert-manager",
    "certificates from a cert-manager issuer: 1→3 and a renewal under writes; then from an administrator's Secrets",
    cert_manager
)
.within(900)
.needs(&[Tool::CertManager])];

async fn cert_manager(cx: &Ctx) -> Result<()> {
    cx.step("cert-manager, and an issuer with an authority of its own");
    Bed::find()?.call(&["cert-manager", "up"]).await?;
    issuer(cx).await?;
    let cluster = cx.cluster("demo").with_tls();
    let other = cx.cluster("other").with_tls();
    for cluster in [&cluster, &other] {
        let mut manifest = cluster.manifest(1);
        manifest["spec"]["tls"] = json!({ "mode": "CertManager", "issuerRef": { "name": "ca" } });
        cx.kubectl.apply(&manifest).await?;
    }
    cluster.converged(1, secs(120)).await?;
    let is_pkcs8 = secret(cx, "demo-client-tls").await?["tls.key"].starts_with(b"-----BEGIN PRIVATE KEY-----");
    ensure!(is_pkcs8, "the client's key is not in PKCS#8, which jetcd needs");
    let writer = Writer::start(&cluster).await?;
    cluster.scale(3, By::Scale).await?;
    renewal(cx, &cluster).await?;
    other.converged(1, secs(60)).await?;
    neighbour(cx, &cluster, &other).await?;
    let report = writer.finish(&cluster).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    own_secrets(cx).await?;
    cx.step("kubectl delete crd: without cert-manager the cluster is looked after all the same");
    cx.kubectl
        .run_line("delete crd certificates.cert-manager.io --timeout=60s")
        .await?;
    cluster.scale(1, By::Scale).await?;
    Ok(())
}

/// A certificate is renewed without replacing any pod.
async fn renewal(cx: &Ctx, cluster: &Cluster<'_>) -> Result<()> {
    let (before, pods) = (secret(cx, "demo-server-tls").await?, cluster.pods().await?);
    cx.step("kubectl delete secret: cert-manager makes the certificates anew");
    cx.kubectl
        .run_line("delete secret demo-server-issued demo-peer-issued")
        .await?;
    cx.kubectl
        .run_line("annotate etcdcluster demo etcd.etcd.io/renew-ca=look")
        .await?;
    until("another certificate of the server", secs(120), async || {
        let now = secret(cx, "demo-server-tls").await?;
        ensure!(now["tls.crt"] != before["tls.crt"], "it is the same");
        Ok(())
    })
    .await?;
    cluster.converged(3, secs(60)).await?;
    for (name, pod) in cluster.pods().await? {
        ensure!(
            pods.get(&name).is_some_and(|before| before.uid == pod.uid),
            "{name} was replaced"
        );
    }
    Ok(())
}

/// Another cluster with the same issuer is not accepted as a peer, and agents do not trust its responses.
async fn neighbour(cx: &Ctx, cluster: &Cluster<'_>, other: &Cluster<'_>) -> Result<()> {
    let (own, theirs) = (
        secret(cx, "demo-agent-tls").await?,
        secret(cx, "other-agent-tls").await?,
    );
    ensure!(own["ca.crt"] == theirs["ca.crt"], "they have different authorities");
    let host = cluster.pod(0).await?.ip.context("no address")?;
    let neighbour = other.pod(0).await?.ip.context("no address")?;
    cx.step("with the certificate of the cluster, and of its neighbour");
    let authority = &own["ca.crt"];
    ask(cx, authority, Some(&own), &host, 2380, "/members").await?;
    let answer = ask(cx, authority, Some(&theirs), &host, 2380, "/members").await;
    ensure!(answer.is_err(), "a neighbour is taken for a member: {answer:?}");
    ask(cx, authority, Some(&own), &host, 2384, "/status").await?;
    let answer = ask(cx, authority, Some(&own), &neighbour, 2384, "/status").await;
    ensure!(
        answer.is_err(),
        "a neighbour is taken for a pod of the cluster: {answer:?}"
    );
    Ok(())
}

/// Follows the status messages, as an administrator would, until the cluster runs.
async fn own_secrets(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("own").with_tls();
    let mut manifest = cluster.manifest(1);
    let names = json!({ "server": "my-server", "peer": "my-peer", "agent": "my-agent" });
    manifest["spec"]["tls"] = json!({ "mode": "Secrets", "secretNames": names });
    cx.step("kubectl apply with Secrets that are not there");
    cx.kubectl.apply(&manifest).await?;
    let said = async |part: &str| {
        until(&format!("the sentence with {part:?}"), secs(60), async || {
            let object = cluster.object().await?.context("no EtcdCluster")?;
            ensure!(
                object["status"]["reason"] == "CertificateUnusable",
                "{}",
                object["status"]
            );
            let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
            let stalled = conditions.into_iter().find(|condition| condition["type"] == "Stalled");
            let message = stalled.context("nothing is stalled")?["message"].to_string();
            ensure!(message.contains(part), "{message}");
            Ok(message)
        })
        .await
    };
    said("Secret my-server does not exist").await?;
    let make = async |name: &str, more: Value| {
        let mut spec =
            json!({ "secretName": name, "issuerRef": { "name": "ca" }, "usages": ["client auth", "server auth"] });
        for (field, value) in more.as_object().into_iter().flatten() {
            spec[field] = value.clone();
        }
        let object = json!({ "apiVersion": "cert-manager.io/v1", "kind": "Certificate", "metadata": { "name": name }, "spec": spec });
        cx.kubectl.apply(&object).await
    };
    let service = format!("own.{}.svc", cx.namespace);
    let peers = format!("*.own-peer.{}.svc.cluster.local", cx.namespace);
    make("my-server", json!({ "dnsNames": [service, peers, "localhost"] })).await?;
    make("my-agent", json!({ "commonName": "somebody" })).await?;
    make(
        "my-peer",
        json!({ "commonName": "somebody", "dnsNames": [service, peers] }),
    )
    .await?;
    let message = said("is required").await?;
    let member = message.split("muster-member-").nth(1).context("no common name")?;
    let member = format!("muster-member-{}", member.split(['"', '\\']).next().unwrap_or_default());
    cx.step(format!("certificates with the common name {member}"));
    make("my-agent", json!({ "commonName": member })).await?;
    make("my-peer", json!({ "commonName": member, "dnsNames": [service, peers] })).await?;
    cx.kubectl
        .run_line("wait --for=condition=Ready etcdcluster own --timeout=120s")
        .await?;
    cx.kubectl.run_line("scale etcdcluster own --replicas=3").await?;
    until("three healthy members", secs(120), async || {
        let health = cx
            .kubectl
            .run_line("exec own-0 -c etcd -- etcdctl endpoint health --cluster")
            .await?;
        ensure!(health.matches("is healthy").count() == 3, "{health}");
        Ok(())
    })
    .await
}
