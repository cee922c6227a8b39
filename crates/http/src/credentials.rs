//! A certificate for connections, as Secrets have it: a folder with `tls.crt`, `tls.key` and `ca.crt`.

use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;

use rustls::client::danger::HandshakeSignatureValid;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::{Error as PemError, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, RootCertStore, ServerConfig,
    SignatureScheme,
};

use crate::crypto;

/// The SAN that marks the certificate of a declared user. No connection comes from this address, so etcd's peer port
/// rejects the certificate even where it checks no common name. cert-manager also requires a SAN in a certificate that
/// has no common name.
pub const USER_MARK: Ipv4Addr = Ipv4Addr::UNSPECIFIED;

/// Makes the settings of a client that shows the folder's certificate, and trusts its authorities alone.
///
/// # Errors
/// A file cannot be read or used; the error names the folder.
pub fn client_config(folder: &Path) -> io::Result<ClientConfig> {
    let config = || {
        client_config_of(
            &read(folder, "ca.crt")?,
            &read(folder, "tls.crt")?,
            &read(folder, "tls.key")?,
        )
    };
    config().map_err(|error| in_folder(folder, &error))
}

/// The same as [`client_config`], with the content of the files.
///
/// # Errors
/// One of them cannot be used.
pub fn client_config_of(authorities: &[u8], certificate: &[u8], key: &[u8]) -> io::Result<ClientConfig> {
    let (chain, key) = identity(certificate, key)?;
    let config = crypto::client().with_root_certificates(trusted(authorities)?);
    config.with_client_auth_cert(chain, key).map_err(io::Error::other)
}

/// Makes the settings of a server that does the same, and accepts nobody without a certificate of these authorities.
/// It rejects those with [`USER_MARK`].
///
/// # Errors
/// As for [`client_config`].
pub fn server_config(folder: &Path) -> io::Result<ServerConfig> {
    let config = || {
        let (chain, key) = identity(&read(folder, "tls.crt")?, &read(folder, "tls.key")?)?;
        let authorities = Arc::new(trusted(&read(folder, "ca.crt")?)?);
        let verifier = WebPkiClientVerifier::builder_with_provider(authorities, crypto::provider()).build();
        let verifier = Arc::new(NoUsers(verifier.map_err(io::Error::other)?));
        let config = crypto::server().with_client_cert_verifier(verifier);
        config.with_single_cert(chain, key).map_err(io::Error::other)
    };
    config().map_err(|error| in_folder(folder, &error))
}

/// A verifier that also rejects the certificates of declared users, which must not upload a snapshot, for example.
#[derive(Debug)]
struct NoUsers(Arc<dyn ClientCertVerifier>);

impl ClientCertVerifier for NoUsers {
    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        let verified = self.0.verify_client_cert(leaf, intermediates, now)?;
        let mark = ServerName::IpAddress(USER_MARK.into());
        match verify_server_name(&ParsedCertificate::try_from(leaf)?, &mark) {
            Ok(()) => Err(CertificateError::ApplicationVerificationFailure.into()),
            Err(_) => Ok(verified),
        }
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.0.root_hint_subjects()
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}

fn in_folder(folder: &Path, error: &io::Error) -> io::Error {
    io::Error::new(
        error.kind(),
        format!("cannot load the certificate in {}: {error}", folder.display()),
    )
}

fn read(folder: &Path, file: &str) -> io::Result<Vec<u8>> {
    std::fs::read(folder.join(file))
}

fn identity(certificate: &[u8], key: &[u8]) -> io::Result<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)> {
    let key = PrivateKeyDer::from_pem_slice(key).map_err(io::Error::other)?;
    Ok((certificates(certificate)?, key))
}

fn trusted(authorities: &[u8]) -> io::Result<RootCertStore> {
    let mut store = RootCertStore::empty();
    for authority in certificates(authorities)? {
        store.add(authority).map_err(io::Error::other)?;
    }
    Ok(store)
}

/// Reads all certificates of a text in PEM.
fn certificates(text: &[u8]) -> io::Result<Vec<CertificateDer<'static>>> {
    let certificates: Result<_, PemError> = CertificateDer::pem_slice_iter(text).collect();
    certificates.map_err(io::Error::other)
}
