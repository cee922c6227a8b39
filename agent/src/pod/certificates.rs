//! The TLS certificates that the kubelet mounts in the pod.
//!
//! They are read for each new connection, so renewals take effect without a file watch. Established connections do not
//! need them again.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use etcd_client::{Identity, TlsOptions};
use muster_api::crd::tls::trust_digest;
use muster_api::protocol::names::{Certificate, ROOT_PASSWORD, TLS_DIR, TOKEN_KEY};
use muster_api::protocol::transport::Transport;
use muster_http::credentials::{client_config, server_config};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};
use x509_cert::der::Decode as _;

/// TLS settings, which the pod template passes as environment variables.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct Certificates {
    /// Server name that every server certificate of the cluster contains. TLS is disabled if unset.
    #[arg(long = "tls-name", env = "MUSTER_TLS_NAME")]
    name: Option<String>,
    /// Directory that contains the certificates.
    #[arg(long = "tls-dir", env = "MUSTER_TLS_DIR", default_value = TLS_DIR)]
    dir: PathBuf,
    /// Also accept plaintext connections, while TLS is being enabled or disabled.
    #[arg(long = "tls-optional", env = "MUSTER_TLS_OPTIONAL")]
    optional: bool,
    /// etcd asks its clients for no certificate, provided that its data demands a password.
    #[arg(
        long = "tls-ignore-client-certificates",
        env = "MUSTER_TLS_IGNORE_CLIENT_CERTIFICATES"
    )]
    ignores_clients: bool,
    /// Digest of the CA certificates that etcd must trust.
    #[arg(long = "tls-trust", env = "MUSTER_TLS_TRUST")]
    trust: Option<String>,
}

/// A certificate's validity period, in Unix seconds. Ordered by expiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Validity {
    pub(crate) end: i64,
    pub(crate) begin: i64,
}

/// A connection, with TLS or without.
pub(crate) trait Connection: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Connection for T {}

impl Certificates {
    /// Certificates in a folder, for tests.
    #[cfg(test)]
    pub(crate) fn of_folder(name: &str, dir: impl Into<PathBuf>) -> Self {
        Self {
            name: Some(name.to_owned()),
            dir: dir.into(),
            optional: false,
            ignores_clients: false,
            trust: None,
        }
    }

    /// Also accepts plaintext connections.
    #[cfg(test)]
    pub(crate) fn optional(self) -> Self {
        Self { optional: true, ..self }
    }

    /// Lets clients go without a certificate.
    #[cfg(test)]
    pub(crate) fn ignoring_clients(self) -> Self {
        Self {
            ignores_clients: true,
            ..self
        }
    }

    /// Expects this CA bundle.
    #[cfg(test)]
    pub(crate) fn trusting(self, bundle: &str) -> Self {
        let trust = Some(trust_digest(bundle.as_bytes()));
        Self { trust, ..self }
    }

    /// True if the cluster uses TLS.
    pub(crate) fn are_used(&self) -> bool {
        self.name.is_some()
    }

    /// Whether etcd's clients are to need only the CA and a password.
    pub(crate) fn ignores_clients(&self) -> bool {
        self.are_used() && self.ignores_clients
    }

    /// Whether this pod accepts plaintext, TLS or both.
    pub(crate) fn transport(&self) -> Transport {
        match (self.are_used(), self.optional) {
            (false, _) => Transport::Plain,
            (true, true) => Transport::Both,
            (true, false) => Transport::Tls,
        }
    }

    /// The URL scheme for requests to etcd.
    pub(crate) fn scheme(&self) -> &'static str {
        if self.are_used() { "https" } else { "http" }
    }

    /// Whether to fall back to plaintext for `host`, which includes the port: it accepts connections, but the TLS
    /// handshake fails. Always false unless TLS is optional in this pod.
    pub(crate) async fn speaks_only_plain_text(&self, host: &str) -> bool {
        if self.transport() != Transport::Both {
            return false;
        }
        match TcpStream::connect(host).await {
            Ok(stream) => self.connect(stream).await.is_err(),
            Err(_) => false,
        }
    }

    /// The file with the password of etcd's root user. It exists only if authentication is requested.
    pub(crate) fn root_password(&self) -> PathBuf {
        self.dir.join(ROOT_PASSWORD)
    }

    /// The file with the key that signs login tokens. A pod template may lack it.
    pub(crate) fn token_key(&self) -> PathBuf {
        self.dir.join(TOKEN_KEY)
    }

    /// A file of a certificate: `tls.crt`, `tls.key` or `ca.crt`.
    pub(crate) fn path(&self, certificate: Certificate, file: &str) -> PathBuf {
        self.folder(certificate).join(file)
    }

    fn folder(&self, certificate: Certificate) -> PathBuf {
        self.dir.join(certificate.folder())
    }

    /// True if the kubelet has not yet mounted the CA bundle that etcd must trust. etcd reads the bundle only at
    /// startup.
    pub(crate) fn are_outdated(&self) -> bool {
        let bundle = self.read(Certificate::Server, "ca.crt").unwrap_or_default();
        self.trust().is_some_and(|trust| trust != trust_digest(&bundle))
    }

    /// The digest of the CA bundle that etcd must trust, if the pod template names one.
    pub(crate) fn trust(&self) -> Option<&str> {
        self.trust.as_deref()
    }

    /// The validity of each mounted certificate, by directory name. The entry `authority` is the CA that expires last in the mounted
    /// bundle, or in one of the files `loaded` if that is sooner. Unreadable certificates are skipped.
    pub(crate) fn validities(&self, loaded: &[PathBuf]) -> Vec<(&'static str, Validity)> {
        if !self.are_used() {
            return Vec::new();
        }
        let life = |certificate: CertificateDer<'_>| {
            let parsed = x509_cert::Certificate::from_der(&certificate).ok()?;
            let validity = parsed.tbs_certificate().validity();
            let seconds = |time: x509_cert::time::Time| i64::try_from(time.to_unix_duration().as_secs()).ok();
            Some(Validity {
                end: seconds(validity.not_after)?,
                begin: seconds(validity.not_before)?,
            })
        };
        let validities = |file: &PathBuf| {
            let text = std::fs::read(file).unwrap_or_default();
            let chain = CertificateDer::pem_slice_iter(&text).flatten();
            chain.filter_map(life).collect::<Vec<_>>()
        };
        // The leaf certificate comes first in the chain, followed by its issuers.
        let own = Certificate::MOUNTED
            .into_iter()
            .filter_map(|which| Some((which.folder(), *validities(&self.path(which, "tls.crt")).first()?)));
        let mounted = self.path(Certificate::Server, "ca.crt");
        let bundles = loaded.iter().chain([&mounted]);
        let authorities = bundles.filter_map(|bundle| validities(bundle).into_iter().max()).min();
        own.chain(authorities.map(|life| ("authority", life))).collect()
    }

    fn read(&self, certificate: Certificate, file: &str) -> io::Result<Vec<u8>> {
        let path = self.path(certificate, file);
        std::fs::read(&path).map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))
    }

    /// The TLS options for the etcd client; `None` without TLS. For an external member, pass its host name, which is
    /// verified instead of the cluster's server name.
    ///
    /// # Errors
    /// A file cannot be read.
    pub(crate) fn of_etcd_client(&self, external_host: Option<&str>) -> io::Result<Option<TlsOptions>> {
        let Some(name) = &self.name else { return Ok(None) };
        let name = external_host.unwrap_or(name);
        let (certificate, key) = (
            self.read(Certificate::Agent, "tls.crt")?,
            self.read(Certificate::Agent, "tls.key")?,
        );
        let authority = etcd_client::Certificate::from_pem(self.read(Certificate::Agent, "ca.crt")?);
        let options = TlsOptions::new()
            .domain_name(name.to_owned())
            .ca_certificate(authority)
            .identity(Identity::from_pem(certificate, key));
        Ok(Some(options))
    }

    /// Performs the client's TLS handshake, if the cluster uses TLS.
    ///
    /// # Errors
    /// A certificate cannot be read, or the server's certificate does not belong to this cluster.
    pub(crate) async fn connect(&self, stream: TcpStream) -> anyhow::Result<Box<dyn Connection>> {
        let Some(name) = &self.name else {
            return Ok(Box::new(stream));
        };
        let config = client_config(&self.folder(Certificate::Agent))?;
        let name = ServerName::try_from(name.clone())?;
        let connector = TlsConnector::from(Arc::new(config));
        Ok(Box::new(connector.connect(name, stream).await?))
    }

    /// Performs the server's TLS handshake, which requires a client certificate of this cluster. Without TLS, accepts
    /// any client.
    ///
    /// # Errors
    /// A certificate cannot be read, or the client has no valid certificate.
    pub(crate) async fn accept(&self, stream: TcpStream) -> anyhow::Result<Box<dyn Connection>> {
        Ok(self.accept_named(stream).await?.0)
    }

    /// Like [`Self::accept`], and also returns the common name of the client's certificate, which may be empty. It is `None` without TLS.
    ///
    /// # Errors
    /// As for [`Self::accept`].
    pub(crate) async fn accept_named(
        &self,
        stream: TcpStream,
    ) -> anyhow::Result<(Box<dyn Connection>, Option<String>)> {
        if !self.are_used() {
            return Ok((Box::new(stream), None));
        }
        let config = server_config(&self.folder(Certificate::Peer))?;
        let stream = TlsAcceptor::from(Arc::new(config)).accept(stream).await?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let name = chain.first().and_then(common_name).unwrap_or_default();
        Ok((Box::new(stream), Some(name)))
    }
}

fn common_name(certificate: &CertificateDer<'_>) -> Option<String> {
    let certificate = x509_cert::Certificate::from_der(certificate).ok()?;
    let name = certificate.tbs_certificate().subject().common_name().ok()??;
    Some(name.value().into_owned())
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    const NAME: &str = "db.ns.svc";

    type Authority = CertifiedIssuer<'static, KeyPair>;

    fn authority() -> Authority {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
    }

    /// A folder with the certificates of a pod, signed by `signer` and trusting `trusted`.
    fn folder(signer: &Authority, trusted: &Authority) -> (tempfile::TempDir, Certificates) {
        let dir = tempfile::tempdir().unwrap();
        let key = KeyPair::generate().unwrap();
        let signed = CertificateParams::new([NAME.to_owned()])
            .unwrap()
            .signed_by(&key, signer)
            .unwrap();
        for certificate in Certificate::MOUNTED {
            let folder = dir.path().join(certificate.folder());
            std::fs::create_dir(&folder).unwrap();
            for (file, text) in [
                ("tls.crt", signed.pem()),
                ("tls.key", key.serialize_pem()),
                ("ca.crt", trusted.pem()),
            ] {
                std::fs::write(folder.join(file), text).unwrap();
            }
        }
        let certificates = Certificates::of_folder(NAME, dir.path());
        (dir, certificates)
    }

    /// Whether one pod's agent can exchange data with another's.
    async fn can_talk(from: &Certificates, to: &Certificates) -> bool {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let serve = async {
            let mut stream = to.accept(listener.accept().await?.0).await?;
            stream.read_u8().await?;
            stream.write_all(b"hello").await?;
            stream.shutdown().await?;
            anyhow::Ok(())
        };
        let ask = async {
            let mut stream = from.connect(TcpStream::connect(address).await?).await?;
            // Write first, or a plaintext client and a TLS server would wait for each other.
            stream.write_u8(b'?').await?;
            let mut text = String::new();
            stream.read_to_string(&mut text).await?;
            anyhow::Ok(text)
        };
        let (served, asked) = tokio::join!(serve, ask);
        served.is_ok() && asked.is_ok_and(|text| text == "hello")
    }

    #[tokio::test]
    async fn only_agents_of_one_cluster_can_talk() {
        muster_http::crypto::install();
        let (own, other) = (authority(), authority());
        let (_a, here) = folder(&own, &own);
        let (_b, stranger) = folder(&other, &own);
        let (_c, external_host) = folder(&other, &other);
        assert!(can_talk(&here, &here).await);
        // One-sided trust is not enough, in either direction.
        assert!(!can_talk(&stranger, &here).await);
        assert!(!can_talk(&here, &stranger).await);
        assert!(!can_talk(&here, &external_host).await);
        assert!(!can_talk(&Certificates::default(), &here).await);
    }

    #[tokio::test]
    async fn a_renewed_certificate_is_used_for_the_next_connection() {
        muster_http::crypto::install();
        let (own, other) = (authority(), authority());
        let (dir, here) = folder(&own, &own);
        let (renewed, there) = folder(&other, &other);
        assert!(!can_talk(&here, &there).await);
        std::fs::remove_dir_all(dir.path()).unwrap();
        std::fs::rename(renewed.path(), dir.path()).unwrap();
        assert!(can_talk(&here, &here).await);
    }

    #[tokio::test]
    async fn plaintext_is_used_only_if_tls_is_optional_and_the_server_lacks_it() {
        muster_http::crypto::install();
        let own = authority();
        let (_dir, strict) = folder(&own, &own);
        let between = strict.clone().optional();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let host = listener.local_addr().unwrap().to_string();
        let serve = async |server: &Certificates| {
            let stream = listener.accept().await.unwrap().0;
            if server.are_used() {
                _ = server.accept(stream).await;
            }
        };
        let none = Certificates::default();
        let (plain, _) = tokio::join!(between.speaks_only_plain_text(&host), serve(&none));
        assert!(plain);
        let (plain, _) = tokio::join!(between.speaks_only_plain_text(&host), serve(&strict));
        assert!(!plain);
        assert!(!strict.speaks_only_plain_text(&host).await);
    }

    #[test]
    fn etcd_waits_for_the_expected_ca_bundle() {
        let own = authority();
        let (dir, here) = folder(&own, &own);
        let trusting = |bundle: &str| here.clone().trusting(bundle);
        let present = own.pem();
        assert!(!here.are_outdated());
        assert!(!trusting(&present).are_outdated());
        assert!(trusting("another").are_outdated());
        std::fs::remove_file(dir.path().join("server/ca.crt")).unwrap();
        assert!(trusting(&present).are_outdated());
    }
}
