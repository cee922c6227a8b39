//! The settings of the connections to the members.

use std::sync::Arc;
use std::time::Duration;

use etcd_client::{Certificate, Identity, TlsOptions};
use futures::FutureExt as _;
use futures::future::{BoxFuture, ready};
use muster_etcd::{Connector, Dial, Failure};
use tonic::transport::Endpoint;

use crate::cli::CertificateArguments;
use crate::error::BackupError;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The HTTP/2 flow-control window of a watch or a snapshot, in bytes.
const STREAM_WINDOW: u32 = 2 << 20;
/// The window of the connection. It is larger, so that an unread watch does not block other responses.
const CONNECTION_WINDOW: u32 = 2 * STREAM_WINDOW;

/// Has the certificates for `https` URLs.
pub(super) struct Dialer(pub(super) Option<TlsOptions>);

impl Dialer {
    fn settings(&self, url: &str) -> Result<Endpoint, tonic::transport::Error> {
        let endpoint = Endpoint::from_shared(url.to_owned())?
            .connect_timeout(CONNECT_TIMEOUT)
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW);
        if url.starts_with("https") {
            endpoint.tls_config(self.0.clone().unwrap_or_default())
        } else {
            Ok(endpoint)
        }
    }
}

impl Dial for Dialer {
    fn endpoint<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Result<Endpoint, Failure>> {
        ready(self.settings(url).map_err(|error| Failure::caused_by(&error))).boxed()
    }
}

/// Reads the credentials. The connector has no token yet, because one from before a recovery can make a member hang.
///
/// # Errors
/// A file cannot be read.
pub(crate) fn connector(arguments: &CertificateArguments) -> Result<Connector, BackupError> {
    if let Some(file) = &arguments.password_file {
        let unreadable = |error| BackupError::setting(format!("cannot read --password-file: {error}"));
        std::fs::read_to_string(file).map_err(unreadable)?;
    }
    let dialer = Arc::new(Dialer(tls(arguments)?));
    Ok(Connector::new(dialer, arguments.password_file.clone()))
}

fn tls(certificates: &CertificateArguments) -> Result<Option<TlsOptions>, BackupError> {
    let (Some(folder), Some(name)) = (&certificates.folder, &certificates.server_name) else {
        return Ok(None);
    };
    let read = |file| {
        let path = folder.join(file);
        std::fs::read(&path).map_err(|error| BackupError::setting(format!("{}: {error}", path.display())))
    };
    let options = TlsOptions::new()
        .domain_name(name.clone())
        .ca_certificate(Certificate::from_pem(read("ca.crt")?))
        .identity(Identity::from_pem(read("tls.crt")?, read("tls.key")?));
    Ok(Some(options))
}
