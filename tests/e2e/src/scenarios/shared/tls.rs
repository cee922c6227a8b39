//! A cluster's certificates, requests over TLS, and changes of `spec.tls`.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use muster_test_support::http;
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::steps::patch;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::wait::{secs, until_every};

pub(crate) type Files = BTreeMap<String, Vec<u8>>;

pub(crate) async fn secret(cx: &Ctx, name: &str) -> Result<Files> {
    let api: Api<Secret> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    let data = api.get(name).await?.data.unwrap_or_default();
    Ok(data.into_iter().map(|(file, bytes)| (file, bytes.0)).collect())
}

/// Sends a GET over TLS, with or without a client certificate; returns the response's body.
pub(crate) async fn ask(
    cx: &Ctx,
    authority: &[u8],
    certificate: Option<&Files>,
    host: &str,
    port: u16,
    path: &str,
) -> Result<String> {
    let name = ServerName::try_from(format!("demo.{}.svc", cx.namespace))?;
    let stream = TcpStream::connect((host, port)).await?;
    let stream = connector(authority, certificate)?.connect(name, stream).await?;
    get(stream, path).await
}

/// A TLS connector that trusts this CA, with or without a client certificate.
pub(crate) fn connector(authority: &[u8], certificate: Option<&Files>) -> Result<TlsConnector> {
    let mut roots = RootCertStore::empty();
    for authority in CertificateDer::pem_slice_iter(authority) {
        roots.add(authority?)?;
    }
    let config = muster_http::crypto::client().with_root_certificates(roots);
    let config = match certificate {
        Some(files) => {
            let chain = CertificateDer::pem_slice_iter(&files["tls.crt"]).collect::<Result<_, _>>()?;
            config.with_client_auth_cert(chain, PrivateKeyDer::from_pem_slice(&files["tls.key"])?)?
        }
        None => config.with_no_client_auth(),
    };
    Ok(TlsConnector::from(Arc::new(config)))
}

pub(crate) async fn plain(host: &str, port: u16, path: &str) -> Result<String> {
    get(TcpStream::connect((host, port)).await?, path).await
}

async fn get(stream: impl AsyncRead + AsyncWrite + Unpin, path: &str) -> Result<String> {
    http::get(stream, path).await?.ok()
}

/// Posts to etcd's JSON gateway as the holder of `files`, with a login token or without. The server must have the name `host`.
pub(crate) async fn post(
    stream: TcpStream,
    files: &Files,
    host: &str,
    path: &str,
    token: Option<&str>,
    body: &Value,
) -> Result<Value> {
    let connector = connector(files.get("ca.crt").context("no ca.crt in the Secret")?, Some(files))?;
    let stream = connector
        .connect(ServerName::try_from(host.to_owned())?, stream)
        .await?;
    Ok(serde_json::from_str(
        &http::gateway(stream, path, token, body).await?.ok()?,
    )?)
}

/// Reads the data `before` on a new connection, with the files that a client has loaded.
pub(crate) async fn reads_data(cluster: &Cluster<'_>, client: &Files) -> Result<()> {
    let stream = TcpStream::connect(cluster.address(0).await?).await?;
    let key = json!({ "key": k8s_openapi::ByteString(b"data/before/0".into()) });
    let found = post(stream, client, "localhost", "/v3/kv/range", None, &key).await?;
    ensure!(found["count"] == "1", "{found}");
    Ok(())
}

/// Creates the CA issuer `ca` from a self-signed issuer, as cert-manager's documentation describes.
pub(crate) async fn issuer(cx: &Ctx) -> Result<()> {
    let object = |kind: &str, name: &str, spec: Value| json!({ "apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": { "name": name }, "spec": spec });
    let authority =
        json!({ "isCA": true, "commonName": "company", "secretName": "company", "issuerRef": { "name": "self" } });
    for object in [
        object("Issuer", "self", json!({ "selfSigned": {} })),
        object("Certificate", "company", authority),
        object("Issuer", "ca", json!({ "ca": { "secretName": "company" } })),
    ] {
        cx.kubectl.apply(&object).await?;
    }
    Ok(())
}

pub(crate) async fn set_tls(cluster: &Cluster<'_>, tls: &Value) -> Result<()> {
    patch(cluster, &json!({ "tls": tls })).await
}

/// Sets `spec.tls`, and waits until every pod is replaced and every peer URL has this scheme and port. The member IDs must stay.
pub(crate) async fn reaches(
    cluster: &Cluster<'_>,
    before: &Settled,
    size: u32,
    tls: &Value,
    scheme: &str,
    port: &str,
) -> Result<()> {
    set_tls(cluster, tls).await?;
    let begun = std::time::Instant::now();
    until_every("all members to be moved", secs(400), secs(1), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let status = &object["status"];
        let members = status["members"].as_array().cloned().unwrap_or_default();
        let urls: Vec<&str> = members.iter().filter_map(|member| member["peerURL"].as_str()).collect();
        let moved = |url: &&str| url.starts_with(scheme) && url.ends_with(port);
        let generation = &object["metadata"]["generation"];
        ensure!(
            urls.len() == size as usize && urls.iter().all(moved) && status["observedGeneration"] == *generation,
            "{urls:?}"
        );
        ensure!(
            status["phase"] == "Ready",
            "{}: {}",
            status["phase"],
            status["conditions"]
        );
        Ok(())
    })
    .await?;
    cluster
        .cx
        .note(format!("{tls}: {:.0} s", begun.elapsed().as_secs_f64()));
    let now = cluster.converged(size, secs(60)).await?;
    let same = before
        .members
        .iter()
        .all(|member| now.members.get(member.0) == Some(member.1));
    ensure!(now.cluster_id == before.cluster_id && same, "{before:?} became {now:?}");
    Ok(())
}
