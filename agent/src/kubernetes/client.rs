//! The API server client. It drops connections that stay silent for too long.
//!
//! The client is assembled here because kube's default client also supports kubeconfigs and exec credential plugins. A
//! pod needs neither, and they would be 25% of the executable. The kubelet rotates the token and the CA bundle, so the
//! token is read for each request and the bundle for each connection.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use hyper::header::{AUTHORIZATION, HeaderValue};
use hyper::{Request, Response, Uri};
use hyper_rustls::{HttpsConnector, MaybeHttpsStream};
use hyper_timeout::TimeoutConnector;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioIo};
use k8s_openapi::jiff::Timestamp;
use kube::client::Body;
use kube::client::middleware::BaseUriLayer;
use kube::client::retry::RetryPolicy;
use kube::{Client, Config};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use tokio::net::TcpStream;
use tower::retry::RetryLayer;
use tower::{BoxError, ServiceBuilder, ServiceExt as _, service_fn};

use super::clock::ApiClock;
use crate::net::request_counts::RequestCounts;

/// The read timeout after which a connection is considered dead. The API server sends a bookmark on each watch once a
/// minute (kube-apiserver's `defaultBookmarkFrequency`), but only once its cache has passed the version at which the watch
/// began (`cacheWatcher.process`). So on an idle Kubernetes, a healthy watch can time out too, and is then resumed.
const READ_TIMEOUT: Duration = Duration::from_secs(90);

/// Creates an in-cluster client, or a client without credentials for `server`. Each response updates `clock`. `counts`
/// counts requests by the label `code`, which is the HTTP status or `none`.
///
/// # Errors
/// The pod lacks the API server's address or a service account.
pub(crate) fn connect(server: Option<&Uri>, clock: &ApiClock, counts: &RequestCounts) -> anyhow::Result<Client> {
    let config = match server {
        Some(url) => Config::new(url.clone()),
        None => Config::incluster().context("not running in a pod with a service account")?,
    };
    Ok(client(config, READ_TIMEOUT, clock.clone(), counts.clone()))
}

fn client(config: Config, read_timeout: Duration, clock: ApiClock, counts: RequestCounts) -> Client {
    let mut http = HttpConnector::new();
    http.enforce_http(false);
    http.set_nodelay(true);
    let ca_file = config.root_cert_file;
    let mut connector = TimeoutConnector::new(service_fn(move |url| open(http.clone(), ca_file.clone(), url)));
    connector.set_connect_timeout(config.connect_timeout);
    connector.set_write_timeout(config.write_timeout);
    connector.set_read_timeout(Some(read_timeout));
    // On a reused connection, measure the timeout from the request and not from the start of the idle period.
    connector.set_reset_reader_on_write(true);
    let token = config.auth_info.token_file.map(PathBuf::from);
    let service = ServiceBuilder::new()
        .map_result(move |answer: Result<Response<_>, BoxError>| {
            match &answer {
                Ok(answer) => {
                    clock.record_date(answer.headers(), Timestamp::now(), Instant::now());
                    counts.count("code", answer.status().as_u16());
                }
                Err(_) => counts.count("code", "none"),
            }
            answer
        })
        .layer(BaseUriLayer::new(config.cluster_url))
        .layer(RetryLayer::new(RetryPolicy::server_retry()))
        .map_request(move |request| with_token(request, token.as_deref()))
        .map_err(BoxError::from)
        .service(hyper_util::client::legacy::Client::builder(TokioExecutor::new()).build(connector));
    Client::new(service, config.default_namespace)
}

/// Adds the bearer token from `file`. If that fails, the API server rejects the request, and its error appears in the
/// seat's status message.
fn with_token(mut request: Request<Body>, file: Option<&Path>) -> Request<Body> {
    let Some(file) = file else { return request };
    let token = std::fs::read_to_string(file).context("cannot read the file");
    match token.and_then(|token| Ok(HeaderValue::try_from(format!("Bearer {}", token.trim_end()))?)) {
        Ok(mut value) => {
            value.set_sensitive(true);
            request.headers_mut().insert(AUTHORIZATION, value);
        }
        Err(error) => tracing::warn!(
            "cannot load the service account token from {}: {error:#}",
            file.display()
        ),
    }
    request
}

/// Connects to the API server. `ca_file` is the path of its CA bundle.
async fn open(
    http: HttpConnector,
    ca_file: Option<PathBuf>,
    url: Uri,
) -> Result<MaybeHttpsStream<TokioIo<TcpStream>>, BoxError> {
    let mut trusted = RootCertStore::empty();
    if let Some(file) = ca_file {
        let text = std::fs::read(&file).with_context(|| format!("cannot read {}", file.display()))?;
        for authority in CertificateDer::pem_slice_iter(&text) {
            trusted.add(authority?)?;
        }
    }
    let config = muster_http::crypto::client().with_root_certificates(trusted);
    let https = HttpsConnector::from((http, Arc::new(config.with_no_client_auth())));
    https.oneshot(url).await
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
    use rustls::pki_types::PrivateKeyDer;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tokio::sync::{mpsc, watch};
    use tokio_rustls::TlsAcceptor;

    use super::*;
    use crate::kubernetes::mock_api::config;
    use crate::kubernetes::{Kubernetes, WorkloadReader};

    /// Serves lists, and leaves watches hanging after the headers. Sends each request line to `requests`.
    async fn answer(mut stream: TcpStream, requests: mpsc::UnboundedSender<String>) -> std::io::Result<()> {
        let mut text = vec![0; 4_096];
        loop {
            let read = stream.read(&mut text).await?;
            if read == 0 {
                return Ok(());
            }
            let request = String::from_utf8_lossy(&text[..read]);
            let line = request.lines().next().unwrap_or_default().to_owned();
            let answer = if line.contains("watch=") {
                "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n".to_owned()
            } else {
                let list = r#"{"kind":"StatefulSetList","apiVersion":"apps/v1","metadata":{"resourceVersion":"7"},"items":[]}"#;
                format!(
                    "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n{list}",
                    list.len()
                )
            };
            stream.write_all(answer.as_bytes()).await?;
            _ = requests.send(line);
        }
    }

    /// Starts an API server whose watches stay silent. Returns a client with a short read timeout, and the request lines.
    async fn silent_api(counts: &RequestCounts) -> (Kubernetes, mpsc::UnboundedReceiver<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, requests) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(answer(stream, sender.clone()));
            }
        });
        let settings = Config::new(format!("http://{address}").parse().unwrap());
        let read_timeout = Duration::from_millis(200);
        let client = client(settings, read_timeout, ApiClock::default(), counts.clone());
        (Kubernetes::new(client, &config()), requests)
    }

    /// Skips the requests up to and including the next watch, and returns how many of them were lists.
    async fn lists_before_watch(requests: &mut mpsc::UnboundedReceiver<String>) -> usize {
        let mut lists = 0;
        loop {
            let next = tokio::time::timeout(Duration::from_secs(60), requests.recv()).await;
            if next.expect("a watch is begun").unwrap().contains("watch=") {
                return lists;
            }
            lists += 1;
        }
    }

    #[tokio::test]
    async fn a_silent_watch_is_restarted() {
        let counts = RequestCounts::default();
        let (api, mut requests) = silent_api(&counts).await;
        let reader = Arc::new(WorkloadReader::new(api));
        let watching = tokio::spawn(async move { reader.watch(watch::channel(None).0).await });
        lists_before_watch(&mut requests).await;
        lists_before_watch(&mut requests).await;
        watching.abort();
        assert!(counts.family().get(&[("code", "200".to_owned())]).unwrap().get() >= 2);
    }

    #[tokio::test]
    async fn a_silent_watch_of_the_record_is_resumed_and_stays_valid() {
        let (api, mut requests) = silent_api(&RequestCounts::default()).await;
        let (sender, state) = watch::channel(None);
        let watching = tokio::spawn(api.watch_record(sender));
        lists_before_watch(&mut requests).await;
        let before = state.borrow().clone();
        assert!(before.is_some());
        assert_eq!(lists_before_watch(&mut requests).await, 0);
        assert_eq!(*state.borrow(), before);
        watching.abort();
    }

    /// A CA certificate, and a server configuration with a certificate that the CA signed.
    fn authority() -> (String, rustls::ServerConfig) {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
        let key = KeyPair::generate().unwrap();
        let own = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
        let own = own.signed_by(&key, &authority).unwrap();
        let key = PrivateKeyDer::from_pem_slice(key.serialize_pem().as_bytes()).unwrap();
        let server = muster_http::crypto::server().with_no_client_auth();
        (
            authority.pem(),
            server.with_single_cert(vec![own.der().clone()], key).unwrap(),
        )
    }

    /// Serves one request and returns its token. `None` if the client does not trust the server.
    async fn token(listener: &TcpListener, server: &rustls::ServerConfig) -> Option<String> {
        let stream = listener.accept().await.unwrap().0;
        let acceptor = TlsAcceptor::from(Arc::new(server.clone()));
        let mut stream = acceptor.accept(stream).await.ok()?;
        let mut text = vec![0; 4_096];
        let read = stream.read(&mut text).await.ok().filter(|read| *read > 0)?;
        let answer = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 2\r\n\r\n{}";
        stream.write_all(answer.as_bytes()).await.unwrap();
        _ = stream.shutdown().await;
        let request = String::from_utf8_lossy(&text[..read]).into_owned();
        let token = request
            .lines()
            .find_map(|line| line.strip_prefix("authorization: Bearer "));
        token.map(str::to_owned)
    }

    #[tokio::test]
    async fn a_rotated_token_and_ca_take_effect() {
        muster_http::crypto::install();
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| folder.path().join(name);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut settings = Config::new(format!("https://{}", listener.local_addr().unwrap()).parse().unwrap());
        settings.root_cert_file = Some(file("ca.crt"));
        settings.auth_info.token_file = Some(file("token").display().to_string());
        let client = client(settings, READ_TIMEOUT, ApiClock::default(), RequestCounts::default());
        let ask = async |server| {
            let request = Request::get("/version").body(Vec::new()).unwrap();
            tokio::join!(client.request::<serde_json::Value>(request), token(&listener, server))
        };
        let (first, second) = (authority(), authority());
        for (name, (authority, server), other) in [("one", &first, &second), ("two", &second, &first)] {
            std::fs::write(file("ca.crt"), authority).unwrap();
            std::fs::write(file("token"), format!("{name}\n")).unwrap();
            let (answer, token) = ask(server).await;
            assert_eq!((answer.unwrap(), token.as_deref()), (serde_json::json!({}), Some(name)));
            assert!(ask(&other.1).await.0.is_err());
        }
    }
}
