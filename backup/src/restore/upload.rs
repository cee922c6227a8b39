//! HTTP to the agent of a seat, over TLS if the cluster uses it.

use std::fmt::Display;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, HOST};
use hyper::{Method, Request, StatusCode};
use muster_api::protocol::snapshot_source::LONGEST_OWN_SNAPSHOTS;
use muster_api::values::password::{basic_authorization, password_in};
use muster_http::client::Connection;
use muster_http::credentials::client_config;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use url::Url;

use crate::cli::{CertificateArguments, RestoreArguments};
use crate::error::BackupError;

/// Timeout for connecting.
const CONNECT: Duration = Duration::from_secs(10);
/// Maximum size of a response, which is a short message, an agent's report or a list of snapshots.
const LONGEST: usize = 2 * LONGEST_OWN_SNAPSHOTS;

/// The body of a request.
pub(crate) type Body = BoxBody<Bytes, Broken>;

/// Why a request got no response.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Broken(pub(crate) String);

/// A seat's URL, and the credentials for it.
pub(crate) struct FoundingSeat {
    host: String,
    port: u16,
    path: String,
    tls: Option<(TlsConnector, ServerName<'static>)>,
    password_file: Option<PathBuf>,
}

/// A connection for one request.
pub(crate) struct SeatConnection {
    connection: Connection<Body>,
    host: String,
    path: String,
    authorization: Option<String>,
}

fn broken(error: impl Display) -> Broken {
    Broken(error.to_string())
}

impl FoundingSeat {
    /// The upload port of the seat, at `path` or else at that of `--to`.
    ///
    /// # Errors
    /// The URL or the certificate cannot be used.
    pub(crate) fn for_upload(arguments: &RestoreArguments, path: Option<&str>) -> Result<Self, BackupError> {
        let mut seat = Self::new(&arguments.to, &arguments.certificates)?;
        seat.path = path.map_or(seat.path, str::to_owned);
        seat.password_file.clone_from(&arguments.certificates.password_file);
        Ok(seat)
    }

    /// Reads the certificate for a seat.
    ///
    /// # Errors
    /// The URL or the certificate cannot be used.
    pub(crate) fn new(url: &Url, certificates: &CertificateArguments) -> Result<Self, BackupError> {
        let unusable = |why: &dyn Display| BackupError::setting(format!("cannot connect to the agent at {url}: {why}"));
        let (Some(host), Some(port)) = (url.host_str(), url.port_or_known_default()) else {
            return Err(unusable(&"the URL has no host"));
        };
        let tls = match (url.scheme(), &certificates.folder, &certificates.server_name) {
            ("http", ..) => None,
            ("https", Some(folder), Some(name)) => {
                let config = client_config(folder).map_err(|error| unusable(&error))?;
                let name = ServerName::try_from(name.clone()).map_err(|error| unusable(&error))?;
                Some((TlsConnector::from(Arc::new(config)), name))
            }
            ("https", ..) => return Err(unusable(&"https requires --certificates and --server-name")),
            _ => return Err(unusable(&"the URL must start with http:// or https://")),
        };
        Ok(Self {
            host: host.to_owned(),
            port,
            path: url.path().to_owned(),
            tls,
            password_file: None,
        })
    }

    /// Sends a request with a short body, and returns the response's status code and message.
    ///
    /// # Errors
    /// There is no response in time.
    pub(crate) async fn request(
        &self,
        method: Method,
        body: String,
        patience: Duration,
    ) -> Result<(StatusCode, String), Broken> {
        let body = Full::from(body).map_err(|never| match never {}).boxed();
        let asked = async { self.connect().await?.ask(method, &[], body).await };
        let asked = tokio::time::timeout(patience, asked).await;
        asked.unwrap_or_else(|_| Err(Broken(format!("timed out after {} s", patience.as_secs()))))
    }

    /// Connects to the seat.
    ///
    /// # Errors
    /// Its name does not resolve, the connection is refused, its certificate is not the cluster's, or the password cannot be read.
    pub(crate) async fn connect(&self) -> Result<SeatConnection, Broken> {
        // The Secret may be corrected while the Job waits.
        let password = self.password_file.as_ref().map(std::fs::read_to_string).transpose();
        let password = password.map_err(|error| Broken(format!("cannot read the root password: {error}")))?;
        let work = async {
            let stream = TcpStream::connect((self.host.as_str(), self.port))
                .await
                .map_err(broken)?;
            let opened = match &self.tls {
                None => Connection::open(stream).await,
                Some((connector, name)) => {
                    Connection::open(connector.connect(name.clone(), stream).await.map_err(broken)?).await
                }
            };
            opened.map_err(broken)
        };
        let connected = tokio::time::timeout(CONNECT, work).await;
        Ok(SeatConnection {
            connection: connected.map_err(|_| broken("connection timed out"))??,
            host: format!("{}:{}", self.host, self.port),
            path: self.path.clone(),
            authorization: password.map(|entry| basic_authorization(password_in(&entry))),
        })
    }
}

impl SeatConnection {
    /// Sends a request. Returns the response's status code and message.
    ///
    /// # Errors
    /// There is no response.
    pub(crate) async fn ask(
        &mut self,
        method: Method,
        headers: &[(&str, String)],
        body: Body,
    ) -> Result<(StatusCode, String), Broken> {
        let mut request = Request::builder()
            .method(method)
            .uri(&self.path)
            .header(HOST, &self.host);
        if let Some(authorization) = &self.authorization {
            request = request.header(AUTHORIZATION, authorization);
        }
        for (name, value) in headers {
            request = request.header(*name, value);
        }
        let request = request.body(body).map_err(broken)?;
        let response = self.connection.request(request, LONGEST).await.map_err(broken)?;
        Ok((
            response.status(),
            String::from_utf8_lossy(response.body()).trim().to_owned(),
        ))
    }
}
