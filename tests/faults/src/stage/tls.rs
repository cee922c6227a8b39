//! The certificates of a run's clusters, and both ends of their connections: the proxies have to see what passes.
//!
//! All seats share their certificates, as those of a real cluster do. So a proxy can stand for any of them.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result};
use etcd_client::{Certificate as Authority, Identity, TlsOptions};
use muster_api::Names;
use muster_api::protocol::names::{CLIENT_PORT, Certificate};
use muster_api::protocol::transport::Transport;
use muster_test_support::authority::TestAuthority;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::WebPkiClientVerifier;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::fake_kubernetes::{CLUSTER, DOMAIN, NAMESPACE};

/// Seats that the certificates name.
const SEATS: u32 = 9;
/// The protocol of gRPC, which has to be agreed on.
const HTTP2: &[u8] = b"h2";

/// A connection, with TLS or without.
pub(crate) trait Connection: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Connection for T {}

/// The certificates of every cluster of a run.
pub(crate) struct Tls {
    /// The folder as pods see it.
    pub(crate) folder: PathBuf,
    /// The name that every server has.
    pub(crate) name: String,
    /// The settings of the run's own clients.
    pub(crate) options: TlsOptions,
    server: ServerConfig,
    client: ClientConfig,
}

impl Tls {
    /// The variables by which agents and launchers in pods of this kind find them.
    pub(crate) fn environment(&self, transport: Transport) -> Vec<(String, String)> {
        let mut variables = vec![
            ("MUSTER_TLS_NAME".into(), self.name.clone()),
            ("MUSTER_TLS_DIR".into(), self.folder.display().to_string()),
        ];
        if transport == Transport::Both {
            variables.push(("MUSTER_TLS_OPTIONAL".into(), "true".into()));
        }
        variables
    }

    /// Makes the certificates, and puts them into `folder` as the kubelet does.
    ///
    /// # Errors
    /// The system has no random numbers, or the folder cannot be written.
    pub(crate) fn make(folder: &Path) -> Result<Self> {
        let names = Names::new(CLUSTER);
        let name = names.server_name(NAMESPACE);
        let mut hosts = vec![name.clone(), "localhost".into(), "127.0.0.1".into()];
        hosts.extend((0..SEATS).map(|seat| names.peer_host(seat, NAMESPACE, DOMAIN)));
        let authority = TestAuthority::new()?;
        for certificate in Certificate::MOUNTED {
            let hosts = match certificate {
                Certificate::Agent => Vec::new(),
                _ => hosts.clone(),
            };
            let signed = authority.sign(&names.member_common_name(NAMESPACE), hosts)?;
            let place = folder.join(certificate.folder());
            std::fs::create_dir_all(&place)?;
            std::fs::write(place.join("tls.crt"), signed.certificate)?;
            std::fs::write(place.join("tls.key"), signed.key)?;
            std::fs::write(place.join("ca.crt"), authority.pem())?;
        }
        Self::read(folder, name)
    }

    fn read(folder: &Path, name: String) -> Result<Self> {
        let read = |certificate: Certificate, file: &str| {
            let path = folder.join(certificate.folder()).join(file);
            std::fs::read(&path).with_context(|| path.display().to_string())
        };
        let identity = |certificate| {
            let chain = CertificateDer::from_pem_slice(&read(certificate, "tls.crt")?)?;
            let key = PrivateKeyDer::from_pem_slice(&read(certificate, "tls.key")?)?;
            anyhow::Ok((vec![chain], key))
        };
        let authority = read(Certificate::Agent, "ca.crt")?;
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(&authority)?)?;
        let verifier =
            WebPkiClientVerifier::builder_with_provider(Arc::new(roots.clone()), muster_http::crypto::provider())
                .build()?;
        // Its names are those of etcd's own certificate, too.
        let (chain, key) = identity(Certificate::Peer)?;
        let server = muster_http::crypto::server()
            .with_client_cert_verifier(verifier)
            .with_single_cert(chain, key)?;
        let (chain, key) = identity(Certificate::Agent)?;
        let client = muster_http::crypto::client()
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, key)?;
        let own = Identity::from_pem(
            read(Certificate::Agent, "tls.crt")?,
            read(Certificate::Agent, "tls.key")?,
        );
        Ok(Self {
            folder: folder.to_owned(),
            options: TlsOptions::new()
                .domain_name(name.clone())
                .ca_certificate(Authority::from_pem(authority))
                .identity(own),
            name,
            server,
            client,
        })
    }

    /// Accepts a connection to `port` as whoever listens there.
    ///
    /// # Errors
    /// The other side has no certificate of the run.
    pub(crate) async fn accept(&self, stream: TcpStream, port: u16) -> Result<Box<dyn Connection>> {
        let mut config = self.server.clone();
        config.alpn_protocols = protocols(port);
        let acceptor = TlsAcceptor::from(Arc::new(config));
        Ok(Box::new(acceptor.accept(stream).await?))
    }

    /// Goes on with a connection to `port` as an agent or a member.
    ///
    /// # Errors
    /// The other side has no certificate of the run.
    pub(crate) async fn connect(&self, stream: TcpStream, port: u16) -> Result<Box<dyn Connection>> {
        let mut config = self.client.clone();
        config.alpn_protocols = protocols(port);
        let connector = TlsConnector::from(Arc::new(config));
        let name = ServerName::try_from(self.name.clone())?;
        Ok(Box::new(connector.connect(name, stream).await?))
    }
}

/// Members and agents speak HTTP/1.1 to each other.
fn protocols(port: u16) -> Vec<Vec<u8>> {
    if port == CLIENT_PORT {
        vec![HTTP2.to_vec()]
    } else {
        Vec::new()
    }
}
