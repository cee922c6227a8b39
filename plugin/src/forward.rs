//! Connects to pod ports through the API server's port-forward: for an agent's status, and for etcd calls that etcdctl
//! cannot make. No local port is opened.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use etcd_client::{Certificate, Channel, Client, ConnectOptions, Identity, TlsOptions};
use http_body_util::Empty;
use hyper::Request;
use hyper::body::Bytes;
use hyper_util::rt::TokioIo;
use k8s_openapi::api::core::v1::{Pod, Secret};
use muster_api::Names;
use muster_api::protocol::names::{
    AGENT_PORT, CLIENT_PORT, Certificate as Kind, METRICS_PORT, PASSWORD_VARIABLE, PASSWORD_VOLUME, TLS_VOLUME,
};
use muster_api::protocol::status_report::StatusReport;
use muster_api::values::password::password_in;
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
    let page = metrics(kubernetes, pod, limit).await?;
    let figure = |name| metric(&page, name).with_context(|| format!("{pod} does not report its Raft log position"));
    Ok(LogProgress {
        entries: figure("etcd_server_proposals_applied_total")?,
        revision: figure("etcd_debugging_mvcc_current_revision")?,
    })
}

/// Fetches the page with a member's metrics.
pub(crate) async fn metrics(kubernetes: &ApiAccess, pod: &str, limit: Duration) -> Result<String> {
    let body = get(kubernetes, pod, METRICS_PORT, "/metrics", LONGEST_METRICS, limit).await?;
    Ok(String::from_utf8_lossy(&body).into_owned())
}

/// The value of a metric without labels.
pub(crate) fn metric(page: &str, name: &str) -> Option<u64> {
    let mut values = page
        .lines()
        .filter_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    // Go writes large numbers with an exponent.
    values.next()?.parse::<f64>().ok().map(|value| value as u64)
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
    let listener = format!("port {port} of {pod}");
    let work = async {
        let mut connection = Connection::open(connect(kubernetes, pod, port).await?).await?;
        let request = Request::get(path).header("host", pod).body(Empty::<Bytes>::new())?;
        let response = connection.request(request, longest).await;
        let response = response.map_err(|error| request_error(error, pod, &listener))?;
        let (status, body) = (response.status(), response.into_body());
        if !status.is_success() {
            let text = String::from_utf8_lossy(&body);
            let cause = text.lines().next().map(|line| format!(": {line:.500}"));
            bail!("{listener} returned {status}{}", cause.unwrap_or_default());
        }
        anyhow::Ok(body)
    };
    let answer = tokio::time::timeout(limit, work).await;
    answer.map_err(|_| anyhow!("{listener} did not respond within {} s", limit.as_secs()))?
}

/// Connects an etcd client to the member in a pod. It uses the agents' certificate, which is authorized for every
/// request even if authentication is enabled. Where etcd takes no certificate, it logs in with the pod's root password, if any.
///
/// # Errors
/// The certificates cannot be read, or etcd cannot be reached.
pub(crate) async fn etcd(kubernetes: &ApiAccess, names: &Names, pod: &Pod) -> Result<Client> {
    let name = pod.metadata.name.clone().context("the pod has no name")?;
    let mut endpoint = Endpoint::from_static("http://localhost");
    if has_tls(pod) {
        let [authority, certificate, key] = certificate_files(kubernetes, names, pod).await?;
        let tls = TlsOptions::new()
            .domain_name(names.server_name(&kubernetes.namespace))
            .ca_certificate(Certificate::from_pem(authority))
            .identity(Identity::from_pem(certificate, key));
        endpoint = Endpoint::from_static("https://localhost").tls_config(tls)?;
    }
    let login = login(kubernetes, pod).await?;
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
    let channel = channel.map_err(|error| anyhow!("cannot reach etcd: {}", anyhow!(error).root_cause()))?;
    let client = Client::from_channel(Channel::Tonic(channel), login).await;
    client.context("cannot log in with the root password in the Secret. A new one reaches etcd within 2 min")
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
    let [authority, certificate, key] = certificate_files(kubernetes, names, pod).await?;
    let config = client_config_of(&authority, &certificate, &key).context("cannot load the client certificate")?;
    let server = ServerName::try_from(names.server_name(&kubernetes.namespace))?;
    let connector = TlsConnector::from(Arc::new(config));
    let stream = connector.connect(server, stream).await;
    Ok(Box::new(
        stream.with_context(|| format!("{name} is not responding on port {port}"))?,
    ))
}

/// The CA bundle, and the agents' certificate and key.
async fn certificate_files(kubernetes: &ApiAccess, names: &Names, pod: &Pod) -> Result<[Vec<u8>; 3]> {
    let mounted = source(pod, TLS_VOLUME, &format!("{}/tls.key", Kind::Agent.folder()));
    let secret = mounted.map_or_else(|| names.certificate(Kind::Agent), |(secret, _)| secret.to_owned());
    entries(
        kubernetes,
        "the client certificate",
        &secret,
        ["ca.crt", "tls.crt", "tls.key"],
    )
    .await
}

async fn login(kubernetes: &ApiAccess, pod: &Pod) -> Result<Option<ConnectOptions>> {
    // etcd's container has the password only if etcdctl needs it.
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let mut variables = containers.flat_map(|container| container.env.iter().flatten());
    if !variables.any(|variable| variable.name == PASSWORD_VARIABLE) {
        return Ok(None);
    }
    let Some((secret, key)) = source(pod, PASSWORD_VOLUME, "password") else {
        return Ok(None);
    };
    let [password] = entries(kubernetes, "the root password", secret, [key]).await?;
    let password = String::from_utf8_lossy(&password);
    Ok(Some(ConnectOptions::new().with_user("root", password_in(&password))))
}

/// The Secret and the key from which a projected volume gets the file at `path`.
pub(crate) fn source<'a>(pod: &'a Pod, volume: &str, path: &str) -> Option<(&'a str, &'a str)> {
    let volume = pod
        .spec
        .as_ref()?
        .volumes
        .iter()
        .flatten()
        .find(|it| it.name == volume)?;
    volume.projected.as_ref()?.sources.iter().flatten().find_map(|source| {
        let secret = source.secret.as_ref()?;
        let item = secret.items.iter().flatten().find(|item| item.path == path)?;
        Some((secret.name.as_str(), item.key.as_str()))
    })
}

async fn entries<const N: usize>(
    kubernetes: &ApiAccess,
    what: &str,
    secret: &str,
    keys: [&str; N],
) -> Result<[Vec<u8>; N]> {
    let found = ask(
        &format!("read {what} from Secret {secret}"),
        kubernetes.api::<Secret>().get(secret),
    )
    .await?;
    let data = found.data.unwrap_or_default();
    if let Some(key) = keys.iter().find(|key| !data.contains_key(**key)) {
        bail!("Secret {secret} has no key {key}");
    }
    Ok(keys.map(|key| data[key].0.clone()))
}

/// Explains a failed request to `pod`. `listener` names what should have responded.
pub(crate) fn request_error(error: RequestError, pod: &str, listener: &str) -> anyhow::Error {
    match error {
        RequestError::NoResponse(error) => anyhow!(error).context(format!("{listener} is not responding")),
        RequestError::Body(error) => anyhow!("cannot read the response from {pod}: {error}"),
    }
}
