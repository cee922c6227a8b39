//! Connects to pod ports through the API server's port-forward: for an agent's status, and for etcd calls that etcdctl
//! cannot make. No local port is opened.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use etcd_client::{Certificate, Channel, Client, Identity, TlsOptions};
use http_body_util::Empty;
use hyper::Request;
use hyper::body::Bytes;
use hyper_util::rt::TokioIo;
use k8s_openapi::api::core::v1::{Pod, Secret};
use muster_api::Names;
use muster_api::protocol::names::{AGENT_PORT, CLIENT_PORT, Certificate as Kind, METRICS_PORT};
use muster_api::protocol::status_report::StatusReport;
use muster_http::client::{Connection, RequestError};
use muster_http::credentials::client_config_of;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream};
use tokio_rustls::TlsConnector;
use tonic::transport::Endpoint;

use crate::kubernetes::{ApiAccess, ask, said};
use crate::objects::has_tls;

/// Maximum size of an agent's response, in bytes.
const LONGEST: usize = 64 * 1024;
/// Maximum size of a member's metrics, in bytes.
const LONGEST_METRICS: usize = 4 << 20;
/// Timeout for connecting to etcd.
const CONNECT: Duration = Duration::from_secs(20);
/// The HTTP/2 flow-control window, in bytes. It is large because latency is high and snapshots are large.
const WINDOW: u32 = 4 << 20;

/// A connection to a pod.
pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Connects to a port of a pod.
async fn connect(kubernetes: &ApiAccess, pod: &str, port: u16) -> Result<DuplexStream> {
    let forwarder = kubernetes.api::<Pod>().portforward(pod, &[port]).await;
    let mut forwarder = forwarder.map_err(|error| anyhow!("cannot reach port {port} of {pod}: {}", said(&error)))?;
    forwarder.take_stream(port).context("the port-forward has no stream")
}

/// Fetches an agent's report on its own seat, which is more recent than the EtcdCluster's status.
///
/// # Errors
/// There is no response within `limit`, or it cannot be parsed.
pub(crate) async fn report(kubernetes: &ApiAccess, pod: &str, limit: Duration) -> Result<StatusReport> {
    let body = get(kubernetes, pod, AGENT_PORT, "/status", LONGEST, limit).await?;
    serde_json::from_slice(&body).with_context(|| format!("cannot parse the response from {pod}"))
}

/// A member's position in the Raft log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LogProgress {
    /// The index of the last applied entry.
    pub(crate) entries: u64,
    /// The current revision of the key-value store.
    pub(crate) revision: u64,
}

/// Reads a member's position from its metrics. Unlike client requests, they also work without a quorum.
///
/// # Errors
/// There is no response within `limit`, or it lacks these metrics.
pub(crate) async fn progress(kubernetes: &ApiAccess, pod: &str, limit: Duration) -> Result<LogProgress> {
    let body = get(kubernetes, pod, METRICS_PORT, "/metrics", LONGEST_METRICS, limit).await?;
    figures(&String::from_utf8_lossy(&body)).with_context(|| format!("{pod} does not report its Raft log position"))
}

fn figures(metrics: &str) -> Option<LogProgress> {
    let figure = |name: &str| {
        let mut values = metrics
            .lines()
            .filter_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        values.next()?.parse::<f64>().ok().map(|value| value as u64)
    };
    Some(LogProgress {
        entries: figure("etcd_server_proposals_applied_total")?,
        revision: figure("etcd_debugging_mvcc_current_revision")?,
    })
}

/// Sends a plaintext GET request, and returns the body of a successful response.
///
/// # Errors
/// There is no successful response within `limit`, or it exceeds `longest` bytes.
pub(crate) async fn get(
    kubernetes: &ApiAccess,
    pod: &str,
    port: u16,
    path: &str,
    longest: usize,
    limit: Duration,
) -> Result<Bytes> {
    let work = async {
        let mut connection = Connection::open(connect(kubernetes, pod, port).await?).await?;
        let request = Request::get(path).header("host", pod).body(Empty::<Bytes>::new())?;
        let response = connection.request(request, longest).await;
        let response = response.map_err(|error| request_error(error, pod, &format!("port {port} of {pod}")))?;
        let (status, body) = (response.status(), response.into_body());
        if !status.is_success() {
            let text = String::from_utf8_lossy(&body);
            let cause = text.lines().next().map(|line| format!(": {line:.500}"));
            bail!("port {port} of {pod} returned {status}{}", cause.unwrap_or_default());
        }
        anyhow::Ok(body)
    };
    let answer = tokio::time::timeout(limit, work).await;
    answer.unwrap_or_else(|_| {
        Err(anyhow!(
            "port {port} of {pod} did not respond within {} s",
            limit.as_secs()
        ))
    })
}

/// Connects an etcd client to the member in a pod. It uses the agents' certificate, which is authorized for every
/// request even if authentication is enabled.
///
/// # Errors
/// The certificates cannot be read, or etcd cannot be reached.
pub(crate) async fn etcd(kubernetes: &ApiAccess, names: &Names, pod: &Pod) -> Result<Client> {
    let name = pod.metadata.name.clone().context("the pod has no name")?;
    let mut endpoint = Endpoint::from_static("http://localhost");
    if has_tls(pod) {
        let tls = certificates(kubernetes, names).await?;
        endpoint = Endpoint::from_static("https://localhost").tls_config(tls)?;
    }
    let kubernetes = kubernetes.clone();
    let connector = tower::service_fn(move |_| {
        let (kubernetes, name) = (kubernetes.clone(), name.clone());
        async move { anyhow::Ok(TokioIo::new(connect(&kubernetes, &name, CLIENT_PORT).await?)) }
    });
    let channel = endpoint
        .initial_stream_window_size(WINDOW)
        .initial_connection_window_size(WINDOW);
    let channel = tokio::time::timeout(CONNECT, channel.connect_with_connector(connector)).await;
    let channel = channel.context("cannot reach etcd: timed out")?;
    let channel = channel.map_err(|error| anyhow!("cannot reach etcd: {}", innermost(&error)))?;
    Ok(Client::from_channel(Channel::Tonic(channel), None).await?)
}

/// Connects to a port of a pod, over TLS if its cluster uses it.
///
/// # Errors
/// The certificates cannot be read, or the port cannot be reached.
pub(crate) async fn secured(kubernetes: &ApiAccess, names: &Names, pod: &Pod, port: u16) -> Result<Box<dyn Stream>> {
    let name = pod.metadata.name.as_deref().context("the pod has no name")?;
    let stream = connect(kubernetes, name, port).await?;
    if !has_tls(pod) {
        return Ok(Box::new(stream));
    }
    let [authority, certificate, key] = certificate_files(kubernetes, names).await?;
    let config = client_config_of(&authority, &certificate, &key).context("cannot load the client certificate")?;
    let server = ServerName::try_from(names.server_name(&kubernetes.namespace))?;
    let connector = TlsConnector::from(Arc::new(config));
    let stream = connector.connect(server, stream).await;
    Ok(Box::new(
        stream.with_context(|| format!("{name} is not responding on port {port}"))?,
    ))
}

async fn certificates(kubernetes: &ApiAccess, names: &Names) -> Result<TlsOptions> {
    let [authority, certificate, key] = certificate_files(kubernetes, names).await?;
    Ok(TlsOptions::new()
        .domain_name(names.server_name(&kubernetes.namespace))
        .ca_certificate(Certificate::from_pem(authority))
        .identity(Identity::from_pem(certificate, key)))
}

/// The CA bundle, and the agents' certificate and key.
async fn certificate_files(kubernetes: &ApiAccess, names: &Names) -> Result<[Vec<u8>; 3]> {
    let secret = names.certificate(Kind::Agent);
    let what = format!("read the client certificate from Secret {secret}");
    let data = ask(&what, kubernetes.api::<Secret>().get(&secret))
        .await?
        .data
        .unwrap_or_default();
    let file = |key: &str| {
        let file = data.get(key).map(|bytes| bytes.0.clone());
        file.with_context(|| format!("Secret {secret} has no key {key}"))
    };
    Ok([file("ca.crt")?, file("tls.crt")?, file("tls.key")?])
}

/// Explains a failed request to `pod`. `listener` names what should have responded.
pub(crate) fn request_error(error: RequestError, pod: &str, listener: &str) -> anyhow::Error {
    match error {
        RequestError::NoResponse(error) => anyhow!(error).context(format!("{listener} is not responding")),
        RequestError::Body(error) => anyhow!("cannot read the response from {pod}: {error}"),
    }
}

fn innermost(error: &dyn std::error::Error) -> String {
    let mut cause = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    cause.to_string()
}
